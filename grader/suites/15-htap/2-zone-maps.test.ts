import { test } from "vitest";
import { type Condition, compareCells, toSql } from "#lib/query";
import { formatValue } from "#lib/trace";
import type { Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import {
  assertEqual,
  type Choices,
  checkProperty,
  createMany,
  largeCount,
  varyNumber,
} from "../../testkit/index.ts";
import { formatJson } from "./model/cells.ts";
import { fail } from "./model/fail.ts";
import {
  drawCell,
  drawCondition,
  drawDomains,
  drawQuery,
  drawRowGroup,
  findUsedColumns,
  mustScan,
} from "./model/queries.ts";

const exercise: Exercise = work;

// # Zone maps and columns

test("a zone map holds the minimum and maximum non-null cell", () =>
  checkProperty(
    (random) => {
      const domain = random.pick(Object.values(drawDomains(random)));
      const cells = random.list(0, 20, () => drawCell(random, domain), "logarithmic");
      const present = domain.filter((value) => cells.includes(value));
      const actual = exercise.buildZoneMap(cells);
      const { min = null, max = null } = actual ?? {};
      const isSound = present.every(
        (value) => max !== null && compareCells(min, value) <= 0 && compareCells(value, max) <= 0,
      );
      const expected = { min: present[0] ?? null, max: present.at(-1) ?? null };
      assertEqual(actual, expected, `The zone map of ${formatJson(cells)} (invariant ${isSound ? 3 : 2})`);
    },
    { runs: 150 },
  ));

test("a query requires exactly the table columns that it uses", () =>
  checkProperty((random) => {
    const domains = drawDomains(random);
    const query = drawQuery(random, domains);
    const expected = findUsedColumns(query, domains).sort();
    const actual = sortList(exercise.listRequiredColumns(query), "listRequiredColumns");
    const invariant = expected.every((name) => actual.includes(name)) ? 3 : 4;
    assertEqual(actual, expected, `The columns required by ${toSql(query)} (invariant ${invariant})`);
  }));

function sortList<Item>(list: Item[], name: string): Item[] {
  if (!Array.isArray(list)) fail(`Expected ${name} to return an array, got ${formatValue(list)}`);
  return [...list].sort();
}

function checkPruning(random: Choices, minConditions: number, maxConditions: number): void {
  const domains = drawDomains(random);
  const where: Condition[] = random.list(minConditions, maxConditions, () => drawCondition(random, domains));
  const rowGroups = random.list(0, 12, () => drawRowGroup(random, domains));
  const scanned = sortList(exercise.pruneRowGroups(where, rowGroups), "pruneRowGroups");
  const sql = toSql({ from: "orders", columns: ["id"], where });
  for (const [i, rowGroup] of rowGroups.entries()) {
    const isNeeded = mustScan(where, rowGroup);
    if (scanned.includes(i) === isNeeded) continue;
    const zoneMaps = Object.fromEntries(where.map(({ column }) => [column, rowGroup.zoneMaps[column]]));
    const situation = `row group ${i} has the zone maps ${formatJson(zoneMaps)}`;
    fail(
      isNeeded
        ? `Unsound pruning: ${situation}, so it may have rows for ${sql} (invariant 2): expected it to be scanned, got ${formatValue(scanned)}`
        : `Needless scan: ${situation}, so it has no rows for ${sql} (invariant 3): expected it to be pruned, got ${formatValue(scanned)}`,
    );
  }
  const expected = [...rowGroups.keys()].filter((i) => scanned.includes(i)).sort();
  assertEqual(scanned, expected, `The row groups to scan for ${sql}, each listed once`);
}

// # Pruning

test("a row group is pruned exactly when its zone map rules out a match", () =>
  checkProperty((random) => checkPruning(random, 1, 1), { runs: 150 }));

test("any one condition is enough to prune a row group", () =>
  checkProperty((random) => checkPruning(random, 0, 3), { runs: 100 }));

test("there may be any number of cells, row groups and values in an `in` list", () => {
  const max = varyNumber(100, 101, 9_000);
  for (const cells of [
    [...new Array<number>(largeCount).fill(7), 0, max],
    [0, max].concat(new Array<number>(150_000).fill(7)),
  ])
    assertEqual(
      exercise.buildZoneMap(cells),
      { min: 0, max },
      `The zone map of ${cells.length} cells (invariant 2)`,
    );
  const rowGroups = createMany((i) => ({ rowCount: 1, zoneMaps: { day: { min: max + i, max: max + i } } }));
  const lastDay = max + largeCount - 1;
  assertEqual(
    exercise.pruneRowGroups([{ column: "day", is: "=", to: lastDay }], rowGroups),
    [largeCount - 1],
    `The row groups to scan, if only the last of ${largeCount} can match (invariants 2 and 3)`,
  );
  const to = [...createMany((i) => (i % 2 === 0 ? -i : lastDay + i)), max + 1];
  assertEqual(
    exercise.pruneRowGroups([{ column: "day", is: "in", to }], rowGroups.slice(0, 3)),
    [1],
    `The row groups to scan for a list of ${to.length} values, of which only the last is in any zone map (invariants 2 and 3)`,
  );
});
