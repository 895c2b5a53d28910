import { test } from "vitest";
import type { Exercise } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/6-quorums.ts";

const exercise: Exercise = work;

test("the acceptors that promise have to meet the acceptors that accept", () => rules.needsToMeet(exercise));

test("promises and acceptances are counted apart (invariants 1 and 2)", () => rules.usesBothSizes(exercise));

test("any sizes that meet keep one log, whatever goes wrong (invariants 1 to 8)", async () => {
  await fuzz(scenarios.quorums, work, { minCompleted: 5 });
});
