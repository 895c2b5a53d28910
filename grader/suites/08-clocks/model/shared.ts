import { type Choices, vary } from "../../../testkit/index.ts";

export const noCrashes = { crash: 0, crashInHandler: 0 };

/** Draws distinct keys that resemble each other, or the names of a server's own records. */
export function drawUserKeys(random: Choices, count: number): string[] {
  const similar = random.pick([
    ["x", "y", "z", "w"],
    ["k1", "k10", "K1", "k"],
    ["a/b", "a", "a:b", "a,b"],
  ]);
  const unusualLeft = ["", "constructor", "last", "seen", "T1", "outcome/T1", "7"];
  const ordinaryLeft = similar.map(vary);
  return Array.from({ length: count }, () => {
    const remaining = random.chance(0.3) ? unusualLeft : ordinaryLeft;
    return remaining.splice(random.int(remaining.length), 1)[0] as string;
  });
}
