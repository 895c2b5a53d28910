/** A piecewise linear mapping between virtual time and pixels, defined by a list of points. */
export class TimeScale {
  readonly #points: readonly (readonly [ms: number, px: number])[];

  constructor(points: readonly (readonly [ms: number, px: number])[]) {
    this.#points = points;
  }

  /** Converts a time to a position. */
  px(ms: number): number {
    return this.#interpolate(ms, 0, 1);
  }

  /** Converts a position to a time. */
  ms(px: number): number {
    return this.#interpolate(px, 1, 0);
  }

  #interpolate(value: number, from: 0 | 1, to: 0 | 1): number {
    const points = this.#points;
    const found = points.findIndex((point) => point[from] >= value);
    // Beyond the last point, extrapolate from the last segment.
    const after = Math.max(1, found < 0 ? points.length - 1 : found);
    const [a, b] = [points[after - 1], points[after]];
    if (!a || !b) return a?.[to] ?? 0;
    return a[to] + ((value - a[from]) / (b[from] - a[from])) * (b[to] - a[to]);
  }
}
