import { test } from "vitest";
import type { Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as bytes from "./unit/3-bytes.ts";
import * as rules from "./unit/3-store.ts";

const exercise: Exercise = work;

test("a copy takes each entry once, and in order (invariant 4)", () => rules.followsTheLog(exercise));

test("a question waits for its position (invariants 6 and 7)", () => rules.waitsForThePosition(exercise));

test("a changed row replaces the old row (invariant 4)", () => rules.replacesOldRows(exercise));

test("a store asks for new entries again and again (invariant 7)", () => rules.asksForMore(exercise));

test("entries that a Fetch confirms survive a crash (invariant 5)", () => rules.confirmsWhatIsSafe(exercise));

test("a crash during a merge loses nothing (invariants 4 and 5)", () => rules.survivesAMerge(exercise));

test("a query reads only what it needs (invariant 3)", () => bytes.readsLittle(exercise));

test("a merge writes only what has changed (invariant 8)", () => bytes.writesLittle(exercise));

test("the disk doesn't keep old entries (invariant 8)", () => bytes.forgetsOldEntries(exercise));

test("both copies stay equal, in spite of crashes and lost messages (invariants 4 to 7)", async () => {
  await fuzz(scenarios.copies, work, { minCompleted: 18 });
});
