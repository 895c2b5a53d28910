import {
  type Choices,
  drawValue,
  fail,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { LeaderConfig, LeaderMessage } from "#protocol/11-paxos";
import { anomalies } from "../rules.ts";
import { formatBallot, isHigher } from "../scenarios/invariants.ts";
import type { BallotRules } from "./ballot-rules.ts";

/** What l1's application and the other leaders do in a model-based test. */
export class LeaderEvents {
  readonly #random: Choices;
  readonly #node: NodeDriver<LeaderMessage>;
  readonly #config: LeaderConfig;
  readonly #rules: BallotRules;
  readonly #others: readonly NodeId[];
  /** The slots in which a rival has got a value chosen. */
  readonly #rivalSlots = new Set<number>();

  constructor(random: Choices, node: NodeDriver<LeaderMessage>, config: LeaderConfig, rules: BallotRules) {
    this.#random = random;
    this.#node = node;
    this.#config = config;
    this.#rules = rules;
    this.#others = config.leaders.filter((id) => id !== "l1");
  }

  list(hasRivals: boolean, isFlexible: boolean, hasCatchUp: boolean): NodeModel<LeaderMessage>["events"] {
    return {
      becomeLeader: { weight: 2, run: () => this.#becomeLeader() },
      takeOver: { weight: 2, isEnabled: () => !this.#rules.isLeading, run: () => this.#takeOver() },
      propose: { weight: 4, run: () => this.#propose() },
      rival: { weight: hasRivals ? 1.5 : 0, run: () => this.#runRival() },
      steadyLoad: { weight: 0.3, run: () => this.#runSteadyLoad() },
      shortOfQuorum: { weight: isFlexible ? 2 : 0, run: () => this.#runShortOfQuorum() },
      catchUp: { weight: hasCatchUp ? 1.5 : 0, run: () => this.#requestCatchUp() },
    };
  }

  /** Has another leader ask for the slots that it lacks. It can have learned only those that are chosen. */
  #requestCatchUp(): void {
    let maxSlot = 1;
    while (this.#rules.learnable.has(maxSlot) || this.#rivalSlots.has(maxSlot)) maxSlot++;
    const from = this.#random.pick(this.#others);
    this.#node.deliver(from, { type: "CatchUp", fromSlot: Math.min(maxSlot, this.#random.size(1, 12)) });
  }

  #becomeLeader(): void {
    // A node that wrongly believes it is leading ignores BecomeLeader. A Propose exposes the real mistake first.
    if (this.#rules.isActive(this.#rules.latest) && !this.#rules.isLeading) this.#propose();
    // The pauses make it unambiguous whether the node was leading, and which ballot later replies belong to.
    this.#node.settle();
    this.#node.deliver(app, { type: "BecomeLeader" });
    this.#node.settle();
  }

  /** Completes phase 1. Sometimes the replies to earlier ballots then arrive in place of those to the new Accepts. */
  #takeOver(): void {
    const node = this.#node;
    this.#becomeLeader();
    node.runHealthy(4 * maxBatchMs, () => this.#rules.isLeading);
    const ballot = this.#rules.latest?.ballot;
    if (!ballot || !this.#random.chance(0.4)) return;
    node.settle();
    const stale = node.network.delivered.filter(
      ({ message }) => message.type === "Accepted" && isHigher(ballot, message.ballot),
    );
    for (const envelope of stale.slice(-10)) node.transmit(envelope);
    node.runOutage(3 * this.#config.retryMs);
  }

  /** Runs a phase with one acceptor too few for its quorum, which may still be a majority or the other phase's quorum. */
  #runShortOfQuorum(): void {
    const { acceptors, phase1Quorum, phase2Quorum, retryMs } = this.#config;
    const { isLeading } = this.#rules;
    const quorum = isLeading ? phase2Quorum : phase1Quorum;
    this.#rules.acceptors.unreachable = this.#random.shuffle(acceptors).slice(quorum - 1);
    if (isLeading) this.#propose();
    else this.#becomeLeader();
    this.#node.runHealthy(3 * retryMs);
    this.#rules.acceptors.unreachable = [];
  }

  #propose(): void {
    this.#node.deliver(app, { type: "Propose", value: drawValue(this.#random) });
  }

  #runRival(): void {
    const random = this.#random;
    const slots = random.chance(0.15)
      ? random.list(9, 40, (i) => i + 1, "logarithmic")
      : random.list(0, 4, () => random.between(1, 5));
    const { ballot, chosen } = this.#rules.acceptors.runRival(random, random.pick(["l2", "l0"]), slots);
    this.#node.note(ballot.proposer, `runs ballot ${formatBallot(ballot)}`);
    if (this.#others.length === 0) return;
    for (const { slot, value } of chosen) {
      this.#rivalSlots.add(slot);
      this.#node.enqueue("l2", { type: "Chosen", slot, value });
    }
  }

  /** Loses what is in flight, and then keeps the node busy. That mustn't postpone its timers. */
  #runSteadyLoad(): void {
    const node = this.#node;
    const chosen = node.network.delivered.find(({ to, message }) => to === "l1" && message.type === "Chosen");
    node.network.inFlight.length = 0;
    node.runBusy(() => {
      this.#propose();
      if (chosen) node.transmit(chosen);
      node.runHealthy(2 * maxBatchMs);
    });
  }

  /** Checks that l1 can take over and get a command chosen with the help of a bare quorum. */
  checkLiveness(): void {
    const rules = this.#rules;
    const runPeriod = () => this.#node.runHealthy(2 * this.#config.retryMs + 4 * maxBatchMs);
    rules.acceptors.keepOnlyQuorum(this.#random);
    runPeriod();
    // Each acceptor can preempt one ballot, and so can a rival that l1 hasn't noticed.
    for (let attempt = 0; attempt <= this.#config.acceptors.length + 1; attempt++) {
      this.#becomeLeader();
      runPeriod();
      this.#propose();
      runPeriod();
      const slots = [...(rules.latest?.proposals.keys() ?? [])];
      if (rules.isLeading && slots.every((slot) => rules.learnable.has(slot))) return;
    }
    fail(
      anomalies.stalledConsensus.of("l1"),
      "a quorum of acceptors was reachable, with no rival. Expected l1 to take over and get a command chosen, but it didn't",
    );
  }
}
