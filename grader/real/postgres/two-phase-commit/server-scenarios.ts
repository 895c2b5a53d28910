import { ScenarioFailure } from "../../lab/result.ts";
import {
  expectBalances,
  finalBalances,
  initialBalances,
  type TwoPhaseScenario,
  transfer,
} from "./scenario.ts";

export const serverKilled: TwoPhaseScenario = {
  title: "a server that is killed between the phases gets the outcome when it has recovered",
  killsServer: true,
  async run(harness) {
    let isDown = false;
    harness.intercept = async (_from, to, { type }) => {
      if (type === "Commit" && to === "p2" && !isDown) {
        await harness.killServer("p2");
        isDown = true;
      }
      return false;
    };
    harness.submit("r1", transfer);
    await harness.waitUntil("c decides, and Commit is on its way to p2", () => isDown);
    await harness.waitUntil("p1 has committed while p2 is down", async () => {
      const { ann } = await harness.banks.p1.balances();
      return ann === finalBalances.ann;
    });
    await harness.startServer("p2");
    const [found] = await harness.banks.p2.prepared();
    if (found === undefined) throw new ScenarioFailure("p2 has recovered, and nothing is prepared on it.");
    await harness.participants.p2.start();
    await harness.waitUntilSettled();
    await expectBalances(harness, finalBalances);
    return `after SIGKILL and recovery pg_prepared_xacts on p2 still had ${found}; then the commit reached it.`;
  },
};

export const voteMissing: TwoPhaseScenario = {
  title: "a vote that does not come is no yes",
  killsServer: true,
  voteMs: 1500,
  async run(harness) {
    let hasVoted = false;
    harness.intercept = async (from, to, { type }) => {
      if (to === "p2" && type === "Prepare" && harness.participants.p2.isUp) await harness.killServer("p2");
      if (from === "p1" && type === "Vote") hasVoted = true;
      return false;
    };
    harness.submit("r1", transfer);
    const { outcome } = await harness.waitForOutcome("r1");
    if (outcome === "commit") {
      throw new ScenarioFailure(
        "p2's server was killed before Prepare got there. It has voted nothing, and the application is told commit (invariant 3).",
      );
    }
    await harness.waitUntil("p1 votes", () => hasVoted);
    await harness.startServer("p2");
    await harness.participants.p2.start();
    await harness.waitUntilSettled();
    await expectBalances(harness, initialBalances);
    return "p2's server was killed before Prepare got there; c gave up waiting, and p1 rolled back what it had prepared.";
  },
};

/** So often p2 asks in vain, a tenth of a second apart, before c is said not to speak by itself. */
const maxInquiries = 30;

export const commitResent: TwoPhaseScenario = {
  title: "a commit is remembered until the last server has it",
  killsServer: true,
  async run(harness) {
    let isDown = false;
    let isAcknowledged = false;
    harness.intercept = async (from, to, { type }) => {
      if (to === "p2" && type === "Commit" && !isDown) {
        await harness.killServer("p2");
        isDown = true;
      }
      if (from === "p1" && type === "Ack") isAcknowledged = true;
      return false;
    };
    harness.submit("r1", transfer);
    await harness.waitUntil("p1 has acknowledged the commit, and p2 is down", () => isDown && isAcknowledged);
    // One more transaction, on p1 alone: its sync makes safe whatever c has written about the first one.
    harness.submit("r2", { from: "bob", to: "gus", amount: 1 });
    await harness.waitForOutcome("r2");
    harness.coordinator.crash();
    await harness.startServer("p2");
    const [found] = await harness.banks.p2.prepared();
    let inquiries = 0;
    let commitSent = false;
    harness.intercept = async (from, to, { type }) => {
      if (to === "p2" && type === "Commit") commitSent = true;
      const isInquiry = from === "p2" && type === "Inquire";
      if (isInquiry) inquiries++;
      return isInquiry && !commitSent && inquiries <= maxInquiries;
    };
    await harness.startCoordinator();
    await harness.participants.p2.start();
    await harness.waitUntil(
      "c sends Commit, or p2 has asked in vain",
      () => commitSent || inquiries > maxInquiries,
    );
    const resentUnprompted = inquiries <= maxInquiries;
    await harness.waitUntilSettled();
    await expectBalances(harness, {
      ...finalBalances,
      bob: initialBalances.ann - 1,
      gus: initialBalances.ann + 1,
    });
    if (!resentUnprompted) {
      throw new ScenarioFailure(
        `c was killed when p1 had acknowledged and p2 had not. Then it started again, and sent p2 no Commit while ${maxInquiries} questions of p2 were lost: ${found} stayed in pg_prepared_xacts, and cat locked.`,
      );
    }
    return `p1 had acknowledged and p2 was down when c was killed; in its next life it sent p2 the commit of ${found} without being asked.`;
  },
};
