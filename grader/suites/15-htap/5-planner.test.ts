import { describe, test } from "vitest";
import {
  type Choices,
  checkDirectedRuns,
  checkProperty,
  createMany,
  fail,
  vary,
  varyNumber,
} from "#engine/testkit/index.ts";
import { type Query, toSql } from "#lib/query";
import { canonical } from "#lib/sim";
import { formatComparison, formatValue } from "#lib/trace";
import type { Exercise, RowGroup, Statistics } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import {
  type Domains,
  drawCondition,
  drawDomains,
  drawQuery,
  drawRowGroup,
  findUsedColumns,
  mustScan,
} from "./model/queries.ts";
import { anomalies } from "./rules.ts";

const exercise: Exercise = work;

/** Lists the number of rows that the row store would visit with a full scan, and with each usable index. */
function listAccessPaths({ where: filters = [] }: Query, statistics: Statistics): number[] {
  const paths = [statistics.rowCount];
  for (const condition of filters) {
    const rowsPerValue = statistics.indexes[condition.column];
    if (rowsPerValue === undefined) continue;
    if (condition.is === "=") paths.push(rowsPerValue);
    if (condition.is === "in") paths.push(rowsPerValue * new Set(condition.to).size);
  }
  return paths;
}

function checkPlan(
  random: Choices,
  features: { readonly indexes?: true; readonly delta?: true; readonly isLarge?: true },
): void {
  const domains = drawDomains(random);
  const names = Object.keys(domains);
  // A query that reads every column is the row store's best case, and can produce a tie.
  const base = random.chance(0.3) ? { from: "orders", columns: names } : drawQuery(random, domains);
  const extra = random.list(0, features.indexes ? 2 : 1, () => drawCondition(random, domains));
  const query: Query = extra.length > 0 ? { ...base, where: [...(base.where ?? []), ...extra] } : base;
  const drawn = random.list(features.isLarge ? 1 : 0, 6, () => drawRowGroup(random, domains));
  // A large table has billions of cells.
  const enlarge = (i: number) => ({ ...(drawn[i % drawn.length] as RowGroup), rowCount: 5_000_000 + i });
  const rowGroups = features.isLarge ? createMany(enlarge) : drawn;
  const deltaRowCount = features.delta ? random.size(0, 100) : 0;
  const rowCount = rowGroups.reduce(
    (total, group) => total + group.rowCount,
    random.between(0, deltaRowCount),
  );
  const columnCount = names.length + random.pick([0, 0, 6]);
  const indexed = names.filter(() => features.indexes && random.chance(0.7));
  const indexes = Object.fromEntries(indexed.map((name) => [name, random.size(1, Math.max(1, rowCount))]));
  assertPlan(query, { rowCount, columnCount, indexes, rowGroups, deltaRowCount }, domains);
}

/** Checks a query that prunes nothing, and whose IN list repeats a value. */
function checkInList(rowCount: number, { isIndexed = false } = {}): void {
  const column = vary("day");
  const query: Query = {
    from: vary("orders"),
    columns: ["id"],
    where: [{ column, is: "in", to: [1, 2, 1] }],
  };
  const rowGroups = [{ rowCount, zoneMaps: { id: { min: "a", max: "z" }, [column]: { min: 0, max: 99 } } }];
  const indexes = isIndexed ? { [column]: varyNumber(10, 2, 50) } : {};
  const domains = { id: ["a", "z"], [column]: [0, 1, 2, 99] };
  assertPlan(query, { rowCount, columnCount: 8, indexes, rowGroups, deltaRowCount: 0 }, domains);
}

function assertPlan(query: Query, statistics: Statistics, domains: Domains): void {
  const { rowCount, deltaRowCount, columnCount, indexes, rowGroups } = statistics;
  const used = findUsedColumns(query, domains);
  if (deltaRowCount > 0 && !used.includes("id")) used.push("id");
  const scanned = rowGroups
    .filter((group) => mustScan(query.where ?? [], group))
    .map((group) => group.rowCount);
  const byColumns = scanned.reduce(
    (total, count) => total + count * used.length,
    deltaRowCount * columnCount,
  );
  const byRows = Math.min(...listAccessPaths(query, statistics)) * columnCount;
  const expected = { engine: byColumns < byRows ? "columns" : "rows", cells: Math.min(byRows, byColumns) };
  const actual = exercise.chooseEngine(query, statistics);
  if (canonical(actual) === canonical(expected)) return;
  fail(
    anomalies.wrongPlan,
    `the statistics are ${formatValue({ rowCount, columnCount, indexes, deltaRowCount }, 200)}, ` +
      `and the row groups that survive pruning have ${formatValue(scanned)} rows. ` +
      `The row store would read ${byRows} cells, and the column store ${byColumns}. ` +
      `The plan for ${toSql(query)}: expected ${formatComparison(actual, expected)}`,
  );
}

describe("Costs", () => {
  test("the column store's cost reflects projection and pruning", () => {
    checkProperty((random) => checkPlan(random, {}), { runs: 80 });
    checkProperty((random) => checkPlan(random, { isLarge: true }), { runs: 3 });
    checkDirectedRuns([() => checkInList(5_000_000_000)]);
  });

  test("the row store's cost reflects its most selective index", () => {
    checkProperty((random) => checkPlan(random, { indexes: true }));
    checkDirectedRuns([() => checkInList(1_000, { isIndexed: true })]);
  });

  test("rows in the delta store add to the column store's cost", () =>
    checkProperty((random) => checkPlan(random, { delta: true }), { runs: 80 }));
});

describe("Choosing an engine", () => {
  test("the planner weighs indexes against the delta store", () =>
    checkProperty((random) => checkPlan(random, { indexes: true, delta: true })));
});
