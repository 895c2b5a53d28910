import type { InjectedFault } from "./decisions.ts";

/**
 * The families of related fault kinds. Most bugs need only one family, so the shrinker tries each on its own
 * first.
 */
const families: readonly (readonly string[])[] = [
  ["crash", "down", "survive", "stop"],
  ["dup"],
  ["drop"],
  ["delay", "late"],
  ["partition", "one-way", "partial", "cut"],
  ["pause", "slow"],
  ["skew", "drift", "jump"],
];

const windowKinds: ReadonlySet<string> = new Set(["partition", "one-way", "partial"]);

/** Splits faults into families, omitting the empty ones. */
export function groupByFamily(faults: readonly InjectedFault[]): InjectedFault[][] {
  return families
    .map((kinds) => faults.filter(({ kind }) => kinds.includes(kind)))
    .filter((family) => family.length > 0);
}

/**
 * Groups the faults that should be removed or changed together: a crash with its downtime and surviving
 * writes, and a partition that spans consecutive windows. Every other fault forms a group of its own.
 */
export function groupRelatedFaults(faults: readonly InjectedFault[]): InjectedFault[][] {
  const groups: InjectedFault[][] = [];
  const crashes = new Map<string, InjectedFault[][]>();
  const openPartitions = new Map<string, InjectedFault[]>();
  for (const fault of faults) {
    const { kind, entity, count, value } = fault;
    const crash = kind === "down" || kind === "survive" ? crashes.get(entity)?.[count] : undefined;
    const partition = openPartitions.get(kind);
    const last = partition?.at(-1);
    if (crash) crash.push(fault);
    else if (partition && last?.entity === entity && last.value === value && last.count + 1 === count)
      partition.push(fault);
    else {
      const group = [fault];
      groups.push(group);
      if (kind === "crash") crashes.set(entity, [...(crashes.get(entity) ?? []), group]);
      if (windowKinds.has(kind)) openPartitions.set(kind, group);
    }
  }
  return groups;
}

/**
 * Returns `faults` without those in `removed`. The `down` and `survive` faults refer to a node's n-th crash,
 * so removing a crash also removes the ones that refer to it and renumbers the later ones.
 */
export function removeFaults(
  faults: readonly InjectedFault[],
  removed: ReadonlySet<InjectedFault>,
): InjectedFault[] {
  const kept: InjectedFault[] = [];
  const newCrashNumbers = new Map<string, (number | undefined)[]>();
  for (const fault of faults) {
    if (fault.kind !== "crash") continue;
    const nodeNumbers = newCrashNumbers.get(fault.entity) ?? [];
    const keptCount = nodeNumbers.filter((number) => number !== undefined).length;
    newCrashNumbers.set(fault.entity, [...nodeNumbers, removed.has(fault) ? undefined : keptCount]);
  }
  for (const fault of faults) {
    if (removed.has(fault)) continue;
    const nodeNumbers =
      fault.kind === "down" || fault.kind === "survive" ? newCrashNumbers.get(fault.entity) : undefined;
    if (!nodeNumbers || fault.count >= nodeNumbers.length) {
      kept.push(fault);
      continue;
    }
    const count = nodeNumbers[fault.count];
    if (count !== undefined) kept.push(count === fault.count ? fault : { ...fault, count });
  }
  return kept;
}

/**
 * Returns the default value toward which a fault of this kind can shrink, or `undefined` if it has no
 * magnitude.
 */
export function getFaultFreeValue(kind: string): number | undefined {
  if (kind === "down") return 200;
  if (kind === "dup") return -1;
  return ["delay", "late", "pause", "slow", "skew", "drift", "jump", "stop", "cut"].includes(kind)
    ? 0
    : undefined;
}
