import type { NodeId } from "#lib/sim";
import type { MemberConfig, News, Rumors } from "#protocol/17-failures-and-rebalancing";

/** One number for each piece of news: the larger one counts. */
const weight = ({ status, incarnation }: News) =>
  3 * incarnation + (status === "dead" ? 2 : status === "suspect" ? 1 : 0);

export function overrides(news: News, known: News): boolean {
  return weight(news) > weight(known);
}

/** A queue: what was told goes to its end, until it was told often enough. */
export function createRumors(self: NodeId, { members, newsLimit, tellCount }: MemberConfig): Rumors {
  const beliefs: News[] = members.map((node) => ({ node, status: "alive", incarnation: 0 }));
  let queue: { node: NodeId; left: number }[] = [];
  const of = (node: NodeId) => beliefs.find((it) => it.node === node)!;
  const announce = (node: NodeId) => {
    queue = [{ node, left: tellCount }, ...queue.filter((it) => it.node !== node)];
  };
  return {
    of,
    hear(news) {
      const known = of(news.node);
      if (news.node === self && overrides(known, news)) announce(self);
      if (!overrides(news, known)) return null;
      const now: News =
        news.node === self ? { ...known, status: "alive", incarnation: news.incarnation + 5 } : news;
      beliefs.splice(beliefs.indexOf(known), 1, now);
      announce(now.node);
      return now;
    },
    tell(to) {
      const warning = of(to).status === "alive" ? [] : [of(to)];
      queue.sort((a, b) => b.left - a.left);
      const told = queue
        .filter(({ node }) => warning.length === 0 || node !== to)
        .slice(0, newsLimit - warning.length);
      for (const it of told) it.left--;
      queue = queue.filter(({ left }) => left > 0);
      return [...warning, ...told.map(({ node }) => of(node))];
    },
  };
}
