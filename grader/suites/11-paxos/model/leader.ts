import { type Choices, fail, type NodeDriver, type NodeModel } from "#engine/testkit/index.ts";
import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import {
  type Accept,
  type Exercise,
  type LeaderConfig,
  type LeaderMessage,
  noOp,
  type Prepare,
} from "#protocol/11-paxos";
import { anomalies } from "../rules.ts";
import { formatBallot } from "../scenarios/invariants.ts";
import { drawConfig } from "./acceptors.ts";
import { type BallotRecord, BallotRules, type Phase } from "./ballot-rules.ts";
import { LeaderEvents } from "./leader-events.ts";
import { LearnerRules } from "./learner-rules.ts";
import type { ModelFeatures } from "./proposer.ts";

export type LeaderFeatures = ModelFeatures & {
  readonly learning?: boolean;
  /** Whether the learner has yet to be taught CatchUp, and so neither gets one nor has to send one. */
  readonly omitsCatchUp?: boolean;
};

/** A Propose that the node has neither put in a slot nor rejected yet. */
interface OpenCommand {
  readonly value: Json;
  readonly atMs: number;
  /** "either" means that the node's role changed so close to the command that batching could reorder the two. */
  outcome: "Accept" | "NotLeader" | "either";
}

/** The contract of a Multi-Paxos leader and, with `learning`, of a learner. */
export class LeaderModel implements NodeModel<LeaderMessage> {
  readonly self = "l1";
  readonly peers;
  readonly timeScaleMs;
  readonly events;
  readonly faultWeights;
  readonly #work: Exercise;
  readonly #events: LeaderEvents;
  readonly #node: NodeDriver<LeaderMessage>;
  readonly #config: LeaderConfig;
  readonly rules: BallotRules;
  readonly #learner: LearnerRules | undefined;
  #commands: OpenCommand[] = [];
  /** What has become of the latest Propose for each value. */
  readonly #outcomes = new Map<string, OpenCommand["outcome"]>();
  /** Each slot and value that the node has ever proposed together. */
  readonly #proposedKeys = new Set<string>();
  /** Whether a BecomeLeader is still waiting for a new ballot. */
  #owesBallot = false;
  /** When the BecomeLeaders arrived that no ballot has used up. Each allows one, whose Prepares may wait in a batch. */
  #ballotRequestsMs: number[] = [];
  #roleChangedMs: number | undefined;
  /** When each acceptor was last sent the request of a phase. */
  readonly #sentMs = new Map<Phase, Map<NodeId, number>>();

  constructor(work: Exercise, random: Choices, node: NodeDriver<LeaderMessage>, features: LeaderFeatures) {
    this.#work = work;
    this.#node = node;
    const others = features.learning ? random.pick([["l2"], ["l2", "l11"]]) : [];
    this.#config = {
      ...(features.config ?? drawConfig(random, features.flexibleQuorums ?? false)),
      leaders: random.shuffle(["l1", ...others]),
    };
    this.rules = new BallotRules(this.self, this.#config, node);
    const hasCatchUp = others.length > 0 && !features.omitsCatchUp;
    this.#learner = features.learning
      ? new LearnerRules(others, hasCatchUp ? this.#config.retryMs : undefined, this.rules, node)
      : undefined;
    this.peers = [...this.#config.acceptors, ...others];
    this.timeScaleMs = this.#config.retryMs;
    this.#events = new LeaderEvents(random, node, this.#config, this.rules);
    this.events = this.#events.list(features.rivals ?? false, features.flexibleQuorums ?? false, hasCatchUp);
    this.faultWeights = { outage: 1, ...(features.crashes ? {} : { crash: 0, crashInHandler: 0 }) };
  }

  createNode() {
    return new this.#work.Leader(this.#config);
  }

  onStart(): void {
    this.#commands = [];
    this.#owesBallot = false;
    this.#ballotRequestsMs = [];
    this.#roleChangedMs = undefined;
    this.#learner?.onStart();
  }

  onPeerReceive(peer: NodeId, message: LeaderMessage): void {
    this.rules.onPeerReceive(peer, message);
  }

  onDeliver(from: NodeId, message: LeaderMessage): void {
    if (message.type === "Propose") return this.#onPropose(message.value);
    if (message.type === "BecomeLeader") {
      this.#owesBallot = !this.rules.isLeading;
      if (this.#owesBallot) this.#ballotRequestsMs.push(this.#node.nowMs);
      this.#node.expectWithin(
        0,
        () => !this.#owesBallot,
        anomalies.missingPrepare.of("l1"),
        () =>
          "l1 got BecomeLeader while it wasn't leading. Expected a Prepare with a new ballot, but it sent none",
      );
      return;
    }
    const effect = this.rules.onDeliver(from, message);
    this.#learner?.onDeliver(from, message, effect);
    if (effect !== "phase 1 done" && effect !== "preempted") return;
    this.#roleChangedMs = this.#node.nowMs;
    for (const command of this.#commands) command.outcome = "either";
    const record = this.rules.latest!;
    const reported =
      effect === "preempted"
        ? []
        : this.rules.listSnapshots(record).flatMap((accepted) => [...accepted.keys()]);
    this.#expectNoGap(record, 1, Math.max(0, ...reported));
  }

  #onPropose(value: Json): void {
    const isStable = this.#roleChangedMs === undefined || this.rules.isSettled(this.#roleChangedMs);
    const outcome = this.rules.isLeading ? "Accept" : "NotLeader";
    const command: OpenCommand = { value, atMs: this.#node.nowMs, outcome: isStable ? outcome : "either" };
    this.#commands.push(command);
    this.#outcomes.set(canonical(value), "either");
    this.#node.expectWithin(
      0,
      () => command.outcome === "either" || !this.#commands.includes(command),
      anomalies.ignoredCommand.of("l1"),
      () =>
        `l1 got Propose for ${formatValue(value)} while it ` +
        `${outcome === "Accept" ? "was leading. Expected an Accept in a new slot" : "wasn't leading. Expected NotLeader"}, ` +
        "but it sent none",
    );
  }

  /** Marks a recent command as handled, and returns whether there was one that could have this outcome. */
  #closeCommand(value: Json, outcome: OpenCommand["outcome"]): boolean {
    this.#commands = this.#commands.filter(({ atMs }) => !this.rules.isSettled(atMs));
    const index = this.#commands.findIndex(
      (open) => [outcome, "either"].includes(open.outcome) && canonical(open.value) === canonical(value),
    );
    if (index >= 0) this.#outcomes.set(canonical(value), outcome);
    return index >= 0 && this.#commands.splice(index, 1).length > 0;
  }

  #expectNoGap(record: BallotRecord, firstSlot: number, lastSlot: number): void {
    const findGap = () => {
      for (let slot = firstSlot; slot <= lastSlot; slot++)
        if (!record.proposals.has(slot) && !this.rules.learnable.has(slot)) return slot;
      return undefined;
    };
    this.#node.expectWithin(
      0,
      () => !this.rules.isActive(record) || findGap() === undefined,
      anomalies.unfilledGap.of("l1", formatBallot(record.ballot)),
      () =>
        `l1 leads ballot ${formatBallot(record.ballot)}, and slot ${lastSlot} is in use. ` +
        `Expected a proposal for slot ${findGap()}, which blocks every later slot, but it sent none`,
    );
  }

  onSend(to: NodeId, message: LeaderMessage): void {
    if (message.type === "Prepare") this.#onPrepare(to, message);
    else if (message.type === "Accept") this.#onAccept(to, message);
    else if (message.type !== "NotLeader") this.#learner?.onSend(to, message);
    else this.#onNotLeader(message.value);
  }

  #onNotLeader(value: Json): void {
    if (this.#closeCommand(value, "NotLeader")) return;
    const isOpen = this.#commands.some((open) => canonical(open.value) === canonical(value));
    const summary = `l1 sent NotLeader for ${formatValue(value)}`;
    if (!isOpen && this.#outcomes.get(canonical(value)) === "Accept")
      fail(
        anomalies.falseNotLeader.of("l1"),
        `${summary}, but it has proposed that command, which may still be chosen`,
      );
    fail(
      anomalies.needlessNotLeader.of("l1"),
      `${summary}. Expected that only for a Propose that arrives while it isn't leading`,
    );
  }

  #onPrepare(to: NodeId, { ballot, fromSlot }: Prepare): void {
    const isNew = !this.rules.hasPrepared(ballot);
    const record = this.rules.onPrepare(ballot);
    if (isNew) {
      this.#ballotRequestsMs = this.#ballotRequestsMs.filter((ms) => !this.rules.isSettled(ms));
      if (this.#ballotRequestsMs.shift() === undefined)
        fail(
          anomalies.prematureBallot.of("l1", formatBallot(ballot)),
          `l1 started ballot ${formatBallot(ballot)}. Expected a new ballot only for a BecomeLeader that arrives while it isn't leading`,
        );
      this.#owesBallot = false;
    }
    // Once phase 1 is over, another Prepare is wasteful, but nothing depends on its promises.
    for (let slot = 1; slot < fromSlot && record.quorumMs === undefined; slot++) {
      if (!this.rules.learnable.has(slot))
        fail(
          anomalies.unpreparedSlot.of("l1", formatBallot(ballot)),
          `l1 prepared from slot ${fromSlot}, but it hasn't learned slot ${slot}, ` +
            "so the promises would hide a value that may be chosen there",
        );
    }
    this.#onRequest(to, record, record, undefined);
  }

  #onAccept(to: NodeId, accept: Accept): void {
    const { slot, value } = accept;
    const { record, first } = this.rules.onAccept(accept);
    this.#onRequest(to, record, record.proposals.get(slot)!, slot);
    const key = `${slot} ${canonical(value)}`;
    const isRepeat = this.#proposedKeys.has(key);
    this.#proposedKeys.add(key);
    if (!first || value === noOp || (first.isAdopted && !this.rules.isSettled(record.quorumMs))) return;
    if (!(first.isFree && this.#closeCommand(value, "Accept")) && !first.isAdopted) {
      const outcome = this.#outcomes.get(canonical(value));
      // A command that is merely late, or that returns to its own slot, can't be applied twice.
      const isHarmless = isRepeat || outcome === "either";
      const harm = outcome === undefined ? anomalies.inventedValue : anomalies.duplicatedCommand;
      fail(
        (isHarmless ? anomalies.staleCommand : harm).of("l1"),
        `l1 proposed ${formatValue(value)} for slot ${slot}. No promise reported that value there, ` +
          "and it isn't a new command that arrived while l1 was leading",
      );
    }
    // A slot that another leader has filled entitles this one to skip past it.
    this.#expectNoGap(record, Math.max(0, ...this.rules.learnable.keys()) + 1, slot);
  }

  /** Checks that a Prepare, or the Accept for `slot`, is retransmitted until a quorum has replied, and no longer. */
  #onRequest(to: NodeId, record: BallotRecord, phase: Phase, slot: number | undefined): void {
    const { nowMs } = this.#node;
    const { acceptors, retryMs } = this.#config;
    const describe = () =>
      slot === undefined
        ? `its Prepare for ballot ${formatBallot(record.ballot)}`
        : `its Accept for slot ${slot}`;
    if (this.#node.gradesMinorRules && this.rules.isSettled(phase.quorumMs))
      fail(
        anomalies.needlessRequest.of("l1", to),
        `l1 sent ${to} ${describe()}, although a quorum had replied by ${phase.quorumMs} ms`,
      );
    const sentMs = this.#sentMs.get(phase) ?? new Map<NodeId, number>();
    const isFirstOfRound = ![...sentMs.values()].includes(nowMs);
    this.#sentMs.set(phase, sentMs.set(to, nowMs));
    if (!isFirstOfRound) return;
    const findNeglected = () =>
      acceptors.find((id) => !phase.repliers.has(id) && (sentMs.get(id) ?? 0) <= nowMs);
    const isOver = () =>
      !this.rules.isActive(record) ||
      this.#owesBallot ||
      phase.quorumMs !== undefined ||
      this.rules.learnable.has(slot ?? 0);
    // A timer that all slots share may skip the youngest, so allow two periods.
    this.#node.expectAtPace(
      2 * retryMs,
      () => isOver() || findNeglected() === undefined,
      anomalies.missingRetry.of("l1", formatBallot(record.ballot)),
      () =>
        `${findNeglected()} hasn't answered l1. Expected l1 to retransmit ${describe()} every ${retryMs} ms, ` +
        `but it didn't for ${2 * retryMs} ms. Does other traffic reset the timer, or does it depend on ctx.now?`,
    );
  }

  finish(): void {
    this.#events.checkLiveness();
  }
}
