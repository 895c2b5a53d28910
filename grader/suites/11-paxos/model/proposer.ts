import { drawJson, fail, ModelBase, maxBatchMs, type NodeModel } from "#engine/testkit/index.ts";
import { type Anomaly, app, canonical, type Json, type Node, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Accept, Exercise, LeaderMessage, Prepare, ProposerConfig } from "#protocol/11-paxos";
import { anomalies } from "../rules.ts";
import { formatBallot } from "../scenarios/invariants.ts";
import { drawConfig } from "./acceptors.ts";
import { BallotRules } from "./ballot-rules.ts";

/** The features that a test adds to an unreliable network. */
export interface ModelFeatures {
  readonly rivals?: boolean;
  readonly crashes?: boolean;
  readonly flexibleQuorums?: boolean;
  readonly gradesMinorRules?: boolean;
  /** The cluster, for a script that needs to know it. By default, it is drawn. */
  readonly config?: ProposerConfig;
}

/** The contract of a single-decree proposer. */
export class ProposerModel
  extends ModelBase<Exercise, LeaderMessage, ModelFeatures>
  implements NodeModel<LeaderMessage>
{
  readonly self = "p1";
  readonly #config = this.options.config ?? drawConfig(this.random, this.options.flexibleQuorums ?? false);
  readonly rules = new BallotRules(this.self, this.#config, this.node);
  readonly peers = this.#config.acceptors;
  readonly timeScaleMs = this.#config.retryMs;
  readonly replyTypes = ["PromiseReply", "Accepted", "Nack"];
  readonly events = {
    propose: {
      weight: 3,
      run: () => {
        // Once a value is chosen, rivals have nothing left to change, so they often go first.
        if (this.options.rivals && !this.#hasProposed && this.random.chance(0.6)) this.#runRival();
        this.#propose();
      },
    },
    repeatReply: { weight: 1, run: () => this.#repeatNextReply() },
    rival: { weight: this.options.rivals ? 2 : 0, run: () => this.#runRival() },
  };
  // A healthy network ends the protocol, so keep those periods rare.
  readonly faultWeights = {
    healthyPeriod: 2,
    wait: 40,
    outage: 4,
    ...(this.options.crashes ? {} : { crash: 0, crashInHandler: 0 }),
  };
  readonly retries = {
    paceMs: 2 * this.#config.retryMs,
    anomaly: anomalies.missingRetry.of(this.self),
    describeWork: () => (this.#hasProposed && this.#chosenCount === 0 ? "its proposal" : undefined),
  };
  /** The first value that the application proposed to each incarnation. A proposer may remember any of them. */
  readonly #ownValues: Json[] = [];
  /** Every value that the application has proposed. */
  readonly #allValues = new Set<string>();
  #hasProposed = false;
  #chosenCount = 0;
  #maxChosenCount = 1;
  /** The time until which a Prepare may still leave, because the first Chosen has overtaken it in a batch. */
  #heldUntilMs = -1;
  /** Increases whenever the node sends a request or gets a useful reply. */
  #progress = 0;

  createNode() {
    return new this.work.Proposer(this.#config) as Node<LeaderMessage, unknown>;
  }

  #propose(): void {
    this.node.deliver(app, { type: "Propose", value: drawJson(this.random) });
  }

  /** Delivers the next reply several times in a row, before any other acceptor's can arrive. */
  #repeatNextReply(): void {
    const node = this.node;
    const listReplies = () => node.network.delivered.filter(({ to }) => to === this.self);
    const count = listReplies().length;
    node.runHealthy(maxBatchMs, () => listReplies().length > count);
    const reply = listReplies()[count];
    for (let i = 0; reply && i < 2; i++) node.transmit(reply);
  }

  #runRival(): void {
    const proposer = this.random.pick(["p2", "p0"]);
    const { ballot } = this.rules.acceptors.runRival(
      this.random,
      proposer,
      this.random.chance(0.75) ? [1] : [],
    );
    this.node.note(proposer, `runs ballot ${formatBallot(ballot)}`);
  }

  onStart(): void {
    this.#hasProposed = false;
    this.#chosenCount = 0;
    this.#maxChosenCount = 1;
    this.#heldUntilMs = -1;
  }

  onPeerReceive(peer: NodeId, message: LeaderMessage): void {
    this.rules.onPeerReceive(peer, message);
  }

  onDeliver(from: NodeId, message: LeaderMessage): void {
    if (message.type === "Propose") return this.#onPropose(message.value);
    const rules = this.rules;
    const effect = this.rules.onDeliver(from, message);
    const record = rules.latest;
    if (effect === "nothing" || !record || this.#chosenCount > 0) return;
    const name = formatBallot(record.ballot);
    const expect = (ms: number, isMet: () => boolean, anomaly: Anomaly, text: string) =>
      this.node.expectAtPace(
        ms,
        () => this.#chosenCount > 0 || isMet(),
        anomaly,
        () => text,
      );
    if (effect === "preempted") {
      this.#progress++;
      const maxMs = 2 * this.#config.retryMs;
      expect(
        maxMs,
        () => rules.latest !== record,
        anomalies.missingRetry.of("p1", name),
        `ballot ${name} got a Nack. Expected a new ballot within ${maxMs} ms, but p1 started none`,
      );
      return;
    }
    this.#expectProgress();
    if (effect === "phase 1 done")
      expect(
        0,
        () => !rules.isActive(record) || record.proposals.size > 0,
        anomalies.missingAccept.of("p1", name),
        `a quorum has promised ballot ${name}. Expected p1 to send Accept, but it sent none`,
      );
    if (effect === "slot chosen")
      expect(
        0,
        () => !rules.isActive(record),
        anomalies.missingChosen.of("p1", name),
        `a quorum has accepted ballot ${name}. Expected p1 to send its application Chosen, but it sent none`,
      );
  }

  #onPropose(value: Json): void {
    const count = this.#chosenCount;
    if (this.rules.learnable.has(1)) this.#maxChosenCount++;
    if (count > 0) {
      this.node.expectWithin(
        0,
        () => this.#chosenCount > count,
        anomalies.missingChosen.of("p1"),
        () =>
          "p1 had reported a value as chosen, and got another Propose. Expected the same Chosen again, got none",
      );
    } else if (!this.#hasProposed) {
      const hasStarted = () => this.rules.latest !== undefined || this.#chosenCount > 0;
      this.node.expectWithin(
        0,
        hasStarted,
        anomalies.missingPrepare.of("p1"),
        () =>
          `p1's application proposed ${formatValue(value)}. Expected p1 to send Prepare, but it sent none`,
      );
    }
    this.#allValues.add(canonical(value));
    if (!this.#hasProposed) this.#ownValues.push(value);
    this.#hasProposed = true;
  }

  #expectProgress(): void {
    const progress = ++this.#progress;
    const maxMs = 2 * this.#config.retryMs;
    this.node.expectAtPace(
      maxMs,
      () => this.#progress > progress || this.#chosenCount > 0 || !this.rules.isActive(this.rules.latest),
      anomalies.missingRetry.of("p1"),
      () =>
        `p1's ballot made no progress for ${maxMs} ms. Expected p1 to retransmit it or replace it, but it sent nothing`,
    );
  }

  onSend(to: NodeId, message: LeaderMessage): void {
    if (message.type === "Prepare" || message.type === "Accept") {
      if (message.type === "Prepare") this.#onPrepare(message);
      else this.#onAccept(message);
      this.#expectProgress();
      return;
    }
    if (message.type !== "Chosen" || to !== app)
      fail(
        anomalies.malformedMessage.of("p1", to),
        `p1 sent ${to} ${message.type}. Expected only Prepare and Accept to acceptors, and Chosen to its application`,
      );
    this.rules.assertLearnable(message.slot, message.value);
    if (this.#chosenCount === 0 && this.node.mayBeHoldingMessages)
      this.#heldUntilMs = this.node.nowMs + maxBatchMs;
    if (++this.#chosenCount > this.#maxChosenCount && this.node.gradesMinorRules)
      fail(
        anomalies.repeatedChosen.of("p1"),
        `p1 sent its application Chosen ${this.#chosenCount} times. Expected it once, and again only for each later Propose`,
      );
  }

  #onPrepare({ ballot, fromSlot }: Prepare): void {
    const previous = this.rules.latest;
    if (fromSlot > 1)
      fail(
        anomalies.unpreparedSlot.of("p1", formatBallot(ballot)),
        `p1 sent a Prepare with fromSlot ${fromSlot}, so the promises won't report slot 1. Expected 1`,
      );
    const isNew = !this.rules.hasPrepared(ballot);
    this.rules.onPrepare(ballot);
    if (!isNew) return;
    const summary = `p1 started ballot ${formatBallot(ballot)}`;
    if (this.#ownValues.length === 0)
      fail(
        anomalies.prematureBallot.of("p1", formatBallot(ballot)),
        `${summary} before its application had proposed anything`,
      );
    if (this.#chosenCount > 0 && this.node.nowMs > this.#heldUntilMs && this.node.gradesMinorRules)
      fail(
        anomalies.needlessRequest.of("p1", formatBallot(ballot)),
        `${summary} after it had reported a value as chosen. Expected it to stop`,
      );
    const ageMs = this.node.nowMs - (previous?.startMs ?? 0);
    if (this.#chosenCount === 0 && previous && !previous.nack && ageMs + maxBatchMs < this.#config.retryMs)
      fail(
        anomalies.prematureBallot.of("p1", formatBallot(ballot)),
        `${summary} only ${ageMs} ms after the previous one, which had got no Nack. ` +
          `Expected it to wait at least ${this.#config.retryMs} ms`,
      );
  }

  #onAccept(accept: Accept): void {
    if (accept.slot !== 1)
      fail(anomalies.malformedMessage.of("p1"), `p1 sent an Accept for slot ${accept.slot}. Expected slot 1`);
    const { first } = this.rules.onAccept(accept);
    if (
      !first ||
      first.isAdopted ||
      this.#ownValues.some((value) => canonical(value) === canonical(accept.value))
    )
      return;
    const isValid = this.#allValues.has(canonical(accept.value));
    if (isValid && !this.node.gradesMinorRules) return;
    fail(
      (isValid ? anomalies.replacedValue : anomalies.inventedValue).of("p1"),
      `no promise reported a value, and p1 proposed ${formatValue(accept.value)}. ` +
        `Expected ${formatValue(this.#ownValues.at(-1))}, from its application's first Propose`,
    );
  }

  finish(): void {
    const { phase1Quorum, phase2Quorum, retryMs } = this.#config;
    // A proposer may send Accept only to the acceptors that promised, which isn't enough for a larger phase 2.
    if (phase2Quorum > phase1Quorum) return;
    this.rules.acceptors.keepOnlyQuorum(this.random);
    this.#propose();
    if (this.node.runHealthy(20 * retryMs, () => this.#chosenCount > 0)) return;
    fail(
      anomalies.stalledConsensus.of("p1"),
      `a quorum of acceptors was reachable for ${20 * retryMs} ms, with no rival. ` +
        "Expected p1 to report a chosen value, but it reported none",
    );
  }
}
