import type { Effect } from "#lib/sim";

/** One way in which a node can crash in the middle of a handler. */
export interface CrashPoint {
  /** How many effects of the handler have happened. */
  readonly count: number;
  /** Which of the unsynced writes are on the disk: bit i is the i-th of them. */
  readonly kept: number;
  /** The same in words: "n1 crashed after 3 effects, and its disk kept only write 1 of 2 unsynced ones". */
  readonly text: string;
}

/** Beyond this many unsynced writes not every subset is tried: all, none, each alone, and all but each. */
const mostForAll = 4;

/** Every way in which a node can crash among these effects of a handler. */
export function crashPoints(node: string, effects: readonly Effect[]): CrashPoint[] {
  const crashes: CrashPoint[] = [];
  let unsynced = 0;
  for (let count = 0; count <= effects.length; count++) {
    const effect = effects[count - 1]?.effect;
    if (effect === "sync") unsynced = 0;
    if (effect === "write") unsynced++;
    for (const kept of subsetsOf(unsynced)) {
      crashes.push({ count, kept, text: textOf(node, count, unsynced, kept) });
    }
  }
  return crashes;
}

function subsetsOf(writeCount: number): number[] {
  const all = 2 ** writeCount - 1;
  if (writeCount <= mostForAll) return Array.from({ length: all + 1 }, (_, mask) => mask);
  const alone = Array.from({ length: writeCount }, (_, i) => 1 << i);
  return [0, all, ...alone, ...alone.map((bit) => all - bit)];
}

function textOf(node: string, count: number, unsynced: number, kept: number): string {
  const crashed = `${node} crashed after ${count} ${count === 1 ? "effect" : "effects"}`;
  if (unsynced === 0) return crashed;
  const places = Array.from({ length: unsynced }, (_, i) => i).filter((i) => (kept >> i) % 2 === 1);
  if (unsynced === 1) return `${crashed}, and its disk ${kept ? "kept" : "lost"} the one unsynced write`;
  if (places.length === 0) return `${crashed}, and its disk lost all ${unsynced} unsynced writes`;
  if (places.length === unsynced) return `${crashed}, and its disk kept all ${unsynced} unsynced writes`;
  const names = places.map((i) => i + 1).join(" and ");
  return `${crashed}, and its disk kept only write ${names} of ${unsynced} unsynced ones`;
}
