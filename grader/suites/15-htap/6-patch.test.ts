import { test } from "vitest";
import type { Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/6-patch.ts";

const exercise: Exercise = work;

test("a patch has the columns in which a cell has changed, and no others (invariant 10)", () =>
  rules.patchesColumns(exercise));

test("a merge by column writes only what has changed (invariant 10)", () =>
  rules.writesChangedColumns(exercise));

test("a merge by column makes each change (invariant 4)", () => rules.keepsEachChange(exercise));

test("a crash during a merge by column loses nothing (invariants 4 and 5)", () =>
  rules.survivesPatches(exercise));

test("both copies stay equal, in spite of merges by column and crashes (invariants 4 to 7)", async () => {
  rules.leavesOtherColumns(exercise);
  await fuzz(scenarios.byColumn, work, { minCompleted: 12 });
});
