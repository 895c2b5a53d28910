import { fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type {
  FailoverConfig,
  FailoverDone,
  FailoverMessage,
  Fenced,
  Follow,
} from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { EpochAttempt, LossWarnings } from "./failover-epoch.ts";
import { type ObservedPhase, PhaseStep } from "./failover-step.ts";
import { uncertainMs } from "./shared.ts";

/**
 * The contract of a failover manager.
 *
 * It infers the phase from the manager's messages, and requires a cause for each change. Input that arrived just before
 * a change may have been handled on either side of it, so it justifies the manager's next move without demanding it.
 */
export class FailoverContract {
  readonly #config: FailoverConfig;
  readonly #node: NodeDriver<FailoverMessage>;
  readonly #warnings: LossWarnings;
  #step: PhaseStep;
  #attempt: EpochAttempt;
  /** The phases that the manager may resume after a crash. */
  #resumable = new Set<ObservedPhase>(["idle"]);
  #inputs: { readonly message: FailoverMessage; readonly atMs: number }[] = [];
  /** The highest epoch in any message to the manager. */
  #seenEpoch = 0;
  /** The highest epoch that the manager may have stored just before a crash, without using it. */
  #storedEpoch = 0;
  /** The steps that have ended, and whose messages may still be waiting in a batch. Each has the epoch that was current. */
  #ended: { readonly phase: ObservedPhase; readonly attempt: EpochAttempt; readonly atMs: number }[] = [];

  constructor(config: FailoverConfig, node: NodeDriver<FailoverMessage>) {
    this.#config = config;
    this.#node = node;
    this.#warnings = new LossWarnings(config.syncFollowers === 0);
    this.#step = new PhaseStep("idle", node);
    this.#attempt = new EpochAttempt(0, config, 0);
  }

  /** Lists the epochs of the messages of one type that the manager may be reacting to, with 0 for StartFailover. */
  #listRecent(type: FailoverMessage["type"]): number[] {
    this.#inputs = this.#inputs.filter(({ atMs }) => this.#node.nowMs - atMs <= uncertainMs);
    return this.#inputs.flatMap(({ message }) =>
      message.type !== type ? [] : "epoch" in message ? message.epoch : 0,
    );
  }

  #enter(phase: ObservedPhase): PhaseStep {
    // The manager may have recorded a lossy promotion that it never got to send.
    if (this.#step.phase === "fence" && phase !== "promote" && this.#attempt.maySkipQuorum(this.#node.nowMs))
      this.#warnings.allow();
    this.#step.isOver = true;
    this.#ended.push({ phase: this.#step.phase, attempt: this.#attempt, atMs: this.#node.nowMs });
    this.#step = new PhaseStep(phase, this.#node);
    this.#step.staleCount = this.#listRecent("StaleEpoch").filter(
      (epoch) => epoch > this.#attempt.epoch,
    ).length;
    return this.#step;
  }

  onCrash(): void {
    this.#storedEpoch = Math.max(this.#storedEpoch, ...this.#listRecent("EpochGranted"));
    this.#inputs = [];
    this.#warnings.onCrash();
    this.#enter("restart");
    this.#ended = [];
  }

  onStart(): void {
    const { epoch, leader, following, reportedBy } = this.#attempt;
    const isDone = () =>
      this.#resumable.has("follow") && this.#config.servers.every((id) => id === leader || following.has(id));
    if (this.#resumable.has("idle")) return;
    const describe = () =>
      reportedBy === undefined
        ? `m restarted before it had finished epoch ${epoch}. Expected RequestEpoch, got none`
        : `m reported that ${leader} leads epoch ${epoch}, and then restarted. Expected it to resume sending Follow, but it didn't`;
    this.#step.expect(this.#config.retryMs, anomalies.abandonedFailover, describe, isDone);
  }

  onDeliver(from: NodeId, message: FailoverMessage): void {
    const step = this.#step;
    const attempt: EpochAttempt = this.#attempt;
    const { nowMs } = this.#node;
    this.#inputs.push({ message, atMs: nowMs });
    if (!("epoch" in message)) return this.#onStartFailover();
    const { type, epoch } = message;
    if (type === "EpochGranted" && step.phase === "requestEpoch" && epoch > this.#seenEpoch)
      step.expect(
        0,
        anomalies.stalledFailover,
        () => `m was granted epoch ${epoch}. Expected Fence, got none`,
      );
    this.#seenEpoch = Math.max(this.#seenEpoch, epoch);
    if (type === "StaleEpoch" && epoch > attempt.epoch) {
      step.staleCount++;
      if (epoch > Math.max(this.#storedEpoch, ...this.#listRecent("EpochGranted")))
        step.yielded ??= { epoch, atMs: nowMs };
    }
    if (epoch !== attempt.epoch) return;
    if (message.type === "Fenced" && step.phase === "fence") this.#onFenced(from, message);
    if (type === "Promoted" && step.phase === "promote" && !step.hasYielded) this.#onPromoted();
    if (type === "Following") attempt.following.add(from);
    if (type === "Following" && !step.followingMs.has(from)) step.followingMs.set(from, nowMs);
  }

  #onStartFailover(): void {
    const step = this.#step;
    const { phase, staleCount } = step;
    this.#resumable.add("requestEpoch");
    if (phase !== "idle" && phase !== "follow" && phase !== "restart" && !step.yielded) return;
    this.#node.expectAtPace(
      phase === "restart" ? this.#config.retryMs : 0,
      () => step.isOver || step.mayHaveStartedOver || step.staleCount > staleCount,
      anomalies.ignoredRequest,
      () => "m got StartFailover with no failover under way. Expected RequestEpoch, got none",
    );
  }

  #onFenced(server: NodeId, { log }: Fenced): void {
    const attempt: EpochAttempt = this.#attempt;
    const { nowMs } = this.#node;
    if (attempt.fenced.some((reply) => reply.server === server)) return;
    const count = attempt.fenced.push({ server, log, atMs: nowMs });
    const describe = (reason: string) => () =>
      `${attempt.describeFenced()}. ${reason}, so expected Promote, got none`;
    if (attempt.isQuorum(count))
      return this.#step.expect(0, anomalies.missedQuorum, describe("That is a quorum"));
    if (!this.#config.allowLoss || count > 1) return;
    const remainingMs = attempt.timeoutMs - nowMs;
    const withinMs = remainingMs > uncertainMs ? remainingMs : this.#config.phaseTimeoutMs;
    this.#step.expect(
      withinMs,
      anomalies.stalledFailover,
      describe("The phase has timed out with allowLoss set"),
    );
  }

  #onPromoted(): void {
    const step = this.#step;
    const attempt: EpochAttempt = this.#attempt;
    attempt.isPromoted = true;
    this.#resumable.add("follow");
    this.#node.expectWithin(
      0,
      () =>
        attempt.reportedBy !== undefined ||
        step.staleCount > 0 ||
        !["promote", "follow"].includes(this.#step.phase),
      anomalies.stalledFailover.of(attempt.leader),
      () => `${attempt.leader} replied Promoted for epoch ${attempt.epoch}. Expected FailoverDone, got none`,
    );
  }

  onSend(to: NodeId, message: FailoverMessage): void {
    this.#ended = this.#ended.filter(({ atMs }) => this.#node.nowMs - atMs <= maxBatchMs);
    if (!this.#acceptOvertaken(to, message)) this.#checkSend(to, message);
    if (!this.#node.mayBeHoldingMessages) this.#ended = [];
  }

  /** Returns whether a message belongs to a step that has just ended, and so says nothing about the current one. */
  #acceptOvertaken(to: NodeId, message: FailoverMessage): boolean {
    const step = this.#step;
    const { servers, coordinationService } = this.#config;
    if (message.type === "RequestEpoch") {
      if (to !== coordinationService || step.phase === "requestEpoch") return false;
      if (!this.#ended.some(({ phase }) => phase === "requestEpoch")) return false;
      if (!this.#mayStartOver()) return true;
      step.mayHaveStartedOver = true;
      this.#resumable.add("requestEpoch");
      return true;
    }
    const attempt = this.#ended.find(
      (ended) => "epoch" in message && ended.attempt.epoch === message.epoch,
    )?.attempt;
    if (!attempt || attempt === this.#attempt || attempt.epoch === 0) return false;
    const isToServer = servers.includes(to);
    if (message.type === "Fence") return isToServer;
    if (message.type === "Promote") return to === attempt.leader;
    if (!("leader" in message) || message.leader !== attempt.leader || !attempt.isPromoted) return false;
    if (message.type === "Follow") return isToServer;
    if (message.type !== "FailoverDone" || to !== app) return false;
    this.#recordReport(attempt, message);
    return true;
  }

  #checkSend(to: NodeId, message: FailoverMessage): void {
    const { servers, coordinationService } = this.#config;
    const { yielded, hasYielded, mayHaveStartedOver } = this.#step;
    if (hasYielded && !mayHaveStartedOver && this.#listRecent("StartFailover").length === 0) {
      fail(
        anomalies.competingManagers.of(to),
        `m was in epoch ${this.#attempt.epoch}, and got StaleEpoch with epoch ${yielded?.epoch}. ` +
          `Expected it to stay idle until the next StartFailover, but it sent ${to} ${formatMessage(message)}`,
      );
    }
    if (message.type === "FailoverDone" && to === app) return this.#checkReport(message);
    if (message.type === "RequestEpoch" && to === coordinationService) this.#checkRequestEpoch();
    else if (message.type === "Fence" && servers.includes(to)) this.#checkFence(message.epoch);
    else if (message.type === "Promote" && servers.includes(to)) this.#checkPromote(to, message.epoch);
    else if (message.type === "Follow" && servers.includes(to)) this.#checkFollow(to, message);
    else
      fail(
        anomalies.unexpectedMessage.of(to),
        `m sent ${formatMessage(message)} to ${to}, which doesn't handle that message`,
      );
    // Repeating a request of an earlier phase is harmless, and doesn't count for this one.
    if (this.#step.phase.toLowerCase() !== message.type.toLowerCase()) return;
    this.#step.recordRequest(to);
    this.#expectRequest(to, this.#config.retryMs);
  }

  #expectRequest(to: NodeId, withinMs: number): void {
    const step = this.#step;
    const attempt: EpochAttempt = this.#attempt;
    const expect = (type: string, isAnswered: () => boolean) =>
      step.expectRequest(to, `${type} for epoch ${attempt.epoch}`, withinMs, isAnswered);
    if (step.phase === "requestEpoch") step.expectRequest(to, "RequestEpoch", withinMs, () => false);
    if (step.phase === "fence") expect("Fence", () => attempt.fenced.some(({ server }) => server === to));
    if (step.phase === "promote") expect("Promote", () => attempt.isPromoted);
    if (step.phase === "follow") expect("Follow", () => to === attempt.leader || attempt.following.has(to));
  }

  /** Returns whether something justifies a new stay in the `requestEpoch` phase. */
  #mayStartOver(): boolean {
    const { phase, startMs, staleCount, mayHaveStartedOver } = this.#step;
    if (mayHaveStartedOver) return true;
    if (phase === "restart" && this.#resumable.has("requestEpoch")) return true;
    if (phase === "promote" && this.#node.nowMs >= startMs + this.#config.phaseTimeoutMs - maxBatchMs)
      return true;
    const isBusy =
      phase === "requestEpoch" || phase === "fence" || (phase === "promote" && !this.#attempt.isPromoted);
    return (!isBusy || staleCount > 0) && this.#listRecent("StartFailover").length > 0;
  }

  #checkRequestEpoch(): void {
    const { phase, startMs } = this.#step;
    if (this.#mayStartOver()) this.#enter("requestEpoch");
    if (this.#step.phase === "requestEpoch") return;
    const { epoch, leader } = this.#attempt;
    const state = {
      idle: "has had no StartFailover",
      restart:
        epoch === 0
          ? "has restarted without ever having an epoch"
          : `has restarted after reporting epoch ${epoch}`,
      fence: `is still fencing in epoch ${epoch}`,
      promote: `sent Promote to ${leader} only ${this.#node.nowMs - startMs} ms ago`,
      follow: `has had no StartFailover since epoch ${epoch} got its leader`,
      requestEpoch: "",
    }[phase];
    fail(anomalies.needlessFailover, `m ${state}. Expected no RequestEpoch, got one`);
  }

  #checkFence(epoch: number): void {
    const { phase } = this.#step;
    const { epoch: lastEpoch } = this.#attempt;
    if (epoch === lastEpoch && ["fence", "promote", "follow"].includes(phase)) return;
    if (!(epoch > lastEpoch))
      fail(
        typeof epoch === "number" ? anomalies.reusedEpoch : anomalies.malformedMessage,
        `m had already used epoch ${lastEpoch}. Expected its next Fence to have a higher one, got ${epoch}`,
      );
    if (!this.#listRecent("EpochGranted").includes(epoch))
      fail(
        anomalies.wrongEpoch,
        `m sent Fence for epoch ${epoch}. Expected an epoch that it had just been granted`,
      );
    if (phase !== "requestEpoch" && !this.#mayStartOver())
      fail(
        anomalies.needlessFailover,
        `m wasn't waiting for an epoch. Expected it to ignore the grant of epoch ${epoch}, but it sent Fence`,
      );
    this.#enter("requestEpoch");
    this.#attempt = new EpochAttempt(epoch, this.#config, this.#node.nowMs);
    this.#resumable = new Set(["requestEpoch"]);
    this.#enter("fence");
    for (const id of this.#config.servers) this.#expectRequest(id, 0);
  }

  #checkPromote(to: NodeId, epoch: number): void {
    const attempt: EpochAttempt = this.#attempt;
    const { nowMs } = this.#node;
    if (epoch === attempt.epoch && to === attempt.leader) return;
    if (epoch === attempt.epoch && attempt.leader !== undefined)
      fail(
        anomalies.splitBrain.of(attempt.leader, to),
        `m sent Promote for epoch ${epoch} to ${attempt.leader}, and then to ${to}. Expected one server per epoch`,
      );
    if (epoch !== attempt.epoch || this.#step.phase !== "fence")
      fail(
        anomalies.unexpectedMessage.of(to),
        `m sent ${to} Promote for epoch ${epoch}. Expected a promotion only from that epoch's fence phase, ` +
          `but m was in the ${this.#step.phase} phase after fencing epoch ${attempt.epoch}`,
      );
    this.#warnings.onPromote(epoch, attempt.checkChoice(to, nowMs));
    this.#enter("promote").expect(
      this.#config.phaseTimeoutMs,
      anomalies.stalledFailover.of(to),
      () =>
        `${to} hasn't answered Promote for phaseTimeoutMs. Expected m to start over with RequestEpoch, but it didn't`,
      () => attempt.isPromoted,
    );
  }

  /** Checks a message that names the leader, and notes that the `follow` phase has begun. */
  #checkAnnouncement({ type, epoch, leader }: Follow | FailoverDone): void {
    const attempt: EpochAttempt = this.#attempt;
    const { phase } = this.#step;
    if (epoch !== attempt.epoch || leader !== attempt.leader || !attempt.isPromoted) {
      fail(
        anomalies.falseLeader.of(leader),
        `m's latest epoch is ${attempt.epoch}, ` +
          `for which ${attempt.isPromoted ? attempt.leader : "no server"} has replied Promoted. ` +
          `Expected it to announce no other leader, but its ${type} says that ${leader} leads epoch ${epoch}`,
      );
    }
    if (phase !== "promote" && phase !== "restart") return;
    const { mayHaveStartedOver } = this.#step;
    this.#enter("follow").mayHaveStartedOver = mayHaveStartedOver;
    for (const id of this.#config.servers) this.#expectRequest(id, 0);
  }

  #checkFollow(to: NodeId, follow: Follow): void {
    this.#checkAnnouncement(follow);
    const { nowMs, gradesMinorRules } = this.#node;
    if (!gradesMinorRules) return;
    if (to === follow.leader)
      fail(
        anomalies.needlessFollow.of(to),
        `m told ${to} to follow itself. Expected Follow to go only to the other servers`,
      );
    const ageMs = nowMs - (this.#step.followingMs.get(to) ?? nowMs);
    if (this.#step.phase === "follow" && ageMs > uncertainMs)
      fail(
        anomalies.needlessFollow.citing({ type: "Following", sender: to, epoch: follow.epoch }).of(to),
        `${to} replied Following for epoch ${follow.epoch} ${ageMs} ms ago, but m sent it Follow again`,
      );
  }

  #checkReport(report: FailoverDone): void {
    this.#checkAnnouncement(report);
    if (!this.#recordReport(this.#attempt, report)) return;
    const mayHaveStarted = this.#step.phase === "requestEpoch" || this.#step.mayHaveStartedOver;
    const isRequested = this.#listRecent("StartFailover").length > 0 || mayHaveStarted;
    this.#resumable = new Set(isRequested ? ["follow", "requestEpoch"] : ["follow"]);
  }

  /** Returns whether this is the incarnation's first report of that epoch. */
  #recordReport(attempt: EpochAttempt, report: FailoverDone): boolean {
    const { incarnation } = this.#node;
    if (attempt.reportedBy === incarnation) {
      if (!this.#node.gradesMinorRules) return false;
      fail(
        anomalies.duplicateReport,
        `m sent FailoverDone for epoch ${report.epoch} twice. Expected exactly one`,
      );
    }
    this.#warnings.checkReport(report, attempt.reportedBy !== undefined);
    attempt.reportedBy = incarnation;
    return true;
  }
}
