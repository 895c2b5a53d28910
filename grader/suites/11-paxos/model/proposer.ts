import { app, canonical, type Json, type Node, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Accept, Exercise, LeaderMessage, Prepare, ProposerConfig } from "#protocol/11-paxos";
import {
  type Choices,
  drawJson,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
} from "../../../testkit/index.ts";
import { formatBallot } from "../cluster/invariants.ts";
import { drawConfig } from "./acceptors.ts";
import { BallotRules, fail } from "./ballot-rules.ts";

/** The features that a test adds to an unreliable network. */
export interface ModelFeatures {
  readonly rivals?: boolean;
  readonly crashes?: boolean;
  readonly flexibleQuorums?: boolean;
}

/** The contract of a single-decree proposer. */
export class ProposerModel implements NodeModel<LeaderMessage> {
  readonly self = "p1";
  readonly peers;
  readonly timeScaleMs;
  readonly events;
  readonly faultWeights;
  readonly retries;
  readonly replyTypes = ["PromiseReply", "Accepted", "Nack"];
  readonly #work: Exercise;
  readonly #random: Choices;
  readonly #node: NodeDriver<LeaderMessage>;
  readonly #config: ProposerConfig;
  readonly #rules: BallotRules;
  /** The first value that the application proposed to each incarnation. A proposer may remember any of them. */
  readonly #ownValues: Json[] = [];
  #hasProposed = false;
  #chosenCount = 0;
  #maxChosenCount = 1;
  /** Increases whenever the node sends a request or gets a useful reply. */
  #progress = 0;

  constructor(work: Exercise, random: Choices, node: NodeDriver<LeaderMessage>, features: ModelFeatures) {
    [this.#work, this.#random, this.#node] = [work, random, node];
    this.#config = drawConfig(random, features.flexibleQuorums ?? false);
    this.#rules = new BallotRules(this.self, this.#config, node);
    this.peers = this.#config.acceptors;
    this.timeScaleMs = this.#config.retryMs;
    this.events = {
      propose: {
        weight: 3,
        run: () => {
          // Once a value is chosen, rivals have nothing left to change, so they often go first.
          if (features.rivals && !this.#hasProposed && random.chance(0.6)) this.#runRival();
          this.#propose();
        },
      },
      repeatReply: { weight: 1, run: () => this.#repeatNextReply() },
      rival: { weight: features.rivals ? 2 : 0, run: () => this.#runRival() },
    };
    // A healthy network ends the protocol, so keep those periods rare.
    this.faultWeights = {
      healthyPeriod: 2,
      wait: 40,
      outage: 4,
      ...(features.crashes ? {} : { crash: 0, crashInHandler: 0 }),
    };
    const describeWork = () => (this.#hasProposed && this.#chosenCount === 0 ? "its proposal" : undefined);
    this.retries = { withinMs: 2 * this.#config.retryMs, invariant: 8, describeWork };
  }

  createNode() {
    return new this.#work.Proposer(this.#config) as Node<LeaderMessage, unknown>;
  }

  #propose(): void {
    this.#node.deliver(app, { type: "Propose", value: drawJson(this.#random) });
  }

  /** Delivers the next reply several times in a row, before any other acceptor's can arrive. */
  #repeatNextReply(): void {
    const node = this.#node;
    const listReplies = () => node.network.delivered.filter(({ to }) => to === this.self);
    const count = listReplies().length;
    node.runHealthy(maxBatchMs, () => listReplies().length > count);
    const reply = listReplies()[count];
    for (let i = 0; reply && i < 2; i++) node.transmit(reply);
  }

  #runRival(): void {
    const proposer = this.#random.pick(["p2", "p0"]);
    const { ballot } = this.#rules.acceptors.runRival(
      this.#random,
      proposer,
      this.#random.chance(0.75) ? [1] : [],
    );
    this.#node.note(proposer, `runs ballot ${formatBallot(ballot)}`);
  }

  onStart(): void {
    [this.#hasProposed, this.#chosenCount, this.#maxChosenCount] = [false, 0, 1];
  }

  onPeerReceive(peer: NodeId, message: LeaderMessage): void {
    this.#rules.onPeerReceive(peer, message);
  }

  onDeliver(from: NodeId, message: LeaderMessage): void {
    if (message.type === "Propose") return this.#onPropose(message.value);
    const [rules, effect] = [this.#rules, this.#rules.onDeliver(from, message)];
    const record = rules.latest;
    if (effect === "nothing" || !record || this.#chosenCount > 0) return;
    const name = formatBallot(record.ballot);
    const expect = (ms: number, isMet: () => boolean, text: string) =>
      this.#node.expectWithin(
        ms,
        () => this.#chosenCount > 0 || isMet(),
        () => `${text} (invariant 8)`,
      );
    if (effect === "preempted") {
      this.#progress++;
      const maxMs = 2 * this.#config.retryMs;
      expect(
        maxMs,
        () => rules.latest !== record,
        `Ballot ${name} got a Nack. Expected a new ballot within ${maxMs} ms, but p1 started none`,
      );
      return;
    }
    this.#expectProgress();
    if (effect === "phase 1 done")
      expect(
        0,
        () => !rules.isActive(record) || record.proposals.size > 0,
        `A quorum has promised ballot ${name}. Expected p1 to send Accept, but it sent none`,
      );
    if (effect === "slot chosen")
      expect(
        0,
        () => !rules.isActive(record),
        `A quorum has accepted ballot ${name}. Expected p1 to send its application Chosen, but it sent none`,
      );
  }

  #onPropose(value: Json): void {
    const count = this.#chosenCount;
    if (this.#rules.learnable.has(1)) this.#maxChosenCount++;
    if (count > 0) {
      this.#node.expectWithin(
        0,
        () => this.#chosenCount > count,
        () =>
          "p1 had reported a value as chosen, and got another Propose. Expected the same Chosen again, got none (invariant 8)",
      );
    } else if (!this.#hasProposed) {
      const hasStarted = () => this.#rules.latest !== undefined || this.#chosenCount > 0;
      this.#node.expectWithin(
        0,
        hasStarted,
        () =>
          `p1's application proposed ${formatValue(value)}. Expected p1 to send Prepare, but it sent none (invariant 8)`,
      );
    }
    if (!this.#hasProposed) this.#ownValues.push(value);
    this.#hasProposed = true;
  }

  #expectProgress(): void {
    const [progress, maxMs] = [++this.#progress, 2 * this.#config.retryMs];
    this.#node.expectWithin(
      maxMs,
      () => this.#progress > progress || this.#chosenCount > 0 || !this.#rules.isActive(this.#rules.latest),
      () =>
        `p1's ballot made no progress for ${maxMs} ms. Expected p1 to retransmit it or replace it, but it sent nothing (invariant 8)`,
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
        `p1 sent ${to} ${message.type}. Expected only Prepare and Accept to acceptors, and Chosen to its application`,
      );
    this.#rules.assertLearnable(message.slot, message.value);
    if (++this.#chosenCount > this.#maxChosenCount)
      fail(
        `p1 sent its application Chosen ${this.#chosenCount} times. Expected it once, and again only for each later Propose`,
      );
  }

  #onPrepare({ ballot, fromSlot }: Prepare): void {
    const previous = this.#rules.latest;
    if (fromSlot > 1)
      fail(
        `p1 sent a Prepare with fromSlot ${fromSlot}, so the promises won't report slot 1. Expected 1 (invariant 1)`,
      );
    if (this.#rules.onPrepare(ballot) === previous) return;
    const summary = `p1 started ballot ${formatBallot(ballot)}`;
    if (this.#ownValues.length === 0) fail(`${summary} before its application had proposed anything`);
    if (this.#chosenCount > 0)
      fail(`${summary} after it had reported a value as chosen. Expected it to stop`);
    const ageMs = this.#node.nowMs - (previous?.startMs ?? 0);
    if (previous && !previous.nack && ageMs + maxBatchMs < this.#config.retryMs)
      fail(
        `${summary} only ${ageMs} ms after the previous one, which had got no Nack. Expected it to wait at least ${this.#config.retryMs} ms (invariant 8)`,
      );
  }

  #onAccept(accept: Accept): void {
    if (accept.slot !== 1) fail(`p1 sent an Accept for slot ${accept.slot}. Expected slot 1`);
    const { first } = this.#rules.onAccept(accept);
    if (
      !first ||
      first.isAdopted ||
      this.#ownValues.some((value) => canonical(value) === canonical(accept.value))
    )
      return;
    fail(
      `No promise reported a value, and p1 proposed ${formatValue(accept.value)}. Expected ${formatValue(this.#ownValues.at(-1))}, from its application's first Propose (invariant 6)`,
    );
  }

  finish(): void {
    const { phase1Quorum, phase2Quorum, retryMs } = this.#config;
    // A proposer may send Accept only to the acceptors that promised, which isn't enough for a larger phase 2.
    if (phase2Quorum > phase1Quorum) return;
    this.#rules.acceptors.keepOnlyQuorum(this.#random);
    this.#propose();
    if (this.#node.runHealthy(20 * retryMs, () => this.#chosenCount > 0)) return;
    fail(
      `A quorum of acceptors was reachable for ${20 * retryMs} ms, with no rival. Expected p1 to report a chosen value, but it reported none (invariant 8)`,
    );
  }
}
