import { test } from "vitest";
import type { Exercise } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/7-local-health.ts";

const exercise: Exercise = work;
const { Member } = exercise;

test("a member that gets no answer tests whether others can hear it (invariant 11)", () =>
  rules.testsItself(Member));

test("a member that no other member answers calls no member silent (invariant 11)", () =>
  rules.doubtsItself(Member));

test("a member that is heard calls a silent member silent (invariants 3 and 11)", () =>
  rules.blamesTheSilent(Member));

test("a member that is cut off doesn't blame the others (invariant 11)", () => {
  runScenario(scenarios.cutOff, exercise, { minCompleted: 20 });
});

test("after the faults, careful members still call only dead members silent (invariants 3 and 11)", async () => {
  await fuzz(scenarios.careful, exercise, { minCompleted: 40 });
});
