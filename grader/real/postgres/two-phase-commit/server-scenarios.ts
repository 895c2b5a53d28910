import { Broken } from "../../suite/result.ts";
import { after, before, expectBalances, type RealScenario, transfer } from "./scenario.ts";

export const serverKilled: RealScenario = {
  title: "a server that is killed between the phases gets the outcome when it has recovered",
  killsServer: true,
  async play(rig) {
    let isDown = false;
    rig.before = async (_from, to, { type }) => {
      if (type === "Commit" && to === "p2" && !isDown) {
        await rig.killServer("p2");
        isDown = true;
      }
      return false;
    };
    rig.submit("r1", transfer);
    await rig.until("c decides, and Commit is on its way to p2", () => isDown);
    await rig.until("p1 has committed while p2 is down", async () => {
      const { ann } = await rig.banks.p1.balances();
      return ann === after.ann;
    });
    await rig.startServer("p2");
    const [found] = await rig.banks.p2.prepared();
    if (found === undefined) throw new Broken("p2 has recovered, and nothing is prepared on it.");
    await rig.participants.p2.start();
    await rig.settled();
    await expectBalances(rig, after);
    return `after SIGKILL and recovery pg_prepared_xacts on p2 still had ${found}; then the commit reached it.`;
  },
};

export const voteMissing: RealScenario = {
  title: "a vote that does not come is no yes",
  killsServer: true,
  voteMs: 1500,
  async play(rig) {
    let hasVoted = false;
    rig.before = async (from, to, { type }) => {
      if (to === "p2" && type === "Prepare" && rig.participants.p2.isUp) await rig.killServer("p2");
      if (from === "p1" && type === "Vote") hasVoted = true;
      return false;
    };
    rig.submit("r1", transfer);
    const { outcome } = await rig.outcomeOf("r1");
    if (outcome === "commit") {
      throw new Broken(
        "p2's server was killed before Prepare got there. It has voted nothing, and the application is told commit (invariant 3).",
      );
    }
    await rig.until("p1 votes", () => hasVoted);
    await rig.startServer("p2");
    await rig.participants.p2.start();
    await rig.settled();
    await expectBalances(rig, before);
    return "p2's server was killed before Prepare got there; c gave up waiting, and p1 rolled back what it had prepared.";
  },
};

/** So often p2 asks in vain, a tenth of a second apart, before c is said not to speak by itself. */
const mostQuestions = 30;

export const owed: RealScenario = {
  title: "a commit is remembered until the last server has it",
  killsServer: true,
  async play(rig) {
    let isDown = false;
    let isAcknowledged = false;
    rig.before = async (from, to, { type }) => {
      if (to === "p2" && type === "Commit" && !isDown) {
        await rig.killServer("p2");
        isDown = true;
      }
      if (from === "p1" && type === "Ack") isAcknowledged = true;
      return false;
    };
    rig.submit("r1", transfer);
    await rig.until("p1 has acknowledged the commit, and p2 is down", () => isDown && isAcknowledged);
    // One more transaction, on p1 alone: its sync makes safe whatever c has written about the first one.
    rig.submit("r2", { from: "bob", to: "gus", amount: 1 });
    await rig.outcomeOf("r2");
    rig.c.crash();
    await rig.startServer("p2");
    const [found] = await rig.banks.p2.prepared();
    let questions = 0;
    let isTold = false;
    rig.before = async (from, to, { type }) => {
      if (to === "p2" && type === "Commit") isTold = true;
      const isQuestion = from === "p2" && type === "Inquire";
      if (isQuestion) questions++;
      return isQuestion && !isTold && questions <= mostQuestions;
    };
    await rig.startCoordinator();
    await rig.participants.p2.start();
    await rig.until("c sends Commit, or p2 has asked in vain", () => isTold || questions > mostQuestions);
    const spokeFirst = questions <= mostQuestions;
    await rig.settled();
    await expectBalances(rig, { ...after, bob: before.ann - 1, gus: before.ann + 1 });
    if (!spokeFirst) {
      throw new Broken(
        `c was killed when p1 had acknowledged and p2 had not. Then it started again, and sent p2 no Commit while ${mostQuestions} questions of p2 were lost: ${found} stayed in pg_prepared_xacts, and cat locked.`,
      );
    }
    return `p1 had acknowledged and p2 was down when c was killed; in its next life it sent p2 the commit of ${found} without being asked.`;
  },
};
