import type { Statement } from "#lib/sql";
import type { InteractiveOptions, Key, Timestamp } from "#protocol/14-distributed-sql";

/** A transaction that the application has asked the gateway to run. */
export interface ClientTxn {
  readonly requestId: string;
  readonly sql: string;
  readonly statements: readonly Statement[];
  /** Set if the request is one step of an interactive transaction (14.7). */
  readonly interactive?: InteractiveOptions;
  /** The model's step count when the gateway got the request. */
  readonly step: number;
  readonly attempts: Attempt[];
  /** Whether the gateway has sent Executed or SerializationFailure. */
  isAcknowledged: boolean;
}

/** Returns the `priorityTs` that a transaction's intents must carry, once that is known. */
export function getPriority(txn: ClientTxn | undefined): Timestamp | undefined {
  return txn?.interactive?.priorityTs ?? txn?.attempts[0]?.startTs;
}

/** The messages that the gateway has sent and received under one start timestamp, for one request. */
export class Attempt {
  readonly startTs: Timestamp;
  txn: ClientTxn | undefined;
  commitTs: Timestamp | undefined;
  /** Whether the gateway has received WriteConflict or Aborted. */
  hasFailed = false;
  /** Whether the gateway has rolled back a secondary, after which it must never commit. */
  isAbandoned = false;
  hasCrashed = false;
  /** The step at which the gateway learned that it held the most recent of its locks. */
  lockedStep = 0;
  /** For each type of command, the step at which it was last sent for each key. */
  readonly sent = perCommand(() => new Map<Key, number>());
  /** For each type of command, the keys for which the gateway has received the reply that it hoped for. */
  readonly done = perCommand(() => new Set<Key>());

  constructor(startTs: Timestamp) {
    this.startTs = startTs;
  }

  /** Whether the gateway has no reason to stop working on this attempt. */
  get isLive(): boolean {
    return !this.hasFailed && !this.hasCrashed && this.sent.Rollback.size === 0;
  }

  get name(): string {
    return `${this.txn?.requestId ?? "a transaction"} (startTs ${this.startTs})`;
  }

  /** Returns the type of the unanswered Get or Prewrite for `key`, if there is one. */
  findPending(key: Key): "Get" | "Prewrite" | undefined {
    return (["Prewrite", "Get"] as const).find(
      (type) => this.sent[type].has(key) && !this.done[type].has(key),
    );
  }
}

function perCommand<T>(create: () => T) {
  return { Get: create(), Prewrite: create(), Commit: create(), Rollback: create() };
}
