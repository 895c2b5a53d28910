import { test } from "vitest";
import * as work from "#work/11-paxos";
import { fuzz } from "../../testkit/index.ts";
import { checkLeader } from "./model/leader.ts";
import { scenarios } from "./scenarios.ts";

test("a chosen command is applied in order, and announced to the other leaders (invariants 2, 7 and 8)", () =>
  checkLeader(work, { learning: true }, 30));

test("a learner catches up on the slots that other leaders have filled (invariants 1, 7 and 8)", () =>
  checkLeader(work, { learning: true, rivals: true }, 90));

test("after a crash, the log is applied again from slot 1 (invariant 7)", () =>
  checkLeader(work, { learning: true, rivals: true, crashes: true }, 50));

test("all learners apply the same log under random faults (invariants 1 to 4, 7 and 8)", async () => {
  await fuzz(scenarios.log, work, { minCompleted: 8 });
});
