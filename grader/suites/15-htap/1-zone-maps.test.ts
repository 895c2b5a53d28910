import { describe, test } from "vitest";
import {
  assertEqual,
  type Choices,
  checkDirectedRuns,
  checkProperty,
  createMany,
  fail,
  largeCount,
  vary,
  varyNumber,
} from "#engine/testkit/index.ts";
import { type Cell, type Condition, compareCells, type Query, toSql } from "#lib/query";
import { formatValue } from "#lib/trace";
import type { Exercise, RowGroup, ZoneMap } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { formatJson } from "./model/cells.ts";
import {
  drawCell,
  drawCondition,
  drawDomains,
  drawQuery,
  drawRowGroup,
  findUsedColumns,
  mustScan,
} from "./model/queries.ts";
import { anomalies } from "./rules.ts";

const exercise: Exercise = work;

function checkZoneMap(cells: readonly Cell[], expected: ZoneMap): void {
  const actual = exercise.buildZoneMap([...cells]);
  const { min = null, max = null } = actual ?? {};
  // A bound of null says that the column has no values, so nothing would match.
  const isSound =
    expected.min === null ||
    (min !== null &&
      max !== null &&
      compareCells(min, expected.min) <= 0 &&
      compareCells(expected.max, max) <= 0);
  const anomaly = isSound ? anomalies.looseZoneMap : anomalies.unsoundZoneMap;
  assertEqual(actual, expected, anomaly, `the zone map of ${formatJson(cells)}`);
}

/** Tries cells that differ only at their ends, so that a bound is wrong if it has been truncated or rounded. */
function checkCloseCells(): void {
  const ranges = [
    ...[20, 70, 300].map((length) => {
      const prefix = vary("order-").padEnd(length, "0");
      return { min: `${prefix}1`, max: `${prefix}2` };
    }),
    { min: 2 ** 40 + 1, max: 2 ** 40 + 2 },
  ];
  checkDirectedRuns(ranges.map((range) => () => checkZoneMap([range.max, range.min], range)));
}

/** Checks the row groups to scan for a situation in which only one of them can match. */
function assertOnlyScan(
  where: Condition,
  rowGroups: readonly RowGroup[],
  index: number,
  label: string,
): void {
  const scanned = sortList(exercise.pruneRowGroups([where], [...rowGroups]), "pruneRowGroups");
  assertEqual(
    scanned,
    [index],
    scanned.includes(index) ? anomalies.needlessScan : anomalies.unsoundPruning,
    label,
  );
}

function sortList<Item>(list: Item[], name: string): Item[] {
  if (!Array.isArray(list))
    fail(anomalies.malformedResult, `expected ${name} to return an array, got ${formatValue(list)}`);
  return [...list].sort();
}

function checkPruning(random: Choices, minConditions: number, maxConditions: number): void {
  const domains = drawDomains(random);
  const where: Condition[] = random.list(minConditions, maxConditions, () => drawCondition(random, domains));
  const rowGroups = random.list(0, 12, () => drawRowGroup(random, domains));
  checkScans(where, rowGroups);
}

/** Tries zero to three conditions on row groups that satisfy each subset of them. */
function sweepConditions(): void {
  const columns = ["day", "price", "quantity"];
  const where = columns.map((column): Condition => ({ column, is: "=", to: 1 }));
  const rowGroups = Array.from({ length: 8 }, (_, subset) => ({
    rowCount: 2,
    zoneMaps: Object.fromEntries(columns.map((column, i) => [column, { min: 0, max: (subset >> i) & 1 }])),
  }));
  checkDirectedRuns([0, 1, 2, 3].map((count) => () => checkScans(where.slice(0, count), rowGroups)));
}

/** Tries a list that straddles a row group's range, and nulls, which JavaScript would compare as 0. */
function checkNearMisses(): void {
  const rowGroups = [{ rowCount: 2, zoneMaps: { price: { min: 0, max: 5 } } }];
  const conditions: Condition[] = [
    { column: "price", is: "in", to: [-1, 6] },
    { column: "price", is: "in", to: [null, 6] },
    { column: "price", is: ">=", to: null },
  ];
  checkDirectedRuns(conditions.map((condition) => () => checkScans([condition], rowGroups)));
}

function checkColumns(query: Query, expected: readonly string[]): void {
  const actual = sortList(exercise.listRequiredColumns(query), "listRequiredColumns");
  const missing = expected.find((name) => !actual.includes(name));
  const anomaly = missing ? anomalies.missingColumn.of(missing) : anomalies.needlessColumn;
  assertEqual(actual, expected, anomaly, `the columns required by ${toSql(query)}`);
}

function checkScans(where: readonly Condition[], rowGroups: readonly RowGroup[]): void {
  const scanned = sortList(exercise.pruneRowGroups([...where], [...rowGroups]), "pruneRowGroups");
  const sql = toSql({ from: "orders", columns: ["id"], where });
  // Check the skipped row groups first, because a wrongly skipped one is the worse mistake.
  const entries = [...rowGroups.entries()].sort(
    ([i], [j]) => Number(scanned.includes(i)) - Number(scanned.includes(j)),
  );
  for (const [i, rowGroup] of entries) {
    const isNeeded = mustScan(where, rowGroup);
    if (scanned.includes(i) === isNeeded) continue;
    const zoneMaps = Object.fromEntries(where.map(({ column }) => [column, rowGroup.zoneMaps[column]]));
    const situation = `row group ${i} has the zone maps ${formatJson(zoneMaps)}`;
    fail(
      isNeeded ? anomalies.unsoundPruning : anomalies.needlessScan,
      isNeeded
        ? `${situation}, so it may have rows for ${sql}: expected it to be scanned, got ${formatValue(scanned)}`
        : `${situation}, so it has no rows for ${sql}: expected it to be pruned, got ${formatValue(scanned)}`,
    );
  }
  const expected = [...rowGroups.keys()].filter((i) => scanned.includes(i)).sort();
  assertEqual(
    scanned,
    expected,
    anomalies.malformedResult,
    `the row groups to scan for ${sql}, each listed once`,
  );
}

describe("Step 1: Projection pushdown", () => {
  test("a query requires exactly the table columns that it uses", () => {
    checkProperty((random) => {
      const domains = drawDomains(random);
      const query = drawQuery(random, domains);
      checkColumns(query, findUsedColumns(query, domains).sort());
    });
    const aggregates = [{ take: "count", of: null, as: "total" }] as const;
    checkDirectedRuns([
      () =>
        checkColumns({ from: "orders", columns: ["day"], aggregates, orderBy: [{ column: "total" }] }, [
          "day",
        ]),
    ]);
  });
});

describe("Step 2: Zone maps", () => {
  test("a zone map holds the minimum and maximum non-null cell", () => {
    checkProperty(
      (random) => {
        const domain = random.pick(Object.values(drawDomains(random)));
        const cells = random.list(0, 20, () => drawCell(random, domain), "logarithmic");
        const present = domain.filter((value) => cells.includes(value));
        checkZoneMap(cells, { min: present[0] ?? null, max: present.at(-1) ?? null });
      },
      { runs: 150 },
    );
    checkCloseCells();
  });

  test("a column may have any number of cells", () => {
    const max = varyNumber(100, 101, 9_000);
    for (const cells of [
      [...new Array<number>(largeCount).fill(7), 0, max],
      [0, max].concat(new Array<number>(150_000).fill(7)),
    ])
      checkZoneMap(cells, { min: 0, max });
  });
});

describe("Step 3: Min-max pruning", () => {
  test("a row group is pruned exactly when its zone map rules out a match", () => {
    checkProperty((random) => checkPruning(random, 1, 1), { runs: 150 });
    checkNearMisses();
  });

  test("any one condition is enough to prune a row group", () => {
    checkProperty((random) => checkPruning(random, 0, 3), { runs: 100 });
    sweepConditions();
  });

  test("there may be any number of row groups and values in an `in` list", () => {
    const max = varyNumber(100, 101, 9_000);
    const rowGroups = createMany((i) => ({ rowCount: 1, zoneMaps: { day: { min: max + i, max: max + i } } }));
    const lastDay = max + largeCount - 1;
    assertOnlyScan(
      { column: "day", is: "=", to: lastDay },
      rowGroups,
      largeCount - 1,
      `the row groups to scan, if only the last of ${largeCount} can match`,
    );
    const to = [...createMany((i) => (i % 2 === 0 ? -i : lastDay + i)), max + 1];
    assertOnlyScan(
      { column: "day", is: "in", to },
      rowGroups.slice(0, 3),
      1,
      `the row groups to scan for a list of ${to.length} values, of which only the last is in any zone map`,
    );
  });
});
