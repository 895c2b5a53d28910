import { describe, test } from "vitest";
import {
  assertEqual,
  checkModel,
  checkProperty,
  fuzz,
  largeCount,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import { checkManyProbes } from "./directed/long-outage.ts";
import { checkMember } from "./model/member.ts";
import { MembershipListModel } from "./model/membership-list.ts";
import { drawUpdate, formatUpdate, getRank } from "./model/updates.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

describe("Step 1: Incarnation numbers", () => {
  test("the higher incarnation wins, and on a tie the worse status does", () =>
    checkProperty((random) => {
      const known = drawUpdate(random, vary("n3"), random.pick([0, 9, 99]));
      const update = drawUpdate(random, known.node, known.incarnation);
      assertEqual(
        exercise.overrides(update, known),
        getRank(update) > getRank(known),
        anomalies.wrongPrecedence.of(known.node),
        `the known state is ${formatUpdate(known)}, and the update is ${formatUpdate(update)}. The result of overrides`,
      );
    }));
});

describe("Step 2: Gossip", () => {
  test("a list keeps the newest state of each peer, and gossips it a bounded number of times", () =>
    checkModel((random) => new MembershipListModel(exercise, random, { refutations: false }), { runs: 15 }));
});

describe("Step 3: Refutation", () => {
  test("a list refutes updates about its own member, and repeats a refutation that was missed", () =>
    checkModel((random) => new MembershipListModel(exercise, random, { refutations: true }), { runs: 50 }));

  test("a list may have any number of members, pending updates and retransmissions", () => {
    for (const sizes of [
      { memberCount: largeCount, maxPiggybacked: 130, retransmitLimit: 1 },
      { memberCount: 3, maxPiggybacked: 3, retransmitLimit: largeCount },
    ])
      checkProperty(
        (random) => new MembershipListModel(exercise, random, { refutations: false, sizes }).gossipAboutAll(),
        { runs: 1 },
      );
  });
});

describe("Step 4: The suspicion timeout", () => {
  test("a member gives each suspect time to refute, and reports Down and Up", () =>
    checkMember(exercise, { gossip: true }, 40));
});

describe("Step 5: Healing a partition", () => {
  test("every message carries gossip, and members that are listed as dead are still probed", () =>
    checkMember(exercise, { gossip: true, relaying: true, crashes: true }, 40));

  test("a member keeps probing and gossiping through an outage of any length, in a cluster of any size", () =>
    checkManyProbes(exercise, { gossip: true }));

  test("a member that was declared dead during a pause rejoins", () => {
    runScenario(scenarios.obituary, exercise, { minCompleted: 20 });
  });

  test("the two sides of a partition merge after it heals", () => {
    runScenario(scenarios.twoHalves, exercise, { minCompleted: 20 });
  });

  test("once the faults stop, every live member knows exactly which members are dead", async () => {
    await fuzz(scenarios.members, exercise, { minCompleted: 8 });
  });
});

describe("Costs and conventions", () => {
  test("a member's messages stay within the limits on gossip", () =>
    checkMember(exercise, { gossip: true, relaying: true, gradesMinorRules: true }, 10));
});
