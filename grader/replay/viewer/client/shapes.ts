// The signs that this page shares with the runs in the book. A path lies around 0, 0.

/** The fraction of its path over which a lost message is drawn. */
export const lostAt = 0.62;

/** A timer runs out. */
export const diamondPath = "M0-5l5 5-5 5-5-5z";

/** A node starts. */
export const trianglePath = "M-5-4h10l-5 9z";

/** A node crashes, or a message is lost. */
export function crossPath(r: number): string {
  return `M-${r}-${r}L${r} ${r}M${r}-${r}L-${r} ${r}`;
}
