import { test } from "vitest";
import type { Exercise } from "#protocol/08-clocks";
import * as work from "#work/08-clocks";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/3-siblings.ts";
import * as store from "./unit/3-store.ts";

const { Store }: Exercise = work;

test("the first write of a key is its only version", () => rules.writesFirst(work));

test("a write replaces what its client had seen", () => rules.replacesWhatWasSeen(work));

test("a write doesn't replace what its client hadn't seen", () => rules.keepsWhatWasNotSeen(work));

test("after a write, the server has seen what the context covers", () => rules.takesContextIn(work));

test("no two writes have the same dot", () => rules.namesOneWrite(work));

test("two writes of equal values make two versions", () => rules.tellsEqualValuesApart(work));

test("neither function changes its arguments", () => rules.changesNothingGiven(work));

test("together, two servers know all that either knows", () => rules.joins(work));

test("a replaced version doesn't come back from another server", () => rules.keepsReplaced(work));

test("a version that both servers have stays", () => rules.keepsShared(work));

test("nothing is lost and nothing comes back, in thousands of random steps", () =>
  rules.survivesRandomSteps(work));

test("a server answers every Get and every Put", () => store.answers(Store));

test("two clients that don't know of each other make siblings, even at the same server", () =>
  store.makesSiblings(Store));

test("a client that had seen less replaces less", () => store.replacesLess(Store));

test("a Put of a value that is already there is a write like any other", () => store.takesEqualValues(Store));

test("the context of a read covers all that the server has seen", () => store.givesWhatItHasSeen(Store));

test("an acknowledged value survives a crash", () => store.keepsAcknowledged(Store));

test("a server tells its peers everything that it knows, again and again", () =>
  store.tellsEverything(Store));

test("a server learns what its peers tell it", () => store.takesIn(Store));

test("after a crash, no other write gets a dot that was told before", () => store.reusesNoDot(Store));

test("a replaced version stays replaced after a crash", () => store.staysReplaced(Store));

test("two servers that tell each other agree", () => store.agrees(Store));

test("two clients of one server lose nothing, and can merge their values", () => {
  runScenario(scenarios.cart, work, { minCompleted: 7 });
});

test("no write is lost, none comes back, and all servers agree in the end, whatever goes wrong", async () => {
  await fuzz(scenarios.store, work, { minCompleted: 30 });
});
