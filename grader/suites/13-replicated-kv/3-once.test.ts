import { test } from "vitest";
import type { Exercise } from "#protocol/13-replicated-kv";
import * as work from "#work/13-replicated-kv";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/store.ts";

const exercise: Exercise = work;

test("a request that arrives again changes nothing, and has its first result (invariant 2)", () =>
  rules.doesEachOnce(exercise));

test("each client's requests are counted apart (invariant 2)", () => rules.tellsClientsApart(exercise));

test("a saved state remembers the requests (invariants 2 and 3)", () =>
  rules.remembersRequestsInAState(exercise));

test("a retry doesn't undo what came after the first try (invariants 1 and 2)", () => {
  runScenario(scenarios.lostReply, work, { minCompleted: 7 });
});

test("clients see one store, whatever goes wrong (invariants 1 to 3 and 7)", async () => {
  await fuzz(scenarios.log, work, { minCompleted: 40 });
});
