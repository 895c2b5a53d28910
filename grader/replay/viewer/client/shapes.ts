// The trace viewer and the book's figures share these symbols. Each SVG path is centered on the origin.

/** A lost message's arrow covers this fraction of the distance to its receiver. */
export const lostAt = 0.62;

/** A diamond marks a timer firing. */
export const diamondPath = "M0-5l5 5-5 5-5-5z";

/** A triangle marks a node starting. */
export const trianglePath = "M-5-4h10l-5 9z";

/** Returns the path of a cross, which marks a crash or a lost message. */
export function crossPath(r: number): string {
  return `M-${r}-${r}L${r} ${r}M${r}-${r}L-${r} ${r}`;
}
