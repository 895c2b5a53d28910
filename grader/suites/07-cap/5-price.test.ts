import { test } from "vitest";
import type { Exercise } from "#protocol/07-cap";
import * as work from "#work/07-cap";
import * as rules from "./unit/5-price.ts";

const exercise: Exercise = work;

test("a write waits for the way to the leader, and for those the leader waits for (invariant 10)", () =>
  rules.leaderWrites(exercise));

test("a read waits for the replica that it is sent to (invariant 10)", () => rules.leaderReads(exercise));

test("with a quorum, the nearest replica asks all and waits for w or r (invariant 10)", () =>
  rules.quorums(exercise));

test("the best leader is the one for whom all clients together wait least", () =>
  rules.choosesLeader(exercise));
