import { test } from "vitest";
import type { Cell } from "#lib/query";
import { Stream } from "#lib/random";
import { canonical } from "#lib/sim";
import { bytesOf, type Column, type Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { assertThat } from "../../testkit/index.ts";

const exercise: Exercise = work;

/** As JSON, because there "1" and 1 look different. */
function shown(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > 120 ? `${text.slice(0, 120)}…` : text;
}

function gives(work: Exercise, column: Column, cells: readonly Cell[]): void {
  const found = work.decode(column);
  assertThat(
    canonical(found) === canonical(cells),
    `The cells of ${shown(column)} are ${shown(cells)}, but decode returns ${shown(found)} (invariant 1)`,
  );
}

test("`runs` decodes to its cells (invariant 1)", () => {
  const runs: readonly (readonly [Cell, number])[] = [
    ["Bern", 2],
    [null, 1],
    ["Bern", 1],
    [0, 3],
  ];
  gives(exercise, { as: "runs", runs }, ["Bern", "Bern", null, "Bern", 0, 0, 0]);
});

/** A column in the form that suits it best. */
interface Example {
  readonly cells: readonly Cell[];
  readonly best: Column;
}

function repeated<Item>(count: number, item: (i: number) => Item): Item[] {
  return Array.from({ length: count }, (_, i) => item(i));
}

const cities = ["Bern", "Oslo", "Rome"];

const examples: readonly Example[] = [
  {
    cells: repeated(40, (i) => (i < 25 ? "Bern" : "Oslo")),
    best: {
      as: "runs",
      runs: [
        ["Bern", 25],
        ["Oslo", 15],
      ],
    },
  },
  {
    cells: repeated(40, (i) => cities[(i * i) % 3]!),
    best: { as: "dictionary", values: ["Bern", "Oslo"], indexes: repeated(40, (i) => (i * i) % 3) },
  },
  {
    cells: repeated(40, (i) => 1_000_000 + 3 * i),
    best: { as: "steps", first: 1_000_000, steps: repeated(39, () => 3) },
  },
  { cells: repeated(40, (i) => 3 * i), best: { as: "steps", first: 0, steps: repeated(39, () => 3) } },
  { cells: repeated(9, (i) => (i * 7) % 10), best: { as: "plain", cells: repeated(9, (i) => (i * 7) % 10) } },
  { cells: repeated(30, () => null), best: { as: "runs", runs: [[null, 30]] } },
  {
    cells: repeated(40, (i) => -5_000 - 2 * i),
    best: { as: "steps", first: -5_000, steps: repeated(39, () => -2) },
  },
  {
    cells: repeated(40, (i) => (i % 2 === 0 ? 1_999 : 74_950)),
    best: { as: "dictionary", values: [1_999, 74_950], indexes: repeated(40, (i) => i % 2) },
  },
];

test("each form decodes to its cells (invariant 1)", () => {
  for (const { cells, best } of examples) gives(exercise, best, cells);
  gives(exercise, { as: "steps", first: 9, steps: [1, 1, -11, 0] }, [9, 10, 11, 0, 0]);
});

function comesBack(work: Exercise, cells: readonly Cell[]): void {
  const column = work.encode(cells);
  const back = work.decode(column);
  assertThat(
    canonical(back) === canonical(cells),
    `The cells ${shown(cells)} were encoded as ${shown(column)}. Decoded, they are ${shown(back)} (invariant 1)`,
  );
}

test("encoded cells come back as they were (invariant 1)", () => {
  const kinds: readonly (readonly Cell[])[] = [
    ["1", 1],
    ["null", null, ""],
    [0, "", null, "0"],
    ["constructor", "__proto__", "toString"],
    [9, 10, 11, -11],
    [1, null],
    [null, 3, 4],
    ["Bern", "bern"],
  ];
  comesBack(exercise, []);
  const random = new Stream(15, "columns");
  for (const kind of kinds) {
    comesBack(exercise, kind);
    for (let count = 3; count < 60; count += 6) {
      comesBack(
        exercise,
        repeated(count, () => random.pick(kind)),
      );
      // Long runs of each cell.
      comesBack(
        exercise,
        kind.flatMap((cell) => repeated(count, () => cell)),
      );
    }
  }
});

test("a column gets the form with the fewest bytes (invariant 1)", () => {
  for (const { cells, best } of examples) {
    const column = exercise.encode(cells);
    const [bytes, fewest] = [bytesOf(column), bytesOf(best)];
    assertThat(
      bytes <= fewest,
      `The cells ${shown(cells)} were encoded as "${column.as}" in ${bytes} bytes. As "${best.as}", they take up ${fewest} bytes (invariant 1)`,
    );
  }
});
