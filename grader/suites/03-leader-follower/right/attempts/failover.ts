import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { FailoverConfig, FailoverMessage, LogSummary } from "#protocol/03-leader-follower";
import { findMostUpToDate } from "./divergence.ts";

/** The state of one epoch, from its grant until every server follows. */
interface Attempt {
  readonly epoch: number;
  readonly logs: Map<NodeId, LogSummary>;
  /** The server chosen for promotion, if any. */
  readonly leader: NodeId | null;
  readonly possibleLoss: boolean;
  readonly isAnnounced: boolean;
  readonly followers: Set<NodeId>;
}

/** An entry of the manager's own log on disk. */
interface EpochRecord {
  readonly epoch: number;
  readonly leader: NodeId | null;
  readonly owesWarning: boolean;
}

type Ctx = Context<FailoverMessage, "tick" | "timeout">;

/**
 * An alternative design: one object per epoch, a single retransmission timer, and a log of the epochs used.
 */
export class FailoverManager implements Node<FailoverMessage, "tick" | "timeout"> {
  readonly #config: FailoverConfig;
  #needsEpoch = false;
  #hasTimedOut = false;
  /** Whether a possibly lossy promotion has yet to be reported to the operator. */
  #owesWarning = false;
  #attempt: Attempt | undefined;

  constructor(config: FailoverConfig) {
    this.#config = config;
  }

  onStart(ctx: Ctx): void {
    const { log } = ctx.disk;
    const last = log.get<EpochRecord>(log.end - 1);
    this.#owesWarning = last?.owesWarning ?? false;
    if (last?.leader)
      this.#attempt = { ...createAttempt(last.epoch), leader: last.leader, isAnnounced: true };
    this.#needsEpoch = last?.leader === null;
    this.onTimer(ctx, "tick");
  }

  onTimer(ctx: Ctx, timer: "tick" | "timeout"): void {
    if (timer === "timeout") {
      this.#hasTimedOut = true;
      const attempt = this.#attempt;
      if (attempt?.leader && !attempt.isAnnounced) {
        this.#attempt = undefined;
        this.#needsEpoch = true;
      }
      this.#chooseLeader(ctx);
    }
    this.#sendRequests(ctx);
    ctx.setTimer("tick", this.#config.retryMs);
  }

  onMessage(ctx: Ctx, from: NodeId, message: FailoverMessage): void {
    const attempt = this.#attempt;
    if (message.type === "StartFailover") {
      if (this.#needsEpoch || (attempt && !attempt.isAnnounced)) return;
      this.#needsEpoch = true;
      return this.#sendRequests(ctx);
    }
    if (message.type === "EpochGranted") return this.#onEpochGranted(ctx, message.epoch);
    if (message.type === "StaleEpoch" && message.epoch > readLastEpoch(ctx)) {
      this.#attempt = undefined;
      this.#needsEpoch = false;
      return;
    }
    if (!attempt || !("epoch" in message) || message.epoch !== attempt.epoch) return;
    if (message.type === "Fenced") attempt.logs.set(from, message.log);
    if (message.type === "Following") attempt.followers.add(from);
    if (message.type === "Fenced") this.#chooseLeader(ctx);
    if (message.type === "Promoted" && attempt.leader && !attempt.isAnnounced && !this.#needsEpoch) {
      const { epoch, leader, possibleLoss } = attempt;
      this.#persist(ctx, epoch, leader);
      ctx.send(app, { type: "FailoverDone", epoch, leader, possibleLoss });
      this.#owesWarning = false;
      this.#persist(ctx, epoch, leader);
      this.#attempt = { ...attempt, isAnnounced: true };
      this.#sendRequests(ctx);
    }
  }

  #onEpochGranted(ctx: Ctx, epoch: number): void {
    if (!this.#needsEpoch || epoch <= readLastEpoch(ctx)) return;
    this.#persist(ctx, epoch, null);
    this.#needsEpoch = false;
    this.#hasTimedOut = false;
    this.#attempt = createAttempt(epoch);
    ctx.setTimer("timeout", this.#config.phaseTimeoutMs);
    this.#sendRequests(ctx);
  }

  #chooseLeader(ctx: Ctx): void {
    const { servers, syncFollowers, allowLoss, phaseTimeoutMs } = this.#config;
    const attempt = this.#attempt;
    if (!attempt || attempt.leader !== null || attempt.logs.size === 0) return;
    const missing = servers.filter((id) => !attempt.logs.has(id)).length;
    if (missing > syncFollowers && !(this.#hasTimedOut && allowLoss)) return;
    const leader = findMostUpToDate(Object.fromEntries(attempt.logs));
    const possibleLoss = syncFollowers === 0 || missing > syncFollowers || this.#owesWarning;
    if (possibleLoss && !this.#owesWarning) {
      this.#owesWarning = true;
      this.#persist(ctx, attempt.epoch, null);
    }
    this.#attempt = { ...attempt, leader, possibleLoss };
    ctx.setTimer("timeout", phaseTimeoutMs);
    this.#sendRequests(ctx);
  }

  #persist(ctx: Ctx, epoch: number, leader: NodeId | null): void {
    const record: EpochRecord = { epoch, leader, owesWarning: this.#owesWarning };
    ctx.disk.log.append(record);
    ctx.disk.sync();
  }

  /** Sends every unanswered request. */
  #sendRequests(ctx: Ctx): void {
    const { coordinationService, servers } = this.#config;
    if (this.#needsEpoch) ctx.send(coordinationService, { type: "RequestEpoch" });
    const attempt = this.#attempt;
    if (!attempt) return;
    const { epoch, leader, logs, followers, isAnnounced } = attempt;
    for (const id of servers) {
      if (leader === null && !logs.has(id)) ctx.send(id, { type: "Fence", epoch });
      if (leader === id && !isAnnounced) ctx.send(id, { type: "Promote", epoch });
      if (leader !== null && leader !== id && isAnnounced && !followers.has(id)) {
        ctx.send(id, { type: "Follow", epoch, leader });
      }
    }
  }
}

function readLastEpoch({ disk: { log } }: Ctx): number {
  return log.get<EpochRecord>(log.end - 1)?.epoch ?? 0;
}

function createAttempt(epoch: number): Attempt {
  return {
    epoch,
    logs: new Map(),
    leader: null,
    possibleLoss: false,
    isAnnounced: false,
    followers: new Set(),
  };
}
