/*
 * Sector 0 is a superblock, which says where the log ends. An append syncs its frame, and then commits it by updating the
 * superblock. That costs a second sync, but recovery never looks beyond the end, and notices damage to the last batch too.
 * Records skip the first byte of each sector, so that no misplaced sector can pass for the superblock.
 */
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

const superblockTag = 1;
const sectorCapacity = sectorSize - 1;

export class WriteAheadLog implements DurableLog {
  readonly #device: BlockDevice;
  #length = 0;
  /** A checksum of all records, each chained to those before it. */
  #chain = 0;
  #isBroken = false;

  constructor(device: BlockDevice) {
    this.#device = device;
  }

  append(batch: readonly Bytes[]): boolean {
    if (this.#isBroken) return false;
    for (const record of batch) {
      this.#writeData(encodeUint32(record.length).concat(record));
      this.#advance(record);
    }
    this.#isBroken = !(this.#device.sync() && this.#commit());
    return !this.#isBroken;
  }

  open(): Recovery {
    const superblock = this.#device.read(0, 13);
    const records: Bytes[] = [];
    const isNew = this.#device.read(0, this.#device.size).every((byte) => byte === 0);
    const data = this.#readData(decodeUint32(superblock, 1));
    while (this.#length < data.length) {
      const start = this.#length + 4;
      const record = data.slice(start, start + decodeUint32(data, this.#length));
      records.push(record);
      this.#advance(record);
    }
    if (!isNew && superblock.join() !== this.#encodeSuperblock().join()) return "corrupt";
    return this.#commit() ? records : "failed";
  }

  #writeData(bytes: Bytes): void {
    for (let copied = 0; copied < bytes.length;) {
      const position = this.#length + copied;
      const start = position % sectorCapacity;
      const chunk = bytes.slice(copied, copied + sectorCapacity - start);
      this.#device.write((1 + Math.floor(position / sectorCapacity)) * sectorSize + 1 + start, chunk);
      copied += chunk.length;
    }
  }

  #readData(length: number): Bytes {
    const sectors = this.#device.read(sectorSize, Math.ceil(length / sectorCapacity) * sectorSize);
    return sectors.filter((_, i) => i % sectorSize !== 0).slice(0, length);
  }

  #advance(record: Bytes): void {
    this.#length += 4 + record.length;
    this.#chain = crc32(encodeUint32(this.#chain).concat(encodeUint32(record.length), record));
  }

  #encodeSuperblock(): Bytes {
    const fields = [this.#length, this.#chain].flatMap(encodeUint32);
    return [superblockTag, ...fields, ...encodeUint32(crc32(fields))];
  }

  #commit(): boolean {
    this.#device.write(0, this.#encodeSuperblock());
    return this.#device.sync();
  }
}

export function runLog(session: LogSession): LogEvent[] {
  return recordSession(WriteAheadLog, session);
}
