import { type Random, Stream } from "#lib/random";

/**
 * One recorded decision: an integer, the label of a picked item, or a list in which each element has decisions of its
 * own. Smaller integers and shorter lists describe simpler runs.
 */
export type Choice = number | string | readonly (readonly Choice[])[];

type IntegerRange = readonly [min: number, max: number];

/**
 * The source of every decision in a generated run.
 *
 * It draws decisions from a seed and records them, or it replays a recording. Because a generator is ordinary code that
 * calls these methods, the shrinker can simplify any run by editing its recording, and the result is still something
 * that the generator could have produced. The technique comes from Hypothesis (MacIver and Donaldson, "Test-Case
 * Reduction via Test-Case Generation", ECOOP 2020).
 *
 * Every method shrinks toward its simplest result: the minimum, the first item, `false`, or the shortest list.
 */
export class Choices implements Random {
  /** The decisions made so far, at the current level of nesting. */
  recorded: Choice[] = [];
  readonly #stream: Stream | undefined;
  #script: readonly Choice[];
  #position = 0;

  /** Draws decisions from a seed, or replays a recording. Whatever a recording lacks gets its simplest value. */
  constructor(source: number | readonly Choice[]) {
    this.#stream = typeof source === "number" ? new Stream(source, "choices") : undefined;
    this.#script = typeof source === "number" ? [] : source;
  }

  int(bound: number): number {
    return this.biasedInt(bound, (random) => random.int(bound));
  }

  /** Returns an integer in [0, bound) that `draw` produces with a distribution of its own. It is shrunk as one value. */
  biasedInt(bound: number, draw: (random: Random) => number): number {
    if (!(bound >= 1)) throw new RangeError(`Cannot choose from ${bound} values. This is a bug in the test`);
    const scripted = this.#script[this.#position];
    // An edited recording may have too few decisions before a list, which must still get its own elements.
    if (typeof scripted !== "object") this.#position++;
    const replayed = typeof scripted === "number" ? Math.min(scripted, bound - 1) : 0;
    const value = this.#stream ? draw(this.#stream) : replayed;
    this.recorded.push(value);
    return value;
  }

  next(): number {
    return this.int(2 ** 32) / 2 ** 32;
  }

  between(min: number, max: number): number {
    return min + this.int(max - min + 1);
  }

  chance(probability: number): boolean {
    // Impossible outcomes must stay impossible when a recording is edited.
    if (probability <= 0 || probability >= 1) return probability >= 1;
    return this.biasedInt(2, (random) => Number(random.chance(probability))) === 1;
  }

  /**
   * Returns true, unless the shrinker finds that the run also fails with false. Use it for a complication that every run
   * should have, but that a reader should see only if the bug needs it. It draws nothing from the seed.
   */
  isComplicated(): boolean {
    return this.biasedInt(2, () => 1) === 1;
  }

  /**
   * Returns an integer from the `usual` range or, with the given probability, from the `large` one. Unlike a choice between
   * two calls of {@link between}, it is shrunk as one value, so a large run can become any smaller one.
   *
   * @example
   * const peerCount = random.count([2, 5], 0.04, [10, 40]);
   */
  count(usual: IntegerRange, probability: number, large: IntegerRange | number): number {
    const [min] = usual;
    const max = typeof large === "number" ? large : large[1];
    const draw = (random: Random) => {
      const range = random.chance(probability) ? large : usual;
      return typeof range === "number" ? range : range[0] + random.int(range[1] - range[0] + 1);
    };
    return min + this.biasedInt(max - min + 1, (random) => draw(random) - min);
  }

  pick<T>(items: readonly T[]): T {
    return items[this.int(items.length)] as T;
  }

  shuffle<T>(items: readonly T[]): T[] {
    const remaining = [...items];
    return items.map(() => remaining.splice(this.int(remaining.length), 1)[0] as T);
  }

  /**
   * Returns an integer from `min` to `max`, with each order of magnitude about equally likely. Use it for sizes and
   * durations, so that most are small and cheap but some are large.
   */
  size(min: number, max: number): number {
    return min + this.biasedInt(max - min + 1, (random) => drawLogUniform(random, max - min));
  }

  /**
   * Calls `generate` from `min` to `max` times, and returns the results. The shrinker can remove any element, which it
   * can't do with a hand-written loop.
   *
   * @param lengths With "logarithmic", the length is distributed as in {@link size}. With "max", only shrinking lowers it.
   * @example
   * const latencies = random.list(1, 1000, () => random.size(0, 60_000), "logarithmic");
   */
  list<T>(
    min: number,
    max: number,
    generate: (index: number) => T,
    lengths: "uniform" | "logarithmic" | "max" = "uniform",
  ): T[] {
    // A simpler configuration takes fewer decisions, and those that are left over mustn't displace the events.
    while (typeof this.#script[this.#position] === "number") this.#position++;
    const scripted = this.#script[this.#position++];
    const scripts = typeof scripted === "object" ? scripted : [];
    const draw = (random: Random) => {
      if (lengths === "max") return max;
      return lengths === "uniform" ? random.between(min, max) : min + drawLogUniform(random, max - min);
    };
    const length = this.#stream ? draw(this.#stream) : Math.min(max, Math.max(min, scripts.length));
    const outerRecorded = this.recorded;
    const outerScript = this.#script;
    const outerPosition = this.#position;
    const elements: Choice[][] = [];
    outerRecorded.push(elements);
    const results: T[] = [];
    try {
      for (let index = 0; index < length; index++) {
        this.recorded = [];
        this.#script = scripts[index] ?? [];
        this.#position = 0;
        elements.push(this.recorded);
        results.push(generate(index));
      }
    } finally {
      this.recorded = outerRecorded;
      this.#script = outerScript;
      this.#position = outerPosition;
    }
    return results;
  }

  /**
   * Like {@link list}, for a sequence of events. The shrinker may remove all of them, although a fresh run has at least
   * `freshMin`.
   */
  sequence(max: number, step: () => void, freshMin = Math.ceil(max / 4)): void {
    this.list(this.#stream ? freshMin : 0, max, step);
  }

  /**
   * Calls `visit` with each item, in order. Use it for an event that makes many calls, such as putting every key: unlike
   * a loop, it lets the shrinker leave out the items that don't matter. It draws nothing from the seed.
   */
  visitEach<T>(items: readonly T[], visit: (item: T) => void): void {
    let previous = -1;
    const visitNext = (position: number) => {
      const index = this.biasedInt(items.length, () => position);
      // An edited recording may name an item twice.
      if (index <= previous) return;
      previous = index;
      visit(items[index] as T);
    };
    this.list(0, items.length, visitNext, "max");
  }

  /**
   * Picks an item with probability proportional to its weight, and records its label instead of its position. The
   * decision then keeps its meaning when the shrinker removes earlier events and `items` changes.
   *
   * @returns undefined if no item has a positive weight or, in a replay, the recorded label.
   */
  pickLabeled<T extends { readonly label: string }>(
    items: readonly T[],
    getWeight: (item: T, index: number) => number,
  ): T | undefined {
    const weights = items.map(getWeight);
    const label = this.#script[this.#position++];
    const index = this.#stream
      ? drawWeighted(this.#stream, weights)
      : items.findLastIndex((item, i) => item.label === label && (weights[i] as number) > 0);
    this.recorded.push(items[index]?.label ?? "");
    return items[index];
  }

  /**
   * Picks a tuning parameter that affects only the probabilities of later decisions. It isn't recorded, and a replay
   * gets the last item.
   */
  pickBias(items: readonly number[]): number {
    return this.#stream ? this.#stream.pick(items) : (items.at(-1) as number);
  }
}

const powersOfTwo = Array.from({ length: 64 }, (_, i) => 2 ** i);

/** Draws the number of bits first. This avoids `Math.log`, whose result differs between JavaScript engines. */
function drawLogUniform(random: Random, max: number): number {
  let bitCount = 0;
  for (let power = 1; power <= max; power *= 2) bitCount++;
  const bits = random.int(bitCount + 1);
  if (bits === 0) return 0;
  const min = powersOfTwo[bits - 1] as number;
  return random.between(min, Math.min(max, 2 * min - 1));
}

function drawWeighted(random: Random, weights: readonly number[]): number {
  let remaining = random.next() * weights.reduce((total, weight) => total + weight, 0);
  for (let index = 0; index < weights.length; index++) {
    remaining -= weights[index] as number;
    if (remaining < 0) return index;
  }
  return -1;
}
