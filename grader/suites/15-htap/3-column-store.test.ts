import { describe, test } from "vitest";
import { checkProperty, fuzz, vary } from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { checkMergeCrashes } from "./directed/crashes.ts";
import { assertDeltaTruncated, assertShopBudgets } from "./directed/io-budgets.ts";
import { checkLargeStore, checkLongWait } from "./directed/large-store.ts";
import { checkFetches, checkStore } from "./directed/store.ts";
import { account, StoreHarness } from "./directed/store-harness.ts";
import { checkLocality } from "./model/locality.ts";
import { byCity } from "./scenarios/accounts.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

describe("Step 1: Following the log", () => {
  test("the column store fetches a lost entry, and counts each entry once", () => checkFetches(exercise));
});

describe("Step 2: Queries that wait", () => {
  test("the column store follows the log and serves Selects from its delta store", () =>
    checkStore(exercise, {}, 20));
});

describe("Step 3: Merging the delta store", () => {
  // This catches a new row group whose name collides with another's.
  test("rewriting one row group many times leaves the others intact", () => {
    const col = new StoreHarness(exercise, { mergeThreshold: 1, rowGroupSize: 2 });
    const id = vary("n10");
    col.commit(...Array.from({ length: 40 }, (_, i) => account(vary(`n${10 + i}`), "Bern", i)));
    for (let balance = 1; balance <= 40; balance++) col.commit(account(id, "Oslo", balance));
    col.sendAll();
    col.checkQuery(
      `with mergeThreshold = 1 and rowGroupSize = 2, entry 1 inserted 40 accounts, and 40 more entries updated only ${id}.`,
      byCity,
    );
  });

  test("updates and deletes supersede the rows in the row groups", () =>
    checkStore(exercise, { merges: true }, 25));

  test("a merge frees the merged entries and the replaced row groups", () => assertDeltaTruncated(exercise));
});

describe("Step 4: Sync before you acknowledge", () => {
  test("acknowledged entries survive crashes", () =>
    checkStore(exercise, { merges: true, crashes: true }, 24));

  test("a crash at any point of a merge loses nothing", () => checkMergeCrashes(exercise, 4));

  test("the store handles any number of entries, rows, waiting Selects and retries", () => {
    checkLargeStore(exercise, false);
    checkLongWait(exercise);
  });
});

describe("Step 5: I/O budgets", () => {
  test("a query reads only the columns and row groups that it needs", () =>
    checkProperty((random) => checkLocality(exercise, random, "reads"), { runs: 20 }));

  test("merges wait for the threshold and rewrite only the affected row groups", () =>
    checkProperty((random) => checkLocality(exercise, random, "writes"), { runs: 12 }));

  test("the shop's orders stay within the I/O budgets", () => assertShopBudgets(exercise));

  test("column stores match the row store despite crashes and network faults", async () => {
    await fuzz(scenarios.replicas, work, { minCompleted: 3 });
  });
});

describe("Costs and conventions", () => {
  test("new entries are acknowledged right away", () => checkStore(exercise, { gradesMinorRules: true }, 4));
});
