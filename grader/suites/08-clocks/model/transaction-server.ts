import {
  type Choices,
  drawTime,
  fail,
  largeCount,
  ModelBase,
  type NodeDriver,
  type NodeModel,
  skipAhead,
  vary,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatComparison, formatMessage, formatValue } from "#lib/trace";
import type { Exercise, TransactionMessage } from "#protocol/08-clocks";
import { anomalies } from "../rules.ts";
import { isWellFormed } from "../scenarios/truetime-invariants.ts";
import { drawUserKeys, noCrashes } from "./shared.ts";
import {
  type ClientTransaction,
  checkSerialOrder,
  formatTxn,
  TransactionHistory,
} from "./transaction-history.ts";

export interface ServerFeatures {
  /** Without this, each transaction has keys of its own. */
  readonly hasConflicts?: boolean;
  readonly hasDuplicates?: boolean;
  readonly hasClockChanges?: boolean;
  readonly hasCrashes?: boolean;
  /** Makes most writes store the same value, so that many transactions change nothing. */
  readonly repeatsValues?: boolean;
  /** Ends the run with a long queue for one key, and over a thousand more transactions. */
  readonly isLarge?: boolean;
  /** The clock's initial uncertainty, which is otherwise random. */
  readonly uncertaintyMs?: number;
  readonly minKeys?: number;
}

const monthMs = 30 * 86_400_000;

/** The clients and the clock of a transaction server. {@link TransactionHistory} judges its replies. */
export class TransactionServerModel
  extends ModelBase<Exercise, TransactionMessage, ServerFeatures>
  implements NodeModel<TransactionMessage>
{
  readonly self = "n1";
  readonly peers = ["c1", "c2", "c3"];
  readonly timeScaleMs: number;
  readonly faultWeights: NonNullable<NodeModel<TransactionMessage>["faultWeights"]>;
  readonly events: NodeModel<TransactionMessage>["events"];
  readonly #uncertaintyMs: number;
  readonly #keys: readonly string[];
  readonly #history = new TransactionHistory();
  readonly #txns = new Map<string, ClientTransaction>();

  constructor(
    work: Exercise,
    random: Choices,
    node: NodeDriver<TransactionMessage>,
    features: ServerFeatures,
  ) {
    super(work, random, node, features);
    const { hasDuplicates, hasClockChanges, hasCrashes, isLarge } = features;
    const uncertainties = random.chance(0.03) ? [600] : [20, 0, 1, 4, 50, 50, 120];
    this.#uncertaintyMs = features.uncertaintyMs ?? (isLarge ? 10 : random.pick(uncertainties));
    this.timeScaleMs = this.#uncertaintyMs + 5;
    this.#keys = drawUserKeys(random, random.between(features.minKeys ?? 1, 4));
    this.faultWeights = {
      // The model moves the clock itself, because it has to know every interval that the server could have read.
      clockJump: 0,
      duplicate: hasDuplicates ? 40 : 0,
      ...(hasCrashes ? { crash: 15, crashInHandler: 25 } : noCrashes),
    };
    const crashLoopWeight = node.gradesMinorRules ? 2 : 0.3;
    this.events = {
      transact: { weight: 10, run: () => this.#submit(this.#drawKeys()) },
      idle: { weight: 0.5, isEnabled: () => this.#history.open.size === 0, run: () => this.#idle() },
      changeClock: { weight: hasClockChanges ? 4 : 0, run: () => this.#changeClock() },
      drift: { weight: hasClockChanges ? 0.5 : 0, run: () => this.#drift() },
      crashLoop: { weight: hasCrashes ? crashLoopWeight : 0, run: () => this.#crashLoop() },
    };
  }

  createNode() {
    return new this.work.TransactionServer();
  }

  onStart(): void {
    if (this.node.incarnation > 1) return;
    this.node.harness.nowMs = this.random.chance(0.3) ? drawTime(this.random) : 1000;
    this.#setClock(this.#drawError(this.#uncertaintyMs), this.#uncertaintyMs);
  }

  #drawError(uncertaintyMs: number): number {
    return this.random.pick([0, uncertaintyMs, -uncertaintyMs, uncertaintyMs >> 1, -(uncertaintyMs >> 1)]);
  }

  #setClock(errorMs: number, uncertaintyMs: number): void {
    const { harness, nowMs } = this.node;
    harness.clockErrorMs = errorMs;
    harness.uncertaintyMs = uncertaintyMs;
    const [earliest, latest] = this.#history.clock.change(nowMs, errorMs, uncertaintyMs);
    this.node.note(this.self, `clock now reads [${earliest}, ${latest}]`);
  }

  #changeClock(): void {
    const uncertaintyMs = this.random.pick([0, this.#uncertaintyMs, 2 * this.#uncertaintyMs + 20]);
    this.#setClock(this.#drawError(uncertaintyMs), uncertaintyMs);
  }

  /** Widens the interval as fast as time passes, so that `earliest` stalls. */
  #drift(minRounds = 1, maxRounds = 12): void {
    const { harness } = this.node;
    this.random.list(minRounds, maxRounds, () => {
      this.#setClock(harness.clockErrorMs, harness.uncertaintyMs + 10);
      this.node.advance(10);
    });
  }

  /** Stretches one commit wait over a thousand times, and then commits while the interval is many seconds wide. */
  runLongWaits(): void {
    this.#submit(this.#keys);
    this.node.settle();
    this.#drift(2 * largeCount, 2 * largeCount);
    this.#awaitReplies();
    this.#submit(this.#keys);
    this.#awaitReplies();
  }

  /** Overlaps transactions whose keys differ but resemble each other, in both orders. */
  runSimilarKeys(): void {
    const keys = ["", ...["k", "k1", "K1", "k10", "k1/k2", "k1:k2", "k1,k2"].map(vary)];
    for (const order of [keys, keys.toReversed()]) {
      for (const key of order) this.#submit([key]);
      this.#awaitReplies();
    }
  }

  /** Submits a transaction on a free key while others are queued for a locked one. */
  runPastQueue(): void {
    for (const key of ["x", "x", "x", "y"]) this.#submit([vary(key)]);
    this.#awaitReplies();
  }

  /** Restarts the server so often that a few ms of padding per restart add up to more than a commit wait. */
  runManyRestarts(): void {
    this.#crashLoop(100, 100);
    this.#awaitReplies();
  }

  /** Commits two transactions that share their keys. They and their duplicates all arrive in the same instant. */
  runConflictingPair(): void {
    this.#submit(this.#keys);
    this.#submit(this.#keys);
    this.#retry([...this.#txns.values()]);
  }

  /** Shrinks the interval, so that `latest` falls below the timestamps in commit wait. Then writes the same keys, and retries. */
  probe(): void {
    this.#setClock(0, 0);
    this.#submit(this.#keys);
    this.#retry([...this.#txns.values()]);
    this.finish();
  }

  /** Skips up to a month. Pending timers fire late, which keeps a polling server cheap. */
  #idle(ms = this.random.size(1, monthMs)): void {
    skipAhead(this.node, ms);
    this.node.settle();
  }

  /** Restarts the server many times between two transactions, so that anything it adds per restart accumulates. */
  #crashLoop(minCrashes = 2, maxCrashes = 30): void {
    this.#submit(this.#drawKeys());
    this.#awaitReplies();
    this.random.list(minCrashes, maxCrashes, () => this.node.crash());
    this.#submit(this.#drawKeys());
  }

  #drawKeys(): string[] {
    const keys = this.random.shuffle(this.#keys).slice(0, this.random.pick([1, 1, 2, 2, 4]));
    return this.options.hasConflicts ? keys : keys.map((key) => `${this.#txns.size + 1}-${key}`);
  }

  #submit(keys: readonly string[]): void {
    const random = this.random;
    const number = this.#txns.size + 1;
    // Some IDs have a later transaction's ID as a prefix.
    const unusual = [vary(`T${number + 1}00000`), "", "last"].filter((id) => !this.#txns.has(id));
    const txn = random.chance(0.15) ? random.pick(unusual) : vary(`T${number}`);
    const repeatProbability = this.options.repeatsValues ? 0.8 : 0.1;
    const drawValue = (key: string) =>
      random.chance(repeatProbability) ? "" : `${vary(`T${number}`)}/${key}`;
    const writes = Object.fromEntries(keys.map((key) => [key, drawValue(key)]));
    const client = random.pick(this.peers);
    const transact = { type: "Transact", txn, writes } as const;
    this.#txns.set(txn, { client, transact, keys });
    this.node.deliver(client, transact);
  }

  onDeliver(_from: NodeId, { txn }: TransactionMessage): void {
    this.#history.onArrival(this.#txns.get(txn) as ClientTransaction, this.node.nowMs);
  }

  onCrash(): void {
    this.#history.onCrash(this.node.nowMs);
  }

  onSend(to: NodeId, reply: TransactionMessage): void {
    const txn = this.#txns.get(reply?.txn);
    if (!txn || reply.type !== "Committed" || !isWellFormed(reply))
      fail(
        anomalies.malformedMessage.of(this.self),
        `expected Committed with a known txn, an integer timestamp and a string or null for each key, got ${formatMessage(reply)}`,
      );
    if (to !== txn.client)
      fail(
        anomalies.misroutedReply.of(reply.txn, to),
        `expected the reply to ${formatTxn(txn)} to go to its sender, ${txn.client}, but it went to ${to}`,
      );
    const keys = Object.keys(reply.before);
    if (keys.length !== txn.keys.length || !keys.every((key) => txn.keys.includes(key)))
      fail(
        anomalies.malformedMessage.of(reply.txn),
        `expected the reply to ${formatTxn(txn)} to have previous values for ${formatComparison(reply.before, txn.keys)}`,
      );
    this.#history.onReply(txn, reply, this.node.nowMs, this.node.gradesMinorRules);
  }

  #awaitReplies(): void {
    const { open } = this.#history;
    const { gradesMinorRules, nowMs } = this.node;
    const allowedMs = this.#history.getMaxRemainingMs(nowMs);
    // Slowness is only a cost, so wait far longer than the contract allows before calling the server stuck.
    this.node.runHealthy(gradesMinorRules ? allowedMs : 20 * allowedMs + 10_000, () => open.size === 0);
    for (const [txn, { startMs, isRepeat }] of open)
      fail(
        (gradesMinorRules ? anomalies.waitTooLong : anomalies.noReply).of(txn.transact.txn),
        `${isRepeat ? "a duplicate of " : ""}${formatTxn(txn)} arrived at ${startMs} ms, for the keys ` +
          `${formatValue(txn.keys)}. Expected Committed, got nothing in ${this.node.nowMs - startMs} ms`,
      );
  }

  #retry(txns: readonly ClientTransaction[]): void {
    for (const { client, transact } of txns) this.node.deliver(client, transact);
    this.#awaitReplies();
  }

  /** Gets every transaction acknowledged, reads all the keys, and checks that the replies fit together. */
  finish(): void {
    const { hasDuplicates, hasCrashes, isLarge } = this.options;
    this.#awaitReplies();
    const early = [...this.#txns.values()];
    this.#retry(early.filter(({ reply }) => !reply));
    if (isLarge) this.#addLoad();
    if (hasCrashes) this.node.crash();
    if (hasDuplicates) this.#retry(early);
    this.#submit(this.#keys);
    this.#awaitReplies();
    checkSerialOrder([...this.#txns.values()]);
  }

  #addLoad(): void {
    this.random.list(70, 130, () => this.#submit(this.#keys));
    this.#awaitReplies();
    for (let i = 0; i < 1000; i++) {
      this.#submit([vary(`key${i}`)]);
      this.node.advance(15);
    }
    this.#awaitReplies();
    this.#idle(monthMs);
  }
}
