import { test } from "vitest";
import type { ReplicaMessage } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { checkNode, fuzz, runScenario } from "../../testkit/index.ts";
import { type ReplicaFeature, ReplicaModel } from "./model/replica.ts";
import { scenarios } from "./scenarios.ts";

function checkReplica(features: readonly ReplicaFeature[], runs: number, steps: number): void {
  checkNode<ReplicaMessage>((random, node) => new ReplicaModel(work, random, node, features), {
    runs,
    steps,
  });
}

test("a replica accepts edits of its leaves, and offers them to its peers (invariants 4 and 6)", () =>
  checkReplica([], 10, 40));

test("a replica keeps every concurrent revision, and passes it on (invariants 3, 4 and 7)", () =>
  checkReplica(["remote edits"], 15, 60));

test("replication tolerates lost and duplicated messages, and clock jumps (invariants 4 and 7)", () =>
  checkReplica(["remote edits", "network faults"], 25, 70));

test("acknowledged revisions survive a crash at any point (invariant 4)", () =>
  checkReplica(["remote edits", "network faults", "crashes"], 60, 36));

test("a replica keeps offering its changes throughout a long outage (invariant 4)", () =>
  checkReplica(["remote edits", "long outage"], 2, 8));

test("hundreds of documents and long histories replicate in full (invariant 4)", () =>
  checkReplica(["remote edits", "crashes", "many documents"], 2, 12));

test("replicas converge in a fault-free run (invariants 4 and 5)", () => {
  runScenario(scenarios.faultFree, work, { minCompleted: 24 });
});

test("replicas converge despite crashes and lost messages (invariants 4 and 5)", async () => {
  await fuzz(scenarios.replicas, work, { minCompleted: 40 });
});
