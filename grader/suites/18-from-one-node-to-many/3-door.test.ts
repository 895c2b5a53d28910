import { test } from "vitest";
import type { Exercise } from "#protocol/18-from-one-node-to-many";
import * as work from "#work/18-from-one-node-to-many";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/3-one-store.ts";

const { Gateway }: Exercise = work;

test("a request is done when the old store has replied (invariants 5 and 10)", () => {
  rules.waitsForTheStore(Gateway);
  rules.servesFromTheOldStore(Gateway);
});

test("a gateway repeats a question until the reply arrives (invariants 6 and 8)", () => {
  rules.asksUntilItHasAReply(Gateway);
  rules.asksAgainAmongOthers(Gateway);
});

test("each request gets the reply to its own question (invariant 5)", () => rules.tellsRepliesApart(Gateway));

test("no two questions have the same id, not even after a crash (invariant 6)", () =>
  rules.namesEachQuestionOnce(Gateway));

test("for the clients, there is only one store, in spite of crashes and lost messages (invariants 5, 6 and 8)", async () => {
  await fuzz(scenarios.oneStore, work, { minCompleted: 40 });
});
