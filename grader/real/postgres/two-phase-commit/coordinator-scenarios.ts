import { setImmediate as turn } from "node:timers/promises";
import { app, type Effect } from "#lib/sim";
import type { CoordinatorMessage, Told } from "#protocol/10-two-phase-commit";
import { ScenarioFailure } from "../../lab/result.ts";
import { participantNames } from "../servers.ts";
import { locateAccount } from "./harness.ts";
import {
  expectBalances,
  finalBalances,
  initialBalances,
  sum,
  type TwoPhaseScenario,
  transfer,
  waitUntilPrepared,
} from "./scenario.ts";

export const decisionDurable: TwoPhaseScenario = {
  title: "a decision is on the disk before any server hears of it",
  async run(harness) {
    harness.crashesBefore = announcesCommit;
    harness.submit("r1", transfer);
    await harness.waitUntil(
      "c is about to say commit, to a participant or to its application",
      () => !harness.coordinator.isUp,
    );
    await waitUntilPrepared(harness, participantNames);
    const [firstId] = await harness.banks.p1.prepared();
    await harness.startCoordinator();
    await harness.waitUntilSettled();
    const { ann, cat } = await harness.balances();
    if (ann === initialBalances.ann && cat === initialBalances.cat) {
      throw new ScenarioFailure(
        "c had every vote and was about to say commit when it was killed. Then it started again, and both servers rolled back: the decision was not on its disk (invariant 5).",
      );
    }
    await expectBalances(harness, finalBalances);
    harness.submit("r2", { from: "bob", to: "dan", amount: 1 });
    const { id, outcome } = await harness.waitForOutcome("r2");
    if (outcome === "abort") {
      const lockError =
        id === firstId ? `: its id is ${id}, as that of the one before the crash (invariant 9)` : "";
      throw new ScenarioFailure(
        `After its restart c was asked for one more transfer, and it was aborted${lockError}.`,
      );
    }
    return "c was killed before its first word; its next life found the commit in the file, and both servers got it.";
  },
};

export const crashBetweenCommits: TwoPhaseScenario = {
  title: "a coordinator that is killed between two Commits sends the other one later",
  async run(harness) {
    let firstRecipient: string | undefined;
    harness.crashesBefore = (effect) => {
      const to = getCommitRecipient(effect);
      if (to === undefined) return false;
      if (firstRecipient !== undefined) return true;
      firstRecipient = to;
      return false;
    };
    harness.submit("r1", transfer);
    await harness.waitUntil("c has sent Commit to one participant", () => firstRecipient !== undefined);
    await harness.waitUntil("c is about to send Commit to the other one", () => !harness.coordinator.isUp);
    const account = firstRecipient === "p1" ? transfer.from : transfer.to;
    await harness.waitUntil(`${firstRecipient} has committed`, async () => {
      const balances = await harness.balances();
      return balances[account] === (account === "ann" ? finalBalances.ann : finalBalances.cat);
    });
    const interimTotal = sum(await harness.balances());
    await harness.startCoordinator();
    await harness.waitUntilSettled();
    await expectBalances(harness, finalBalances);
    return `only ${firstRecipient} had heard of it, and a client that read all accounts found ${interimTotal}; c came back with the same outcome for both.`;
  },
};

export const blocked: TwoPhaseScenario = {
  title: "while the coordinator is down before a decision, the servers wait and lock",
  async run(harness) {
    const inquirers = new Set<string>();
    harness.intercept = async (from, to, { type }) => {
      if (type === "Inquire") inquirers.add(from);
      if (type === "Vote" && to === "c") harness.coordinator.crash();
      return false;
    };
    harness.submit("r1", transfer);
    await waitUntilPrepared(harness, participantNames);
    await harness.waitUntil("c is killed by the first vote", () => !harness.coordinator.isUp);
    const lockError = await harness.banks.p1.probeLock(transfer.from);
    if (lockError === undefined || (await harness.banks.p2.probeLock(transfer.to)) === undefined) {
      throw new ScenarioFailure("Both servers have voted yes, and an account is not locked.");
    }
    await harness.waitUntil("both participants ask c, in vain", () => inquirers.size === 2);
    harness.intercept = async () => false;
    await harness.startCoordinator();
    await harness.waitUntilSettled();
    await expectBalances(harness, initialBalances);
    for (const account of [transfer.from, transfer.to]) {
      const still = await harness.banks[locateAccount(account)].probeLock(account);
      if (still) throw new ScenarioFailure(`It is aborted, and ${account} is still locked: ${still}.`);
    }
    return `another client's update of ann ended with “${lockError}”; when c was back it answered Abort, and both were free.`;
  },
};

export const earlyInquiry: TwoPhaseScenario = {
  title: "a participant that asks before there is a decision is not told abort, and then commit",
  async run(harness) {
    let hasInquired = false;
    harness.intercept = async (from, _to, { type }) => {
      if (from === "p1" && type === "Inquire") hasInquired = true;
      if (from === "p2" && type === "Vote") {
        await harness.waitUntil("p1 asks while p2's vote is on its way", () => hasInquired);
        // The question is delivered right after it was seen here, and so before this vote.
        await turn();
      }
      return false;
    };
    harness.submit("r1", transfer);
    const { outcome } = await harness.waitForOutcome("r1");
    await harness.waitUntilSettled();
    await expectBalances(harness, outcome === "commit" ? finalBalances : initialBalances);
    return `p1 asked while p2's vote was on its way, and both servers ended with the same outcome, ${outcome}.`;
  },
};

function getCommitRecipient(effect: Effect): string | undefined {
  if (effect.effect !== "send") return undefined;
  return (effect.message as CoordinatorMessage).type === "Commit" ? effect.to : undefined;
}

function announcesCommit(effect: Effect): boolean {
  if (getCommitRecipient(effect) !== undefined) return true;
  return effect.effect === "send" && effect.to === app && (effect.message as Told).outcome === "commit";
}
