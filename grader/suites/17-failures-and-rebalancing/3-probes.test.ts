import { test } from "vitest";
import type { Exercise, MemberMessage } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import { checkNode, fuzz, runScenario } from "../../testkit/index.ts";
import type { MemberFeatures } from "./model/config.ts";
import { checkLongOutage } from "./model/long-outage.ts";
import { MemberModel } from "./model/member.ts";
import { scenarios } from "./scenarios.ts";

const exercise: Exercise = work;

function checkMember(features: MemberFeatures, runs: number): void {
  checkNode<MemberMessage>((random, node) => new MemberModel(exercise, random, node, features), { runs });
}

test("a member probes one peer per period, indirectly if need be, and reports the failures", () =>
  checkMember({}, 30));

test("a member relays probes, and doesn't confuse them with its own", () =>
  checkMember({ relaying: true }, 40));

test("a late Ack doesn't complete a later probe, even after a crash", () =>
  checkMember({ relaying: true, crashes: true }, 30));

test("targets and relays are chosen at random, and no sequence number is reused", () =>
  checkLongOutage(exercise, false));

test("one broken link causes no failed probes (invariant 1)", () => {
  runScenario(scenarios.oneLink, exercise, { minCompleted: 50 });
});

test("a member sends two messages per period, whatever the size of the cluster (invariant 2)", () => {
  runScenario(scenarios.faultFree, exercise, { minCompleted: 100 });
});

test("once the faults stop, only probes of dead members fail (invariants 1 and 3)", async () => {
  await fuzz(scenarios.probes, exercise, { minCompleted: 40 });
});
