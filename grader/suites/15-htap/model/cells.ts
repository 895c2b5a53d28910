import { type Choices, vary, varyNumber } from "#engine/testkit/index.ts";
import type { Cell } from "#lib/query";
import { bytesOf, type Column } from "#protocol/15-htap";

/** Draws a column that may have long runs, few distinct values, slowly changing numbers, or no pattern. */
export function drawCells(random: Choices, kind: "numbers" | "any"): Cell[] {
  let counter = random.pick([0, varyNumber(5_000, 1_000, 9_000), -70_000, 2 ** 41]);
  const step = random.pick([3, -2, 50]);
  const drawCounter = () => {
    const current = counter;
    counter += random.between(Math.min(step, 0), Math.max(step, 0));
    return current;
  };
  const lookalikes = [1, "1", null, "null", "", 0, "0", vary("Bern"), vary("bern")];
  const alphabet = random.list(1, 4, () => random.pick(lookalikes));
  const sources: (() => Cell)[] = [
    drawCounter,
    () => random.pick([varyNumber(1_999, 1_000, 9_000), 74_950, -3]),
    () => random.int(10),
    () => random.pick(alphabet),
    () => vary(`city number ${random.size(0, 30)}`),
    () => (random.chance(0.1) ? random.pick([null, String(counter)]) : drawCounter()),
  ];
  const source = random.pick(kind === "numbers" ? sources.slice(0, 3) : sources);
  const maxRun = random.pick([1, 1, 3, 300]);
  const drawRun = () => new Array<Cell>(random.size(1, maxRun)).fill(source());
  return random.list(0, maxRun > 3 ? 6 : 150, drawRun, "logarithmic").flat();
}

/**
 * Lists the cells in every encoding that applies. A dictionary may be in any order, so this one is in the worst, with
 * the longest indexes for the most frequent values.
 */
export function listEncodings(cells: readonly Cell[]): Column[] {
  const counts = new Map<Cell, number>();
  for (const value of cells) counts.set(value, (counts.get(value) ?? 0) + 1);
  const values = [...counts].sort(([, a], [, b]) => a - b).map(([value]) => value);
  const starts = [...cells.keys()].filter((i) => i === 0 || cells[i] !== cells[i - 1]);
  const columns: Column[] = [
    { encoding: "plain", cells },
    { encoding: "dictionary", values, indexes: cells.map((value) => values.indexOf(value)) },
    {
      encoding: "rle",
      runs: starts.map((start, i) => [cells[start] as Cell, (starts[i + 1] ?? cells.length) - start]),
    },
  ];
  if (cells.length === 0 || cells.some((value) => typeof value !== "number")) return columns;
  const deltas = cells.slice(1).map((value, i) => Number(value) - Number(cells[i]));
  return [...columns, { encoding: "delta", first: Number(cells[0]), deltas }];
}

/** Returns the cells that a column stands for, or undefined if it is malformed. */
export function expandColumn(column: Column | undefined): readonly Cell[] | undefined {
  try {
    if (column?.encoding === "plain") return column.cells;
    if (column?.encoding === "dictionary") return column.indexes.map((i) => column.values[i] as Cell);
    if (column?.encoding === "rle")
      return column.runs.flatMap(([value, length]) => Array.from({ length }, () => value));
    if (column?.encoding !== "delta" || ![column.first, ...column.deltas].every(Number.isInteger))
      return undefined;
    const sums = [column.first];
    for (const delta of column.deltas) sums.push((sums.at(-1) as number) + delta);
    return sums;
  } catch {
    return undefined;
  }
}

/** Describes an encoding of the cells that is smaller than `column`, if there is one. */
export function findSmallerEncoding(cells: readonly Cell[], column: Column): string | undefined {
  const [best] = listEncodings(cells).sort((a, b) => bytesOf(a) - bytesOf(b)) as [Column];
  if (bytesOf(column) <= bytesOf(best)) return undefined;
  return `expected at most ${bytesOf(best)} bytes, as with "${best.encoding}", got ${bytesOf(column)} bytes with "${column.encoding}"`;
}

/** Formats a value as JSON, so that "1" and 1 look different. */
export function formatJson(value: unknown): string {
  const text = JSON.stringify(value) ?? "nothing";
  return text.length > 160 ? `${text.slice(0, 160)}…` : text;
}
