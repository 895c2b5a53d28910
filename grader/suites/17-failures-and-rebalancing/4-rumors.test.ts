import { test } from "vitest";
import type { Exercise } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/4-gossip.ts";
import * as suspicion from "./unit/4-suspicion.ts";

const exercise: Exercise = work;

test("the larger incarnation wins, and with equal incarnations the worse news wins (invariant 5)", () =>
  rules.comparesNews(exercise));

test("a member believes only news that overrides its older news (invariants 5 and 6)", () =>
  rules.believesTheNewest(exercise));

test("a member contradicts wrong news about itself (invariants 3 and 5)", () => rules.contradicts(exercise));

test("a member contradicts again if another member has missed it (invariant 3)", () =>
  rules.repeatsItself(exercise));

test("a suspect and a dead member are told what the sender believes about them (invariants 3 and 6)", () =>
  rules.warnsTheReceiver(exercise));

test("a message carries little news, and no news is told forever (invariants 3 and 6)", () => {
  rules.tellsLittle(exercise);
  rules.tellsTheOthers(exercise);
  suspicion.gossipsInEachMessage(exercise.Member);
});

test("a suspect has time to contradict (invariant 4)", () => {
  suspicion.givesTime(exercise.Member);
  suspicion.letsContradict(exercise.Member);
});

test("the application hears which members are down, and which are up again", () =>
  suspicion.reportsChanges(exercise.Member));

test("a member that stood still is believed to be alive again (invariant 3)", () => {
  runScenario(scenarios.obituary, exercise, { minCompleted: 20 });
});

test("two halves of a cluster find each other again (invariant 3)", () => {
  runScenario(scenarios.twoHalves, exercise, { minCompleted: 20 });
  suspicion.triesTheDead(exercise.Member);
});

test("after the faults, every living member knows which members are dead (invariant 3)", async () => {
  await fuzz(scenarios.members, exercise, { minCompleted: 40 });
});
