/** How much two texts have in common, from 0 to 1: twice the pairs of letters that both have, over the pairs of each. */
export function diceSimilarity(a: string, b: string): number {
  const [ours, theirs] = [pairsOf(a), pairsOf(b)];
  const count = ours.length + theirs.length;
  if (count === 0) return a.trim() === b.trim() ? 1 : 0;
  const left = new Map<string, number>();
  for (const pair of theirs) left.set(pair, (left.get(pair) ?? 0) + 1);
  let common = 0;
  for (const pair of ours) {
    const more = left.get(pair) ?? 0;
    if (more > 0) common++;
    left.set(pair, more - 1);
  }
  return (2 * common) / count;
}

function pairsOf(text: string): string[] {
  const plain = text.trim().toLowerCase();
  return [...plain.slice(1)].map((letter, i) => plain.charAt(i) + letter);
}

/** The names that the user may have meant by `name`, the likeliest first. */
export function suggestNames(name: string, names: readonly string[], most = 3): string[] {
  return names
    .map((other) => ({ other, score: diceSimilarity(name, other) }))
    .filter(({ score }) => score >= 0.5)
    .sort((a, b) => b.score - a.score)
    .slice(0, most)
    .map(({ other }) => other);
}
