import { describe, test } from "vitest";
import { assertThat, fuzz } from "#engine/testkit/index.ts";
import * as work from "#work/10-two-phase-commit";
import { checkCommitPoint, checkLateMessages, checkManyTransactions } from "./directed/coordinator.ts";
import { checkCoordinatorLoad, checkParticipantLoad } from "./directed/load.ts";
import { checkCoordinatorLife, checkInquiryLife } from "./directed/long-life.ts";
import { checkOldDoubt } from "./directed/long-waits.ts";
import { exploreModel } from "./directed/model-check.ts";
import { checkSteadyLoad } from "./directed/participant.ts";
import { checkCoordinator } from "./model/coordinator.ts";
import { checkParticipant } from "./model/participant.ts";
import { anomalies } from "./rules.ts";
import { explorations, scenarios } from "./scenarios/index.ts";

/** Crashes a participant that is in doubt about one transaction for each of its accounts. */
function checkRestart(accountCount: number): void {
  checkParticipant(work, { faults: "crashes", asks: "coordinator", accountCount }, 1, (p1, _, node) => {
    for (const account of p1.accounts) p1.prepare(p1.create([{ op: "read", account }]));
    node.settle();
    node.crash();
  });
}

describe("Step 1: Ask the coordinator", () => {
  test("an in-doubt participant keeps inquiring, for as long as it takes", () => {
    checkParticipant(work, { faults: "network", asks: "coordinator", retryMs: 200 }, 1, (p1, _, node) => {
      p1.prepare(p1.create([{ op: "read", account: p1.accounts[0] as string }]));
      node.runOutage(1200 * p1.config.retryMs);
    });
    checkOldDoubt(work, { asksPeers: false });
    checkSteadyLoad(work, "coordinator");
  });

  test("a participant recovers every in-doubt transaction by asking its coordinator", () => {
    // This comes first, because a generated run may show the same mistake in a far less direct way.
    checkRestart(1);
    checkParticipant(work, { faults: "crashes", asks: "coordinator" }, 40);
  });

  test("a restarted participant inquires about all of its transactions, however many there are", () =>
    checkRestart(120));
});

describe("Step 2: Answer an inquiry", () => {
  test("a coordinator that crashes while deciding gives everyone the same answer afterward", () =>
    checkCommitPoint(work, true));

  test("the coordinator answers inquiries about many transactions at once", () =>
    checkManyTransactions(work, true));

  test("the coordinator never answers an inquiry with an outcome that could turn out wrong", () => {
    checkLateMessages(work, true);
    checkCoordinator(work, { faults: "crashes", hasInquiries: true }, 35);
  });
});

describe("The whole part", () => {
  test("model checking finds no fault in the participant, with a concurrent reader and one crash", () => {
    exploreModel(explorations.participantWithReader, work, "Participant");
  });

  test("model checking finds no fault in the coordinator, with one crash", () => {
    exploreModel(explorations.coordinator, work, "Coordinator");
  });

  test("model checking finds no disagreement among three participants, with one crash", () => {
    exploreModel(explorations.threeParticipants, work, "Coordinator");
  });

  test("model checking finds no disagreement between two participants, with two crashes", () => {
    exploreModel(explorations.twoCrashes, work, "Participant");
  });

  test("once the faults stop, every transaction commits or aborts", async () => {
    await fuzz(scenarios.recovery, work);
  });

  test("under load, nothing is announced before it is durable, even to an inquiry", () => {
    checkCoordinatorLoad(work, { inquires: true });
    checkParticipantLoad(work);
  });

  test("it keeps serving, and serves again after a long outage", () => {
    checkInquiryLife(work);
    checkCoordinatorLife(work, { inquires: true });
  });
});

describe("Costs and conventions", () => {
  test("a participant inquires only while it is in doubt, and does so once per retryMs", () => {
    checkParticipant(work, { faults: "crashes", asks: "coordinator", gradesMinorRules: true }, 20);
    const options = { faults: "network", asks: "coordinator", gradesMinorRules: true } as const;
    checkParticipant(work, options, 1, (p1, _, node) => {
      const { retryMs } = p1.config;
      p1.prepare(p1.create([{ op: "read", account: p1.accounts[0] as string }]));
      node.advance(20 * retryMs);
      const count = node.network.inFlight.filter(({ message }) => message.type === "Inquire").length;
      assertThat(
        count <= 30,
        anomalies.extraMessage,
        `inquiries about one transaction in 20 periods of retryMs: expected about 20, got ${count}`,
      );
    });
  });
});
