import type { Pair, Segment } from "#protocol/16-nosql-models";

export const byKey = (a: Pair, b: Pair): number => (a[0] < b[0] ? -1 : 1);

/** Goes through all segments side by side, and takes the smallest key each time. It needs no memory for the pairs. */
export function mergeSegments(segments: readonly Segment[], hasOlder: boolean): Segment {
  const places = segments.map(() => 0);
  const merged: Pair[] = [];
  for (;;) {
    const heads = segments.map((segment, i) => segment[places[i]!]);
    let next: Pair | undefined;
    // The first segment is the newest, so it wins if two have the same key.
    for (const head of heads) if (head && (!next || head[0] < next[0])) next = head;
    if (!next) return merged;
    for (const [i, head] of heads.entries()) if (head?.[0] === next[0]) places[i]!++;
    if (next[1] !== null || hasOlder) merged.push(next);
  }
}

/** Merges all segments that aren't larger than those before them, and at least one. */
export function countToMerge(sizes: readonly number[], newSize: number, mostSegments: number): number {
  if (sizes.length < mostSegments) return 0;
  const totals = sizes.map((_, i) => sizes.slice(0, i).reduce((sum, size) => sum + size, newSize));
  const end = sizes.findIndex((size, i) => i > 0 && size > totals[i]!);
  return end < 0 ? sizes.length : end;
}
