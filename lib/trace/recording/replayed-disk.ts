import type { DiskWrite } from "#lib/sim";
import type { DiskContents, RecordedEvent } from "./recording.ts";

const emptyDisk: DiskContents = { records: {}, log: [], logStart: 0 };
const maxRecentKeys = 8;

/** A disk's records after a write. They are assembled on demand, since a copy for each write would take quadratic time. */
interface RecordsVersion {
  readonly previous?: RecordsVersion;
  readonly set?: DiskContents["records"] | undefined;
  readonly deleted?: readonly string[];
  contents?: DiskContents["records"];
}

function assembleRecords(version: RecordsVersion): DiskContents["records"] {
  const writes: RecordsVersion[] = [];
  let base = version;
  for (; !base.contents && base.previous; base = base.previous) writes.push(base);
  const records = new Map(Object.entries(base.contents ?? {}));
  for (const { set = {}, deleted = [] } of writes.reverse()) {
    for (const [key, value] of Object.entries(set)) records.set(key, value);
    for (const key of deleted) records.delete(key);
  }
  return Object.fromEntries(records);
}

function createDisk(version: RecordsVersion, log: DiskContents["log"], logStart: number): DiskContents {
  return {
    get records() {
      version.contents ??= assembleRecords(version);
      return version.contents;
    },
    log,
    logStart,
  };
}

/** Follows one node's disk through the events of a recording. Each change replaces a field's value, so earlier values stay valid. */
export class ReplayedDisk {
  /** The disk as of the last sync. */
  durable = emptyDisk;
  /** The disk as the node sees it, with its unsynced writes. */
  written = emptyDisk;
  /** The records that were written since the last sync. A deleted record is null. */
  unsynced: DiskContents["records"] = {};
  /** The keys of the last few records that were written, newest first. */
  recentKeys: readonly string[] = [];
  #records: RecordsVersion = { contents: emptyDisk.records };

  /** Applies the node's next event. Only writes, syncs and crashes change anything. */
  apply({ kind, payload, disk }: RecordedEvent): void {
    if (kind === "write") this.#write(payload as DiskWrite);
    if (kind !== "sync" && kind !== "crash") return;
    this.durable = kind === "sync" ? this.written : (disk ?? this.durable);
    this.written = this.durable;
    if (kind === "crash") this.#records = { contents: this.durable.records };
    this.unsynced = {};
  }

  #write(change: DiskWrite): void {
    const { log, logStart } = this.written;
    if (change.write === "set" || change.write === "delete") {
      const [set, deleted] = change.write === "set" ? [change.records, []] : [change.set, change.records];
      this.#records = { previous: this.#records, set, deleted };
      this.written = createDisk(this.#records, log, logStart);
      this.unsynced = {
        ...this.unsynced,
        ...Object.fromEntries(deleted.map((key) => [key, null])),
        ...set,
      };
      this.recentKeys = [...new Set([...Object.keys(set), ...this.recentKeys])].slice(0, maxRecentKeys);
    } else if (change.write === "append") {
      this.written = createDisk(this.#records, [...log, change.entry], logStart);
    } else {
      const position = Math.max(0, change.index - logStart);
      this.written =
        change.write === "truncate"
          ? createDisk(this.#records, log.slice(0, position), logStart)
          : createDisk(this.#records, log.slice(position), logStart + position);
    }
  }
}
