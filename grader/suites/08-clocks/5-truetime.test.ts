import { test } from "vitest";
import type { TransactionMessage } from "#protocol/08-clocks";
import * as work from "#work/08-clocks";
import { checkNode, fuzz, runScenario } from "../../testkit/index.ts";
import { type ServerFeatures, TransactionServerModel } from "./model/transaction-server.ts";
import { scenarios } from "./scenarios.ts";

function checkServer(features: ServerFeatures, runs: number): void {
  checkNode<TransactionMessage>((random, node) => new TransactionServerModel(work, random, node, features), {
    runs,
    steps: 24,
  });
}

const retries = { hasConflicts: true, hasDuplicates: true };

test("transactions on disjoint keys each wait out their own timestamp, in parallel", () =>
  checkServer({}, 40));

test("transactions on shared keys read each other's writes in timestamp order", () =>
  checkServer({ hasConflicts: true }, 60));

test("a duplicate Transact gets the original reply, and doesn't prolong the wait", () =>
  checkServer(retries, 60));

test("timestamps and commit wait stay correct when the clock's interval moves", () =>
  checkServer({ ...retries, hasClockChanges: true }, 100));

test("transactions are atomic and durable, and a crash doesn't shorten commit wait", () =>
  checkServer({ ...retries, hasCrashes: true }, 80));

test("timestamps stay in order when the server crashes and its clock moves", () =>
  checkServer({ ...retries, hasClockChanges: true, hasCrashes: true }, 150));

test("a duplicate is recognized after a thousand other transactions", () =>
  checkServer({ ...retries, isLarge: true }, 1));

test("a transaction that starts after another is acknowledged gets a larger timestamp, on any server", () => {
  runScenario(scenarios.phone, work, { minCompleted: 2 });
});

test("transactions are externally consistent under all faults", async () => {
  await fuzz(scenarios.transactions, work, { minCompleted: 20 });
});
