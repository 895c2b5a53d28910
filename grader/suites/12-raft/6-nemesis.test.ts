import { test } from "vitest";
import type { Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { fuzz, modelCheck, runScenario } from "../../testkit/index.ts";
import { explorations, scenarios } from "./scenarios.ts";
import * as flow from "./unit/6-flow.ts";

const { Raft }: Exercise = work;

// Rules.

test("no AppendEntries has more than maxEntries entries", () => flow.keepsMessagesSmall(Raft));

test("a command costs a few messages if no message is lost", () => flow.costsFewMessages(Raft));

test("a member that is far behind gets the next entries with each answer, not with each heartbeat", () => {
  // The last message is full in one case, and has a single entry in the other one.
  for (const missedCount of [40, 41]) flow.catchesUpByReplies(Raft, missedCount);
  flow.goesOnBehindASnapshot(Raft);
});

test("a leader sends lost entries again to a member that is far behind", () => flow.goesOnAfterALoss(Raft));

test("a member that answers before the next command gets each entry once", () => flow.sendsAnEntryOnce(Raft));

test("repeated answers don't multiply the messages", () => {
  flow.copiesDoNotMultiply(Raft);
  flow.ignoresOldAnswers(Raft);
});

// Stories.

test("clients of a server that reaches a majority soon get an answer", () => {
  runScenario(scenarios.repartition, work);
});

test("from Figure 8 (b) on, no order of messages and crashes takes back an applied entry", () =>
  modelCheck(explorations.figure8, work));

test("three servers keep all promises under the nemesis", async () => {
  await fuzz(scenarios.nemesisThree, work, { minCompleted: 4 });
});

test("five servers keep all promises under the nemesis", async () => {
  await fuzz(scenarios.nemesisFive, work, { minCompleted: 4 });
});

test("seven servers keep all promises under the nemesis", async () => {
  await fuzz(scenarios.nemesisSeven, work, { minCompleted: 4 });
});
