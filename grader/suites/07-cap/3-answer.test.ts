import { test } from "vitest";
import type { Exercise } from "#protocol/07-cap";
import * as work from "#work/07-cap";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/3-answering.ts";

const { AnsweringRegister }: Exercise = work;

test("a node answers, even if it reaches no other (invariant 2)", () =>
  rules.answersAlone(AnsweringRegister));

test("each value has a name of its own, also after a crash (invariant 5)", () =>
  rules.namesEachValue(AnsweringRegister));

test("a client replaces the values that it has seen, and no others (invariants 5 and 6)", () =>
  rules.replacesWhatWasSeen(AnsweringRegister));

test("what a client was answered survives a crash (invariants 5 and 6)", () =>
  rules.answersWhatIsSafe(AnsweringRegister));

test("nodes that reach each other come to agree (invariants 5 to 7)", () =>
  rules.agreesByShares(AnsweringRegister));

test("what another node has told survives a crash (invariant 6)", () =>
  rules.keepsWhatItHeard(AnsweringRegister));

test("a node never stops telling the others (invariant 7)", () => rules.sharesForever(AnsweringRegister));

test("a cup and no tea: both writes of a cut are there after it (invariants 5 to 7)", () => {
  runScenario(scenarios.cupAndTea, work, { minCompleted: 4 });
});

test("nothing is lost silently, whatever goes wrong (invariants 2 and 5 to 7)", async () => {
  await fuzz(scenarios.answers, work, { minCompleted: 15 });
});
