import { type Choices, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Lsn, Read, ReadReply, ReadRouterMessage, Write } from "#protocol/03-leader-follower";

/** The servers around a read router. What other clients write is a function of the LSN, so they need no tables. */
export class RouterPeers {
  /** The LSN that the leader gave to each write, by ID. */
  readonly writeLsns = new Map<number, Lsn>();
  /** The Read that each reply answers. */
  readonly readsByReply = new Map<ReadReply, Read>();
  readonly #writesByLsn = new Map<Lsn, Write>();
  readonly #random: Choices;
  readonly #node: NodeDriver<ReadRouterMessage>;
  readonly #leader: NodeId;
  readonly #servers = new Map<NodeId, { lsn: Lsn; logEnd: Lsn }>();

  /** @param ids The followers, and then the leader. */
  constructor(ids: readonly NodeId[], random: Choices, node: NodeDriver<ReadRouterMessage>) {
    this.#random = random;
    this.#node = node;
    this.#leader = ids.at(-1)!;
    for (const id of ids) this.#servers.set(id, { lsn: 0, logEnd: 0 });
  }

  #append(count: number): Lsn {
    const leader = this.#servers.get(this.#leader)!;
    leader.lsn += count;
    leader.logEnd = leader.lsn;
    return leader.lsn;
  }

  /** Lets other clients write, and lets a follower catch up partway or hear where the log ends. */
  #advance(id: NodeId): void {
    const random = this.#random;
    const server = this.#servers.get(id)!;
    const end = this.#append(random.chance(0.5) ? random.size(1, 60) : 0);
    if (id === this.#leader) return;
    if (random.chance(0.5)) server.lsn = random.pick([end, random.between(server.lsn, end)]);
    // A follower that has restarted knows only its own LSN.
    server.logEnd = random.chance(0.2) ? server.lsn : end;
  }

  /** Holds back the reply to one request while a read overtakes it, and sends more requests around its arrival. */
  overtake(request: () => void, get: (isShared: boolean) => void): void {
    const node = this.#node;
    const { inFlight, delivered } = node.network;
    request();
    for (const envelope of inFlight.splice(0)) node.transmit(envelope);
    const held = inFlight.splice(0);
    get(false);
    node.runHealthy(maxBatchMs);
    get(true);
    for (const envelope of held) node.transmit(envelope);
    node.settle();
    get(false);
    // The latest Read may arrive twice, so that a fresh reply comes when nobody is waiting for it.
    inFlight.push(...delivered.filter(({ message }) => message.type === "Read").slice(-1));
    node.runHealthy(maxBatchMs);
    get(false);
  }

  #getValue(key: string, lsn: Lsn): ReadReply["value"] {
    const write = this.#writesByLsn.get(lsn);
    if (write) return write.key === key ? write.value : this.#getValue(key, lsn - 1);
    const values = [null, `${key}@${lsn}`, `${key}@${lsn}`, ""];
    return values[lsn % values.length] ?? null;
  }

  receive(peer: NodeId, message: ReadRouterMessage): void {
    if (message.type === "Write") {
      const lsn = this.writeLsns.get(message.id) ?? this.#append(1);
      this.writeLsns.set(message.id, lsn);
      this.#writesByLsn.set(lsn, message);
      this.#node.enqueue(peer, { type: "WriteAck", id: message.id, lsn });
    }
    if (message.type !== "Read") return;
    this.#advance(peer);
    const { lsn, logEnd } = this.#servers.get(peer)!;
    const behind = peer !== this.#leader && lsn < message.minLsn;
    const value = behind ? null : this.#getValue(message.key, lsn);
    const reply: ReadReply = { type: "ReadReply", id: message.id, behind, value, lsn, logEnd };
    this.readsByReply.set(reply, message);
    this.#node.enqueue(peer, reply);
  }
}
