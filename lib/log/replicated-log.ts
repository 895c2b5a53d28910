import type { Random } from "#lib/random";
import type { AnyApplication, NodeId, SimEvent } from "#lib/sim";
import { LocalLog } from "./local-log.ts";

/** The configuration of a {@link ReplicatedLog}. */
export interface ReplicatedLogOptions {
  /** The servers in the group. The first one is the initial leader. */
  readonly servers: readonly NodeId[];
  /** The source of randomness for leader changes and delays. */
  readonly random: Random;
  /** The virtual time, in ms, at which random leader changes and delays stop. */
  readonly untilMs: number;
  /**
   * The duration of the leader lease that a confirmed `ReadIndex` request grants, in ms.
   *
   * @default 0
   */
  readonly leaseMs?: number;
  /** Returns whether random leader change number `index` (from 0) takes place. By default, all of them do. */
  readonly shouldChangeLeader?: (index: number) => boolean;
}

/** A committed position in the log. */
export interface CommittedEntry {
  /** The proposed value, or `undefined` for the no-op that a new leader commits at the start of its term. */
  readonly entry?: unknown;
  /** The virtual time at which the entry was committed, in ms. */
  readonly ms: number;
}

interface UncommittedEntry extends CommittedEntry {
  readonly term: number;
}

const commitLatencyMs = 20;

/**
 * The true state of a group's replicated log. It reproduces the worst behavior that a correct consensus
 * protocol allows: a new leader doesn't yet know what is committed, a deposed leader finds out late, and its
 * outstanding proposals may be either lost or committed later.
 */
export class ReplicatedLog {
  /** Each server's local endpoint of the log. Pass these to the simulation as `applications`. */
  readonly applications: { readonly [server: NodeId]: AnyApplication };
  /** The committed entries. The entry with log index i is at `committed[i - 1]`. */
  readonly committed: CommittedEntry[] = [];
  /** The source of randomness for leader changes and delays. */
  readonly random: Random;
  /** The virtual time, in ms, at which random leader changes and delays stop. */
  readonly untilMs: number;
  /** The duration of a leader lease, in ms. */
  readonly leaseMs: number;
  /** The current term, or 0 before the first election. */
  term = 0;
  /** The leader of the current term, or `undefined` before the first election. */
  leader: NodeId | undefined;
  /** The virtual time at which the current term began, in ms. */
  termStartMs = 0;
  readonly #localLogs: ReadonlyMap<NodeId, LocalLog>;
  #uncommitted: readonly UncommittedEntry[] = [];
  #leaderChanges: { readonly ms: number; readonly leader: NodeId }[];
  #leaseExpiryMs = 0;

  constructor({
    servers,
    random,
    untilMs,
    leaseMs = 0,
    shouldChangeLeader = () => true,
  }: ReplicatedLogOptions) {
    this.random = random;
    this.untilMs = untilMs;
    this.leaseMs = leaseMs;
    this.#localLogs = new Map(servers.map((id) => [id, new LocalLog(id, this)]));
    this.applications = Object.fromEntries(this.#localLogs) as { readonly [server: NodeId]: AnyApplication };
    this.#leaderChanges = [{ ms: 10, leader: servers[0] as NodeId }];
    for (let ms = 100, index = 0; ms < untilMs; ms += 80 + random.int(500), index++) {
      const leader = random.pick(servers);
      if (shouldChangeLeader(index)) this.#leaderChanges.push({ ms, leader });
    }
  }

  /**
   * Tracks server crashes and restarts. Call it after every simulation event. `Application.onCrash` isn't
   * sufficient, because a server can crash before its application has started.
   */
  onEvent(event: SimEvent, nowMs: number): void {
    if (event.inApp) return;
    const localLog = this.#localLogs.get(event.node);
    if (event.kind === "restart") localLog?.onServerRestart();
    if (event.kind !== "crash" || !localLog) return;
    localLog.onServerCrash();
    if (this.leader === event.node) this.#leaderChanges.unshift({ ms: nowMs + 100, leader: event.node });
  }

  /** Appends an entry in the current term. It commits 20 ms later, unless the leader changes first. */
  propose(entry: unknown, nowMs: number): void {
    this.#uncommitted = [...this.#uncommitted, { entry, term: this.term, ms: nowMs + commitLatencyMs }];
  }

  /** Postpones any leader change until at least `untilMs`. */
  extendLease(untilMs: number): void {
    this.#leaseExpiryMs = Math.max(this.#leaseExpiryMs, untilMs);
  }

  /**
   * Returns the index of the last entry, not counting no-ops, that was committed by time `ms`, or 0 if none
   * was.
   */
  getCommitIndexAt(ms: number): number {
    return this.committed.findLastIndex((item) => item.entry !== undefined && item.ms <= ms) + 1;
  }

  /** Performs the next leader change if it is due, and commits the entries whose replication has finished. */
  advance(nowMs: number): void {
    const [next] = this.#leaderChanges;
    if (next && next.ms <= nowMs && nowMs >= this.#leaseExpiryMs) {
      this.#leaderChanges.shift();
      const isUp = (id: NodeId) => this.#localLogs.get(id)?.isUp === true;
      const leader = isUp(next.leader) ? next.leader : [...this.#localLogs.keys()].find(isUp);
      if (leader === undefined)
        this.#leaderChanges.unshift({ ms: nowMs + commitLatencyMs, leader: next.leader });
      else if (leader !== this.leader || next.leader !== leader || this.term === 0)
        this.#changeLeader(leader, nowMs);
    }
    const due = this.#uncommitted.filter(({ term, ms }) => term === this.term && ms <= nowMs);
    for (const { entry } of due) this.committed.push({ entry, ms: nowMs });
    this.#uncommitted = this.#uncommitted.filter((item) => !due.includes(item));
  }

  #changeLeader(leader: NodeId, nowMs: number): void {
    const isStable = nowMs >= this.untilMs;
    const previous = this.leader === undefined ? undefined : this.#localLogs.get(this.leader);
    if (previous && !isStable) previous.isolateUntil(nowMs + this.random.int(600));
    this.term++;
    this.leader = leader;
    this.termStartMs = nowMs;
    this.#localLogs.get(leader)?.becomeLeader(isStable ? 0 : this.random.pick([0, 0, 250]));
    // The new leader inherits a prefix of the uncommitted entries, and commits them along with its no-op.
    const inherited = this.#uncommitted.slice(0, this.random.int(this.#uncommitted.length + 1));
    const ms = nowMs + commitLatencyMs;
    this.#uncommitted = [...inherited, { entry: undefined, ms }].map((item) => ({
      ...item,
      term: this.term,
      ms,
    }));
  }
}
