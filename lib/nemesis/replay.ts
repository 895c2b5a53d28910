import { MisuseError } from "#lib/sim";
import { type InjectedFault, isSkip } from "./decisions.ts";

/** The contents of a replay string. */
export interface ReplaySpec {
  /** The scenario's name: "05/move". */
  readonly scenario: string;
  readonly seed: number;
  /** If given, only these faults happen. */
  readonly injectedFaults?: readonly InjectedFault[];
}

/**
 * One line from which a run can be repeated:
 *
 * - `05/move:41`: everything comes from the seed.
 * - `05/move:41:drop(n1>n2,3)+crash(n2,5)=1`: only these faults happen. `05/move:41:calm` has none.
 * - `stop(n3,1205)=500`: n3 is down for 500 ms, from 1205 ms on. `cut(n3&n4,900)=400` parts n3 and n4 from the other nodes,
 *   and `cut(n1|n2,900)=400` parts n1 from n2.
 * - `skip(c1,4..11)`: c1 leaves out these operations. Skips come last.
 */
export function formatReplay({ scenario, seed, injectedFaults: deviations }: ReplaySpec): string {
  if (!deviations) return `${scenario}:${seed}`;
  const faults = deviations
    .filter((it) => !isSkip(it))
    .map(({ kind, entity, count, value }) => {
      const what = `${kind}(${entity},${count})`;
      return value === 1 ? what : `${what}=${value}`;
    });
  const parts = [...faults, ...rangesOf(deviations.filter(isSkip))];
  return `${scenario}:${seed}:${parts.join("+") || "calm"}`;
}

function rangesOf(skips: readonly InjectedFault[]): string[] {
  const ranges: { entity: string; first: number; last: number }[] = [];
  const inOrder = [...skips].sort((a, b) =>
    a.entity === b.entity ? a.count - b.count : a.entity < b.entity ? -1 : 1,
  );
  for (const { entity, count } of inOrder) {
    const range = ranges.at(-1);
    if (range?.entity === entity && count <= range.last + 1) range.last = count;
    else ranges.push({ entity, first: count, last: count });
  }
  return ranges.map(({ entity, first, last }) =>
    first === last ? `skip(${entity},${first})` : `skip(${entity},${first}..${last})`,
  );
}

const shape = /^([a-z-]+)\(([^,()]+),(\d{1,9})(?:\.\.(\d{1,9}))?\)(?:=(-?\d+))?$/;
/** A longer range must be a typing error. */
const longestRange = 10_000;

/** Reads a replay string. Throws a `MisuseError` that says what it should look like. */
export function parseReplay(text: string): ReplaySpec {
  const [scenario, seedText, ...rest] = text.trim().split(":");
  const seed = Number(seedText);
  const isSeed = /^\d+$/.test(seedText ?? "") && Number.isSafeInteger(seed);
  if (!scenario || !/^\d\d\/[A-Za-z0-9-]+$/.test(scenario) || !isSeed || rest.length > 1) {
    throw new MisuseError(
      `"${text}" isn't a replay string: one looks like 05/move:41 or 05/move:41:drop(n1>n2,3)+crash(n2,5)=1`,
    );
  }
  const deviations = rest[0];
  if (deviations === undefined) return { scenario, seed };
  if (deviations === "calm") return { scenario, seed, injectedFaults: [] };
  return { scenario, seed, injectedFaults: deviations.split("+").flatMap(parsePart) };
}

function parsePart(part: string): InjectedFault[] {
  const match = shape.exec(part);
  if (!match) {
    throw new MisuseError(
      `"${part}" in the replay string isn't a fault: one looks like drop(n1>n2,3) or crash(n2,5)=1`,
    );
  }
  const [, kind, entity, firstText, lastText, valueText] = match as unknown as [
    string,
    string,
    string,
    string,
    string?,
    string?,
  ];
  const first = Number(firstText);
  const last = Number(lastText ?? firstText);
  const value = Number(valueText ?? 1);
  const isRange = lastText === undefined || (kind === "skip" && last >= first && last - first < longestRange);
  if (!isRange || (kind === "skip" && value !== 1)) {
    throw new MisuseError(
      `"${part}" in the replay string leaves out no operations: that looks like skip(c1,4) or skip(c1,4..11)`,
    );
  }
  return Array.from({ length: last - first + 1 }, (_, i) => ({ kind, entity, count: first + i, value }));
}
