import type { Exercise } from "#protocol/16-nosql-models";
import { costsOf } from "./unit/costs.ts";
import { type Burden, burdenOf, leveled } from "./unit/levels.ts";

/** The numbers of the chapter, from real runs of the work that is given. A check compares them with what stands there. */
export function figures(work: Exercise): { readonly [name: string]: string } {
  return { costs: costs(work), levels: levels(work) };
}

/** What few segments cost, and what many segments cost. */
function costs({ Store }: Exercise): string {
  const line = (cells: readonly string[]) =>
    cells.map((cell, i) => (i === 0 ? cell.padEnd(12) : cell.padStart(19))).join("");
  const rows = [1, 4, 16, 1_000].map((mostSegments) => {
    const { written, kept, readForFound, readForMissing } = costsOf(Store, mostSegments);
    return [
      String(mostSegments),
      ...[written, kept, readForFound, readForMissing].map((it) => it.toFixed(1)),
    ];
  });
  return [
    line(["", "bytes written", "bytes kept", "segments read for", "segments read for"]),
    line(["mostSegments", "for each byte", "for each byte", "a key", "a missing key"]),
    ...rows.map(line),
  ].join("\n");
}

/** What a Put and a Get cost at most, without levels and with them. */
function levels(work: Exercise): string {
  const line = (name: string, cells: readonly string[]) =>
    name.padEnd(29) + cells.map((cell) => cell.padStart(20)).join("");
  const row = (name: string, { written, writtenAtOnce, read }: Burden) =>
    line(name, [written.toFixed(1), String(writtenAtOnce), String(read)]);
  return [
    line("", ["pairs written for", "pairs written for", "segments read for"]),
    line("", ["a Put, on average", "one Put, at most", "one Get, at most"]),
    row("Store", burdenOf(work.Store)),
    ...[2, 4, 16, 128].map((growth) =>
      row(`LeveledStore, growth = ${growth}`, burdenOf(leveled(work, growth))),
    ),
  ].join("\n");
}
