/** "n1, n2", or "none". */
export function formatList(names: readonly string[]): string {
  return names.length === 0 ? "none" : names.join(", ");
}

/** All ways to choose so many of these, each in their order. */
export function combinations<T>(from: readonly T[], count: number): T[][] {
  if (count === 0) return [[]];
  return from.flatMap((first, i) =>
    combinations(from.slice(i + 1), count - 1).map((others) => [first, ...others]),
  );
}

/** All orders of these. */
export function permutations<T>(items: readonly T[]): T[][] {
  if (items.length === 0) return [[]];
  return items.flatMap((first, i) => permutations(items.toSpliced(i, 1)).map((others) => [first, ...others]));
}
