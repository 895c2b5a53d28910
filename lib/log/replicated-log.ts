import type { Random } from "#lib/random";
import type { AnyApplication, NodeId, SimEvent } from "#lib/sim";
import { LogSide } from "./local-log.ts";

export interface ReplicatedLogOptions {
  readonly servers: readonly NodeId[];
  readonly random: Random;
  /** Until then, leaders change and servers hear of things late. After that, one leader stays. */
  readonly untilMs: number;
  /** How long a leader is safe from its successor after it has asked whether it leads; 0 unless told. */
  readonly leaseMs?: number;
  /** Whether the `index`-th change of the leader happens; each does unless told. */
  readonly shouldChangeLeader?: (index: number) => boolean;
}

export interface CommittedEntry {
  /** Without an entry, it is the first one of a new leader, which says nothing. */
  readonly entry?: unknown;
  readonly ms: number;
}

interface Waiting extends CommittedEntry {
  readonly term: number;
}

const commitMs = 20;

/**
 * The replicated log of a group of servers, as an oracle: it knows what a real log would have to find out. It does whatever a right log
 * may do, and is never kinder. So a new leader doesn't know at first what is committed, an old leader hears late that it is over, and
 * what it had proposed by then is lost or is committed later.
 */
export class ReplicatedLog {
  /** One beside each server: they are the servers' `app`. */
  readonly applications: { readonly [server: NodeId]: AnyApplication };
  readonly committed: CommittedEntry[] = [];
  readonly random: Random;
  readonly untilMs: number;
  readonly leaseMs: number;
  term = 0;
  leader: NodeId | undefined;
  /** When the present term began. */
  termStartMs = 0;
  readonly #sides: ReadonlyMap<NodeId, LogSide>;
  #waiting: readonly Waiting[] = [];
  #changes: { readonly ms: number; readonly leader: NodeId }[];
  #safeUntilMs = 0;

  constructor({
    servers,
    random,
    untilMs,
    leaseMs = 0,
    shouldChangeLeader: asks = () => true,
  }: ReplicatedLogOptions) {
    this.random = random;
    this.untilMs = untilMs;
    this.leaseMs = leaseMs;
    this.#sides = new Map(servers.map((id) => [id, new LogSide(id, this)]));
    this.applications = Object.fromEntries(this.#sides) as { readonly [server: NodeId]: AnyApplication };
    this.#changes = [{ ms: 10, leader: servers[0] as NodeId }];
    for (let ms = 100, index = 0; ms < untilMs; ms += 80 + random.int(500), index++) {
      const leader = random.pick(servers);
      if (asks(index)) this.#changes.push({ ms, leader });
    }
  }

  /** Tells the log which servers are up. Call it after every event: a server can crash before its `app` has started. */
  onEvent(event: SimEvent, nowMs: number): void {
    if (event.inApp) return;
    const side = this.#sides.get(event.node);
    if (event.kind === "restart") side?.begin();
    if (event.kind !== "crash" || !side) return;
    side.end();
    if (this.leader === event.node) this.#changes.unshift({ ms: nowMs + 100, leader: event.node });
  }

  propose(entry: unknown, nowMs: number): void {
    this.#waiting = [...this.#waiting, { entry, term: this.term, ms: nowMs + commitMs }];
  }

  /** No other server leads before this time. */
  protectLeader(untilMs: number): void {
    this.#safeUntilMs = Math.max(this.#safeUntilMs, untilMs);
  }

  /** What was committed at a time, as the index of the last entry that a server will hear of. */
  indexAt(ms: number): number {
    return this.committed.findLastIndex((it) => it.entry !== undefined && it.ms <= ms) + 1;
  }

  /** Brings the log up to the present: changes of the leader that are due, and entries that a majority has by now. */
  advance(nowMs: number): void {
    const [next] = this.#changes;
    if (next && next.ms <= nowMs && nowMs >= this.#safeUntilMs) {
      this.#changes.shift();
      const isUp = (id: NodeId) => this.#sides.get(id)?.isUp === true;
      const leader = isUp(next.leader) ? next.leader : [...this.#sides.keys()].find(isUp);
      if (leader === undefined) this.#changes.unshift({ ms: nowMs + commitMs, leader: next.leader });
      else if (leader !== this.leader || next.leader !== leader || this.term === 0)
        this.#change(leader, nowMs);
    }
    const due = this.#waiting.filter(({ term, ms }) => term === this.term && ms <= nowMs);
    for (const { entry } of due) this.committed.push({ entry, ms: nowMs });
    this.#waiting = this.#waiting.filter((it) => !due.includes(it));
  }

  #change(leader: NodeId, nowMs: number): void {
    const isCalm = nowMs >= this.untilMs;
    const old = this.leader === undefined ? undefined : this.#sides.get(this.leader);
    if (old && !isCalm) old.isBlindUntil(nowMs + this.random.int(600));
    this.term++;
    this.leader = leader;
    this.termStartMs = nowMs;
    this.#sides.get(leader)?.lead(isCalm ? 0 : this.random.pick([0, 0, 250]));
    // Of what was not committed, the new leader has a first part. It is committed together with the new leader's own first entry.
    const kept = this.#waiting.slice(0, this.random.int(this.#waiting.length + 1));
    const ms = nowMs + commitMs;
    this.#waiting = [...kept, { entry: undefined, ms }].map((it) => ({ ...it, term: this.term, ms }));
  }
}
