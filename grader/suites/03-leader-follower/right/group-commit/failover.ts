/*
 * A failover manager with group commit. It writes its record at once, and syncs
 * it from a timer. A phase that depends on the new record sends nothing until
 * then, while any other phase starts right away.
 */
import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { FailoverConfig, FailoverMessage, LogSummary } from "#protocol/03-leader-follower";
import { findMostUpToDate } from "./divergence.ts";

/** The phases of a failover, in order. */
type Phase = "idle" | "requestEpoch" | "fence" | "promote" | "follow";

type FailoverTimer = "retransmit" | "timeout" | "commit";
type FailoverContext = Context<FailoverMessage, FailoverTimer>;

/** How long a change to the record waits for its sync. */
const commitDelayMs = 2;

/** What the manager remembers across a crash. */
interface Saved {
  /** The highest epoch that it has adopted, or 0. */
  readonly epoch: number;
  /** The server that has confirmed that it leads this epoch, if any. */
  readonly leader: NodeId | null;
  /** Whether the operator has yet to hear of a promotion without a quorum. */
  readonly owesWarning: boolean;
}

export class FailoverManager implements Node<FailoverMessage, FailoverTimer> {
  readonly #config: FailoverConfig;
  #saved: Saved = { epoch: 0, leader: null, owesWarning: false };
  #phase: Phase = "idle";
  /** The server that was chosen to lead this epoch. */
  #candidate: NodeId = "";
  /** The logs of the servers that have been fenced in this epoch. */
  readonly #logs = new Map<NodeId, LogSummary>();
  readonly #following = new Set<NodeId>();
  #isCommitScheduled = false;
  /** Whether this phase's requests are waiting for the sync. */
  #isHeld = false;
  /** Whether a FailoverDone is waiting for the sync. */
  #owesAnnouncement = false;

  constructor(config: FailoverConfig) {
    this.#config = config;
  }

  onStart(ctx: FailoverContext): void {
    this.#saved = ctx.disk.get<Saved>("saved") ?? this.#saved;
    const { epoch, leader } = this.#saved;
    if (leader !== null) {
      this.#candidate = leader;
      this.#enter(ctx, "follow");
    } else if (epoch > 0) this.#enter(ctx, "requestEpoch");
  }

  onMessage(ctx: FailoverContext, from: NodeId, message: FailoverMessage): void {
    const { epoch } = this.#saved;
    switch (message.type) {
      case "StartFailover":
        return this.#onStartFailover(ctx);
      case "EpochGranted":
        return this.#onEpochGranted(ctx, message.epoch);
      case "Fenced":
        if (message.epoch === epoch) this.#onFenced(ctx, from, message.log);
        return;
      case "Promoted":
        if (message.epoch === epoch) this.#onPromoted(ctx);
        return;
      case "Following":
        if (message.epoch === epoch) this.#following.add(from);
        return;
      case "StaleEpoch":
        if (message.epoch > epoch) this.#enter(ctx, "idle");
        return;
    }
  }

  onTimer(ctx: FailoverContext, timer: FailoverTimer): void {
    if (timer === "commit") return this.#commit(ctx);
    // While a phase is held, the other timers are left over from the last one.
    if (this.#isHeld) return;
    if (timer === "retransmit") this.#sendRequests(ctx);
    else this.#onTimeout(ctx);
  }

  #onStartFailover(ctx: FailoverContext): void {
    // The operator is repeating a request whose answer is about to go out.
    if (this.#owesAnnouncement) return;
    if (this.#phase === "idle" || this.#phase === "follow") this.#enter(ctx, "requestEpoch");
  }

  #onEpochGranted(ctx: FailoverContext, epoch: number): void {
    if (this.#phase !== "requestEpoch" || epoch <= this.#saved.epoch) return;
    this.#logs.clear();
    this.#following.clear();
    this.#save(ctx, { epoch, leader: null });
    this.#enterAfterSync("fence");
  }

  #onFenced(ctx: FailoverContext, server: NodeId, log: LogSummary): void {
    if (this.#phase !== "fence") return;
    this.#logs.set(server, log);
    const { servers, syncFollowers } = this.#config;
    if (this.#logs.size < servers.length - syncFollowers) return;
    // The epoch is durable already, so this promotion has nothing to wait for.
    this.#chooseCandidate();
    this.#enter(ctx, "promote");
  }

  #onPromoted(ctx: FailoverContext): void {
    if (this.#phase !== "promote") return;
    this.#save(ctx, { leader: this.#candidate });
    this.#owesAnnouncement = true;
    this.#enterAfterSync("follow");
  }

  #onTimeout(ctx: FailoverContext): void {
    // The candidate may be leading, so only a new epoch can go to another one.
    if (this.#phase === "promote") return this.#enter(ctx, "requestEpoch");
    if (this.#phase !== "fence" || !this.#config.allowLoss) return;
    if (this.#logs.size === 0) {
      ctx.setTimer("timeout", this.#config.phaseTimeoutMs);
      return;
    }
    this.#chooseCandidate();
    this.#save(ctx, { owesWarning: true });
    this.#enterAfterSync("promote");
  }

  #chooseCandidate(): void {
    this.#candidate = findMostUpToDate(Object.fromEntries(this.#logs));
  }

  /** Writes a change to the record, and sees that a sync will follow. */
  #save(ctx: FailoverContext, change: Partial<Saved>): void {
    this.#saved = { ...this.#saved, ...change };
    ctx.disk.set("saved", this.#saved);
    if (!this.#isCommitScheduled) ctx.setTimer("commit", commitDelayMs);
    this.#isCommitScheduled = true;
  }

  /** Syncs the record, and sends everything that waited for it. */
  #commit(ctx: FailoverContext): void {
    ctx.disk.sync();
    this.#isCommitScheduled = false;
    if (this.#owesAnnouncement) this.#announce(ctx);
    if (this.#isHeld) this.#enter(ctx, this.#phase);
  }

  #announce(ctx: FailoverContext): void {
    const { epoch, owesWarning } = this.#saved;
    this.#owesAnnouncement = false;
    ctx.send(app, {
      type: "FailoverDone",
      epoch,
      leader: this.#candidate,
      possibleLoss: owesWarning || this.#config.syncFollowers === 0,
    });
    // Nothing waits for this write. Losing it only repeats the warning.
    if (owesWarning) this.#save(ctx, { owesWarning: false });
  }

  /** Moves to a phase whose requests depend on the change just saved. */
  #enterAfterSync(phase: Phase): void {
    this.#phase = phase;
    this.#isHeld = true;
  }

  #enter(ctx: FailoverContext, phase: Phase): void {
    this.#phase = phase;
    this.#isHeld = false;
    ctx.setTimer("timeout", this.#config.phaseTimeoutMs);
    this.#sendRequests(ctx);
  }

  /** Sends this phase's unanswered requests, and schedules a retransmission. */
  #sendRequests(ctx: FailoverContext): void {
    const { coordinationService, servers, retryMs } = this.#config;
    const [epoch, leader] = [this.#saved.epoch, this.#candidate];
    const unfenced = servers.filter((id) => !this.#logs.has(id));
    const notFollowing = servers.filter((id) => id !== leader && !this.#following.has(id));
    switch (this.#phase) {
      case "idle":
        return;
      case "requestEpoch":
        ctx.send(coordinationService, { type: "RequestEpoch" });
        break;
      case "fence":
        for (const id of unfenced) ctx.send(id, { type: "Fence", epoch });
        break;
      case "promote":
        ctx.send(leader, { type: "Promote", epoch });
        break;
      case "follow":
        if (notFollowing.length === 0) return;
        for (const id of notFollowing) ctx.send(id, { type: "Follow", epoch, leader });
    }
    ctx.setTimer("retransmit", retryMs);
  }
}
