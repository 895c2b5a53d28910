import type { Exercise, Rule } from "#protocol/03-leader-follower";

/** How long a write takes by each of these rules, with followers that are so far away. */
function latencies(
  work: Exercise,
  {
    rules,
    tripsMs,
  }: { readonly rules: readonly Rule[]; readonly tripsMs: { readonly [follower: string]: number } },
): readonly number[] {
  return rules.map((rule) => work.writeMs(rule, 0, tripsMs));
}

export const computations = { latencies };
