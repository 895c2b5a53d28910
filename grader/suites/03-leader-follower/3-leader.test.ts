import { test } from "vitest";
import type { Exercise } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/3-leader.ts";

const { Leader }: Exercise = work;

test("a write is acknowledged when enough followers have it on disk, and not before", () =>
  rules.acknowledges(Leader));

test("each client is told of its own writes, once", () => rules.answersEachClient(Leader));

test("a follower gets the entries that come next, a few in a message", () =>
  rules.sendsWhatComesNext(Leader));

test("a new entry goes at once to a follower that has all others", () => rules.sendsNewEntries(Leader));

test("an entry that anyone has heard of survives a crash of the leader", () => rules.keepsItsPlaces(Leader));

test("a Status that says nothing new changes nothing", () => rules.ignoresOldNews(Leader));

test("the log keeps the newest entries, and does not grow forever", () => rules.keepsTheLogShort(Leader));

test("a follower for which the log is too short gets the whole table", () => rules.sendsSnapshots(Leader));

test("no row is lost when the log is cut, wherever a crash falls", () => {
  rules.losesNoRow(Leader);
  rules.readsItsWholeTable(Leader);
});

test("on a calm network, each entry goes to each follower once", () => {
  runScenario(scenarios.quietLeader, work, { minCompleted: 100 });
});

test("two clients write, whatever goes wrong", async () => {
  await fuzz(scenarios.leader, work, { minCompleted: 40 });
});
