/**
 * A node's local clock. It starts out accurate, and faults can make it jump or drift. Parameters named
 * `trueMs` take the simulation's current time, `sim.now`.
 */
export class Clock {
  #baseReadingMs = 0;
  #baseTrueMs = 0;
  #rate = 1;

  /** Returns the clock's reading at the true time `trueMs`, in whole ms. */
  read(trueMs: number): number {
    return Math.floor(this.#baseReadingMs + (trueMs - this.#baseTrueMs) * this.#rate);
  }

  /** Converts a delay measured by this clock to true time, rounded up to whole ms. */
  duration(delayMs: number): number {
    return this.#rate === 1 ? Math.ceil(delayMs) : Math.ceil(delayMs / this.#rate);
  }

  /** Moves the clock forward by `byMs`, or backward if `byMs` is negative. */
  jump(trueMs: number, byMs: number): void {
    this.#baseReadingMs += (trueMs - this.#baseTrueMs) * this.#rate + byMs;
    this.#baseTrueMs = trueMs;
  }

  /** Sets the clock's speed relative to true time. For example, a `rate` of 1.01 runs 1% fast. */
  drift(trueMs: number, rate: number): void {
    this.jump(trueMs, 0);
    this.#rate = rate;
  }

  /** Resets the clock to the true time and removes any drift. */
  correct(trueMs: number): void {
    this.#baseReadingMs = trueMs;
    this.#baseTrueMs = trueMs;
    this.#rate = 1;
  }
}
