import { type Choices, vary } from "#engine/testkit/index.ts";

export const noCrashes = { crash: 0, crashInHandler: 0 };

/** Draws distinct keys that resemble each other, or the names of a server's own records. */
export function drawUserKeys(random: Choices, count: number): string[] {
  const similar = random.pick([
    ["x", "y", "z", "w"],
    ["k1", "k10", "K1", "k"],
    ["k1/k2", "k1", "k1:k2", "k1,k2"],
  ]);
  const unusualLeft = ["", "last", "seen", "T1", "outcome/T1", "7"];
  const ordinaryLeft = similar.map(vary);
  return Array.from({ length: count }, () => {
    const remaining = random.chance(0.3) ? unusualLeft : ordinaryLeft;
    return remaining.splice(random.int(remaining.length), 1)[0] as string;
  });
}

/** Calls `run` once for every sequence of picks that it can make. Its options may depend on its earlier picks. */
export function enumerateRuns(run: (pick: <T>(options: readonly T[]) => T) => void): void {
  const path: { index: number; readonly count: number }[] = [];
  do {
    let depth = 0;
    run(<T>(options: readonly T[]) => {
      path[depth] ??= { index: 0, count: options.length };
      return options[path[depth++]!.index] as T;
    });
    while (path.length > 0 && ++path.at(-1)!.index === path.at(-1)!.count) path.pop();
  } while (path.length > 0);
}
