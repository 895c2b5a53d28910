import type { NodeId } from "#lib/sim";
import type { Committed, Exercise, TransactionMessage } from "#protocol/08-clocks";
import { assertThat, type CrashPoint, RestartableHarness } from "../../../testkit/index.ts";
import { transactOf } from "../cluster/truetime.ts";

/** An answer, when it was sent, and what the server's clock said then. */
export type Answered = Readonly<{ to: NodeId; committed: Committed; trueMs: number; earliestMs: number }>;

/** One server alone, n1; the test is its clients, and time. */
export class TransactionHarness extends RestartableHarness<TransactionMessage> {
  readonly answers: Answered[] = [];

  constructor(Server: Exercise["TransactionServer"], uncertaintyMs = 20) {
    super(() => new Server(), { self: "n1", peers: ["c1", "c2", "c3"], nowMs: 1_000 });
    this.node.uncertaintyMs = uncertaintyMs;
  }

  protected override onRestart(): void {
    this.#collect();
  }

  /** What the clock shows at the least and at the most. */
  get interval(): { readonly earliest: number; readonly latest: number } {
    const { nowMs, clockErrorMs, uncertaintyMs } = this.node;
    const width = Math.max(uncertaintyMs, Math.abs(clockErrorMs));
    return { earliest: nowMs + clockErrorMs - width, latest: nowMs + clockErrorMs + width };
  }

  ask(txn: string, keys: readonly string[], client = "c1"): void {
    this.node.receive(client, transactOf(txn, keys));
    this.#collect();
  }

  /** Time passes, ms by ms. */
  advance(ms: number): void {
    for (let i = 0; i < ms; i++) {
      this.node.advance(1);
      this.#collect();
    }
  }

  answerOf(txn: string): Answered | undefined {
    return this.answers.find((it) => it.committed.txn === txn);
  }

  /** Waits for the answer to a transaction, and demands that there is one. */
  answered(txn: string, how = "was asked for"): Answered {
    for (let i = 0; i <= 400; i++) {
      const answer = this.answerOf(txn);
      if (answer) return answer;
      this.advance(1);
    }
    const { earliest, latest } = this.interval;
    assertThat(
      false,
      `${txn || 'The transaction ""'} ${how}, and n1 has not answered it for 400 ms; its clock says [${earliest}, ${latest}] now`,
    );
  }

  /** A transaction from its asking to its answer. */
  done(txn: string, keys: readonly string[], how?: string): Answered {
    this.ask(txn, keys);
    return this.answered(txn, how);
  }

  /** Every way in which the server can crash when this comes. It takes it, so it is of no use after that. */
  listTransactCrashPoints(txn: string, keys: readonly string[]): CrashPoint[] {
    return this.listCrashPoints("c1", transactOf(txn, keys));
  }

  askAndCrash(txn: string, keys: readonly string[], crash: CrashPoint): void {
    this.receiveCrashAndRestart("c1", transactOf(txn, keys), crash);
  }

  #collect(): void {
    for (const { to, message } of this.node.sent) {
      if (message.type !== "Committed") continue;
      this.answers.push({
        to,
        committed: message,
        trueMs: this.node.nowMs,
        earliestMs: this.interval.earliest,
      });
    }
    this.node.clearSent();
  }
}
