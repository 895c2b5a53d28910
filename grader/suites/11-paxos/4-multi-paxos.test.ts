import { test } from "vitest";
import * as work from "#work/11-paxos";
import { checkLeader } from "./model/leader.ts";

test("one Prepare covers all commands, which are pipelined and retransmitted (invariants 1, 3 and 8)", () =>
  checkLeader(work, {}, 40));

test("a new leader re-proposes accepted values, fills gaps, and steps down after a Nack (invariants 1 and 8)", () =>
  checkLeader(work, { rivals: true }, 120));

test("a leader never reuses a ballot after a crash (invariant 3)", () =>
  checkLeader(work, { crashes: true }, 40));

test("a leader stays safe through rivals, crashes and stale replies together (invariants 1, 3 and 8)", () =>
  checkLeader(work, { rivals: true, crashes: true }, 80));
