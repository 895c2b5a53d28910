/*
 * A write-ahead log on a disk that only stores bytes. The format is up to you.
 *
 *   log.open();               // [] on a new disk
 *   log.append([[1, 2], []]); // true: both records are durable
 *   log.append([[3]]);        // the power fails during this call
 *   next.open();              // [[1, 2], []] or [[1, 2], [], [3]]
 *
 * `BlockDevice`, in protocol.ts, lists the faults. They can strike at any point
 * of either method, and one after another.
 */
import { todo } from "#lib/exercise";
import {
  type BlockDevice,
  type Bytes,
  crc32,
  type DurableLog,
  decodeUint32,
  encodeUint32,
  type LogEvent,
  type LogSession,
  type Recovery,
  recordSession,
  sectorSize,
} from "#protocol/16-nosql-models";

/** Each process creates one, opens it, and appends if it got the records. */
export class WriteAheadLog implements DurableLog {
  readonly #disk: BlockDevice;
  /** The offset of the next frame. */
  #end = 0;

  constructor(disk: BlockDevice) {
    this.#disk = disk;
  }

  /**
   * Adds a batch of 1 to 1,000 records, with up to 20,000 bytes in all. A
   * record may be empty, or hold any bytes: even those that your log would
   * write for other batches, placed so that they land at the same offsets.
   *
   * Safety: return true only once the batch is durable. If the call returns
   * false or is interrupted, the next `open` may include the batch or leave it
   * out, but never a part of it.
   *
   * Return false only if a sync has failed in this process. More appends may
   * follow, under the same rules.
   *
   * Cost: sync at most 3 times, and write at most 512 bytes, plus 128 per
   * record, plus 3 per byte of the records. A log that takes no more space than
   * that never fills the disk.
   */
  append(batch: readonly Bytes[]): boolean {
    return todo("16.8");
  }

  /**
   * Recovers the log, and returns the records of its batches in one array,
   * oldest first. It may read and write as much as it likes.
   *
   * Safety: return every acknowledged batch, and nothing that wasn't appended.
   * A false "corrupt" or "failed", or an exception, loses them all.
   *
   * Safety: the result is final, whatever crashes follow. A batch that you
   * return counts as acknowledged, and one that you leave out never comes back.
   *
   * Safety: if a sector has been damaged, return "corrupt" or the right
   * records, and do so again at each later `open`. As the one exception, you
   * may silently drop the last acknowledged batch, since damage to it can look
   * just like a crash.
   *
   * Never return "corrupt" unless a sector has been damaged. Return "failed" if
   * a sync fails and you can't keep these rules, and for no other reason.
   */
  open(): Recovery {
    return todo("16.8");
  }
}

/**
 * Lets the grader run your log. Leave this as it is. A process always runs to
 * its end, and the faults are applied afterward, so a replay shows all that it
 * printed under its call of `open`.
 */
export function runLog(session: LogSession): LogEvent[] {
  return recordSession(WriteAheadLog, session);
}

/** Returns the bytes that a frame takes, rounded up to whole sectors. */
function getFrameSize(bodyLength: number): number {
  return Math.ceil((4 + bodyLength) / sectorSize) * sectorSize;
}

/** Joins records into a frame's body, each preceded by its length. */
function encodeBatch(batch: readonly Bytes[]): Bytes {
  return batch.flatMap((record) => [...encodeUint32(record.length), ...record]);
}

/** Splits a frame's body into its records. */
function decodeBatch(body: Bytes): Bytes[] {
  const records: Bytes[] = [];
  for (let at = 0; at < body.length;) {
    const end = at + 4 + decodeUint32(body, at);
    records.push(body.slice(at + 4, end));
    at = end;
  }
  return records;
}
