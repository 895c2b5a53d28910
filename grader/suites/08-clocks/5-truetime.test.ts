import { describe, test } from "vitest";
import {
  assertEqual,
  checkNode,
  checkNodeRun,
  createMany,
  fuzz,
  largeCount,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import type { TransactionMessage } from "#protocol/08-clocks";
import * as work from "#work/08-clocks";
import { checkLatency, checkServerCrashes, retries, startServer } from "./directed/runs.ts";
import { type ServerFeatures, TransactionServerModel } from "./model/transaction-server.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

function checkServer(features: ServerFeatures, runs: number, gradesMinorRules = false): void {
  checkNode<TransactionMessage>((random, node) => new TransactionServerModel(work, random, node, features), {
    runs,
    steps: 24,
    gradesMinorRules,
  });
}

describe("Step 1: Execute a transaction", () => {
  test("a transaction returns the previous value of each key that it writes", () => {
    const x = vary("x");
    const y = vary("y");
    const value = vary("v1");
    const commit = startServer(work, x);
    commit([["T1", { [x]: value }]]);
    const [reply] = commit([["T2", { [x]: vary("v2"), [y]: vary("v3") }]]);
    assertEqual(
      reply?.before,
      { [x]: value, [y]: null },
      anomalies.wrongPreviousValue.of("T2", x, y),
      `T1 wrote ${value} to ${x}, and then T2 wrote ${x} and the new key ${y}. The previous values in T2's reply`,
    );
  });
});

describe("Step 2: Commit wait", () => {
  test("transactions on disjoint keys each wait out their own timestamp", () => checkServer({}, 20));

  test("a transaction that starts after another is acknowledged gets a larger timestamp, on any server", () => {
    runScenario(scenarios.phone, work, { minCompleted: 2 });
  });
});

describe("Step 3: No reads from the future", () => {
  test("transactions on shared keys read each other's writes in timestamp order", () =>
    checkServer({ hasConflicts: true }, 40));
});

describe("Step 4: Duplicates", () => {
  test("a duplicate Transact gets the original reply", () => checkServer(retries, 30));

  test("a duplicate is recognized after a thousand other transactions", () =>
    checkServer({ ...retries, isLarge: true }, 1));
});

describe("Step 5: Look at the clock again", () => {
  test("timestamps and commit wait stay correct when the clock's interval moves", () =>
    checkServer({ ...retries, hasClockChanges: true }, 80));

  test("commit wait lasts as long as it has to", () =>
    checkNodeRun<TransactionMessage, TransactionServerModel>(
      (random, node) => new TransactionServerModel(work, random, node, { isLarge: true }),
      (model) => model.runLongWaits(),
    ));
});

describe("Step 6: Crash recovery", () => {
  test("transactions are atomic and durable, and a crash doesn't shorten commit wait", () =>
    checkServer({ ...retries, hasCrashes: true }, 80));

  test("timestamps stay in order when the server crashes and its clock moves", () => {
    checkServerCrashes(work);
    checkServer({ ...retries, hasClockChanges: true, hasCrashes: true }, 120);
  });

  test("a transaction that leaves its keys unchanged commits like any other", () =>
    checkServer({ ...retries, hasCrashes: true, repeatsValues: true }, 25));
});

describe("The whole part", () => {
  test("any number of transactions may queue for a key, and one may write any number of keys", () => {
    const txns = createMany((i) => vary(`T${i}`));
    const keys = createMany((i) => vary(`key${i}`));
    const hotKey = keys[0] as string;
    const lastKey = keys.at(-1) as string;
    const commit = startServer(work, hotKey);
    const ordered = commit(txns.map((txn) => [txn, { [hotKey]: txn }])).sort(
      (a, b) => a.timestamp - b.timestamp,
    );
    assertEqual(
      ordered.map(({ before }) => before[hotKey]),
      [null, ...ordered.slice(0, -1).map(({ txn }) => txn)],
      anomalies.wrongPreviousValue.of(hotKey),
      `${largeCount} transactions each wrote their ID to ${hotKey}. The previous values, in timestamp order`,
    );
    commit([["wide", Object.fromEntries(keys.map((key) => [key, "wide"]))]]);
    const [reader] = commit([["reader", { [hotKey]: "", [lastKey]: "" }]]);
    assertEqual(
      reader?.before[lastKey],
      "wide",
      anomalies.wrongPreviousValue.of(lastKey),
      `the last of ${largeCount} keys that one transaction wrote`,
    );
  });

  test("transactions are externally consistent under all faults", async () => {
    checkServerCrashes(work);
    await fuzz(scenarios.transactions, work, { minCompleted: 4, runs: 140 });
  });
});

describe("Costs and conventions", () => {
  test("a transaction waits only for those that share a key with it", () => {
    checkServer({}, 10, true);
    checkServer({ hasConflicts: true }, 50, true);
    checkLatency(work, (model) => model.runSimilarKeys());
    checkLatency(work, (model) => model.runPastQueue());
  });

  test("neither a duplicate nor a crash prolongs the wait", () => {
    checkServer(retries, 20, true);
    checkServer({ ...retries, hasClockChanges: true, hasCrashes: true }, 30, true);
    checkLatency(work, (model) => model.runManyRestarts());
  });
});
