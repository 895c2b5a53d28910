import { ChaChaStream } from "./chacha.ts";

/** A seeded random number generator. The same seed and calls give the same results. */
export interface Random {
  /** Returns a uniformly distributed number in [0, 1), with 53 random bits. */
  next(): number;
  /** Returns an integer in [0, bound). Throws a `RangeError` if `bound` is less than 1. */
  int(bound: number): number;
  /** Returns an integer from `min` to `max`, inclusive. */
  between(min: number, max: number): number;
  /** Returns true with the given probability, from 0 to 1. */
  chance(probability: number): boolean;
  /** Returns a random item. Throws a `RangeError` if `items` is empty. */
  pick<T>(items: readonly T[]): T;
  /** Returns a shuffled copy of `items`, using the Fisher-Yates algorithm. */
  shuffle<T>(items: readonly T[]): T[];
}

/**
 * The smallest seed whose streams are cryptographically secure, 2⁵². Class grading uses such seeds, so that a node can't
 * work back from the values that it sees to the faults that are coming. Smaller seeds get a faster hash, which is easy
 * to invert.
 */
export const minSecureSeed = 2 ** 52;

// The 64-bit hash state, kept in module variables so that `mix` doesn't allocate.
let low = 0;
let high = 0;

/**
 * Hashes two 32-bit words into `low` and `high`. The multipliers come from Chris Wellons's
 * "lowbias32" (2018). The cross-mixing of the two words is ours, so the tests measure its
 * avalanche behavior.
 */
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

/** Mixes one component of a stream's key into `low` and `high`. */
function absorb(label: string | number): void {
  if (typeof label === "number") {
    mix(low ^ (label | 0), high ^ Math.floor(label / 4294967296) ^ 0x6e756d);
    return;
  }
  for (let i = 0; i < label.length; i++) mix(low ^ label.charCodeAt(i), (high + i) | 0);
  mix(low ^ label.length, high ^ 0x737472);
}

/**
 * A counter-based {@link Random} whose values depend only on a seed, a list of labels and their
 * position in the stream.
 */
export class Stream implements Random {
  readonly #low: number;
  readonly #high: number;
  readonly #cipher: ChaChaStream | undefined;
  #drawCount = 0;

  /**
   * Creates the stream identified by `seed` and `labels`.
   *
   * @throws `RangeError` if `seed` is not an integer from 0 to 2⁵³ − 1.
   */
  constructor(seed: number, ...labels: readonly (string | number)[]) {
    if (!Number.isSafeInteger(seed) || seed < 0) {
      throw new RangeError(`Invalid seed: expected an integer from 0 to 2^53 - 1, got ${seed}`);
    }
    // The initial state is arbitrary. These are the first 64 fractional bits of π.
    low = 0x243f6a88;
    high = 0x85a308d3 | 0;
    const isSecure = seed >= minSecureSeed;
    if (!isSecure) absorb(seed);
    for (const label of labels) absorb(label);
    this.#low = low;
    this.#high = high;
    this.#cipher = isSecure ? new ChaChaStream(seed, low, high) : undefined;
  }

  /** Returns the value at position `index`, in [0, 1), without advancing the stream. */
  at(index: number): number {
    if (this.#cipher !== undefined) return this.#cipher.at(index);
    mix(this.#low ^ Math.imul(index, 0x9e3779b1), (this.#high + index) | 0);
    return ((low >>> 5) * 67108864 + (high >>> 6)) / 9007199254740992;
  }

  next(): number {
    return this.at(this.#drawCount++);
  }

  int(bound: number): number {
    if (!(bound >= 1))
      throw new RangeError(`int(${bound}) has no values to choose from: the bound must be at least 1`);
    return Math.floor(this.next() * bound);
  }

  between(min: number, max: number): number {
    if (!(max - min + 1 >= 1))
      throw new RangeError(`between(${min}, ${max}) has no values to choose from: min must be at most max`);
    return min + this.int(max - min + 1);
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  pick<T>(items: readonly T[]): T {
    if (!(items.length >= 1))
      throw new RangeError("pick() has no values to choose from: it needs a nonempty array");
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

/**
 * Returns a 32-bit non-cryptographic hash of a string: FNV-1a with a final mixing step. Pass an
 * earlier hash as `start` to chain several strings.
 */
export function hashString(text: string, start = 0): number {
  let hash = start ^ 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return Math.imul(hash ^ (hash >>> 15), 0x846ca68b);
}
