import { test } from "vitest";
import type { Exercise } from "#protocol/13-replicated-kv";
import * as work from "#work/13-replicated-kv";
import { runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/2-server.ts";

const { Server }: Exercise = work;

test("a client is answered when its entry is applied (invariant 1)", () => rules.repliesWhenApplied(Server));

test("a server that doesn't lead sends its clients away (invariant 7)", () => rules.sendsOthersAway(Server));

test("a request that was lost with its leader is proposed again (invariant 7)", () =>
  rules.proposesAgain(Server));

test("a server gives its log a state, and begins with one (invariant 3)", () =>
  rules.savesWhatIsApplied(Server));

test("without faults, clients see one store (invariants 1 and 7)", () => {
  runScenario(scenarios.calm, work, { minCompleted: 24 });
});
