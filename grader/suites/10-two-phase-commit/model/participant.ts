import {
  type Choices,
  drawKeys,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
  vary,
} from "#engine/testkit/index.ts";
import type { Effect, NodeId } from "#lib/sim";
import type {
  Action,
  Exercise,
  Outcome,
  ParticipantConfig,
  ParticipantMessage,
  Work,
} from "#protocol/10-two-phase-commit";
import { maxRoundsWithoutPeers, ParticipantContract } from "./participant-contract.ts";
import { ParticipantTransaction } from "./participant-state.ts";
import { defineCheck, drawCrash, type FaultLevel, faultWeights } from "./shared.ts";

export interface ParticipantOptions {
  readonly faults: FaultLevel;
  /** Whom an in-doubt participant must ask: nobody yet (10.2), its coordinator (10.4), or everyone (10.5). */
  readonly asks: "nobody" | "coordinator" | "everyone";
  readonly accountCount?: number;
  /** Replaces the random one. Thousands of rounds of the longest would be too many events for a participant that polls. */
  readonly retryMs?: number;
  /** Ends the run without sending any outcome, for a participant that can only vote so far. */
  readonly endsAfterVotes?: boolean;
}

const coordinators = ["c", "d"];
const otherParticipants = ["p2", "p3", "p11", "p4", "p5"];
/** IDs are opaque, so some are prefixes of others, contain a likely separator, or name the wrong coordinator. */
const awkwardIds = ["c-1", "c-10", "c-11", "c-1/7", "d-1", "c-1:2", "c-2", "c-1 a"];
/**
 * Before 10.4, the inquiry timer must never fire, because its handler isn't written yet. This is 16 weeks, since some runs
 * last a week, and a node may set its timer to a fraction of `retryMs`.
 */
const neverMs = 10_000_000_000;

/** Plays the coordinators and the other participants around p1. {@link ParticipantContract} judges what it sends. */
export class ParticipantModel implements NodeModel<ParticipantMessage> {
  readonly self = "p1";
  readonly peers = [...coordinators, ...otherParticipants];
  readonly timeScaleMs: number;
  readonly faultWeights;
  readonly events;
  readonly config: ParticipantConfig;
  readonly accounts: readonly string[];
  readonly #work: Exercise;
  readonly #options: ParticipantOptions;
  readonly #random: Choices;
  readonly #node: NodeDriver<ParticipantMessage>;
  readonly #contract: ParticipantContract;
  readonly #transactions: ParticipantTransaction[] = [];
  readonly #unusedIds = awkwardIds.map(vary);

  constructor(
    work: Exercise,
    options: ParticipantOptions,
    random: Choices,
    node: NodeDriver<ParticipantMessage>,
  ) {
    this.#work = work;
    this.#options = options;
    this.#random = random;
    this.#node = node;
    this.accounts = drawKeys(random, options.accountCount ?? random.between(1, 4), { allowUnusual: true });
    // This is drawn even if it is replaced, so that the option changes none of the run's other choices.
    const drawnMs = random.pick([200, 70, 1000, 5000]);
    this.timeScaleMs = options.retryMs ?? drawnMs;
    this.config = {
      accounts: Object.fromEntries(this.accounts.map((name) => [name, random.pick([100, 0, 7, 2 ** 33])])),
      retryMs: options.asks === "nobody" ? neverMs : this.timeScaleMs,
      cooperativeTermination: options.asks === "everyone",
    };
    this.#contract = new ParticipantContract(this.config, node, options.asks !== "nobody");
    this.faultWeights = { ...faultWeights[options.faults], deliver: 60 };
    const isEnabled = () => this.#transactions.length > 0;
    this.events = {
      prepare: { weight: 4, run: () => this.prepare(this.create()) },
      decide: { weight: 4, isEnabled, run: () => this.#decideAny() },
      resend: { weight: options.faults === "none" ? 0 : 1.5, isEnabled, run: () => this.#resendAny() },
      inquire: { weight: options.asks === "everyone" ? 2.5 : 0, run: () => this.#inquireAboutAny() },
    };
    if (options.faults === "crashes" && random.chance(0.3)) node.plannedCrash = drawCrash(random);
  }

  createNode() {
    return new this.#work.Participant(this.config);
  }

  /** The transaction that was created last. */
  get latest(): ParticipantTransaction {
    return this.#transactions.at(-1) as ParticipantTransaction;
  }

  /** Creates a transaction without sending p1 anything. */
  create(work = this.#drawWork(), others = this.#drawOthers()): ParticipantTransaction {
    const random = this.#random;
    const [awkwardId] = this.#unusedIds.splice(random.int(this.#unusedIds.length || 1), 1);
    const id = awkwardId ?? vary(`t${this.#transactions.length}`);
    const txn = new ParticipantTransaction(id, random.pick(coordinators), others, work);
    this.#transactions.push(txn);
    this.#contract.ledger.transactions.set(id, txn);
    return txn;
  }

  #drawOthers(): NodeId[] {
    const count = this.#random.pick([1, 2, 0, 1, 2, 5]);
    return this.#random.shuffle(otherParticipants).slice(0, count);
  }

  #drawWork(): Work {
    const random = this.#random;
    const accounts = random.shuffle(this.accounts).slice(0, random.pick([1, 1, 1, 2, 2, 3, 4, 0]));
    const unknown = random.chance(0.08) ? vary("nobody") : undefined;
    if (unknown) accounts.splice(random.int(accounts.length + 1), 0, unknown);
    return accounts.map((account): Action => {
      if (random.chance(0.35)) return { op: "read", account };
      const balance = this.#contract.ledger.accounts.get(account)?.balance ?? 0;
      const amount = random.pick([1, -1, 30, 5, 0, 0 - balance, 0 - balance, -balance - 1]);
      return {
        op: "add",
        account,
        amount,
        ref: random.pick([vary(`r${this.#transactions.length}`), vary("r"), ""]),
      };
    });
  }

  prepare({ id, coordinator, others, work }: ParticipantTransaction): void {
    const participants = others.toSpliced(work.length % (others.length + 1), 0, this.self);
    this.#node.deliver(coordinator, { type: "Prepare", id, work, participants });
  }

  /** Sends a transaction's outcome. If it has none yet, it gets `preferred`, provided that p1's votes allow that. */
  sendOutcome(txn: ParticipantTransaction, preferred: Outcome, from = txn.coordinator): void {
    txn.outcome ??= txn.firstYes ? preferred : "abort";
    this.#node.deliver(from, { type: txn.outcome === "commit" ? "Commit" : "Abort", id: txn.id });
  }

  /** Prepares a new transaction, waits for the vote, and sends the outcome. */
  runTransaction(work: Work, preferred: Outcome): void {
    const txn = this.create(work, otherParticipants.slice(0, 1));
    this.prepare(txn);
    this.#node.settle();
    this.sendOutcome(txn, preferred);
    this.#node.settle();
  }

  /** Tries to lock the accounts, which reveals their locks and balances. A read wouldn't do, as it may share a lock. */
  probe(accounts: readonly string[]): void {
    const work = accounts.map((account): Action => ({ op: "add", account, amount: 1000, ref: "probe" }));
    this.runTransaction(work, "abort");
  }

  inquire({ id, others }: ParticipantTransaction): void {
    if (others.length > 0) this.#node.deliver(this.#random.pick(others), { type: "Inquire", id });
  }

  #decideAny(): void {
    const random = this.#random;
    const inDoubt = this.#transactions.filter(({ doubt }) => doubt !== "no");
    const txn = random.pick(inDoubt.length > 0 && !random.chance(0.15) ? inDoubt : this.#transactions);
    if (this.#options.faults === "none" && txn.outcome) return;
    // Another participant tells the outcome only when it is asked.
    const senders = txn.others.filter((peer) => txn.lastInquiryMs.has(peer)).slice(0, 2);
    this.sendOutcome(
      txn,
      random.chance(0.35) ? "abort" : "commit",
      random.pick([txn.coordinator, ...senders]),
    );
  }

  #resendAny(): void {
    const txn = this.#random.pick(this.#transactions);
    if (txn.ackCount > 0 && this.#random.chance(0.5)) this.sendStaleAbort(txn);
    else this.prepare(txn);
  }

  /** After the last Ack, the coordinator forgets a commit, and answers a delayed Inquire with Abort. */
  sendStaleAbort({ id, coordinator, ackCount }: ParticipantTransaction): void {
    if (ackCount > 0) this.#node.deliver(coordinator, { type: "Abort", id });
  }

  #inquireAboutAny(): void {
    const isNew = this.#transactions.length === 0 || this.#random.chance(0.25);
    this.inquire(isNew ? this.create() : this.#random.pick(this.#transactions));
  }

  onStart(): void {
    for (const txn of this.#transactions) this.#contract.restartInquiries(txn);
  }

  onCrash(): void {
    this.#contract.onCrash();
  }

  onDeliver(from: NodeId, message: ParticipantMessage): void {
    this.#contract.onDeliver(from, message);
  }

  onDiskEffect(effect: Extract<Effect, { effect: "write" | "sync" }>): void {
    this.#contract.onDiskEffect(effect);
  }

  onSend(to: NodeId, message: ParticipantMessage): void {
    this.#contract.onSend(to, message);
  }

  onPeerReceive(peer: NodeId, { type, id }: ParticipantMessage): void {
    const outcome = this.#contract.ledger.transactions.get(id)?.outcome;
    if (type === "Inquire" && outcome)
      this.#node.enqueue(peer, { type: outcome === "commit" ? "Commit" : "Abort", id });
  }

  /** Checks the locks, finishes every transaction, and checks that duplicates of the old messages change nothing. */
  finish(): void {
    const { faults, asks, endsAfterVotes } = this.#options;
    if (endsAfterVotes) return;
    // In a long script, the oldest transactions are the likeliest to have been forgotten.
    const sample = this.#transactions.filter((_, i, all) => i < 12 || i >= all.length - 4);
    if (faults === "crashes" && this.#random.chance(0.5)) this.#node.crash();
    if (asks !== "nobody")
      this.#node.runOutage(this.timeScaleMs * (asks === "everyone" ? maxRoundsWithoutPeers + 1 : 2));
    for (const account of this.accounts.slice(0, 4)) this.probe([account]);
    this.#finishAll();
    this.probe(this.accounts);
    if (faults === "none") return;
    if (faults === "crashes") this.#node.crash();
    // The crash may have undone an abort, whose locks would make p1 refuse the duplicates.
    this.#finishAll();
    for (const txn of sample) {
      if (asks === "everyone" && !txn.isRefused) this.inquire(txn);
      if (this.#random.chance(0.5)) this.sendStaleAbort(txn);
      if (txn.hasReceivedCommit || txn.isRefused) this.prepare(txn);
      if (txn.hasReceivedCommit && this.#random.chance(0.5)) this.sendOutcome(txn, "commit");
    }
    this.#finishAll();
    this.probe(this.accounts);
  }

  #finishAll(): void {
    const node = this.#node;
    node.runHealthy(2 * maxBatchMs);
    const unfinished = this.#transactions.filter(({ doubt }) => doubt !== "no");
    if (this.#options.asks === "nobody") for (const txn of unfinished) this.sendOutcome(txn, "commit");
    else {
      // Nobody volunteers an outcome, so p1 must ask about everything that it is in doubt about.
      for (const txn of unfinished) txn.outcome ??= txn.firstYes ? "commit" : "abort";
      node.runHealthy(this.timeScaleMs + 4 * maxBatchMs);
      for (const txn of unfinished) {
        txn.isSilentAfterCrash =
          txn.doubt === "maybe" && txn.hasReceivedAbort && txn.abortRecord !== "synced";
        // No deadline covers a transaction that p1 only may be in doubt about, so it may still be backing off.
        if (txn.doubt === "maybe" && !txn.isSilentAfterCrash) this.sendOutcome(txn, "abort");
        txn.doubt = "no";
      }
    }
    node.settle();
  }
}

export const checkParticipant = defineCheck(ParticipantModel);
