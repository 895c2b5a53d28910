import type { NodeId } from "#lib/sim";
import type { MemberConfig, News, Rumors } from "#protocol/17-failures-and-rebalancing";

/** One number that orders all news about one member: the later and worse, the larger. */
const rank = ({ incarnation, status }: News) =>
  incarnation * 3 + (status === "dead" ? 2 : status === "suspect" ? 1 : 0);

export function overrides(news: News, known: News): boolean {
  return rank(news) > rank(known);
}

export function createRumors(self: NodeId, config: MemberConfig): Rumors {
  const book = new Map<NodeId, News>();
  const of = (node: NodeId): News => book.get(node) ?? { node, status: "alive", incarnation: 0 };
  /** What is still to be told. `shelves[2]` holds the members whose news was told twice, the newest first. */
  let shelves: NodeId[][] = [];
  const restart = (node: NodeId) => {
    shelves = shelves.map((shelf) => shelf.filter((it) => it !== node));
    shelves[0] = [node, ...(shelves[0] ?? [])];
  };
  return {
    of,
    hear(news) {
      const before = of(news.node);
      if (overrides(news, before)) {
        const isMine = news.node === self;
        const now: News = isMine
          ? { node: self, status: "alive", incarnation: news.incarnation + 1 }
          : { ...news };
        book.set(news.node, now);
        restart(news.node);
        return now;
      }
      if (news.node === self && overrides(before, news)) restart(self);
      return null;
    },
    tell(to) {
      const result = of(to).status === "alive" ? [] : [to];
      const next: NodeId[][] = Array.from({ length: config.tellCount + 1 }, () => []);
      for (const [count, shelf] of shelves.entries()) {
        for (const node of shelf) {
          const isTold = !result.includes(node) && result.length < config.newsLimit;
          if (isTold) result.push(node);
          next[isTold ? count + 1 : count]!.push(node);
        }
      }
      // What lies on the last shelf was told often enough.
      shelves = next.slice(0, config.tellCount);
      return result.map(of);
    },
  };
}
