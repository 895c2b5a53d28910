import { test } from "vitest";
import type { Exercise } from "#protocol/10-two-phase-commit";
import * as work from "#work/10-two-phase-commit";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/6-bank.ts";

const exercise: Exercise = work;

test("each participant gets its own part of the work", () => {
  rules.splitsWork(exercise);
  rules.splitsForAnyName(exercise);
});

test("an audit adds up what it found", () => rules.addsUp(exercise));

test("the functions compute what a transaction costs", () => rules.predicts(exercise));

test("a commit costs no more than it needs", () => {
  rules.costs(exercise, "commit", (n) => ({
    messages: 4 * n,
    forcedWrites: 2 * n + 1,
    hopsToTold: 2,
    hopsToEnd: 4,
  }));
});

test("an abort costs no more than it needs", () => {
  rules.costs(exercise, "abort", (n) => ({
    messages: 3 * n - 1,
    forcedWrites: n - 1,
    hopsToTold: 2,
    hopsToEnd: 3,
  }));
});

test("without faults, the bank works", () => {
  runScenario(scenarios.quiet, work, { minCompleted: 12 });
});

test("no money is made or lost, whatever goes wrong", async () => {
  await fuzz(scenarios.bank, work, { minCompleted: 3 });
});
