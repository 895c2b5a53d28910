import { test } from "vitest";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import * as rules from "./unit/4-columns.ts";

const exercise: Exercise = work;

test("a slice goes from one column of a row to another (invariant 8)", () => rules.slicesARow(exercise));

test("a slice returns the newest values of each column (invariant 8)", () => rules.keepsVersions(exercise));

test("a tombstone deletes cells that are as old or older (invariant 8)", () =>
  rules.deletesWhatIsOlder(exercise));

test("a whole family can be deleted (invariant 8)", () => rules.deletesFamilies(exercise));
