import type { Context, Node, NodeId } from "#lib/sim";
import type { Dot, Siblings, StoreConfig, StoreMessage, Vector, Version } from "#protocol/08-clocks";

const isSeen = (seen: Vector, { node, counter }: Dot): boolean => counter <= (seen[node] ?? 0);
const idOf = ({ node, counter }: Dot): string => JSON.stringify([node, counter]);

function joined(a: Vector, b: Vector): Vector {
  const nodes = Object.keys({ ...a, ...b });
  return Object.fromEntries(nodes.map((node) => [node, Math.max(a[node] ?? 0, b[node] ?? 0)]));
}

export function writeVersion(siblings: Siblings, self: NodeId, value: string, context: Vector): Siblings {
  const seen = joined(siblings.seen, context);
  // Gaps are allowed.
  const dot: Dot = { node: self, counter: (seen[self] ?? 0) + 5 };
  const others = siblings.versions.filter((version) => !isSeen(context, version.dot));
  return { seen: { ...seen, [self]: dot.counter }, versions: [{ dot, value }, ...others] };
}

export function mergeSiblings(a: Siblings, b: Siblings): Siblings {
  const [inA, inB] = [a, b].map(({ versions }) => new Set(versions.map(({ dot }) => idOf(dot))));
  const all = new Map([...a.versions, ...b.versions].map((version) => [idOf(version.dot), version]));
  const stays = ([id, { dot }]: [string, Version]) =>
    (inA?.has(id) || !isSeen(a.seen, dot)) && (inB?.has(id) || !isSeen(b.seen, dot));
  return { seen: joined(a.seen, b.seen), versions: [...all].filter(stays).map(([, version]) => version) };
}

/** A cell for each version, and one for what the key has seen. Everything is synced before anything else happens. */
export class Store implements Node<StoreMessage, "tell"> {
  readonly #config: StoreConfig;

  constructor(config: StoreConfig) {
    this.#config = config;
  }

  onStart(ctx: Context<StoreMessage, "tell">): void {
    ctx.setTimer("tell", 0);
  }

  onMessage(ctx: Context<StoreMessage, "tell">, from: NodeId, message: StoreMessage): void {
    if (message.type === "GetReply" || message.type === "PutReply") return;
    const old = this.#load(ctx, message.key);
    if (message.type === "Get") {
      const values = old.versions.map(({ value }) => value);
      ctx.send(from, { type: "GetReply", request: message.request, values, context: old.seen });
    } else if (message.type === "Put") {
      this.#save(ctx, message.key, old, writeVersion(old, ctx.self, message.value, message.context));
      ctx.send(from, { type: "PutReply", request: message.request });
    } else this.#save(ctx, message.key, old, mergeSiblings(old, message.siblings));
  }

  onTimer(ctx: Context<StoreMessage, "tell">): void {
    for (const cell of ctx.disk.keys("seen/")) {
      const key = cell.slice("seen/".length);
      const siblings = this.#load(ctx, key);
      for (const peer of this.#config.peers) ctx.send(peer, { type: "Share", key, siblings });
    }
    ctx.setTimer("tell", this.#config.shareMs);
  }

  #load(ctx: Context<StoreMessage, "tell">, key: string): Siblings {
    const cells = ctx.disk.keys(`version/${JSON.stringify(key)}/`);
    const versions = cells.map((cell) => ctx.disk.get<Version>(cell) as Version);
    return { seen: ctx.disk.get<Vector>(`seen/${key}`) ?? {}, versions };
  }

  #save(ctx: Context<StoreMessage, "tell">, key: string, old: Siblings, next: Siblings): void {
    const cellOf = ({ dot }: Version): string => `version/${JSON.stringify(key)}/${idOf(dot)}`;
    const gone = old.versions.map((version) => [cellOf(version), undefined]);
    const kept = next.versions.map((version) => [cellOf(version), version]);
    ctx.disk.set({ ...Object.fromEntries([...gone, ...kept]), [`seen/${key}`]: next.seen });
    ctx.disk.sync();
  }
}
