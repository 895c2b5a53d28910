import { test } from "vitest";
import type { Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import * as rules from "./unit/1-columns.ts";

const exercise: Exercise = work;

test("`runs` decodes to its cells (invariant 1)", () => rules.decodesRuns(exercise));

test("each form decodes to its cells (invariant 1)", () => rules.decodesEachForm(exercise));

test("encoded cells come back as they were (invariant 1)", () => rules.givesTheSameCells(exercise));

test("a column gets the form with the fewest bytes (invariant 1)", () => rules.choosesTheSmallest(exercise));
