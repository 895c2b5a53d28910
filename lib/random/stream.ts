/** A source of random numbers. The same seed and the same calls give the same numbers. */
export interface Random {
  /** A number in [0, 1), with 53 random bits. */
  next(): number;
  /** An integer in [0, below). */
  int(below: number): number;
  /** An integer in [low, high], both included. */
  between(low: number, high: number): number;
  /** True with this probability. */
  chance(probability: number): boolean;
  /** One of the items. Throws a RangeError if there are none. */
  pick<T>(items: readonly T[]): T;
  /** A shuffled copy (Fisher and Yates). */
  shuffle<T>(items: readonly T[]): T[];
}

/*
 * Two 32-bit lanes that feed each other. The multipliers of the finalizer are Chris Wellons' "lowbias32"
 * (2018), found by search for the smallest avalanche bias; the tests measure the avalanche of the pair.
 */
let low = 0;
let high = 0;

function mix(a: number, b: number): void {
  a = Math.imul(a ^ (a >>> 16), 0x7feb352d);
  b = Math.imul(b ^ (b >>> 16) ^ a, 0x7feb352d);
  a = Math.imul(a ^ (a >>> 15) ^ b, 0x846ca68b);
  b = Math.imul(b ^ (b >>> 15) ^ a, 0x846ca68b);
  a = Math.imul(a ^ (a >>> 16) ^ b, 0x7feb352d);
  b = Math.imul(b ^ (b >>> 15) ^ a, 0x846ca68b);
  low = (a ^ (a >>> 15) ^ (b >>> 16)) | 0;
  high = (b ^ (b >>> 16)) | 0;
}

/** Adds a word to the name that `low` and `high` hold. */
function absorb(word: string | number): void {
  if (typeof word === "number") {
    mix(low ^ (word | 0), high ^ Math.floor(word / 4294967296) ^ 0x6e756d);
    return;
  }
  for (let i = 0; i < word.length; i++) mix(low ^ word.charCodeAt(i), (high + i) | 0);
  mix(low ^ word.length, high ^ 0x737472);
}

export class Stream implements Random {
  readonly #low: number;
  readonly #high: number;
  #drawn = 0;

  /** `seed` is an integer from 0 to 2⁵³ − 1; the words name the stream. */
  constructor(seed: number, ...words: readonly (string | number)[]) {
    if (!Number.isSafeInteger(seed) || seed < 0) {
      throw new RangeError(`A seed is a whole number from 0 to 2^53 - 1, and ${seed} is not`);
    }
    low = 0x243f6a88; // The first fractional bits of π: any constants do.
    high = 0x85a308d3 | 0;
    absorb(seed);
    for (const word of words) absorb(word);
    this.#low = low;
    this.#high = high;
  }

  /** The value that `next` gives after `index` draws, whatever has been drawn. */
  at(index: number): number {
    mix(this.#low ^ Math.imul(index, 0x9e3779b1), (this.#high + index) | 0);
    return ((low >>> 5) * 67108864 + (high >>> 6)) / 9007199254740992;
  }

  next(): number {
    return this.at(this.#drawn++);
  }

  int(below: number): number {
    if (!(below >= 1)) throw new RangeError(`int(${below}) has nothing to choose from`);
    return Math.floor(this.next() * below);
  }

  between(lowest: number, highest: number): number {
    return lowest + this.int(highest - lowest + 1);
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.int(items.length)] as T;
  }

  shuffle<T>(items: readonly T[]): T[] {
    const result = [...items];
    for (let i = result.length - 1; i > 0; i--) {
      const j = this.int(i + 1);
      [result[i], result[j]] = [result[j] as T, result[i] as T];
    }
    return result;
  }
}

/** A 32-bit hash of a text, continuing from `start`. For fingerprints of traces, not for secrets. */
export function hashString(text: string, start = 0): number {
  let hash = start ^ 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return Math.imul(hash ^ (hash >>> 15), 0x846ca68b);
}
