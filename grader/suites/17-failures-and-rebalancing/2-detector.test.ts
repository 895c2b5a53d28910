import { test } from "vitest";
import type { Exercise } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import * as rules from "./unit/2-detector.ts";

const exercise: Exercise = work;

test("a detector begins with a guess", () => rules.startsWithAGuess(exercise));

test("phi says how unlikely the present silence is", () => {
  rules.fitsTheLink(exercise);
  rules.countsEveryGap(exercise);
});

test("a detector forgets old gaps", () => rules.forgetsOldGaps(exercise));

test("a small delay on a regular link is no alarm", () => rules.allowsForChance(exercise));

test("two detectors don't share their state", () => rules.keepsApart(exercise));

test("one detector suits a quiet link and a busy one", () => rules.suitsBothLinks(exercise));
