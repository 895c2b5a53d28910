import { type Bytes, sectorSize } from "#protocol/16-nosql-models";

/** The number of outcomes of one power cut up to which all are tried. That is every subset of six sectors. */
const maxOutcomes = 64;

/** The contents of a sector that has never been written. */
export const blankSector: Bytes = new Array(sectorSize).fill(0);

export function isSameBytes(left: Bytes, right: Bytes): boolean {
  return left.length === right.length && left.every((byte, i) => byte === right[i]);
}

/** Returns all the items, or `max` evenly spaced ones if there are more. */
export function thinOut<T>(items: readonly T[], max: number): readonly T[] {
  if (items.length <= max) return items;
  return Array.from({ length: max }, (_, i) => items[Math.round((i * (items.length - 1)) / (max - 1))] as T);
}

/** A disk after a power cut, and what became of each sector that was in doubt. */
export interface PowerCut {
  readonly disk: SimulatedDisk;
  readonly kept: readonly number[];
  readonly lost: readonly number[];
  /** The sectors that kept one of their writes, but not the latest. */
  readonly outdated: readonly number[];
  /** The lost and outdated sectors that were already in doubt when the log last reported success. */
  readonly overdue: readonly number[];
}

/** The grader's side of a `BlockDevice`. It doesn't decide which writes have reached the disk until the power fails. */
export class SimulatedDisk {
  readonly size: number;
  /** The contents of each sector as a read sees them. */
  readonly sectors: Map<number, Bytes>;
  /** For each sector whose latest write may not be durable, all that the disk may hold there, oldest first. */
  #versions = new Map<number, readonly Bytes[]>();
  #dirty = new Set<number>();
  /** The sectors that have been in doubt ever since the last call of `markOverdue`. */
  #overdue: readonly number[] = [];

  constructor(size: number, sectors: Iterable<readonly [number, Bytes]> = []) {
    this.size = size;
    this.sectors = new Map(sectors);
  }

  clone(): SimulatedDisk {
    const disk = new SimulatedDisk(this.size, this.sectors);
    disk.#versions = new Map(this.#versions);
    disk.#dirty = new Set(this.#dirty);
    disk.#overdue = this.#overdue;
    return disk;
  }

  read(sector: number): Bytes {
    return this.sectors.get(sector) ?? blankSector;
  }

  /** Returns the numbers of the sectors that hold anything but zeros, in order. */
  listUsed(): number[] {
    return [...this.sectors.keys()]
      .filter((sector) => !isSameBytes(this.read(sector), blankSector))
      .sort((a, b) => a - b);
  }

  /** Writes to the page cache, and returns the numbers of the sectors that this touches. */
  write(offset: number, bytes: Bytes): number[] {
    const touched: number[] = [];
    for (let done = 0; done < bytes.length;) {
      const sector = Math.floor((offset + done) / sectorSize);
      const start = (offset + done) % sectorSize;
      const chunk = bytes.slice(done, done + sectorSize - start);
      const before = this.read(sector);
      const after = before.toSpliced(start, chunk.length, ...chunk);
      if (!isSameBytes(before, after)) {
        const versions = this.#versions.get(sector) ?? [before];
        const isKnown = versions.some((version) => isSameBytes(version, after));
        this.#versions.set(sector, isKnown ? versions : [...versions, after]);
        this.sectors.set(sector, after);
      }
      this.#dirty.add(sector);
      touched.push(sector);
      done += chunk.length;
    }
    return touched;
  }

  /** Marks the dirty sectors clean. If the sync fails, they stay in doubt. */
  sync(isSuccess: boolean): void {
    if (isSuccess) for (const sector of this.#dirty) this.#versions.delete(sector);
    this.#dirty.clear();
    this.#overdue = this.#overdue.filter((sector) => this.#versions.has(sector));
  }

  /** Remembers the sectors that are in doubt as a call of the log reports success. That only serves to explain a failure. */
  markOverdue(): void {
    this.#overdue = [...this.#versions.keys()];
  }

  /** Returns the disks that a power cut could leave now. */
  cutPower(): PowerCut[] {
    const doubtful = [...this.#versions].sort(([a], [b]) => a - b);
    return this.#listOutcomes(doubtful).map((outcome) => {
      const disk = new SimulatedDisk(this.size, this.sectors);
      const fates = { kept: [] as number[], lost: [] as number[], outdated: [] as number[] };
      for (const [i, [sector, versions]] of doubtful.entries()) {
        const bytes = outcome[i] as Bytes;
        disk.sectors.set(sector, bytes);
        if (isSameBytes(bytes, this.read(sector))) fates.kept.push(sector);
        else fates[bytes === versions[0] ? "lost" : "outdated"].push(sector);
      }
      return { disk, ...fates, overdue: this.#overdue.filter((sector) => !fates.kept.includes(sector)) };
    });
  }

  /** Lists the combinations of versions. If there are too many, it keeps the prefixes, suffixes and single exceptions. */
  #listOutcomes(doubtful: readonly (readonly [number, readonly Bytes[]])[]): readonly (readonly Bytes[])[] {
    if (doubtful.reduce((count, [, versions]) => count * versions.length, 1) <= maxOutcomes)
      return doubtful.reduce<Bytes[][]>(
        (outcomes, [, versions]) => versions.flatMap((bytes) => outcomes.map((rest) => [...rest, bytes])),
        [[]],
      );
    const oldest = doubtful.map(([, versions]) => versions[0] as Bytes);
    const newest = doubtful.map(([sector]) => this.read(sector));
    return thinOut([...doubtful.entries()], maxOutcomes / 4).flatMap(([i, [, versions]]) => [
      [...newest.slice(0, i), ...oldest.slice(i)],
      [...oldest.slice(0, i), ...newest.slice(i)],
      oldest.with(i, newest[i] as Bytes),
      ...thinOut(versions.slice(0, -1), 4).map((bytes) => newest.with(i, bytes)),
    ]);
  }
}
