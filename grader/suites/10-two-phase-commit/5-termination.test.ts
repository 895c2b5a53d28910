import { test } from "vitest";
import { runScenario } from "#engine/testkit/index.ts";
import type { Work } from "#protocol/10-two-phase-commit";
import * as work from "#work/10-two-phase-commit";
import { checkParticipant } from "./model/participant.ts";
import { planCrash } from "./model/shared.ts";
import { explorations, scenarios } from "./scenarios.ts";
import { exploreModel } from "./unit/model-check.ts";

const withCrashes = { faults: "crashes", asks: "everyone" } as const;
const others = ["p2", "p3"];

const createDeposit = ([account]: readonly string[]): Work => [
  { op: "add", account: account as string, amount: 1, ref: "r" },
];

// # Stage 2: Crashes

test("a participant that has answered Abort never votes yes, even after a crash", () =>
  checkParticipant(work, withCrashes, 60, (p1, random, node) => {
    // An earlier no vote isn't binding, because its reason may be gone when the Prepare arrives again.
    const obstacle = random.pick(["none", "lock", "overdraft"]);
    const account = p1.accounts[0] as string;
    const amount = obstacle === "overdraft" ? -(p1.config.accounts[account] as number) - 1 : 1;
    const holder = p1.create(createDeposit(p1.accounts));
    const txn = p1.create([{ op: "add", account, amount, ref: "r" }], others);
    if (obstacle === "lock") p1.prepare(holder);
    if (obstacle !== "none") p1.prepare(txn);
    node.settle();
    if (random.chance(0.4)) planCrash(random, node);
    p1.inquire(txn);
    node.settle();
    if (random.chance(0.3)) p1.sendOutcome(txn, "abort");
    if (random.chance(0.5)) node.crash();
    p1.sendOutcome(holder, "abort");
    node.settle();
    if (obstacle === "overdraft") p1.runTransaction(createDeposit(p1.accounts), "commit");
    p1.prepare(txn);
  }));

test("an answer of Abort is remembered forever", () =>
  checkParticipant(work, withCrashes, 1, (p1) => {
    for (let i = 0; i < 1100; i++) p1.inquire(p1.create(createDeposit(p1.accounts), others));
  }));

// # Stage 1: Asking and answering

test("an in-doubt participant never decides unilaterally, however long it waits", () =>
  checkParticipant(work, { ...withCrashes, faults: "network" }, 1, (p1, _, node) => {
    p1.prepare(p1.create(createDeposit(p1.accounts), others));
    node.runOutage(6000 * p1.config.retryMs);
  }));

test("participants ask and answer each other over an unreliable network", () =>
  checkParticipant(work, { ...withCrashes, faults: "network" }, 20));

// # Stage 2: Crashes

test("participants ask and answer each other across crashes", () => checkParticipant(work, withCrashes, 60));

// # Stage 3: In a cluster

test("if one participant knows the outcome, the others finish without the coordinator", () => {
  runScenario(scenarios.oneKnows, work, { minCompleted: 3 });
});

test("if one participant hasn't voted, the others abort without the coordinator", () => {
  runScenario(scenarios.oneHasNotVoted, work, { minCompleted: 2 });
});

test("if all have voted yes, they block until the coordinator recovers", () => {
  runScenario(scenarios.blockedBefore, work);
  runScenario(scenarios.blockedAfter, work);
});

test("model checking: two cooperating participants agree despite one crash", () => {
  exploreModel(explorations.cooperative, work, "Participant");
});

test("model checking: three cooperating participants agree when one votes no", () => {
  exploreModel(explorations.cooperativeWithNoVote, work, "Participant");
});
