import type { Choices, NodeDriver } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { FailoverConfig, FailoverMessage, LogSummary } from "#protocol/03-leader-follower";
import { drawLogs, getEnd } from "./logs.ts";

interface ServerState {
  epoch: number;
  log: LogSummary;
}

export const coordinationService = "a";

/** The servers and the coordination service around a failover manager. */
export class FailoverPeers {
  readonly #random: Choices;
  readonly #node: NodeDriver<FailoverMessage>;
  readonly #servers = new Map<NodeId, ServerState>();
  /** The highest epoch that the coordination service has granted. */
  #epoch: number;
  readonly #syncFollowers: number;
  /** The servers that each type of request doesn't reach, which are drawn again for every epoch. */
  #unreachable: { readonly [type: string]: readonly NodeId[] } = {};
  #fencedEpoch = 0;
  #isHealed = false;

  constructor(
    { servers: ids, syncFollowers }: FailoverConfig,
    random: Choices,
    node: NodeDriver<FailoverMessage>,
    logs = drawLogs(random, ids.length, 4),
  ) {
    this.#random = random;
    this.#node = node;
    this.#syncFollowers = syncFollowers;
    this.#epoch = Math.max(...logs.map((log) => log.at(-1)?.epoch ?? 0));
    for (const [i, id] of ids.entries()) this.#servers.set(id, { epoch: this.#epoch, log: logs[i]! });
  }

  #drawFailures(): void {
    const random = this.#random;
    const tolerated = this.#syncFollowers;
    const ids = random.shuffle([...this.#servers.keys()]);
    this.#unreachable = {
      Fence: ids.slice(0, random.pick([0, 0, tolerated, tolerated + 1, tolerated + 1, ids.length])),
      Promote: random.chance(0.2) ? ids : [],
      Follow: ids.filter(() => random.chance(0.4)),
    };
  }

  /** Lets some of the servers that have missed a Fence recover. */
  recover(): void {
    this.#unreachable = {
      Fence: this.#unreachable.Fence?.slice(this.#random.pick([1, 1, this.#servers.size])) ?? [],
    };
  }

  /** Ends the random failures for good. From now on, only the given requests are lost. */
  heal(unreachable: { readonly [type: string]: readonly NodeId[] } = {}): void {
    this.#unreachable = unreachable;
    this.#isHealed = true;
  }

  /**
   * Lets another manager take a new epoch, and fence some of the servers. Returns one of them, which would now reject
   * a delayed request, unless this manager has never sent one.
   */
  startRivalFailover(): { readonly server: NodeId; readonly epoch: number } | undefined {
    const epoch = ++this.#epoch;
    const fenced = [...this.#servers.keys()].filter(() => this.#random.chance(0.6));
    for (const id of fenced) {
      this.#servers.get(id)!.epoch = epoch;
      this.#node.note(id, `is fenced by another manager in epoch ${epoch}`);
    }
    return fenced[0] && this.#fencedEpoch > 0 ? { server: fenced[0], epoch } : undefined;
  }

  receive(peer: NodeId, message: FailoverMessage): void {
    const reply = (response: FailoverMessage) => this.#node.enqueue(peer, response);
    if (message.type === "RequestEpoch") return reply({ type: "EpochGranted", epoch: ++this.#epoch });
    const server = this.#servers.get(peer);
    if (!server || !("epoch" in message)) return;
    const { epoch } = message;
    if (epoch > this.#fencedEpoch && !this.#isHealed) this.#drawFailures();
    this.#fencedEpoch = Math.max(this.#fencedEpoch, epoch);
    if (this.#unreachable[message.type]?.includes(peer)) return;
    if (epoch < server.epoch) return reply({ type: "StaleEpoch", epoch: server.epoch });
    server.epoch = epoch;
    if (message.type === "Fence") return reply({ type: "Fenced", epoch, log: server.log });
    if (message.type === "Follow") {
      // The server may not catch up before the next failover, and can't once its leader has been fenced.
      const leader = this.#servers.get(message.leader)!;
      if (this.#random.chance(0.5) && leader.epoch === epoch) server.log = leader.log;
      return reply({ type: "Following", epoch });
    }
    if (server.log.at(-1)?.epoch !== epoch)
      server.log = [...server.log, { epoch, end: getEnd(server.log) + 1 }];
    reply({ type: "Promoted", epoch });
  }
}
