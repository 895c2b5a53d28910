import type { Invariant, SimEvent, Violation } from "#lib/sim";
import type { DirectoryMessage, RouterMessage, ShardMap } from "#protocol/05-partitioning";

type Message = DirectoryMessage | RouterMessage;

export const map1: ShardMap = { version: 1, owners: { s0: "n1", s1: "n1", s2: "n2", s3: "n3" } };

/** The part of a router's application that the invariants inspect. */
interface ReplyTracker {
  readonly doneCount: number;
  /** Describes a command that has no reply yet, or returns true if there is none. */
  missing(): true | string;
}

/** Checks that Assign is a compare-and-swap: of two that expect the same version, only one succeeds. */
export function assignIsAtomic(): Invariant {
  const issued = new Map<number, string>();
  /** Whether the directory has ever deferred a reply. If so, a reply can't be attributed to the current Assign. */
  let isBatching = false;
  return {
    name: "each version identifies one map, and versions never go backward (invariant 6)",
    onEvent(event) {
      const assign = event.message as Message | undefined;
      if (event.node !== "d" || assign?.type !== "Assign") return undefined;
      isBatching ||= !listSent(event).some(({ type }) => type === "AssignReply");
      for (const message of isBatching ? [] : listSent(event)) {
        if (message.type !== "AssignReply" || !message.done) continue;
        const what = `${assign.shard} to ${assign.to}`;
        const before = issued.get(message.version);
        if (before !== undefined && before !== what) {
          const text = `d issued version ${message.version} twice: for assigning ${before}, and for assigning ${what}.`;
          return { text, about: ["Assign", "AssignReply"] };
        }
        issued.set(message.version, what);
        if (message.version === assign.expectedVersion + 1) continue;
        const text = `d assigned ${what} in version ${message.version}, although the Assign expected version ${assign.expectedVersion}.`;
        return { text, about: ["Assign", "AssignReply"] };
      }
      return undefined;
    },
  };
}

/** Limits the load that the routers put on the directory. */
export class LookupBudget implements Invariant {
  readonly name = "routers cache the map and rarely contact the directory";
  readonly #users: readonly ReplyTracker[];
  readonly #maxPerThousand: number;
  #count = 0;

  constructor(users: readonly ReplyTracker[], maxPerThousand: number) {
    this.#users = users;
    this.#maxPerThousand = maxPerThousand;
  }

  onEvent(event: SimEvent): undefined {
    if (event.inApp || !event.node.startsWith("r")) return;
    for (const message of listSent(event)) if (message.type === "GetMap") this.#count++;
  }

  onEnd(): Violation | undefined {
    // A stuck router polls forever, and the liveness check describes that failure better.
    if (this.#users.some((user) => user.missing() !== true)) return undefined;
    const done = this.#users.reduce((sum, user) => sum + user.doneCount, 0);
    if (this.#count * 1_000 <= this.#maxPerThousand * done) return undefined;
    const text = `The routers sent ${this.#count} GetMaps in ${done} operations. Expected at most ${this.#maxPerThousand} per 1,000.`;
    return { text, about: ["GetMap", "MapReply", "WrongShard"] };
  }
}

function listSent(event: SimEvent): Message[] {
  return event.effects.flatMap((effect) => (effect.effect === "send" ? [effect.message as Message] : []));
}
