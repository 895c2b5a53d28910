import { test } from "vitest";
import type { Exercise } from "#protocol/18-from-one-node-to-many";
import * as work from "#work/18-from-one-node-to-many";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/4-phases.ts";

const { Gateway }: Exercise = work;

test("a write is in both stores before the client hears of it (invariant 5)", () =>
  rules.writesToBoth(Gateway));

test("in the bridge, a read answers only with a value that both stores have (invariant 5)", () =>
  rules.readsWhatBothHave(Gateway));

test("in the phase new, a read asks only the new store (invariants 5 and 10)", () =>
  rules.readsFromTheNew(Gateway));

test("a request ends by the rules of the phase in which it began (invariants 5, 7 and 8)", () =>
  rules.finishesByTheOldRules(Gateway));

test("a confirmed phase survives a crash (invariant 7)", () => rules.remembersItsPhase(Gateway));

test("a late Enter changes nothing (invariant 7)", () => rules.ignoresLateEnters(Gateway));

test("for the clients, there is only one store, even while the gateways change their phases (invariants 5 to 8)", async () => {
  await fuzz(scenarios.phases, work, { minCompleted: 40 });
});
