import type { InjectedFault } from "./decisions.ts";

/* Parts of a list of deviations, for the search for smaller runs. */

/** Kinds of faults that belong together. The search for a smaller run first tries each of them alone. */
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

/** The faults of each family that the list contains. */
export function familiesOf(faults: readonly InjectedFault[]): InjectedFault[][] {
  return families
    .map((kinds) => faults.filter(({ kind }) => kinds.includes(kind)))
    .filter((it) => it.length > 0);
}

/** Faults that go together: a crash with its downtime and what survives it, and a cut over neighbouring windows. */
export function unitsOf(faults: readonly InjectedFault[]): InjectedFault[][] {
  const units: InjectedFault[][] = [];
  const crashes = new Map<string, InjectedFault[][]>();
  const open = new Map<string, InjectedFault[]>();
  for (const fault of faults) {
    const { kind, entity, count, value } = fault;
    const crash = kind === "down" || kind === "survive" ? crashes.get(entity)?.[count] : undefined;
    const cut = open.get(kind);
    const last = cut?.at(-1);
    if (crash) crash.push(fault);
    else if (cut && last?.entity === entity && last.value === value && last.count + 1 === count)
      cut.push(fault);
    else {
      const unit = [fault];
      units.push(unit);
      if (kind === "crash") crashes.set(entity, [...(crashes.get(entity) ?? []), unit]);
      if (windowKinds.has(kind)) open.set(kind, unit);
    }
  }
  return units;
}

/**
 * The faults without some of them. What is said of the third crash of a node is said of its second when the first is gone; and what was
 * said of that one is gone with it.
 */
export function without(faults: readonly InjectedFault[], gone: ReadonlySet<InjectedFault>): InjectedFault[] {
  const kept: InjectedFault[] = [];
  const numbers = new Map<string, (number | undefined)[]>();
  for (const fault of faults) {
    if (fault.kind !== "crash") continue;
    const ofNode = numbers.get(fault.entity) ?? [];
    const left = ofNode.filter((number) => number !== undefined).length;
    numbers.set(fault.entity, [...ofNode, gone.has(fault) ? undefined : left]);
  }
  for (const fault of faults) {
    if (gone.has(fault)) continue;
    const ofNode = fault.kind === "down" || fault.kind === "survive" ? numbers.get(fault.entity) : undefined;
    if (!ofNode || fault.count >= ofNode.length) {
      kept.push(fault);
      continue;
    }
    const count = ofNode[fault.count];
    if (count !== undefined) kept.push(count === fault.count ? fault : { ...fault, count });
  }
  return kept;
}

/** The calm value of a fault that can become smaller step by step, or undefined for all others. */
export function calmOf(kind: string): number | undefined {
  if (kind === "down") return 200;
  if (kind === "dup") return -1;
  return ["delay", "late", "pause", "slow", "skew", "drift", "jump", "stop", "cut"].includes(kind)
    ? 0
    : undefined;
}
