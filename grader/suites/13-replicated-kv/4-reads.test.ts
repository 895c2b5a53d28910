import { test } from "vitest";
import type { Exercise } from "#protocol/13-replicated-kv";
import * as work from "#work/13-replicated-kv";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/4-reads.ts";

const { Server }: Exercise = work;

test("a get adds nothing to the log, and waits until enough is applied (invariants 1 and 4)", () =>
  rules.readsWithoutTheLog(Server));

test("a get needs a question that was asked after it came (invariant 1)", () =>
  rules.eachGetHasItsQuestion(Server));

test("an answer from an earlier term says nothing about a later get (invariant 1)", () =>
  rules.oldAnswersStayOld(Server));

test("a lease counts from the question, and ends early by a slow clock (invariants 1 and 4)", () =>
  rules.leasesEnd(Server));

test("each answer's lease counts from its own question (invariant 1)", () =>
  rules.leasesCountFromTheirQuestion(Server));

test("a lease helps only when enough is applied (invariant 1)", () => rules.leasesNeedTheIndex(Server));

test("clients that read by an index see one store, whatever goes wrong (invariants 1 to 4 and 7)", async () => {
  await fuzz(scenarios.index, work, { minCompleted: 50 });
});

test("clients that read under a lease see one store, whatever goes wrong (invariants 1 to 4 and 7)", async () => {
  await fuzz(scenarios.lease, work, { minCompleted: 50 });
});
