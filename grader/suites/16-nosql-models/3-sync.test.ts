import { test } from "vitest";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/3-replica.ts";

const { Replica }: Exercise = work;

test("an edit follows the revision that was read (invariant 6)", () => rules.editsFollow(Replica));

test("an edit of an old revision writes nothing (invariant 6)", () => rules.oldEditsAreRefused(Replica));

test("the application sees the winner and the conflicts (invariants 3 and 4)", () =>
  rules.conflictsAreShown(Replica));

test("a replica offers a peer what has changed since the peer's last Checkpoint (invariants 5 and 7)", () =>
  rules.offersChanges(Replica));

test("a replica asks only for the revisions that it lacks (invariant 7)", () =>
  rules.asksForWhatIsMissing(Replica));

test("a replica sends the revisions that a peer lacks (invariant 7)", () =>
  rules.givesWhatIsMissing(Replica));

test("confirmed edits survive a crash at any moment (invariants 4 and 5)", () =>
  rules.survivesCrashes(Replica));

test("without faults, all replicas get all edits (invariants 4 and 5)", () => {
  runScenario(scenarios.calm, work, { minCompleted: 24 });
});

test("all replicas get all edits, in spite of crashes and lost messages (invariants 4 and 5)", async () => {
  await fuzz(scenarios.replicas, work, { minCompleted: 40 });
});
