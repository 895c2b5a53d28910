import { maxBatchMs } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Outcome, TransactionId, Work, WorkResult } from "#protocol/10-two-phase-commit";

/** One transaction, and what the messages so far reveal about its state at the participant p1. */
export class ParticipantTransaction {
  readonly id: TransactionId;
  readonly coordinator: NodeId;
  /** The participants other than p1. */
  readonly others: readonly NodeId[];
  readonly work: Work;
  /** The real outcome, which p1 may not have learned yet. */
  outcome: Outcome | undefined;
  /** Whether p1 is in doubt. It is "maybe" when a crash or a batch could have left it either way. */
  doubt: "yes" | "no" | "maybe" = "no";
  /** The time until which p1 may still be working on the latest Prepare, Commit or Abort. */
  busyUntilMs = 0;
  readonly prepareTimes: number[] = [];
  unansweredPrepares = 0;
  voteCount = 0;
  /** The result in the first yes vote, and the incarnation that sent it. */
  firstYes: { readonly result: WorkResult | null; readonly incarnation: number } | undefined;
  /** Whether p1 has sent a justified no vote, or may have recorded one before a crash. */
  mayHaveVotedNo = false;
  mayHavePrepareRecord = false;
  hasReceivedCommit = false;
  lastAbortMs: number | undefined;
  /** How far a write about the latest Abort has got. The layout is unknown, so it is one that mentions the ID. */
  abortRecord: "none" | "written" | "synced" = "none";
  /** Whether a crash may have undone its abort, and p1 hasn't asked about it in the time that it had to. */
  isSilentAfterCrash = false;
  ackCount = 0;
  /** The incarnation that sent the first Ack. */
  ackedBy: number | undefined;
  readonly reportCounts = { commit: 0, abort: 0 };
  /** How many more times p1 may report an abort: once for each time that it may have entered doubt. */
  abortReportsLeft = 0;
  /** The number of answers to each participant that has inquired. */
  readonly answerCounts = new Map<NodeId, number>();
  /** Whether p1 has answered Abort on its own authority, which obliges it to vote no. */
  isRefused = false;
  /** The time of the latest yes vote or restart, either of which may restart the inquiry timer. */
  timerStartMs = 0;
  readonly lastInquiryMs = new Map<NodeId, number>();

  constructor(id: TransactionId, coordinator: NodeId, others: readonly NodeId[], work: Work) {
    this.id = id;
    this.coordinator = coordinator;
    this.others = others;
    this.work = work;
  }

  get hasReceivedAbort(): boolean {
    return this.lastAbortMs !== undefined;
  }

  /** Returns the arrival time of the earliest Prepare that a vote at `nowMs` may answer. There must have been one. */
  findPrepareMs(nowMs: number): number {
    return this.prepareTimes.find((ms) => ms >= nowMs - maxBatchMs) ?? (this.prepareTimes.at(-1) as number);
  }

  /** Accounts for everything that a crash may have undone or left half done. */
  recordCrash(): void {
    this.mayHavePrepareRecord ||= this.unansweredPrepares > 0;
    this.unansweredPrepares = 0;
    const mayBeInDoubt = this.mayHavePrepareRecord && this.ackCount === 0;
    if (mayBeInDoubt && this.doubt === "no") this.doubt = "maybe";
    this.abortReportsLeft = Number(mayBeInDoubt);
  }

  /** Returns an account that both transactions use, optionally only if one of them adds to it. */
  findSharedAccount(other: ParticipantTransaction, mustWrite = false): string | undefined {
    return this.work.find(({ op, account }) =>
      other.work.some(
        (action) => action.account === account && (!mustWrite || op === "add" || action.op === "add"),
      ),
    )?.account;
  }

  /** Returns the ID and the work, as in "c-1 (add -60 to ann, read bob)". */
  describe(): string {
    const actions = this.work.slice(0, 4).map((action) => {
      const account = formatValue(action.account);
      return action.op === "read" ? `read ${account}` : `add ${action.amount} to ${account}`;
    });
    return `${this.id} (${actions.join(", ") || "no actions"}${this.work.length > 4 ? ", …" : ""})`;
  }
}
