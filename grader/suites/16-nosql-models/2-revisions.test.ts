import { test } from "vitest";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import * as rules from "./unit/2-revisions.ts";

const exercise: Exercise = work;

test("the longest line wins, no matter in which order the leaves come (invariant 3)", () =>
  rules.longestWins(exercise));

test("a deleted leaf loses against a leaf that isn't deleted (invariant 3)", () =>
  rules.deletedLoses(exercise));

test("a new revision takes the place of the leaves that it has edited (invariant 4)", () =>
  rules.followsItsLine(exercise));

test("a revision that doesn't know of a leaf makes a conflict with it (invariant 4)", () =>
  rules.keepsConflicts(exercise));

test("a known revision changes nothing (invariant 5)", () => rules.knowsOldRevisions(exercise));
