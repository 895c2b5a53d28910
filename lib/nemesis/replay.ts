import { MisuseError } from "#lib/sim";
import { type InjectedFault, isSkip } from "./decisions.ts";

/** The information needed to reproduce a run, as encoded in a replay string. */
export interface ReplaySpec {
  /** The scenario's name, such as `"05/move"`. */
  readonly scenario: string;
  /** The seed of the run. */
  readonly seed: number;
  /** The exact faults to inject. If it is absent, faults are drawn from the seed. */
  readonly injectedFaults?: readonly InjectedFault[];
}

/**
 * Returns the replay string for a run, a single line of the form `scenario:seed` or `scenario:seed:faults`. It
 * contains no character that cmd.exe, PowerShell or a POSIX shell would interpret, so it needs no quotes.
 *
 * - `05/move:41` draws all faults from the seed.
 * - `05/move:41:drop.n1-to-n2.3+crash.n2.5=2` injects exactly these faults. A value of 1 is omitted.
 * - `05/move:41:no-faults` injects no faults.
 *
 * Three kinds of entries are never drawn at random:
 *
 * - `stop.n3.1205=500` crashes n3 at 1205 ms and restarts it 500 ms later.
 * - `cut.n3-and-n4.900=400` partitions n3 and n4 from the rest at 900 ms, for 400 ms. `cut.n1-from-n2.900=400`
 *   separates only n1 from n2.
 * - `skip.c1.4-11` makes c1 skip operations 4 through 11. Skips are listed last.
 */
export function formatReplay({ scenario, seed, injectedFaults }: ReplaySpec): string {
  if (!injectedFaults) return `${scenario}:${seed}`;
  const faults = injectedFaults
    .filter((fault) => !isSkip(fault))
    .map(({ kind, entity, count, value }) => {
      const fault = `${kind}.${spellOperators(entity)}.${count}`;
      return value === 1 ? fault : `${fault}=${value}`;
    });
  const parts = [...faults, ...formatSkipRanges(injectedFaults.filter(isSkip))];
  return `${scenario}:${seed}:${parts.join("+") || "no-faults"}`;
}

/** The operators that join node IDs in a fault's entity are all special in shells, so a replay string spells them out. */
const operatorWords = Object.entries({ ">": "-to-", "&": "-and-", "|": "-from-" });

function spellOperators(entity: string): string {
  return operatorWords.reduce((text, [operator, word]) => text.replaceAll(operator, word), entity);
}

function restoreOperators(entity: string): string {
  return operatorWords.reduce((text, [operator, word]) => text.replaceAll(word, operator), entity);
}

function formatSkipRanges(skips: readonly InjectedFault[]): string[] {
  const ranges: { entity: string; first: number; last: number }[] = [];
  const sorted = [...skips].sort((a, b) =>
    a.entity === b.entity ? a.count - b.count : a.entity < b.entity ? -1 : 1,
  );
  for (const { entity, count } of sorted) {
    const range = ranges.at(-1);
    if (range?.entity === entity && count <= range.last + 1) range.last = count;
    else ranges.push({ entity, first: count, last: count });
  }
  return ranges.map(({ entity, first, last }) =>
    first === last ? `skip.${entity}.${first}` : `skip.${entity}.${first}-${last}`,
  );
}

const faultPattern = /^([a-z-]+)\.(.+)\.(\d{1,9})(?:-(\d{1,9}))?(?:=(-?\d+))?$/;
/** The maximum number of operations in one skip range. A longer range is almost certainly a typo. */
const maxRangeLength = 10_000;

/**
 * Parses a replay string. See {@link formatReplay} for the syntax.
 *
 * @throws `MisuseError` if the string is malformed.
 */
export function parseReplay(text: string): ReplaySpec {
  const [scenario, seedText, ...rest] = text.trim().split(":");
  const seed = Number(seedText);
  const isSeed = /^\d+$/.test(seedText ?? "") && Number.isSafeInteger(seed);
  if (!scenario || !/^\d\d\/[A-Za-z0-9-]+$/.test(scenario) || !isSeed || rest.length > 1) {
    throw new MisuseError(
      `"${text}" isn't a replay string: expected something like 05/move:41 or 05/move:41:drop.n1-to-n2.3+crash.n2.5=1`,
    );
  }
  const injectedFaults = rest[0];
  if (injectedFaults === undefined) return { scenario, seed };
  if (injectedFaults === "no-faults") return { scenario, seed, injectedFaults: [] };
  return { scenario, seed, injectedFaults: injectedFaults.split("+").flatMap(parseFault) };
}

function parseFault(part: string): InjectedFault[] {
  const match = faultPattern.exec(part);
  if (!match) {
    throw new MisuseError(
      `"${part}" in the replay string isn't a fault: expected something like drop.n1-to-n2.3 or crash.n2.5=1`,
    );
  }
  const [, kind, entityText, firstText, lastText, valueText] = match as unknown as [
    string,
    string,
    string,
    string,
    string?,
    string?,
  ];
  const entity = restoreOperators(entityText);
  const first = Number(firstText);
  const last = Number(lastText ?? firstText);
  const value = Number(valueText ?? 1);
  const isValidRange =
    lastText === undefined || (kind === "skip" && last >= first && last - first < maxRangeLength);
  if (!isValidRange || (kind === "skip" && value !== 1)) {
    throw new MisuseError(
      `"${part}" in the replay string isn't a valid skip: expected something like skip.c1.4 or skip.c1.4-11`,
    );
  }
  return Array.from({ length: last - first + 1 }, (_, i) => ({ kind, entity, count: first + i, value }));
}
