import { type Choices, drawKeys } from "#engine/testkit/index.ts";
import { Stream } from "#lib/random";
import type { Range } from "#protocol/05-partitioning";

/** Keys whose order by code unit differs from their numeric, dictionary or code point order, or that sort last. */
const unicodeKeys = ["!", "/", "0", "100", "Zebra", "Ärger", "日", "😀", "！", "\uffff", "\uffff z", "\0"];

/** Draws `count` distinct keys that are easy to misorder. */
export function drawRangeKeys(random: Choices, count: number): string[] {
  const unicode = random.shuffle(unicodeKeys).slice(0, random.int(count));
  return [...drawKeys(random, count - unicode.length, { allowUnusual: true }), ...unicode];
}

/** Draws a range, which may be unbounded, empty or reversed. */
export function drawRange(random: Choices, pickKey: () => string): Range {
  const drawBound = () => (random.chance(0.75) ? pickKey() : random.pick([null, null, ""]));
  const from = drawBound();
  const to = drawBound();
  const isReversed = from !== null && to !== null && to < from;
  return isReversed && !random.chance(0.3) ? { from: to, to: from } : { from, to };
}

export function isInRange(range: Range, key: string): boolean {
  const isBelow = range.to === null || key < range.to;
  return isBelow && (range.from === null || range.from <= key);
}

/** Returns families of `count` distinct keys each. Some are realistic, and some target weak hashes. */
export function makeKeyFamilies(count: number, prefix = ""): { readonly [family: string]: string[] } {
  const list = (make: (i: number) => string): string[] =>
    Array.from({ length: count }, (_, i) => prefix + make(i));
  const path = "/home/projects/archive/2024/reports/quarterly/final/";
  return {
    "sequential numbers": list((i) => String(i)),
    "user IDs": list((i) => `user:${i}`),
    "email addresses": list((i) =>
      varySpelling(`${names[i % 7]}.${Math.floor(i / 21)}@example.com`, Math.floor(i / 7) % 3),
    ),
    "dates with a counter": list((i) => `2024-${twoDigits(1 + (i % 12))}-${twoDigits(1 + (i % 28))}T${i}`),
    "paths with a long common prefix": list((i) => `${path.repeat(4)}${i.toString(36)}`),
    "keys with a common suffix": list((i) => `${i}:profile:settings:v1`),
    "Chinese and Cyrillic words": list((i) => `${cjk(i)}${cjk(i * 7 + 1)} Ключ`),
    emoji: list((i) => `${String.fromCodePoint(0x1f300 + (i % 700))}${i}`),
    "random bytes": makeRandomStrings(count).map((text) => prefix + text),
  };
}

const names = ["ada", "barbara", "edsger", "grace", "leslie", "nancy", "tony"];

/** Returns one of three spellings of an address, which are three distinct keys. */
function varySpelling(address: string, scheme: number): string {
  return [address, address.toUpperCase(), `${address} `][scheme] as string;
}

function twoDigits(n: number): string {
  return String(n).padStart(2, "0");
}

function cjk(i: number): string {
  return String.fromCharCode(0x4e00 + (i % 20_000));
}

function makeRandomStrings(count: number): string[] {
  const random = new Stream(5, "keys");
  const texts = new Set<string>();
  while (texts.size < count) {
    texts.add(Array.from({ length: 6 }, () => String.fromCharCode(random.int(256))).join(""));
  }
  return [...texts];
}

/**
 * Quotes a key for a failure message. Long keys lose their middle, since they often differ only at the end.
 */
export function formatKey(key: string): string {
  const text = JSON.stringify(key).replaceAll("\uffff", "\\uffff");
  return text.length > 40 ? `${text.slice(0, 24)}…${text.slice(-15)}` : text;
}

export function formatRange({ from, to }: Range): string {
  return `from ${from === null ? "null" : formatKey(from)} to ${to === null ? "null" : formatKey(to)}`;
}

/**
 * Returns whether counts pass Pearson's chi-square test. The threshold is the tail bound of Laurent and Massart (2000)
 * for a probability of e⁻¹⁸, so uniformly random placement practically never fails, whatever the number of buckets.
 */
export function isUniform(counts: readonly number[]): boolean {
  const degreesOfFreedom = counts.length - 1;
  return chiSquare(counts) < degreesOfFreedom + 2 * Math.sqrt(18 * degreesOfFreedom) + 2 * 18;
}

function chiSquare(counts: readonly number[]): number {
  const expected = meanOf(counts);
  return counts.reduce((sum, count) => sum + ((count - expected) * (count - expected)) / expected, 0);
}

function meanOf(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0) / counts.length;
}

/** Describes skewed counts, either by their outliers or, if there are none, by their variance. */
export function describeSkew(counts: readonly number[]): string {
  const mean = meanOf(counts);
  const max = Math.max(...counts);
  const min = Math.min(...counts);
  const spread = 4 * Math.sqrt(mean);
  const even = `a mean of ${mean < 10 ? mean.toFixed(1) : Math.round(mean)}`;
  if (max > mean + spread || min < mean - spread) {
    return `the counts range from ${min} to ${max}. Expected ${even}, give or take ${Math.ceil(spread)}`;
  }
  const times = (chiSquare(counts) / (counts.length - 1)).toFixed(1);
  return (
    `no single count is an outlier (${min} to ${max}, with ${even}), ` +
    `but the variance of the ${counts.length} counts is ${times} times what a uniform hash would give`
  );
}

/** Counts the items that fall into each of `bucketCount` buckets. */
export function countByBucket<T>(
  items: readonly T[],
  bucketCount: number,
  bucketOf: (item: T) => number,
): number[] {
  const counts = new Array<number>(bucketCount).fill(0);
  for (const item of items) {
    const bucket = bucketOf(item);
    counts[bucket] = (counts[bucket] ?? 0) + 1;
  }
  return counts;
}

/** Draws an unsigned 32-bit hash, favoring the ends of the range and the point where a signed one overflows. */
export function drawHash(random: Choices): number {
  const offset = random.size(0, 2 ** 31 - 1);
  return random.pick([offset, 2 ** 31 + offset, 2 ** 32 - 1 - offset]);
}
