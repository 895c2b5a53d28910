import { test } from "vitest";
import type { Exercise } from "#protocol/13-replicated-kv";
import * as work from "#work/13-replicated-kv";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/6-shards.ts";

const exercise: Exercise = work;

test("a group serves its own shards, and no others (invariant 8)", () =>
  rules.servesItsOwn(exercise.ShardServer));

test("a shard moves with its values, and the other shards stay (invariants 8 and 9)", () =>
  rules.movesTheValues(exercise.ShardServer));

test("a group serves a shard up to the Freeze in its log (invariant 8)", () =>
  rules.stopsAtTheFreeze(exercise.ShardServer));

test("a request is carried out once, even if its shard moves (invariants 2 and 8)", () =>
  rules.movesTheSessions(exercise.ShardServer));

test("each step of a move can be repeated (invariants 8 and 9)", () =>
  rules.repeatsEachStep(exercise.ShardServer));

test("an entry of an old move changes nothing (invariant 8)", () =>
  rules.ignoresOldMoves(exercise.ShardServer));

test("several shards can move at once (invariants 8 and 9)", () =>
  rules.keepsMovesApart(exercise.ShardServer));

test("a new leader goes on with a move (invariants 3, 8 and 9)", () =>
  rules.followerTakesOver(exercise.ShardServer));

test("a saved state remembers the shards and their moves (invariants 3, 8 and 9)", () =>
  rules.savesTheMoves(exercise.ShardServer));

test("a shard can visit every group, and come back (invariants 2, 8 and 9)", () =>
  rules.goesAround(exercise.ShardServer));

test("a retry at the new group gets the result from the old group (invariants 1, 2 and 8)", () => {
  runScenario(scenarios.moveThenRetry, work, { minCompleted: 2 });
});

test("without faults, clients see one store while shards move (invariants 1 and 7 to 9)", () => {
  runScenario(scenarios.moveUnderLoad, work, { minCompleted: 72 });
});

test("clients see one store while shards move, whatever goes wrong (invariants 1 to 3 and 7 to 9)", async () => {
  await fuzz(scenarios.shards, work, { minCompleted: 25 });
});
