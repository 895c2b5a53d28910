/** Where moments stand on a line: some are given, and those between them lie evenly. */
export class TimeScale {
  readonly #points: readonly (readonly [ms: number, px: number])[];

  constructor(points: readonly (readonly [ms: number, px: number])[]) {
    this.#points = points;
  }

  px(ms: number): number {
    return this.#read(ms, 0, 1);
  }

  ms(px: number): number {
    return this.#read(px, 1, 0);
  }

  #read(value: number, from: 0 | 1, to: 0 | 1): number {
    const points = this.#points;
    const found = points.findIndex((point) => point[from] >= value);
    // Behind the last point it goes on as before it.
    const after = Math.max(1, found < 0 ? points.length - 1 : found);
    const [a, b] = [points[after - 1], points[after]];
    if (!a || !b) return a?.[to] ?? 0;
    return a[to] + ((value - a[from]) / (b[from] - a[from])) * (b[to] - a[to]);
  }
}
