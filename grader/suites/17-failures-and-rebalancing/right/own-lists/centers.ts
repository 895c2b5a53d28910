import type { Centers, Operation } from "#protocol/17-failures-and-rebalancing";

/** How many answers each group of copies has to give: ["east"] for a local quorum, for example. */
function needs({ level, at }: Operation, copies: Centers): [centers: string[], count: number][] {
  const all = Object.keys(copies);
  const total = (centers: string[]) => centers.reduce((sum, it) => sum + copies[it]!, 0);
  const half = (centers: string[]): [string[], number] => [centers, (total(centers) >> 1) + 1];
  if (level === "ONE") return [[all, 1]];
  if (level === "ALL") return [[all, total(all)]];
  if (level === "QUORUM") return [half(all)];
  return level === "LOCAL_QUORUM" ? [half([at])] : all.map((it) => half([it]));
}

export function isEnough(operation: Operation, answers: Centers, copies: Centers): boolean {
  return needs(operation, copies).every(
    ([centers, count]) => centers.reduce((sum, it) => sum + answers[it]!, 0) >= count,
  );
}

export function survives(operation: Operation, lost: string, copies: Centers): boolean {
  const left = Object.entries(copies).map(([center, count]) => [center, center === lost ? 0 : count]);
  return isEnough(operation, Object.fromEntries(left), copies);
}

/** Each copy is named, and each set of copies tried: as a bit for each of them. */
export function alwaysFinds(read: Operation, write: Operation, copies: Centers): boolean {
  const names = Object.entries(copies).flatMap(([center, count]) =>
    Array.from({ length: count }, () => center),
  );
  const counts = (set: number) =>
    Object.fromEntries(
      Object.keys(copies).map((center) => [
        center,
        names.filter((it, i) => it === center && (set >> i) % 2 === 1).length,
      ]),
    );
  const all = 2 ** names.length - 1;
  for (let set = 0; set <= all; set++) {
    if (isEnough(write, counts(set), copies) && isEnough(read, counts(all - set), copies)) return false;
  }
  return true;
}
