import { test } from "vitest";
import type { Exercise } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import * as rules from "./unit/shard.ts";

const exercise: Exercise = work;

test("Get returns the version in the reader's snapshot (invariant 5)", () => rules.readsAtAMoment(exercise));

test("Get is blocked by an intent only if it could commit into the snapshot (invariant 5)", () =>
  rules.hidesWhatIsLocked(exercise));

test("a key has at most one lock holder (invariant 2)", () => rules.locksOnce(exercise));

test("the first committer wins (invariant 2)", () => rules.refusesOldViews(exercise));

test("a read lock excludes other transactions and leaves the row unchanged (invariant 2)", () =>
  rules.locksWhatWasRead(exercise));
