import { test } from "vitest";
import { assertEqual, checkModel, largeCount, vary, varyNumber } from "#engine/testkit/index.ts";
import type { Command, Exercise, Shard } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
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

/** Returns the commands of a transaction that writes one key. Transactions with higher numbers start later. */
function createCommands(number: number) {
  const [key, startTs] = [vary("accounts/A"), varyNumber(5, 1, 500) + 4 * number];
  return {
    prewrite: { type: "Prewrite", startTs, priorityTs: startTs, primary: key, key, row: { id: "A" } },
    commit: { type: "Commit", startTs, key, commitTs: startTs + 2 },
    rollback: { type: "Rollback", key, startTs },
  } as const;
}

/** Applies the commands to a new shard, and checks each reply. */
function checkCommands(commands: readonly Command[]): void {
  const [shard, contract] = [exercise.newShard(), new ShardContract()];
  for (const command of commands) contract.check(command, shard.apply(command));
}

// # Outcomes

test("a commit is final, whatever arrives afterward", () => {
  const { prewrite, commit, rollback } = createCommands(0);
  checkCommands([prewrite, commit, rollback, { ...commit, commitTs: commit.commitTs + 1 }, prewrite]);
});

test("late and duplicate commands get the transaction's first outcome", () => {
  const [first, second] = [createCommands(0), createCommands(1)];
  // A Rollback arrives while another transaction holds the lock, and its Prewrite once the lock is free.
  checkCommands([second.prewrite, first.rollback, second.rollback, first.prewrite]);
  checkShard(allFeatures, 150);
});

test("outcomes outlast any number of later transactions", () => {
  // With no lock or newer version to refuse it, a late Prewrite revives a transaction that the shard has forgotten.
  const rollbacks = Array.from({ length: largeCount }, (_, i) => createCommands(i).rollback);
  checkCommands([...rollbacks, createCommands(0).prewrite]);
  checkShard({ ...allFeatures, burstSize: 1200 }, 3);
});

// # Replicas

test("replicas that apply the same log give the same replies", () =>
  checkModel((random) => new ShardModel(createReplicaPair(), random, allFeatures), { runs: 15 }));
