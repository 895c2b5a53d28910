import { setImmediate as turn } from "node:timers/promises";
import { app, type Effect } from "#lib/sim";
import type { CoordinatorMessage, Told } from "#protocol/10-two-phase-commit";
import { Broken } from "../../suite/result.ts";
import { serverNames } from "../servers.ts";
import { placeOf } from "./harness.ts";
import { after, before, expectBalances, isPrepared, type RealScenario, sum, transfer } from "./scenario.ts";

export const decisionDurable: RealScenario = {
  title: "a decision is on the disk before any server hears of it",
  async play(rig) {
    rig.crashesBefore = saysCommit;
    rig.submit("r1", transfer);
    await rig.until("c is about to say commit, to a participant or to its application", () => !rig.c.isUp);
    await isPrepared(rig, serverNames);
    const [firstId] = await rig.banks.p1.prepared();
    await rig.startCoordinator();
    await rig.settled();
    const { ann, cat } = await rig.balances();
    if (ann === before.ann && cat === before.cat) {
      throw new Broken(
        "c had every vote and was about to say commit when it was killed. Then it started again, and both servers rolled back: the decision was not on its disk (invariant 5).",
      );
    }
    await expectBalances(rig, after);
    rig.submit("r2", { from: "bob", to: "dan", amount: 1 });
    const { id, outcome } = await rig.outcomeOf("r2");
    if (outcome === "abort") {
      const why =
        id === firstId ? `: its id is ${id}, as that of the one before the crash (invariant 9)` : "";
      throw new Broken(`After its restart c was asked for one more transfer, and it was aborted${why}.`);
    }
    return "c was killed before its first word; its next life found the commit in the file, and both servers got it.";
  },
};

export const halfAnnounced: RealScenario = {
  title: "a coordinator that is killed between two Commits sends the other one later",
  async play(rig) {
    let told: string | undefined;
    rig.crashesBefore = (effect) => {
      const to = receiverOfCommit(effect);
      if (to === undefined) return false;
      if (told !== undefined) return true;
      told = to;
      return false;
    };
    rig.submit("r1", transfer);
    await rig.until("c has sent Commit to one participant", () => told !== undefined);
    await rig.until("c is about to send Commit to the other one", () => !rig.c.isUp);
    const account = told === "p1" ? transfer.from : transfer.to;
    await rig.until(`${told} has committed`, async () => {
      const balances = await rig.balances();
      return balances[account] === (account === "ann" ? after.ann : after.cat);
    });
    const meanwhile = sum(await rig.balances());
    await rig.startCoordinator();
    await rig.settled();
    await expectBalances(rig, after);
    return `only ${told} had heard of it, and a client that read all accounts found ${meanwhile}; c came back with the same outcome for both.`;
  },
};

export const blocked: RealScenario = {
  title: "while the coordinator is down before a decision, the servers wait and lock",
  async play(rig) {
    const asked = new Set<string>();
    rig.before = async (from, to, { type }) => {
      if (type === "Inquire") asked.add(from);
      if (type === "Vote" && to === "c") rig.c.crash();
      return false;
    };
    rig.submit("r1", transfer);
    await isPrepared(rig, serverNames);
    await rig.until("c is killed by the first vote", () => !rig.c.isUp);
    const why = await rig.banks.p1.whyLocked(transfer.from);
    if (why === undefined || (await rig.banks.p2.whyLocked(transfer.to)) === undefined) {
      throw new Broken("Both servers have voted yes, and an account is not locked.");
    }
    await rig.until("both participants ask c, in vain", () => asked.size === 2);
    rig.before = async () => false;
    await rig.startCoordinator();
    await rig.settled();
    await expectBalances(rig, before);
    for (const account of [transfer.from, transfer.to]) {
      const still = await rig.banks[placeOf(account)].whyLocked(account);
      if (still) throw new Broken(`It is aborted, and ${account} is still locked: ${still}.`);
    }
    return `another client's update of ann ended with “${why}”; when c was back it answered Abort, and both were free.`;
  },
};

export const askedEarly: RealScenario = {
  title: "a participant that asks before there is a decision is not told abort, and then commit",
  async play(rig) {
    let hasAsked = false;
    rig.before = async (from, _to, { type }) => {
      if (from === "p1" && type === "Inquire") hasAsked = true;
      if (from === "p2" && type === "Vote") {
        await rig.until("p1 asks while p2's vote is on its way", () => hasAsked);
        // The question is delivered right after it was seen here, and so before this vote.
        await turn();
      }
      return false;
    };
    rig.submit("r1", transfer);
    const { outcome } = await rig.outcomeOf("r1");
    await rig.settled();
    await expectBalances(rig, outcome === "commit" ? after : before);
    return `p1 asked while p2's vote was on its way, and both servers ended with the same outcome, ${outcome}.`;
  },
};

function receiverOfCommit(effect: Effect): string | undefined {
  if (effect.effect !== "send") return undefined;
  return (effect.message as CoordinatorMessage).type === "Commit" ? effect.to : undefined;
}

function saysCommit(effect: Effect): boolean {
  if (receiverOfCommit(effect) !== undefined) return true;
  return effect.effect === "send" && effect.to === app && (effect.message as Told).outcome === "commit";
}
