import { test } from "vitest";
import { checkModel } from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { type ShardFeatures, ShardModel } from "./model/shard.ts";

const exercise: Exercise = work;

function checkShard(features: ShardFeatures, runs: number): void {
  checkModel((random) => new ShardModel(exercise.newShard(), random, features), { runs });
}

// # Snapshots

test("Get returns the version in the reader's snapshot", () => checkShard({}, 15));

test("a shard never discards a version", () => checkShard({ burstSize: 130 }, 3));

// # Locks

test("intents block readers and writers, and the first committer wins", () =>
  checkShard({ overlaps: true }, 40));

test("a read lock excludes other transactions and leaves the row unchanged", () =>
  checkShard({ overlaps: true, readLocks: true }, 150));
