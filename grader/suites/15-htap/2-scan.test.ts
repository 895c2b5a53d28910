import { test } from "vitest";
import type { Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import * as rules from "./unit/2-scan.ts";

const exercise: Exercise = work;

test("bounds are the least and the greatest cell (invariant 2)", () => rules.findsBounds(exercise));

test("a query reads only the columns that it names (invariant 3)", () => rules.readsNeededColumns(exercise));

test("a chunk is skipped if no cell between its bounds fulfills the condition (invariants 2 and 3)", () =>
  rules.skipsChunks(exercise));

test("a chunk is needed only if all conditions may hold (invariant 3)", () =>
  rules.needsAllConditions(exercise));

test("no chunk with a row of the answer is left out (invariant 2)", () => rules.leavesNoneOut(exercise));
