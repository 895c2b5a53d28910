import { test } from "vitest";
import type { Cell, Row } from "#lib/query";
import { bytesOf, type Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { assertEqual, type Choices, checkProperty, fuzz } from "../../testkit/index.ts";
import { expandColumn, findSmallerEncoding, formatJson, listEncodings } from "./model/cells.ts";
import { fail } from "./model/fail.ts";
import { checkLocality } from "./model/locality.ts";
import { drawCell, drawDomains } from "./model/queries.ts";
import { checkStore } from "./model/store.ts";
import { scenarios } from "./scenarios.ts";
import { checkMergeCrashes } from "./unit/crashes.ts";
import { assertDeltaTruncated, sumAll } from "./unit/io-budgets.ts";
import { checkLargeStore } from "./unit/large-store.ts";
import { account, allAccounts, StoreHarness } from "./unit/store-harness.ts";

const exercise: Exercise = work;

function checkPatch(random: Choices): void {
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
  const situation = `The updates ${formatJson([...updates.values()])} were applied to a row group that holds ${formatJson(stored)}.`;
  const different = names.filter((name) => updated.some((row, i) => row[name] !== stored[i]?.[name]));
  const returned = Object.keys(patched).sort();
  assertEqual(returned, different.sort(), `${situation} The columns that patch returned (invariant 10)`);
  for (const [name, column] of Object.entries(patched)) {
    const cells = getCells(updated, name);
    assertEqual(expandColumn(column) ?? null, cells, `${situation} The patched column ${name} (invariant 4)`);
    const smaller = findSmallerEncoding(cells, column);
    if (smaller) fail(`${situation} The patched column ${name} (invariant 11): ${smaller}`);
  }
}

// # Merging

test("patch returns exactly the columns in which a cell changed", () =>
  checkProperty(checkPatch, { runs: 100 }));

const nameLength = 20_000;
const setup = `With byColumn and mergeThreshold = 1, bob's balance dropped from 60 to 1, in a row group where ann's city has ${nameLength} characters.`;

/**
 * Checks that an update doesn't rewrite a huge cell, which appears in no zone map, and returns the store.
 * Every test of the store starts with this, because an ordinary merge would pass the rest.
 */
function checkOneUpdate(): StoreHarness {
  const col = new StoreHarness(exercise, { mergeThreshold: 1, byColumn: true });
  const ann = account("ann", "m".repeat(nameLength), 0);
  col.send(col.commit(ann, account("bob", "Bern", 60), account("kim", "zermatt", 0)).position);
  col.written.clear();
  col.send(col.commit(account("bob", "Bern", 1)).position);
  const bytes = sumAll(col.written.values());
  if (bytes < nameLength) return col;
  return fail(
    `Unchanged column rewritten. ${setup} The bytes written (invariant 10): expected fewer than ${nameLength}, got ${bytes}`,
  );
}

test("a column-wise merge writes only the columns that changed", () => {
  checkOneUpdate();
  checkProperty((random) => checkLocality(exercise, random, "writes", true), { runs: 20 });
});

test("a column-wise merge frees the merged entries and narrows the zone maps", () => {
  const where = [{ column: "balance", is: ">=", to: 50 }] as const;
  const read = checkOneUpdate().measureReads(setup, { ...allAccounts, columns: ["id", "city"], where });
  if (bytesOf([...read.values()]) >= nameLength)
    fail(
      `${setup} A query for balance >= 50 should now prune the row group, but col read its city column. Did the merge narrow the zone map? (invariant 3)`,
    );
  assertDeltaTruncated(exercise, { byColumn: true });
});

test("a column-wise merge applies every change and updates the zone maps", () => {
  checkOneUpdate();
  checkStore(exercise, { merges: true, crashes: true, byColumn: true }, 30);
  checkLargeStore(exercise, true);
});

// # Under faults

test("a crash at any point of a column-wise merge loses nothing", () => {
  checkOneUpdate();
  checkProperty((random) => checkMergeCrashes(exercise, random, { byColumn: true }), { runs: 5 });
});

test("column-wise merges keep the stores consistent despite crashes and network faults", async () => {
  checkOneUpdate();
  await fuzz(scenarios.byColumn, work, { minCompleted: 12 });
});
