import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { FailoverConfig, FailoverMessage, Log } from "#protocol/03-leader-follower";
import { furthest } from "./fork.ts";

/** One epoch, from its grant to the last server that follows. */
interface Attempt {
  readonly epoch: number;
  readonly logs: Map<NodeId, Log>;
  /** Who leads, or will. */
  readonly leader: NodeId | null;
  readonly mayLose: boolean;
  readonly isAnnounced: boolean;
  readonly followers: Set<NodeId>;
}

/** An entry of the log on disk. */
interface Used {
  readonly epoch: number;
  readonly leader: NodeId | null;
  readonly owesWarning: boolean;
}

type Ctx = Context<FailoverMessage, "tick" | "enough">;

/** Another design: each epoch is an object of its own, one timer repeats everything that is missing, and a log on disk tells what was used. */
export class Failover implements Node<FailoverMessage, "tick" | "enough"> {
  readonly #config: FailoverConfig;
  #wants = false;
  #isLate = false;
  /** A server was promoted that may lack writes, and the operator has not been told of it. */
  #owesWarning = false;
  #attempt: Attempt | undefined;

  constructor(config: FailoverConfig) {
    this.#config = config;
  }

  onStart(ctx: Ctx): void {
    const { log } = ctx.disk;
    const last = log.get<Used>(log.end - 1);
    this.#owesWarning = last?.owesWarning ?? false;
    if (last?.leader) this.#attempt = { ...fresh(last.epoch), leader: last.leader, isAnnounced: true };
    this.#wants = last?.leader === null;
    this.onTimer(ctx, "tick");
  }

  onTimer(ctx: Ctx, timer: "tick" | "enough"): void {
    if (timer === "enough") {
      this.#isLate = true;
      const attempt = this.#attempt;
      if (attempt?.leader && !attempt.isAnnounced) {
        this.#attempt = undefined;
        this.#wants = true;
      }
      this.#choose(ctx);
    }
    this.#tell(ctx);
    ctx.setTimer("tick", this.#config.retryMs);
  }

  onMessage(ctx: Ctx, from: NodeId, message: FailoverMessage): void {
    const attempt = this.#attempt;
    if (message.type === "Replace") {
      if (this.#wants || (attempt && !attempt.isAnnounced)) return;
      this.#wants = true;
      return this.#tell(ctx);
    }
    if (message.type === "Grant") return this.#begin(ctx, message.epoch);
    if (message.type === "Outdated" && attempt && message.epoch > attempt.epoch) this.#attempt = undefined;
    if (!attempt || !("epoch" in message) || message.epoch !== attempt.epoch) return;
    if (message.type === "Fenced") attempt.logs.set(from, message.log);
    if (message.type === "Following") attempt.followers.add(from);
    if (message.type === "Fenced") this.#choose(ctx);
    if (message.type === "Promoted" && attempt.leader && !attempt.isAnnounced && !this.#wants) {
      const { epoch, leader, mayLose } = attempt;
      this.#note(ctx, epoch, leader);
      ctx.send(app, { type: "Replaced", epoch, leader, mayLose });
      this.#owesWarning = false;
      this.#note(ctx, epoch, leader);
      this.#attempt = { ...attempt, isAnnounced: true };
      this.#tell(ctx);
    }
  }

  #begin(ctx: Ctx, epoch: number): void {
    const { log } = ctx.disk;
    const used = log.get<Used>(log.end - 1)?.epoch ?? 0;
    if (!this.#wants || epoch <= used) return;
    this.#note(ctx, epoch, null);
    this.#wants = false;
    this.#isLate = false;
    this.#attempt = fresh(epoch);
    ctx.setTimer("enough", this.#config.patienceMs);
    this.#tell(ctx);
  }

  #choose(ctx: Ctx): void {
    const { servers, waitFor, allowLoss, patienceMs } = this.#config;
    const attempt = this.#attempt;
    if (!attempt || attempt.leader !== null || attempt.logs.size === 0) return;
    const missing = servers.filter((id) => !attempt.logs.has(id)).length;
    if (missing > waitFor && !(this.#isLate && allowLoss)) return;
    const leader = furthest(Object.fromEntries(attempt.logs));
    const mayLose = waitFor === 0 || missing > waitFor || this.#owesWarning;
    if (mayLose && !this.#owesWarning) {
      this.#owesWarning = true;
      this.#note(ctx, attempt.epoch, null);
    }
    this.#attempt = { ...attempt, leader, mayLose };
    ctx.setTimer("enough", patienceMs);
    this.#tell(ctx);
  }

  #note(ctx: Ctx, epoch: number, leader: NodeId | null): void {
    const used: Used = { epoch, leader, owesWarning: this.#owesWarning };
    ctx.disk.log.append(used);
    ctx.disk.sync();
  }

  /** Whatever has no answer yet. */
  #tell(ctx: Ctx): void {
    const { arbiter, servers } = this.#config;
    if (this.#wants) ctx.send(arbiter, { type: "Claim" });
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

function fresh(epoch: number): Attempt {
  return {
    epoch,
    logs: new Map(),
    leader: null,
    mayLose: false,
    isAnnounced: false,
    followers: new Set(),
  };
}
