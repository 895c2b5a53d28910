import { test } from "vitest";
import type { Exercise } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/4-indexer.ts";

const exercise: Exercise = work;

test("an email that was saved is found, and the old one is forgotten (invariants 6 to 8)", () =>
  rules.savesAndFinds(exercise));

test("a row never has an email that the index doesn't know (invariant 5)", () =>
  rules.entersBeforeItWrites(exercise));

test("two indexers can save an email for one user (invariants 5 to 7)", () => rules.beginsAgain(exercise));

test("an email that comes back stays in the index (invariants 5 and 6)", () =>
  rules.keepsWhatComesBack(exercise));

test("a late reply does no harm (invariant 5)", () => rules.ignoresEarlierTries(exercise));

test("a Find gives the users whose rows have the email (invariants 6 and 7)", () =>
  rules.believesTheRows(exercise));

test("a silent shard is asked again (invariants 6 and 8)", () => rules.asksAgain(exercise));

test("emails are found, whatever goes wrong (invariants 5, 6 and 8)", async () => {
  await fuzz(scenarios.index, work, { minCompleted: 25 });
});
