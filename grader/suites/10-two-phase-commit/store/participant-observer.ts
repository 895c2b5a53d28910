import type { ViewSection } from "#cluster/stores/view.ts";
import type { HostContext } from "#lib/component";
import type { Outcome, ParticipantMessage, TransactionId } from "#protocol/10-two-phase-commit";

/** The number of transactions whose outcomes a node remembers for `show`. */
const maxOutcomes = 100;
const note = "Locks and transactions are what each node's messages have shown since it started.";
/** Opens the names of our own records, which list the accounts of each transaction that is being prepared or in doubt. */
const recordPrefix = "observed/";

const listBriefly = (ids: readonly TransactionId[]) =>
  ids.length > 3 ? `${ids.length} transactions` : ids.join(", ");

/** What a node has revealed of its most recent transactions. */
export class TransactionStates {
  readonly #states = new Map<TransactionId, Outcome | "in doubt">();

  get(id: TransactionId): Outcome | "in doubt" | undefined {
    return this.#states.get(id);
  }

  set(id: TransactionId, state: Outcome | "in doubt"): void {
    this.#states.set(id, state);
    if (this.#states.size <= maxOutcomes) return;
    const oldest = [...this.#states].find(([, other]) => other !== "in doubt");
    if (oldest) this.#states.delete(oldest[0]);
  }

  listInDoubt(): TransactionId[] {
    return [...this.#states].flatMap(([id, state]) => (state === "in doubt" ? id : []));
  }

  toSection(): ViewSection {
    const listNames = () => [
      ...new Set(
        [...this.#states.keys()].filter((id) => this.get(id) !== "in doubt").concat(this.listInDoubt()),
      ),
    ];
    return { title: "transaction", note, isSequence: true, listNames, readCell: (id) => this.get(id) };
  }
}

/** Follows a participant's doubts and locks through its messages, since its disk may have any layout. */
export class ParticipantObserver {
  readonly states = new TransactionStates();
  /** The transactions that were being prepared or in doubt before the restart, until the participant says more or `#patienceEndMs`. */
  readonly #earlier: Set<TransactionId>;
  readonly #patienceEndMs: number;

  /** A participant that is in doubt after a restart must inquire within `patienceMs`. */
  constructor({ disk, monotonicNow }: HostContext, patienceMs: number) {
    this.#earlier = new Set(disk.keys(recordPrefix).map((key) => key.slice(recordPrefix.length)));
    this.#patienceEndMs = monotonicNow + patienceMs;
  }

  /**
   * Sees a message before the participant does. An inquiry after a restart names only the transaction, so its accounts must
   * be durable. The participant's own sync takes care of that, since one of ours would hide what the code saves by batching.
   */
  onReceive({ disk }: HostContext, message: ParticipantMessage): void {
    const key = recordPrefix + message.id;
    if (message.type === "Commit" && disk.get(key) !== undefined) disk.delete(key);
    if (message.type === "Prepare" && this.states.get(message.id) !== "commit")
      disk.set(
        key,
        message.work.map(({ account }) => account),
      );
  }

  /** Records a message that the participant has sent, and returns whether it shows the participant to be in doubt. */
  onSend(ctx: HostContext, message: ParticipantMessage): boolean {
    const { disk } = ctx;
    const { type, id } = message;
    // A participant may repeat its yes when a duplicate Prepare arrives after the commit.
    const isInDoubt =
      type === "Inquire" || (type === "Vote" && message.yes && this.states.get(id) !== "commit");
    const outcome = type === "Decided" ? message.outcome : type === "Ack" ? "commit" : undefined;
    const isOver = outcome !== undefined || (type === "Vote" && !isInDoubt);
    if (isOver && disk.get(recordPrefix + id) !== undefined) disk.delete(recordPrefix + id);
    if (!isInDoubt && !outcome) return false;
    this.states.set(id, outcome ?? "in doubt");
    this.#earlier.delete(id);
    if (type === "Vote" && !this.isRecovering(ctx)) this.#forgetEarlier(ctx);
    return isInDoubt;
  }

  /** Deletes our records of the transactions that the participant hasn't asked about since its restart, and so must have finished. */
  #forgetEarlier({ disk }: HostContext): void {
    for (const id of this.#earlier) disk.delete(recordPrefix + id);
    this.#earlier.clear();
  }

  /** Returns a phrase about the participant's doubts, if any are known. */
  describe(ctx: HostContext): string | undefined {
    const inDoubt = this.states.listInDoubt();
    if (inDoubt.length > 0) return `is in doubt about ${listBriefly(inDoubt)}`;
    return this.isRecovering(ctx)
      ? `may be in doubt about ${listBriefly([...this.#earlier])} from before it restarted`
      : undefined;
  }

  /** Whether the participant may be about to reveal a doubt from before its restart. */
  isRecovering({ monotonicNow }: HostContext): boolean {
    return this.#earlier.size > 0 && monotonicNow < this.#patienceEndMs;
  }

  listSections({ disk }: HostContext): ViewSection[] {
    const listAccounts = (id: TransactionId) => disk.get<string[]>(recordPrefix + id) ?? [];
    const inDoubt = this.states.listInDoubt();
    const locks: ViewSection = {
      title: "lock",
      note,
      listNames: () => [...new Set(inDoubt.flatMap(listAccounts))],
      readCell: (account) =>
        inDoubt.filter((id) => listAccounts(id).includes(account)).join(", ") || undefined,
    };
    return [locks, this.states.toSection()];
  }
}
