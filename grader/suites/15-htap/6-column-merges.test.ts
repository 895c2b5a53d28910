import { describe, test } from "vitest";
import { assertEqual, type Choices, checkProperty, fail, fuzz } from "#engine/testkit/index.ts";
import type { Cell, Row } from "#lib/query";
import { bytesOf, type Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { checkMergeCrashes } from "./directed/crashes.ts";
import { assertDeltaTruncated } from "./directed/io-budgets.ts";
import { checkLargeStore } from "./directed/large-store.ts";
import { checkOneUpdate, checkStore, nameLength, setup } from "./directed/store.ts";
import { allAccounts } from "./directed/store-harness.ts";
import { expandColumn, findSmallerEncoding, formatJson, listEncodings } from "./model/cells.ts";
import { checkLocality, checkMixedMerge } from "./model/locality.ts";
import { drawCell, drawDomains } from "./model/queries.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

function checkPatch(random: Choices, gradesSize = false): void {
  const domains = drawDomains(random, random.size(2, 25));
  const names = Object.keys(domains);
  const drawRow = (id: Cell): Row =>
    Object.fromEntries(names.map((name) => [name, name === "id" ? id : drawCell(random, domains[name])]));
  const table = random.shuffle(domains.id ?? []).map(drawRow);
  const stored = table.slice(random.int(2));
  const drawUpdate = (): Row => {
    const name = random.pick(names.slice(1));
    const row = { ...random.pick(table), [name]: drawCell(random, domains[name]) };
    return Object.fromEntries(random.shuffle(Object.entries(row)));
  };
  const updates = new Map(random.list(0, 5, drawUpdate).map((row) => [row.id, row]));
  const updated = stored.map((row) => updates.get(row.id) ?? row);
  const getCells = (rows: readonly Row[], name: string) => rows.map((row) => row[name] as Cell);
  const columns = names.map((name) => [name, random.pick(listEncodings(getCells(stored, name)))]);
  const patched = exercise.patch(Object.fromEntries(columns), [...updates.values()]) ?? {};
  const situation = `the updates ${formatJson([...updates.values()])} were applied to a row group that holds ${formatJson(stored)}.`;
  const different = names.filter((name) => updated.some((row, i) => row[name] !== stored[i]?.[name]));
  const returned = Object.keys(patched).sort();
  const label = `${situation} The columns that patch returned`;
  different.sort();
  if (different.some((name) => !returned.includes(name)))
    assertEqual(returned, different, anomalies.wrongPatch, label);
  for (const [name, column] of Object.entries(patched)) {
    const cells = getCells(updated, name);
    const subject = `${situation} The patched column ${name}`;
    assertEqual(expandColumn(column) ?? null, cells, anomalies.wrongPatch.of(name), subject);
    const smaller = gradesSize && findSmallerEncoding(cells, column);
    if (smaller) fail(anomalies.oversizedEncoding.of(name), `${subject}: ${smaller}`);
  }
  assertEqual(returned, different, anomalies.rewrittenColumn, label);
}

describe("Step 1: Patching a column", () => {
  test("patch returns exactly the columns in which a cell changed", () =>
    checkProperty((random) => checkPatch(random), { runs: 100 }));
});

describe("Step 2: Merging by column", () => {
  test("a column-wise merge applies every change and updates the zone maps", () => {
    checkStore(exercise, { merges: true, crashes: true, byColumn: true }, 24);
    checkLargeStore(exercise, true);
    checkOneUpdate(exercise);
  });

  test("a column-wise merge writes only the columns that changed, and frees the merged entries", () => {
    checkProperty((random) => checkLocality(exercise, random, "writes", true), { runs: 20 });
    assertDeltaTruncated(exercise, { byColumn: true });
    checkOneUpdate(exercise);
    checkProperty((random) => checkMixedMerge(exercise, random), { runs: 1 });
  });
});

describe("Step 3: An interrupted merge", () => {
  test("a crash at any point of a column-wise merge loses nothing", () => {
    checkMergeCrashes(exercise, 5, { byColumn: true });
    checkOneUpdate(exercise);
  });

  test("column-wise merges keep the stores consistent despite crashes and network faults", async () => {
    await fuzz(scenarios.byColumn, work, { minCompleted: 2 });
    checkOneUpdate(exercise);
  });
});

describe("Costs and conventions", () => {
  test("a column-wise merge narrows the zone maps, and uses the smallest encoding", () => {
    const where = [{ column: "balance", is: ">=", to: 50 }] as const;
    const read = checkOneUpdate(exercise).measureReads(setup, {
      ...allAccounts,
      columns: ["id", "city"],
      where,
    });
    if (bytesOf([...read.values()]) >= nameLength)
      fail(
        anomalies.looseZoneMap,
        `${setup} A query for balance >= 50 should now prune the row group, but col read its city column. ` +
          "Did the merge narrow the zone map?",
      );
    checkProperty((random) => checkPatch(random, true), { runs: 40 });
  });
});
