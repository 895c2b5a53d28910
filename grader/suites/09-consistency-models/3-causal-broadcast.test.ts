import { test } from "vitest";
import type { ReplicaMessage } from "#protocol/09-consistency-models";
import * as work from "#work/09-consistency-models";
import { checkNode, fuzz } from "../../testkit/index.ts";
import { type ReplicaFeatures, ReplicaModel } from "./model/replica.ts";
import { scenarios } from "./scenarios.ts";

function checkReplica(features: ReplicaFeatures, runs: number): void {
  checkNode<ReplicaMessage>((random, node) => new ReplicaModel(work, random, node, features), { runs });
}

test("a replica serves its own users, and gossips their posts until they are acknowledged (invariants 9 and 10)", () =>
  checkReplica({}, 40));

test("posts are delivered in causal order, and have the same winner in any order of arrival (invariants 8 and 9)", () =>
  checkReplica({ peerPosts: true }, 100));

test("a replica's own posts survive a crash at any point (invariants 8 and 9)", () =>
  checkReplica({ crashes: true }, 40));

test("every exposed post survives a crash at any point (invariants 8 and 9)", () =>
  checkReplica({ peerPosts: true, crashes: true }, 120));

test("a conversation stays causally consistent under random faults (invariants 8 to 10)", async () => {
  await fuzz(scenarios.conversation, work, { minCompleted: 50 });
});

test("two contended keys converge despite random faults (invariants 8 to 10)", async () => {
  await fuzz(scenarios.twoKeys, work, { minCompleted: 25 });
});
