import type { Disk, Json, NodeId } from "#lib/sim";

/** An application's command, or a new list of members. */
export type LogOperation = { readonly command: Json } | { readonly members: readonly NodeId[] };

/** A change of members, and the length of the log that ends with it. */
interface Reconfiguration {
  readonly count: number;
  readonly members: readonly NodeId[];
}

/** What remains of a discarded prefix of the log: the application's state, and the last change of members, if any. */
interface Checkpoint {
  readonly data: Json;
  readonly reconfigurations: readonly Reconfiguration[];
}

/** Everything after the first `offset` operations of a log, as written by the primary of `logView`. */
export interface LogSuffix {
  readonly logView: number;
  readonly offset: number;
  readonly operations: readonly LogOperation[];
  /** If present, it replaces the first `offset` operations. */
  readonly checkpoint?: Checkpoint;
}

type DiskRecord = LogSuffix & { readonly commitCount: number };

/** One server's log. Each update is stored as a single disk record, so a crash can't leave the log half replaced. */
export class OperationLog {
  /** The number of operations that are known to be committed. It is saved with the next update. */
  commitCount = 0;
  /** The view whose primary last wrote this log. The log has at least the operations that the view began with. */
  #logView = 0;
  #checkpoint: Checkpoint | undefined;
  #discardedCount = 0;
  readonly #operations: LogOperation[] = [];
  #reconfigurations: Reconfiguration[] = [];

  /** The number of operations that the checkpoint replaces. */
  get discardedCount(): number {
    return this.#discardedCount;
  }

  get length(): number {
    return this.#discardedCount + this.#operations.length;
  }

  get lastReconfiguration(): Reconfiguration | undefined {
    return this.#reconfigurations.at(-1);
  }

  recover({ log }: Disk): void {
    for (let index = log.first; index < log.end; index++) this.#load(log.get<DiskRecord>(index)!);
  }

  /** Returns the operations from `offset` to `end`, with the checkpoint in place of any that were discarded. */
  read(offset: number, end = this.length): LogSuffix {
    const discarded = this.#discardedCount;
    if (offset < discarded) return { ...this.read(discarded, end), checkpoint: this.#checkpoint! };
    const operations = this.#operations.slice(offset - discarded, end - discarded);
    return { logView: this.#logView, offset, operations };
  }

  /** Returns the length of the prefix known to match the log of `logView`. Across views, that is the committed part. */
  getCommonLength(logView: number): number {
    return logView === this.#logView ? this.length : this.commitCount;
  }

  /** Durably adopts whatever `suffix` has that is more recent. Returns false if that would leave a gap. */
  merge(disk: Disk, suffix: LogSuffix): boolean {
    const { logView } = suffix;
    if (logView < this.#logView) return true;
    const offset = this.getCommonLength(logView);
    if (suffix.offset > offset) {
      if (suffix.checkpoint) this.#save(disk, suffix);
      return suffix.checkpoint !== undefined;
    }
    const operations = suffix.operations.slice(offset - suffix.offset);
    if (logView > this.#logView || operations.length > 0) this.#save(disk, { logView, offset, operations });
    return true;
  }

  /** Replaces the first `offset` operations with the application's state, provided that they are committed. */
  compact(disk: Disk, offset: number, data: Json): void {
    if (offset <= this.#discardedCount || offset > this.commitCount) return;
    const reconfigurations = this.#reconfigurations.filter(({ count }) => count <= offset).slice(-1);
    this.#save(disk, { ...this.read(offset), checkpoint: { data, reconfigurations } });
  }

  #save(disk: Disk, suffix: LogSuffix): void {
    const index = disk.log.end;
    disk.log.append({ ...suffix, commitCount: this.commitCount } satisfies DiskRecord);
    if (suffix.checkpoint) disk.log.dropHead(index);
    disk.sync();
    this.#load(disk.log.get<DiskRecord>(index)!);
  }

  #load({ logView, offset, operations, checkpoint, commitCount }: DiskRecord): void {
    if (checkpoint) {
      this.#checkpoint = checkpoint;
      this.#discardedCount = offset;
    }
    this.#logView = logView;
    this.commitCount = Math.max(commitCount, this.#discardedCount);
    const earlier = checkpoint?.reconfigurations ?? this.#reconfigurations;
    this.#reconfigurations = earlier.filter(({ count }) => count <= offset);
    this.#operations.length = offset - this.#discardedCount;
    for (const operation of operations) {
      this.#operations.push(operation);
      if ("members" in operation) this.#reconfigurations.push({ ...operation, count: this.length });
    }
  }
}
