import { test } from "vitest";
import type { Exercise } from "#protocol/09-consistency-models";
import * as work from "#work/09-consistency-models";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as promises from "./unit/2-promises.ts";
import * as requests from "./unit/2-requests.ts";

const { Gateway }: Exercise = work;

test("read your writes: a read waits for what the session has written (invariant 1)", () =>
  promises.keepsEach(Gateway, "read your writes"));

test("monotonic reads: a read waits for what the session has read (invariant 2)", () =>
  promises.keepsEach(Gateway, "monotonic reads"));

test("monotonic writes: a write waits for what the session has written (invariant 3)", () =>
  promises.keepsEach(Gateway, "monotonic writes"));

test("writes follow reads: a write waits for what the session has read (invariant 4)", () =>
  promises.keepsEach(Gateway, "writes follow reads"));

test("a request waits for nothing that isn't promised (invariant 5)", () =>
  promises.waitsForNothingElse(Gateway));

test("a token doesn't grow with the number of requests", () => promises.tokenStaysSmall(Gateway));

test("the browser gets what the replica has found (invariant 7)", () => requests.passesOnValues(Gateway));

test("a write is done once, however often it is sent (invariant 6)", () => requests.writesOnce(Gateway));

test("a read without a reply is sent again (invariant 7)", () => requests.readsElsewhere(Gateway));

test("requests that are open at the same time don't disturb each other (invariant 7)", () =>
  requests.keepsRequestsApart(Gateway));

test("no two requests have the same op (invariant 6)", () => requests.namesRequestsOnce(Gateway));

test("a request is answered once, by its deadline (invariants 6 and 7)", () => requests.endsInTime(Gateway));

test("a user who reloads the page sees her own comment (invariant 1)", () => {
  runScenario(scenarios.reload, work, { minCompleted: 10 });
});

test("without faults, every request succeeds (invariants 1 to 7)", () => {
  runScenario(scenarios.calm, work, { minCompleted: 20 });
});

test("each session gets what was promised, whatever goes wrong (invariants 1 to 7)", async () => {
  await fuzz(scenarios.sessions, work, { minCompleted: 18 });
});
