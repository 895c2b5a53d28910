import { test } from "vitest";
import type { Exercise } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import * as rules from "./unit/shard.ts";

const exercise: Exercise = work;

test("a commit is final, whatever arrives afterward (invariant 3)", () => rules.keepsCommits(exercise));

test("an abort is final, even if the Rollback overtakes the Prewrite (invariant 3)", () =>
  rules.keepsAborts(exercise));

test("a Rollback never releases another transaction's lock (invariant 2)", () => rules.keepsOthers(exercise));

test("replicas that apply the same log give the same replies (invariant 6)", () =>
  rules.repliesAlike(exercise));
