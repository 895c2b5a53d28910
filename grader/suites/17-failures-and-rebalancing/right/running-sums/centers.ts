import type { Centers, Operation } from "#protocol/17-failures-and-rebalancing";

const total = (counts: Centers) => Object.keys(counts).reduce((sum, center) => sum + counts[center]!, 0);
const isMost = (some: number, all: number) => 2 * some > all;

export function isEnough({ level, at }: Operation, answers: Centers, copies: Centers): boolean {
  if (level === "ONE") return total(answers) > 0;
  if (level === "LOCAL_QUORUM") return isMost(answers[at]!, copies[at]!);
  if (level === "QUORUM") return isMost(total(answers), total(copies));
  const each = Object.keys(copies);
  if (level === "EACH_QUORUM") return each.every((center) => isMost(answers[center]!, copies[center]!));
  return each.every((center) => answers[center] === copies[center]);
}

export function survives(operation: Operation, lost: string, copies: Centers): boolean {
  const left = Object.entries(copies).map(([center, count]) => [center, center === lost ? 0 : count]);
  return isEnough(operation, Object.fromEntries(left), copies);
}

/** Sends the write to one copy after another, or not, and lets the read ask all others. */
export function alwaysFinds(read: Operation, write: Operation, copies: Centers): boolean {
  const centers = Object.keys(copies);
  const canMiss = (at: number, written: readonly number[]): boolean => {
    if (at < centers.length) {
      const count = copies[centers[at]!]!;
      for (let some = 0; some <= count; some += 1) if (canMiss(at + 1, [...written, some])) return true;
      return false;
    }
    const reached = Object.fromEntries(centers.map((center, index) => [center, written[index]!]));
    const others = Object.fromEntries(centers.map((center) => [center, copies[center]! - reached[center]!]));
    return isEnough(write, reached, copies) && isEnough(read, others, copies);
  };
  return !canMiss(0, []);
}
