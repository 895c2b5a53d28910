/**
 * Returns a subset of `items` that satisfies `holds` and from which no single item can be removed. It removes chunks of
 * halving size, in a simplified form of delta debugging (Zeller and Hildebrandt, 2002).
 *
 * `holds` must be true for `items`. It may return undefined to stop early with the smallest subset found so far.
 */
export function minimize<T>(
  items: readonly T[],
  holds: (kept: readonly T[]) => boolean | undefined,
): readonly T[] {
  let kept = items;
  for (let size = items.length, didShrink = true; size > 0;) {
    didShrink = false;
    for (let i = 0; i < kept.length;) {
      const without = [...kept.slice(0, i), ...kept.slice(i + size)];
      const result = holds(without);
      if (result === undefined) return kept;
      if (result) {
        kept = without;
        didShrink = true;
      } else i += size;
    }
    // Repeat the pass over single items until nothing changes, because one removal can enable another.
    size = size > 1 ? size >> 1 : didShrink ? 1 : 0;
  }
  return kept;
}
