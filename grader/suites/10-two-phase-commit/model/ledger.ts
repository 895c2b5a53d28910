import { assertEqual, fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { canonical } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type {
  Account,
  ParticipantConfig,
  ParticipantMessage,
  TransactionId,
  WorkResult,
} from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";
import type { ParticipantTransaction } from "./participant-state.ts";

/** The balances and locks that the participant p1 should have, and the votes that they allow. */
export class Ledger {
  readonly transactions = new Map<TransactionId, ParticipantTransaction>();
  /** The accounts after every Commit that p1 has received. Until it applies one, the locks hide the old values. */
  readonly accounts = new Map<string, Account>();
  /** The latest commit that changed each account, and the states that the account had before. */
  readonly #writes = new Map<
    string,
    { txn: ParticipantTransaction; incarnation: number; earlier: Account[] }
  >();
  readonly #node: NodeDriver<ParticipantMessage>;
  readonly #retryMs: number;

  constructor({ accounts, retryMs }: ParticipantConfig, node: NodeDriver<ParticipantMessage>) {
    this.#node = node;
    this.#retryMs = retryMs;
    for (const [name, balance] of Object.entries(accounts)) this.accounts.set(name, { balance, ref: null });
  }

  apply(txn: ParticipantTransaction): void {
    for (const action of txn.work) {
      if (action.op !== "add") continue;
      const before = this.accounts.get(action.account) as Account;
      const earlier = this.#writes.get(action.account)?.earlier ?? [];
      earlier.push(before);
      this.#writes.set(action.account, { txn, incarnation: this.#node.incarnation, earlier });
      this.accounts.set(action.account, { balance: before.balance + action.amount, ref: action.ref });
    }
  }

  checkYes(txn: ParticipantTransaction, result: WorkResult | null): void {
    if (txn.firstYes)
      return assertEqual(
        result,
        txn.firstYes.result,
        anomalies.retractedVote.of(txn.id),
        `p1 is in doubt about ${txn.id}. The result in its repeated vote`,
      );
    for (const holder of this.transactions.values()) {
      // A crash can undo an abort, which leaves two transactions holding the same lock.
      if (holder.doubt !== "yes" || (holder.hasReceivedAbort && txn.doubt === "maybe")) continue;
      const account = txn.findSharedAccount(holder, true);
      if (account === undefined) continue;
      const restart = holder.firstYes?.incarnation === this.#node.incarnation ? "" : ", has restarted,";
      fail(
        anomalies.missingLock.of(account, holder.id, txn.id),
        `p1 voted yes on ${holder.describe()}${restart} and hasn't learned the outcome, ` +
          `so ${formatValue(account)} must stay locked. For ${txn.describe()}, expected a no vote, got a yes`,
      );
    }
    const unknown = txn.work.find(({ account }) => !this.accounts.has(account))?.account;
    if (unknown !== undefined) {
      fail(
        anomalies.unknownAccount.of(unknown, txn.id),
        `p1 has no account ${formatValue(unknown)}. For ${txn.describe()}, expected a no vote, got a yes`,
      );
    }
    const expected = txn.work.map(({ account }) => ({ account, ...(this.accounts.get(account) as Account) }));
    if (canonical(result) !== canonical(expected)) {
      const lost = [...this.transactions.values()].find(
        (other) =>
          other.hasReceivedCommit &&
          other.reportCounts.commit === 0 &&
          other.doubt === "maybe" &&
          txn.findSharedAccount(other) !== undefined,
      );
      if (lost)
        fail(
          anomalies.lostVote.of(lost.id, txn.id),
          `p1 voted yes on ${lost.describe()}, and crashed while committing it. ` +
            `For ${txn.describe()}, expected a no vote or the result ${formatValue(expected)}, ` +
            `got ${formatValue(result)}. Votes and locks must survive a crash, and a commit must be atomic`,
        );
      const isWellFormed =
        Array.isArray(result) && expected.every(({ account }, i) => result[i]?.account === account);
      if (isWellFormed)
        for (const [i, read] of expected.entries()) this.#checkRead(txn, result[i] as Account, read);
      assertEqual(
        result,
        expected,
        (isWellFormed ? anomalies.wrongBalance : anomalies.wrongResult).of(txn.id),
        `p1 voted yes on ${txn.describe()}. The vote's result, which has one entry for each action`,
      );
    }
    const overdrawn = this.#findOverdrawn(txn);
    if (overdrawn !== undefined)
      fail(
        anomalies.overdraft.of(overdrawn, txn.id),
        `p1 voted yes on ${txn.describe()}, but ${this.#describeBalance(overdrawn)}, and would go below 0. Expected a no vote`,
      );
  }

  /** Fails if a yes vote misreports an account, and says which write it lacks or has too soon. */
  #checkRead(txn: ParticipantTransaction, actual: Account, expected: Account & { account: string }): void {
    const isReported = ({ balance, ref }: Account) => balance === actual.balance && ref === actual.ref;
    if (isReported(expected)) return;
    const { account } = expected;
    const format = ({ balance, ref }: Account) => formatValue({ balance, ref });
    const comparison =
      `Expected p1's yes vote on ${txn.describe()} to report ` +
      `${formatValue(account)} as ${format(expected)}, got ${format(actual)}`;
    const { txn: writer, incarnation, earlier = [] } = this.#writes.get(account) ?? {};
    if (writer && incarnation !== this.#node.incarnation && earlier.some(isReported))
      fail(
        anomalies.lostWrite.of(account, writer.id, txn.id),
        `p1 received Commit for ${writer.describe()}, but after a crash, it has neither that change nor the lock. ${comparison}`,
      );
    const uncommitted = [txn, ...this.transactions.values()].find(
      (other) =>
        !other.hasReceivedCommit &&
        other.prepareTimes.length > 0 &&
        other.work.some(
          (action) =>
            action.op === "add" &&
            action.account === account &&
            action.amount !== 0 &&
            expected.balance + action.amount === actual.balance,
        ),
    );
    const history = writer
      ? `the last commit to change ${formatValue(account)} was ${writer.describe()}`
      : `no commit has changed ${formatValue(account)} yet`;
    const note = uncommitted
      ? `. The difference is the amount of ${uncommitted.id}, which hasn't committed`
      : "";
    const anomaly = actual.balance === expected.balance ? anomalies.wrongRef : anomalies.wrongBalance;
    fail(anomaly.of(account, writer?.id, uncommitted?.id, txn.id), `${history}. ${comparison}${note}`);
  }

  checkNo(txn: ParticipantTransaction): void {
    // If two Prepares arrived just before the yes, it may have overtaken a no to the first that was waiting in a batch.
    const sinceMs = this.#node.nowMs - maxBatchMs;
    const batched = txn.prepareTimes.filter((ms) => ms >= sinceMs && ms <= txn.timerStartMs);
    const mayBeOvertaken = batched.length > 1 && this.#hasReasonToVoteNo(txn);
    if (txn.doubt === "yes" && !mayBeOvertaken)
      fail(
        anomalies.retractedVote.of(txn.id),
        `p1 voted yes on ${txn.describe()}, and hasn't learned the outcome. For a duplicate Prepare, expected a yes vote, got a no`,
      );
    txn.mayHaveVotedNo ||= this.#hasReasonToVoteNo(txn);
    if (txn.mayHaveVotedNo) return;
    const silent = this.#listSharers(txn).findLast(({ isSilentAfterCrash }) => isSilentAfterCrash);
    if (silent) return this.#reportSilence(silent, txn);
    const recent = this.#listSharers(txn).slice(-3);
    const balances = txn.work.slice(0, 4).map(({ account }) => this.#describeBalance(account));
    const histories = recent.map((other) => {
      const ending = other.hasReceivedCommit ? "committed" : other.firstYes ? "aborted" : "got no yes vote";
      return `${other.id} ${ending}`;
    });
    const history = histories.length > 0 ? ` (${histories.join(", ")})` : "";
    fail(
      anomalies.needlessNoVote
        .citing(...recent.map(({ id }) => ({ id, receiver: "p1", isLast: true }) as const))
        .of(txn.id),
      `p1 voted no on ${txn.describe()}, although it can do that work: ${balances.join(", ") || "the work is empty"}, ` +
        `and no undecided transaction uses the same accounts${history}. Expected a yes vote`,
    );
  }

  /** A crash may undo an abort, so the no vote is legal. It shows that p1 is in doubt, and so owes an Inquire. */
  #reportSilence(holder: ParticipantTransaction, refused: ParticipantTransaction): void {
    const silentMs = this.#node.nowMs - Math.max(holder.timerStartMs, ...holder.lastInquiryMs.values());
    const { nowMs } = this.#node;
    this.#node.expectAtPace(
      Math.min(-1, this.#retryMs - silentMs),
      () => Math.max(holder.lastAbortMs ?? -1, ...holder.lastInquiryMs.values()) >= nowMs,
      anomalies.missingInquiry.citing({ id: holder.id, receiver: "p1", isLast: true }).of(holder.id),
      () =>
        `p1 has sent no Inquire about ${holder.id} for ${silentMs} ms, although it seems to be in doubt about it. ` +
        `It crashed after that transaction's Abort, which a crash may undo, and it now votes no on ${refused.id}, ` +
        `which also uses ${formatValue(refused.findSharedAccount(holder))}. ` +
        `Expected an Inquire every ${this.#retryMs} ms for as long as it holds the lock`,
    );
  }

  /** A crash can come between recording a no vote and sending it. p1 may then repeat it after its reason is gone. */
  recordCrash(): void {
    for (const txn of this.transactions.values())
      if (txn.unansweredPrepares > 0) txn.mayHaveVotedNo ||= this.#hasReasonToVoteNo(txn);
    // This comes second, because the reasons depend on what p1 was in doubt about before the crash.
    for (const txn of this.transactions.values()) txn.recordCrash();
  }

  #hasReasonToVoteNo(txn: ParticipantTransaction): boolean {
    const mayHaveAborted = txn.hasReceivedAbort || txn.answerCounts.size > 0;
    const hasUnknownAccount = txn.work.some(({ account }) => !this.accounts.has(account));
    if (mayHaveAborted || hasUnknownAccount || this.#findOverdrawn(txn) !== undefined) return true;
    const askedMs = txn.findPrepareMs(this.#node.nowMs);
    return this.#listSharers(txn).some((other) => other.doubt !== "no" || other.busyUntilMs > askedMs);
  }

  #listSharers(txn: ParticipantTransaction): ParticipantTransaction[] {
    return [...this.transactions.values()].filter(
      (other) => other !== txn && other.prepareTimes.length > 0 && txn.findSharedAccount(other) !== undefined,
    );
  }

  #findOverdrawn({ work }: ParticipantTransaction): string | undefined {
    return work.find(
      (action) =>
        action.op === "add" && (this.accounts.get(action.account) as Account).balance + action.amount < 0,
    )?.account;
  }

  #describeBalance(account: string): string {
    return `${formatValue(account)} has a committed balance of ${this.accounts.get(account)?.balance}`;
  }
}
