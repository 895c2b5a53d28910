import { test } from "vitest";
import type { Exercise, Shard } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { assertEqual, checkModel, vary, varyNumber } from "../../testkit/index.ts";
import { type ShardFeatures, ShardModel } from "./model/shard.ts";
import { ShardContract } from "./model/shard-contract.ts";
import { describeCommand } from "./model/store.ts";
import { anomalies } from "./rules.ts";

const exercise: Exercise = work;
const allFeatures: ShardFeatures = { overlaps: true, readLocks: true, lateCommands: true };

function checkShard(features: ShardFeatures, runs: number): void {
  checkModel((random) => new ShardModel(exercise.newShard(), random, features), { runs, steps: 50 });
}

/** Returns a shard that also applies each command to a second replica, except for Gets, which aren't logged. */
function createReplicaPair(): Shard {
  const [leader, follower] = [exercise.newShard(), exercise.newShard()];
  return {
    apply(command) {
      const reply = leader.apply(command);
      const summary = `two replicas applied the same log. For ${describeCommand(command)}, the second one's reply`;
      if (command.type !== "Get")
        assertEqual(follower.apply(command), reply, anomalies.replicasDiverged.of(command.key), summary);
      return reply;
    },
  };
}

// # Outcomes

test("a commit is final, whatever arrives afterward", () => {
  const [shard, contract] = [exercise.newShard(), new ShardContract()];
  const [key, startTs] = [vary("accounts/A"), varyNumber(5, 1, 500)];
  const prewrite = {
    type: "Prewrite",
    startTs,
    priorityTs: startTs,
    primary: key,
    key,
    row: { id: "A" },
  } as const;
  const commit = (commitTs: number) => ({ type: "Commit", startTs, key, commitTs }) as const;
  const rollback = { type: "Rollback", startTs, key } as const;
  for (const command of [prewrite, commit(startTs + 2), rollback, commit(startTs + 3), prewrite])
    contract.check(command, shard.apply(command));
});

test("late and duplicate commands get the transaction's first outcome", () => checkShard(allFeatures, 150));

test("outcomes outlast any number of later transactions", () =>
  checkShard({ ...allFeatures, burstSize: 1200 }, 3));

// # Replicas

test("replicas that apply the same log give the same replies", () =>
  checkModel((random) => new ShardModel(createReplicaPair(), random, allFeatures), { runs: 15 }));
