import { test } from "vitest";
import type { Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { assertEqual, assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { undisturbedScenarios } from "./cluster/pre-vote-scenarios.ts";
import {
  answer,
  countsRefusals,
  countsSnapshots,
  followsAfterThat,
  leadsWithAQuorum,
  removedDoesNotCountItself,
  saysNothingMore,
  stepsDownAlone,
  stepsDownEachTime,
} from "./unit/7-quorum.ts";
import { askVote, doesNotLead, giveVote, laterWords, leads, voteText } from "./unit/election-harness.ts";
import {
  asksAbout,
  asksAgainAbout,
  candidate,
  doesNotStand,
  hasTerm,
  isLeading,
  leader,
  promise,
  says,
  stands,
  undisturbed,
} from "./unit/pre-vote-harness.ts";
import {
  five,
  gatherMs,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  ServerHarness,
  three,
} from "./unit/server-harness.ts";
import { snapshotOf } from "./unit/snapshot-harness.ts";

const { Raft }: Exercise = work;

// Rules.

test("a server sends PreVote before it starts an election, and keeps its term meanwhile (thesis §9.6)", () => {
  for (const members of [three, five, ["n10", "n1"]]) {
    const n1 = undisturbed(Raft, { members });
    const when = `The members are ${members.join(", ")}. n1 has started and heard no leader`;
    const { lastLogIndex, lastLogTerm } = asksAbout(n1, 1, when);
    assertEqual([lastLogIndex, lastLogTerm], [0, 0], `${when}. lastLogIndex and lastLogTerm in its PreVote`);
    hasTerm(n1, 0, `${when}, and sends PreVote of term 1`);
  }
  const n1 = undisturbed(Raft);
  n1.append({ term: 7, entries: logOf(2, 7, 7) });
  let when = "n1 has heard the leader of term 7, and then nothing";
  let asked = asksAbout(n1, 8, when, n1.node.nowMs - gatherMs);
  for (let times = 1; times <= 4; times++) {
    const last = [asked.lastLogIndex, asked.lastLogTerm];
    assertEqual(
      last,
      [3, 7],
      `${when}. The terms of its log are 2 7 7. lastLogIndex and lastLogTerm in its PreVote`,
    );
    when = "n1, in term 7, sends PreVote of term 8 again and again, and no server answers";
    hasTerm(n1, 7, when);
    asked = asksAgainAbout(n1, 8, when);
  }
  const voter = undisturbed(Raft);
  asksAbout(voter, 1, "n1 has heard no leader");
  const vote = voteText(askVote(voter, "n2", 1));
  assertEqual(
    vote,
    "yes in term 1",
    "n1 has sent PreVote of term 1, but it hasn't voted in that term. n2 asks for n1's vote. n1's answer",
  );
});

test("a server starts an election only if a majority would vote for it (thesis §9.6)", () => {
  for (const members of [["n1", "n10"], three, [...three, "n20"], five]) {
    const n1 = undisturbed(Raft, { members });
    asksAbout(n1, 1, "n1 has heard no leader");
    const needed = Math.floor(members.length / 2);
    const voters = members.filter((id) => id !== "n1").slice(0, needed);
    for (const [i, from] of voters.entries()) {
      const count = i + 1;
      const sent = promise(n1, from, 1);
      const when = `There are ${members.length} members. n1 has sent PreVote of term 1, and ${count === 1 ? "one other member" : `${count} other members`} said yes`;
      doesNotLead(sent, `${when}, which isn't a vote yet`);
      if (count < needed) doesNotStand(sent, when);
      else stands(n1, sent, 1, when);
    }
    const sent = voters.flatMap((id) => giveVote(n1, id, 1));
    leads(
      sent,
      1,
      `There are ${members.length} members. n1 is a candidate in term 1, and ${needed === 1 ? "one other member votes" : `${needed} other members vote`} for it`,
    );
  }
  const alone = undisturbed(Raft, { members: ["n1"] });
  alone.node.advance(2 * alone.config.electionMaxMs);
  leads(alone.node.sent, 1, "n1 is the only member, and started 600 ms ago");
  const waiting = undisturbed(Raft, { members: [] });
  waiting.node.advance(2 * waiting.config.electionMaxMs);
  assertEqual(
    messagesIn(waiting.node.sent, "PreVote"),
    [],
    "n1 was started with an empty list of members, so it waits to be added. The PreVote messages that it sends",
  );
});

test("a server counts one yes for each member (thesis §9.6)", () => {
  const n1 = undisturbed(Raft, { members: five });
  asksAbout(n1, 1, "n1 has heard no leader");
  for (const times of ["once", "twice", "three times"]) {
    doesNotStand(
      promise(n1, "n20", 1),
      `There are five members. n20 said yes to n1's PreVote, and this answer arrived ${times}`,
    );
  }
  for (const from of ["n3", "n30", "n1"]) {
    doesNotStand(
      promise(n1, from, 1),
      `There are five members. n20 said yes to n1's PreVote, and a yes from ${from} arrives, which ${from === "n1" ? "is n1 itself" : "isn't a member"}`,
    );
  }
  const no = n1.hear("n10", { type: "PreVoteReply", term: 0, voteGranted: false });
  doesNotStand(no, "There are five members. n20 said yes to n1's PreVote, and n10 said no");
  stands(n1, promise(n1, "n2", 1), 1, "There are five members. n20 and n2 said yes to n1's PreVote");
});

test("a server sends PreVote before each election (thesis §9.6)", () => {
  const n1 = candidate(undisturbed(Raft), 4);
  for (let term = 5; term <= 7; term++) {
    const since = n1.node.nowMs;
    const lost = giveVote(n1, "n10", term - 1, false);
    doesNotLead(lost, `n1 is a candidate in term ${term - 1}, and n10 says no`);
    const before = n1.node.sent.length;
    n1.node.advance(n1.config.electionMaxMs);
    const sent = n1.node.sent.slice(before);
    const when = `n1 was a candidate in term ${term - 1} and has not won for ${n1.node.nowMs - since} ms`;
    doesNotStand(sent, `${when}. No server has said yes to the next term yet`, term - 1);
    const asked = messagesIn(sent, "PreVote").map(({ message }) => message.term);
    assertEqual([...new Set(asked)], [term], `${when}. The term that it asks about by PreVote`);
    stands(n1, promise(n1, "n10", term), term, `${when}. It sends PreVote, and n10 says yes`);
  }
});

/** n1 has sent PreVote, and then the last vote for its old election arrives. */
function leadsThoughItHasAsked(Raft: RaftClass): void {
  const n1 = candidate(undisturbed(Raft), 4);
  n1.node.advance(n1.config.electionMaxMs + gatherMs);
  // A design may give up the old election when it sends PreVote.
  if (reportsIn(giveVote(n1, "n10", 4), "BecameLeader").length === 0) return;
  const when =
    "n1 was a candidate in term 4, and sent PreVote of term 5. Then n10's vote of term 4 arrived, so n1 leads term 4. Now n10 and n2 say yes to term 5";
  doesNotStand([...promise(n1, "n10", 5), ...promise(n1, "n2", 5)], when, 4);
  hasTerm(n1, 4, when);
}

function countsThisQuestion(Raft: RaftClass): void {
  const n1 = undisturbed(Raft);
  asksAbout(n1, 1, "n1 has heard no leader");
  const vote = voteText(askVote(n1, "n2", 5));
  assertEqual(
    vote,
    "yes in term 5",
    "n1 has sent PreVote of term 1. n2 asks for n1's vote in term 5. n1's answer",
  );
  const voted = "n1 sent PreVote of term 1. Now it is in term 5, where it has voted for n2";
  doesNotStand(promise(n1, "n10", 1), `${voted}. n10's yes to term 1 arrives late`);
  asksAbout(n1, 6, voted, n1.node.nowMs - 2 * gatherMs);
  doesNotStand(
    promise(n1, "n10", 1),
    "n1, in term 5, has sent PreVote of term 6. n10's yes to term 1 arrives late",
  );
  stands(n1, promise(n1, "n10", 6), 6, "n1, in term 5, has sent PreVote of term 6, and n10 says yes");
  const late = [...promise(n1, "n2", 6), ...promise(n1, "n10", 6)];
  doesNotStand(late, "n1 is a candidate in term 6, and further yeses to its PreVote arrive", 6);
  leads(giveVote(n1, "n10", 6), 6, "n1 is a candidate in term 6, and n10 votes for it");
  const idle = [...promise(n1, "n2", 6), ...promise(n1, "n10", 6)];
  doesNotStand(idle, "n1 leads term 6, and further yeses to its PreVote arrive");
  const loser = candidate(undisturbed(Raft), 4);
  loser.append({ term: 4 });
  const lost = "n1 was a candidate in term 4, and n10 has won this election";
  doesNotStand(
    [...promise(loser, "n2", 4), ...promise(loser, "n10", 4)],
    `${lost}. Further yeses to n1's PreVote arrive`,
  );
}

test("a yes counts only for the term that was asked about (thesis §9.6)", () => {
  countsThisQuestion(Raft);
  leadsThoughItHasAsked(Raft);
});

/** The yes arrives after a heartbeat, and so late that n1 has already forgotten the leader. */
function hearsALateYes(Raft: RaftClass): void {
  for (const seed of [1, 2, 3, 4, 5, 6]) {
    const n1 = undisturbed(Raft, {}, seed);
    n1.append({ term: 3 });
    asksAbout(n1, 4, "n1 has heard a heartbeat of term 3", n1.node.nowMs - gatherMs);
    const sinceMs = n1.node.nowMs;
    n1.append({ term: 3 });
    const sent = n1.node.advance(sinceMs + n1.config.electionMinMs + 1 - n1.node.nowMs);
    // n1 has asked again, so a yes may count.
    if (messagesIn(sent, "PreVote").length > 0) continue;
    const when =
      "n1 has sent PreVote of term 4. Then it got a heartbeat of term 3, and 151 ms later n10's yes arrives. n1 has not sent PreVote again";
    doesNotStand(promise(n1, "n10", 4), when);
    hasTerm(n1, 3, when);
  }
}

function hearsALeaderMeanwhile(Raft: RaftClass): void {
  for (const term of [3, 4]) {
    const n1 = undisturbed(Raft);
    n1.append({ term: 3 });
    asksAbout(n1, 4, "n1 has heard a heartbeat of term 3", n1.node.nowMs - gatherMs);
    n1.append({ term });
    const when = `n1 has sent PreVote of term 4. Then it gets a heartbeat of term ${term}, and after it n10 and n2 say yes`;
    doesNotStand([...promise(n1, "n10", 4), ...promise(n1, "n2", 4)], when);
    hasTerm(n1, term, when);
  }
}

test("a server that hears a leader again starts no election (thesis §9.6)", () => {
  hearsALeaderMeanwhile(Raft);
  hearsALateYes(Raft);
});

test("a server that gets a no of a later term becomes a follower in that term (§5.1)", () => {
  const n1 = undisturbed(Raft);
  n1.append({ term: 3 });
  asksAbout(n1, 4, "n1 has heard a heartbeat of term 3", n1.node.nowMs - gatherMs);
  for (const term of [2, 3]) {
    doesNotStand(
      promise(n1, "n10", term, false),
      `n1, in term 3, has sent PreVote of term 4. n10 says no in term ${term}`,
    );
    hasTerm(n1, 3, `n1, in term 3, has sent PreVote of term 4. n10 said no in term ${term}`);
  }
  doesNotStand(
    promise(n1, "n10", 9, false),
    "n1, in term 3, has sent PreVote of term 4. n10 says no in term 9",
  );
  hasTerm(n1, 9, "n1, in term 3, has sent PreVote of term 4. n10 said no in term 9");
  const since = n1.node.nowMs;
  while (messagesIn(n1.node.sent, "PreVote").every(({ message }) => message.term < 10)) {
    const when = "n1 has heard of term 9, and then nothing";
    assertThat(
      n1.node.nowMs - since <= 300,
      `${when}: n1 should send PreVote of term 10 within 300 ms, but it sends none`,
    );
    n1.node.advance(1);
  }
  for (const term of [2, 3]) {
    const n1 = leader(undisturbed(Raft), 3);
    promise(n1, "n2", term, false);
    assertThat(
      isLeading(n1),
      `n1 leads term 3, and n2's no in term ${term} arrives late, which says nothing new: n1 should lead on, but it sends no AppendEntries any more`,
    );
  }
  const old = leader(undisturbed(Raft), 3);
  const sent = promise(old, "n2", 8, false);
  doesNotLead(sent, "n1 led term 3, and then got a late no to its PreVote, in term 8");
  hasTerm(old, 8, "n1 led term 3, and then got a late no to its PreVote, in term 8");
  assertThat(
    !isLeading(old),
    "n1 led term 3, and then got a late no to its PreVote, in term 8: n1 should step down, but it still sends AppendEntries",
  );
});

test("a server that answers PreVote changes nothing in itself (thesis §9.6)", () => {
  const voter = undisturbed(Raft);
  says(voter, "n10", 6, "yes to term 6", "n1, in term 0, has heard no leader");
  says(voter, "n2", 6, "yes to term 6", "n1, in term 0, has said yes to n10's PreVote of term 6");
  hasTerm(voter, 0, "n1, in term 0, has said yes to PreVote of term 6, to n10 and to n2");
  const vote = voteText(askVote(voter, "n20", 2));
  assertEqual(
    vote,
    "yes in term 2",
    "n1 has said yes to PreVote of term 6, to n10 and to n2. n20 asks for n1's vote in term 2. n1's answer",
  );
  says(voter, "n2", 3, "yes to term 3", "n1 has voted for n20 in term 2");
  assertEqual(
    voteText(askVote(voter, "n20", 2)),
    "yes in term 2",
    "n1 has voted for n20 in term 2, and said yes to n2's PreVote of term 3. n20 asks for its vote again. n1's answer",
  );
  const stander = candidate(undisturbed(Raft), 4);
  says(stander, "n2", 5, "yes to term 5", "n1 is a candidate in term 4, and has heard no leader for a while");
  leads(
    giveVote(stander, "n10", 4),
    4,
    "n1 is a candidate in term 4, and has said yes to n2's PreVote of term 5. Now n10 votes for n1",
  );
  for (const seed of [1, 2, 3, 4]) {
    const n1 = undisturbed(Raft, {}, seed);
    const asked = () => messagesIn(n1.node.sent, "PreVote").length > 0;
    while (!asked() && n1.node.nowMs < n1.config.electionMaxMs) {
      says(n1, "n2", 1, "yes to term 1", "n1, in term 0, has heard no leader");
    }
    assertThat(
      asked(),
      `n2 sends PreVote every 10 ms. This should not delay n1's own election: n1 should send PreVote after 300 ms at the latest, but it sent none in ${n1.node.nowMs} ms`,
    );
  }
});

test("a server says no to PreVote if the term is old or the log is out of date (thesis §9.6)", () => {
  const n1 = undisturbed(Raft);
  n1.append({ term: 5, entries: logOf(1, 1, 4) });
  n1.node.advance(n1.config.electionMinMs);
  const last = (lastLogIndex: number, lastLogTerm: number) => ({ lastLogIndex, lastLogTerm });
  const when = "n1 is in term 5, the terms of its log are 1 1 4, and it has heard no leader for 160 ms";
  says(n1, "n2", 6, "yes to term 6", when, last(3, 4));
  says(n1, "n2", 9, "yes to term 9", when, last(1, 5));
  says(n1, "n10", 6, "no in term 5", `${when}. n10's last entry is entry 2, of term 4`, last(2, 4));
  says(n1, "n10", 9, "no in term 5", `${when}. n10's last entry is entry 8, of term 3`, last(8, 3));
  says(n1, "n2", 5, "no in term 5", when, last(3, 4));
  says(n1, "n2", 4, "no in term 5", when, last(9, 9));
  says(
    undisturbed(Raft),
    "n30",
    1,
    "yes to term 1",
    "n1 has heard no leader. n30 isn't on n1's list, but that list may be out of date",
  );
});

const long = { lastLogIndex: 9, lastLogTerm: 3 };

/** n1's answer to a RequestVote of n2, whose log is longer, in term 9. */
function votes(n1: ServerHarness): string {
  const replies = messagesIn(n1.hear("n2", { type: "RequestVote", term: 9, ...long }), "RequestVoteReply");
  return replies.map(({ message }) => voteText(message)).join(", ") || "nothing";
}

/** n1 has heard a leader, and then of a later term, which has no leader yet. */
function forgetsAnOldLeader(Raft: RaftClass): void {
  for (const { what, message } of laterWords(5)) {
    const n1 = undisturbed(Raft);
    n1.append({ term: 3 });
    n1.hear("n2", message);
    n1.node.advance(n1.config.electionMinMs);
    const then = `n1 heard the leader of term 3, then got ${what} of term 5, and then heard nothing for ${n1.config.electionMinMs} ms`;
    says(n1, "n2", 6, "yes to term 6", then, { lastLogIndex: 9, lastLogTerm: 5 });
  }
}

/** The sender of entries that n1 refuses is still the leader. */
function hearsWhomItRefuses(Raft: RaftClass): void {
  const n1 = undisturbed(Raft);
  for (let i = 0; i < 3; i++) {
    n1.append({ term: 3, prevLogIndex: 7, prevLogTerm: 3 });
    n1.node.advance(n1.config.electionMinMs - 5 * gatherMs);
    const when =
      "n1's log is empty. 110 ms ago, it refused an AppendEntries of n10, the leader of term 3, with prevLogIndex = 7. electionMinMs = 150";
    says(n1, "n2", 4, "no in term 3", when, long);
    assertEqual(votes(n1), "nothing", `${when}. n2 asks for n1's vote in term 9. n1's answer`);
  }
}

function needsNoOther(Raft: RaftClass): void {
  const first = leader(undisturbed(Raft), 3);
  says(first, "n2", 4, "no in term 3", "n1 leads term 3", long);
  const n1 = undisturbed(Raft);
  for (let i = 0; i < 3; i++) {
    n1.append({ term: 3 });
    const when = "n1 follows n10, the leader of term 3";
    says(n1, "n2", 4, "no in term 3", `${when}, and heard it 10 ms ago`, long);
    n1.node.advance(n1.config.electionMinMs - 5 * gatherMs);
    says(n1, "n2", 4, "no in term 3", `${when}, and heard it 120 ms ago`, long);
  }
  n1.node.advance(4 * gatherMs);
  says(
    n1,
    "n2",
    4,
    "yes to term 4",
    "n1 last heard the leader of term 3 170 ms ago, and electionMinMs = 150",
    long,
  );
  n1.append({ term: 2 });
  const when = "n1, in term 3, last heard its leader 190 ms ago. Now it gets a heartbeat of term 2";
  says(n1, "n2", 4, "yes to term 4", when, long);
}

test("a server that leads, or hears a leader, says no to PreVote (thesis §9.6)", () => {
  needsNoOther(Raft);
  forgetsAnOldLeader(Raft);
  hearsWhomItRefuses(Raft);
});

/** Fails if n1 answers a RequestVote of a later term. */
function ignores(n1: ServerHarness, term: number, when: string): void {
  const request = { type: "RequestVote", term, lastLogIndex: 9, lastLogTerm: term - 1 } as const;
  const [reply] = messagesIn(n1.hear("n2", request), "RequestVoteReply");
  assertThat(
    reply === undefined,
    `${when}. n2 sends RequestVote of term ${term}: n1 should not answer, but it answers ${reply && voteText(reply.message)}`,
  );
}

test("a server that leads, or hears a leader, ignores RequestVote (thesis §4.2.3)", () => {
  const first = leader(undisturbed(Raft), 3);
  ignores(first, 9, "n1 leads term 3");
  hasTerm(first, 3, "n1 leads term 3, and n2 has sent RequestVote of term 9");
  assertThat(
    isLeading(first),
    "n1 leads term 3, and n2 has sent RequestVote of term 9: n1 should lead on, but it sends no AppendEntries any more",
  );
  const n1 = undisturbed(Raft);
  for (let i = 0; i < 3; i++) {
    n1.append({ term: 3 });
    ignores(n1, 9, "n1 follows n10, the leader of term 3, and heard it 10 ms ago");
    n1.node.advance(n1.config.electionMinMs - 5 * gatherMs);
    ignores(n1, 9, "n1 follows n10, the leader of term 3, and heard it 120 ms ago");
    hasTerm(n1, 3, "n1 follows n10, the leader of term 3, and n2 has sent RequestVote of term 9");
    const [reply] = messagesIn(n1.append({ term: 3 }), "AppendEntriesReply", "n10");
    assertEqual(
      reply?.message.success,
      true,
      "n2 has sent RequestVote of term 9. Then n10, the leader of term 3, sends a heartbeat. The success in n1's answer",
    );
  }
  n1.node.advance(n1.config.electionMinMs);
  const text = voteText(askVote(n1, "n2", 9));
  assertEqual(
    text,
    "yes in term 9",
    "n1 has heard no leader for 160 ms, and electionMinMs = 150. n2 asks for n1's vote in term 9. n1's answer",
  );
  const stander = candidate(undisturbed(Raft), 4);
  const answer = voteText(askVote(stander, "n2", 6));
  assertEqual(
    answer,
    "yes in term 6",
    "n1 is a candidate in term 4, and n2 asks for n1's vote in term 6. n1's answer",
  );
});

/** n10, the leader of a term, sends n1 a snapshot of two entries. */
function installs(n1: ServerHarness, term: number): void {
  n1.hear("n10", { type: "InstallSnapshot", term, snapshot: snapshotOf(logOf(1, 3), 2) });
}

// While a leader sends a snapshot, n1 may get no other message from it.
test("a server that gets an InstallSnapshot hears a leader (thesis §4.2.3)", () => {
  const n1 = undisturbed(Raft);
  for (let i = 0; i < 3; i++) {
    installs(n1, 3);
    n1.node.advance(n1.config.electionMinMs - 5 * gatherMs);
    const when =
      "n1 got an InstallSnapshot from n10, the leader of term 3, 110 ms ago, and electionMinMs = 150";
    says(n1, "n2", 4, "no in term 3", when, long);
    const reply = messagesIn(n1.hear("n2", { type: "RequestVote", term: 9, ...long }), "RequestVoteReply");
    assertEqual(reply.length, 0, `${when}. n2 sends RequestVote of term 9. The number of n1's answers`);
  }
  const asker = undisturbed(Raft);
  asker.append({ term: 3 });
  asksAbout(asker, 4, "n1 has heard a heartbeat of term 3", asker.node.nowMs - gatherMs);
  installs(asker, 3);
  const when =
    "n1 has sent PreVote of term 4. Then n10, the leader of term 3, sends an InstallSnapshot, and after it n2's yes arrives";
  doesNotStand(promise(asker, "n2", 4), when);
  hasTerm(asker, 3, when);
});

test("a leader that gets answers from a majority leads on (thesis §6.2)", () => {
  leadsWithAQuorum(Raft);
  countsRefusals(Raft);
  countsSnapshots(Raft);
});

test("a leader that gets no answers from a majority steps down (thesis §6.2)", () => {
  stepsDownAlone(Raft);
  stepsDownEachTime(Raft);
  removedDoesNotCountItself(Raft);
});

/** n1 has led before, and the vote that it needs comes 1 ms before its next election timeout. */
function winsWithALateVote(Raft: RaftClass): void {
  for (const seed of [1, 2, 3, 4, 5, 6]) {
    const again = (): ServerHarness => {
      const n1 = leader(undisturbed(Raft, {}, seed), 3);
      n1.hear("n10", answer(3));
      return candidate(n1, 5);
    };
    const silent = again();
    let ms = 0;
    while (ms < silent.config.electionMaxMs && messagesIn(silent.node.advance(1), "PreVote").length === 0)
      ms++;
    const n1 = again();
    n1.node.advance(ms);
    leads(
      giveVote(n1, "n10", 5),
      5,
      `n1 led term 3, and then followed n10 in term 4. Now it is a candidate in term 5, and n10 votes for it after ${ms} ms, before n1's next election timeout`,
    );
  }
}

test("a leader that has stepped down behaves like any follower (thesis §6.2)", () => {
  followsAfterThat(Raft);
  saysNothingMore(Raft);
  winsWithALateVote(Raft);
});

// With preVote = false, n1 behaves as it did before this part.
test("a server does nothing of all this if preVote is false", () => {
  const asker = new ServerHarness(Raft);
  const sent = asker.waitFor("RequestVote", asker.config.electionMaxMs + gatherMs);
  const types = [...new Set([...asker.node.sent, ...sent].map(({ message }) => message.type))];
  assertEqual(
    types,
    ["RequestVote"],
    "preVote = false, and n1 has heard no leader for an election timeout. The types of the messages that it sends",
  );
  const voter = new ServerHarness(Raft);
  voter.append({ term: 3 });
  assertEqual(
    votes(voter),
    "yes in term 9",
    "preVote = false. n1 heard the leader of term 3 only 10 ms ago, and n2 asks for n1's vote in term 9. n1's answer",
  );
  const leader = new ServerHarness(Raft);
  const { term } = leader.lead();
  leader.node.advance(4 * leader.config.electionMaxMs);
  assertThat(
    isLeading(leader, []),
    `preVote = false. n1 leads term ${term}, and no server has answered for 1,200 ms: n1 should lead on, but it sends no AppendEntries`,
  );
  assertEqual(
    votes(leader),
    "yes in term 9",
    `preVote = false. n1 leads term ${term}, and n2 asks for n1's vote in term 9. n1's answer`,
  );
});

// Stories.

test("a server that comes back doesn't disturb the leader (invariant 10)", () => {
  runScenario(undisturbedScenarios.cameBack, work);
});

test("a leader that can't hear the answers makes room for another leader (invariant 10)", () => {
  runScenario(undisturbedScenarios.deafLeader, work);
  runScenario(undisturbedScenarios.cutOffLeader, work);
});

test("while one server and a majority hear each other, commands get committed (invariant 10)", () => {
  runScenario(undisturbedScenarios.chain, work);
  runScenario(undisturbedScenarios.oneWay, work);
  runScenario(undisturbedScenarios.hub, work);
});

test("with preVote, the servers keep all promises under the nemesis", async () => {
  await fuzz(undisturbedScenarios.undisturbed, work, { minCompleted: 4 });
});
