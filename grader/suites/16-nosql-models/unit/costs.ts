import { type StoreClass, StoreHarness } from "./store-harness.ts";

/** What a store does on its disk, on average. All of it is counted. */
export interface Costs {
  /** How many bytes it writes for each byte that the application puts. */
  readonly written: number;
  /** How many bytes it keeps for each byte that the application could still read. */
  readonly kept: number;
  /** How many segments it reads to find a key, and to find that a key isn't there. */
  readonly readForFound: number;
  readonly readForMissing: number;
}

const [keyCount, putCount, memtableSize] = [200, 2_000, 10];
/** A pair is about 100 bytes. */
const valueAt = (i: number) => `${i} `.padEnd(94, ".");
const keyAt = (i: number) => `k${(i * 37) % keyCount}`;

/** Puts 200 keys in turn, ten times each, and then asks for each of them. */
export function costsOf(Store: StoreClass, mostSegments: number): Costs {
  const n1 = new StoreHarness(Store, { memtableSize, mostSegments });
  const bytesIn = (texts: readonly string[]) => texts.reduce((sum, text) => sum + text.length, 0);
  let putBytes = 0;
  for (let i = 0; i < putCount; i++) {
    n1.put(keyAt(i), valueAt(i));
    putBytes += keyAt(i).length + valueAt(i).length;
  }
  const reads = (prefix: string) => {
    let count = 0;
    for (let i = 0; i < keyCount; i++) count += n1.get(prefix + keyAt(i)).readCount;
    return count / keyCount;
  };
  return {
    written: bytesIn(n1.written) / putBytes,
    kept: n1.disk.length / ((putBytes * keyCount) / putCount),
    readForFound: reads(""),
    readForMissing: reads("x"),
  };
}
