import { test } from "vitest";
import { pluralize } from "#lib/trace";
import type { Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { same } from "./unit/assert.ts";
import {
  answers,
  awaitStanding,
  become,
  doesNotLead,
  giveVote,
  isInTerm,
  laterWords,
  leads,
  roles,
  type Standing,
  standsDespite,
  standsIn,
  standsInTime,
} from "./unit/election-harness.ts";
import { HonestFollower } from "./unit/honest-follower.ts";
import {
  five,
  gatherMs,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  ServerHarness,
  servers,
  three,
} from "./unit/server-harness.ts";

const { Raft, isQuorum, isUpToDate }: Exercise = work;

// Rules.

// The members, the votes, and whether these are a quorum.
test("a quorum is more than half of the members, each counted once (§5.2)", () => {
  const seven = [...five, "n3", "n30"];
  const cases: [readonly string[], readonly string[], boolean][] = [
    [["n1"], [], false],
    [["n1"], ["n1"], true],
    [["n1", "n10"], ["n1"], false],
    [["n1", "n10"], ["n10", "n1"], true],
    [three, ["n1"], false],
    [three, ["n2", "n1"], true],
    [three, ["n1", "n1"], false],
    [three, ["n1", "n20"], false],
    [three, three, true],
    [[...three, "n20"], ["n1", "n10"], false],
    [[...three, "n20"], ["n20", "n1", "n10"], true],
    [five, ["n1", "n10"], false],
    [five, ["n21", "n1", "n2"], true],
    [five, ["n10", "n1", "n10", "n1", "n10"], false],
    [five, ["n3", "n30", "n1", "n10"], false],
    [seven, ["n1", "n10", "n2"], false],
    [seven, ["n1", "n10", "n2", "n30"], true],
    [[], [], false],
    [[], ["n1"], false],
  ];
  for (const [members, votes, expected] of cases) {
    same(
      isQuorum(votes, members),
      expected,
      `Members: ${members.join(", ") || "none"}. Votes: ${votes.join(", ") || "none"}. isQuorum`,
    );
  }
});

test("the log with the later last term is more up to date, and between equal terms the longer log (§5.4.1)", () => {
  const cases: [number, number, number, number, boolean][] = [
    [0, 0, 0, 0, true],
    [1, 1, 0, 0, true],
    [0, 0, 1, 1, false],
    [3, 2, 3, 2, true],
    [4, 2, 3, 2, true],
    [2, 2, 3, 2, false],
    [1, 3, 9, 2, true],
    [9, 2, 1, 3, false],
    [3, 4, 3, 3, true],
    [3, 3, 3, 4, false],
    [12, 9, 9, 12, false],
    [12, 9, 9, 10, false],
    [9, 10, 10, 10, false],
    [1_500_000, 2, 1, 3, false],
  ];
  for (const [lastLogIndex, lastLogTerm, voterIndex, voterTerm, expected] of cases) {
    const candidate = { lastLogIndex, lastLogTerm };
    const voter = { lastLogIndex: voterIndex, lastLogTerm: voterTerm };
    same(
      isUpToDate(candidate, voter),
      expected,
      `The candidate's last entry is ${lastLogIndex} of term ${lastLogTerm}, the voter's is ${voterIndex} of term ${voterTerm}. isUpToDate`,
    );
  }
});

test("a server starts as a follower (§5.2)", () => {
  for (const seed of [1, 2, 3, 4]) {
    const n1 = new ServerHarness(Raft, {}, seed);
    n1.node.advance(n1.config.electionMinMs - 1);
    const sent = n1.node.sent.map(({ to, message }) => `${message.type} to ${to}`);
    same(
      sent,
      [],
      "n1 started 149 ms ago, and the shortest election timeout is 150 ms. The messages that n1 has sent",
    );
  }
  const n1 = new ServerHarness(Raft);
  const [reply] = messagesIn(n1.append({ term: 1 }), "AppendEntriesReply", "n10");
  same(
    reply && { term: reply.message.term, success: reply.message.success },
    { term: 1, success: true },
    "n1 has just started, and n10, the leader of term 1, sends it a heartbeat. n1's answer",
  );
});

const others = (members: readonly string[]) => members.filter((id) => id !== "n1").sort();

const asked = ({ asked: requests }: Standing) => [...new Set(requests.map(({ to }) => to))].sort();

test("a server that hears no leader becomes a candidate, and asks every other member for its vote (§5.2)", () => {
  for (const members of [three, five, ["n10", "n1"], ["n20", "n1", "n10", "n2"]]) {
    const n1 = new ServerHarness(Raft, { members });
    const when = `The members are ${members.join(", ")}. n1 has started and heard no leader`;
    const standing = standsInTime(n1, 1, when);
    same(
      asked(standing),
      others(members),
      `${when}, so it becomes a candidate. The servers that n1 asks for a vote`,
    );
    for (const { message } of standing.asked) {
      const { lastLogIndex, lastLogTerm } = message;
      same([lastLogIndex, lastLogTerm], [0, 0], `${when}. lastLogIndex and lastLogTerm in its RequestVote`);
    }
    doesNotLead(n1.node.sent, `${when}. It has become a candidate, and no server has answered yet`);
    answers(
      n1,
      "n10",
      1,
      "no in term 1",
      `${when}. It has become a candidate in term 1, and so it has voted for itself`,
    );
  }
  const n1 = new ServerHarness(Raft);
  n1.append({ term: 7 });
  standsIn(n1, 8, "n1 has heard a heartbeat of term 7, and then nothing");
});

/** Fails unless more than half of these timeouts differ, and they fill more than half of the range. */
function areDrawn(times: readonly number[], n1: ServerHarness, what: string): void {
  const { electionMinMs, electionMaxMs } = n1.config;
  const sorted = [...times].sort((a, b) => a - b);
  const [first = 0] = sorted;
  const last = sorted.at(-1) ?? 0;
  const text = `electionMinMs = ${electionMinMs}, electionMaxMs = ${electionMaxMs}. ${what}, after ${times.slice(0, 8).join(", ")}, … ms`;
  const isSpread = 2 * (last - first) > electionMaxMs - electionMinMs;
  assertThat(
    isSpread && 2 * new Set(times).size > times.length,
    `${text}. These ${times.length} timeouts have only ${pluralize(new Set(times).size, "value")}, from ${first} to ${last} ms. Each timeout should be drawn anew from the whole range`,
  );
}

test("a server draws a new random election timeout each time (§5.2)", () => {
  for (const settings of [{}, { electionMinMs: 400, electionMaxMs: 1_000, heartbeatMs: 100 }]) {
    const seeds = Array.from({ length: 24 }, (_, i) => i + 1);
    const n1 = new ServerHarness(Raft, settings);
    const { electionMinMs, electionMaxMs } = n1.config;
    const when = `electionMinMs = ${electionMinMs}, electionMaxMs = ${electionMaxMs}. n1 has started and heard no leader`;
    areDrawn(
      seeds.map((seed) => standsInTime(new ServerHarness(Raft, settings, seed), 1, when).afterMs),
      n1,
      "24 servers started with different seeds, and became candidates",
    );
    const candidate: number[] = [];
    for (const term of seeds) {
      const since = n1.node.nowMs - gatherMs;
      const { afterMs } = standsIn(
        n1,
        term,
        `n1 was a candidate in term ${term - 1}, and no server answered`,
        since,
      );
      if (term > 1) candidate.push(afterMs);
    }
    areDrawn(candidate, n1, "One server, which got no answers, became a candidate again and again");
    const follower = seeds.map((_, i) => {
      const term = 100 + 2 * i;
      const since = n1.node.nowMs;
      n1.append({ term });
      return standsIn(n1, term + 1, `n1 heard a heartbeat of term ${term}, and then nothing`, since).afterMs;
    });
    areDrawn(
      follower,
      n1,
      "One server heard a heartbeat and then nothing, again and again, and each time became a candidate",
    );
  }
});

test("a server that hears its leader doesn't start an election (§5.2)", () => {
  for (const seed of [1, 2, 3]) {
    const n1 = new ServerHarness(Raft, {}, seed);
    let since = 0;
    for (let i = 0; i < 20; i++) {
      since = n1.node.nowMs;
      n1.append({ term: 1 });
      n1.node.advance(n1.config.electionMinMs - gatherMs - 1);
    }
    const [request] = messagesIn(n1.node.sent, "RequestVote");
    const when =
      "n10, the leader of term 1, sends n1 a heartbeat every 149 ms. The shortest election timeout is 150 ms";
    assertThat(request === undefined, `${when}: n1 should not start an election, but it sends RequestVote`);
    standsInTime(n1, 2, `${when}. Then the heartbeats end`, since);
  }
});

test("a candidate that doesn't win tries again in the next term (§5.2)", () => {
  const n1 = new ServerHarness(Raft);
  let when = "n1 has started and heard no leader";
  let since = 0;
  for (let term = 1; term <= 6; term++) {
    const standing = standsInTime(n1, term, when, since);
    same(
      asked(standing),
      ["n10", "n2"],
      `${when}, so it becomes a candidate in term ${term}. The servers that n1 asks for a vote`,
    );
    since += standing.afterMs;
    when = `n1 is a candidate in term ${term}, n10 says no, and no other server answers`;
    doesNotLead(giveVote(n1, "n10", term, false), when);
  }
});

test("a candidate needs a majority of the votes to become the leader (§5.2)", () => {
  for (const members of [2, 3, 4, 5, 7].flatMap((size) => [servers(size), servers(size).reverse()])) {
    const n1 = new ServerHarness(Raft, { members });
    const { term } = standsIn(n1, 1, `The members are ${members.join(", ")}. n1 has heard no leader`);
    const needed = Math.floor(members.length / 2);
    const voters = members.filter((id) => id !== "n1");
    for (const [i, from] of voters.entries()) {
      const sent = giveVote(n1, from, term);
      const when = `There are ${members.length} members. n1 has its own vote, and ${i === 0 ? "the vote" : "the votes"} of ${voters.slice(0, i + 1).join(", ")}`;
      if (i + 1 < needed) doesNotLead(sent, when);
      else if (i + 1 === needed) leads(sent, term, when);
      else
        same(
          reportsIn(sent, "BecameLeader"),
          [],
          `${when}, but it already led before the last vote. Further BecameLeader messages to its application`,
        );
    }
  }
});

test("a new leader tells its application first, and then every other member (§5.2)", () => {
  for (const members of [three, five]) {
    const n1 = new ServerHarness(Raft, { members });
    const { sent, term } = n1.lead();
    const when = `n1, one of ${members.length} members, has won the election of term ${term}`;
    const types = sent.map(({ message }) => message.type);
    assertThat(
      types.indexOf("AppendEntries") === -1 || types.indexOf("BecameLeader") < types.indexOf("AppendEntries"),
      `${when}: n1 should first tell its application BecameLeader, but it sends AppendEntries first`,
    );
    const appends = messagesIn(sent, "AppendEntries");
    same(
      [...new Set(appends.map(({ to }) => to))].sort(),
      others(members),
      `${when}. The servers that get AppendEntries at once`,
    );
    for (const { to, message } of appends)
      same(message.term, term, `${when}. The term of its AppendEntries to ${to}`);
  }
});

/** Fails if n1 starts an election, or sends a member no AppendEntries for longer than heartbeatMs. */
function isHeard(n1: ServerHarness, ms: number, step: () => Sent, when: string): void {
  const last = new Map(others(n1.config.members).map((id) => [id, n1.node.nowMs]));
  const { heartbeatMs } = n1.config;
  for (let passed = 0; passed < ms; passed++) {
    const sent = step();
    for (const { to } of messagesIn(sent, "AppendEntries")) last.set(to, n1.node.nowMs);
    const [request] = messagesIn(sent, "RequestVote");
    assertThat(request === undefined, `${when}: a leader starts no election, but n1 sends RequestVote`);
    for (const [id, atMs] of last) {
      const silent = n1.node.nowMs - atMs;
      assertThat(
        silent <= heartbeatMs + gatherMs,
        `${when}. heartbeatMs = ${heartbeatMs}, so n1 should send ${id} an AppendEntries at least every ${heartbeatMs} ms, but it has sent none for ${silent} ms`,
      );
    }
  }
}

test("a leader sends AppendEntries to every other member once each heartbeatMs (§5.2)", () => {
  for (const settings of [{}, { members: five, heartbeatMs: 20 }]) {
    const n1 = new ServerHarness(Raft, settings);
    const { sent, term } = n1.lead();
    isHeard(n1, 1_000, () => n1.node.advance(1), "n1 leads, and no server answers");
    const followers = others(n1.config.members).map((id) => new HonestFollower(id, [], term));
    n1.answers(followers, sent);
    const step = () => {
      const now = n1.node.advance(1);
      return [...now, ...n1.answers(followers, now)];
    };
    isHeard(n1, 1_000, step, "n1 leads, and all other servers answer");
  }
});

test("a server that is the only member elects itself (§5.2)", () => {
  const n1 = new ServerHarness(Raft, { members: ["n1"] });
  n1.node.advance(149);
  same(
    reportsIn(n1.node.sent, "BecameLeader"),
    [],
    "n1 is the only member, and started 149 ms ago. electionMinMs = 150. BecameLeader messages to its application",
  );
  n1.node.advance(2_000);
  leads(n1.node.sent, 1, "n1 is the only member, and started 2,149 ms ago");
  const toOthers = n1.node.sent.filter(({ to }) => /^n\d/.test(to)).map(({ to }) => to);
  same(toOthers, [], "n1 is the only member. The servers to which it has sent messages");
});

test("a server votes for only one candidate in each term (§5.2)", () => {
  const n1 = new ServerHarness(Raft);
  answers(n1, "n10", 1, "yes in term 1", "n1 has not voted yet");
  answers(n1, "n2", 1, "no in term 1", "n1 has voted for n10 in term 1 (invariant 6)");
  answers(n1, "n2", 2, "yes in term 2", "n1 has voted for n10 in term 1, and has not voted in term 2");
  answers(n1, "n10", 2, "no in term 2", "n1 has voted for n2 in term 2 (invariant 6)");
  answers(n1, "n10", 9, "yes in term 9", "n1 has voted for n2 in term 2, and has not voted in term 9");
  answers(n1, "n2", 10, "yes in term 10", "n1 has voted for n10 in term 9, and has not voted in term 10");
  for (const { name, text } of roles) {
    if (name === "follower") continue;
    const server = become(new ServerHarness(Raft), name, 4);
    answers(
      server,
      "n2",
      4,
      "no in term 4",
      `${text(4)}, and it has voted for itself in that term (invariant 6)`,
    );
  }
});

test("a server gives the same answer to a repeated request (§5.1)", () => {
  const n1 = new ServerHarness(Raft);
  answers(n1, "n10", 3, "yes in term 3", "n1 has not voted yet");
  answers(n1, "n10", 3, "yes in term 3", "n1 has voted for n10 in term 3, and gets the same request again");
  answers(n1, "n2", 3, "no in term 3", "n1 has answered yes to n10 in term 3, twice (invariant 6)");
});

/** Fails unless n1 sends heartbeats of this term. */
function stillLeads(n1: ServerHarness, term: number, when: string): void {
  const appends = messagesIn(n1.node.advance(2 * n1.config.heartbeatMs), "AppendEntries");
  assertThat(
    appends.some(({ message }) => message.term === term),
    `${when}: n1 should still lead, but for ${2 * n1.config.heartbeatMs} ms it has sent no AppendEntries of term ${term}`,
  );
}

test("a server refuses a candidate of an earlier term, and names its own term (§5.1)", () => {
  for (const { name, text } of roles) {
    const n1 = become(new ServerHarness(Raft), name, 5);
    for (const term of [4, 1]) answers(n1, "n2", term, "no in term 5", text(5));
    if (name === "candidate") {
      leads(
        giveVote(n1, "n2", 5),
        5,
        `${text(5)}. It was asked for its vote in the terms 4 and 1, and then n2 votes for n1`,
      );
    }
    if (name === "leader") stillLeads(n1, 5, `${text(5)}, and was asked for its vote in the terms 4 and 1`);
  }
  const n1 = new ServerHarness(Raft);
  answers(n1, "n10", 5, "yes in term 5", "n1 has not voted yet");
  answers(n1, "n2", 4, "no in term 5", "n1 has voted for n10 in term 5");
  answers(n1, "n10", 4, "no in term 5", "n1 has voted for n10 in term 5, which says nothing about term 4");
  answers(
    n1,
    "n2",
    5,
    "no in term 5",
    "n1 has voted for n10 in term 5, and was then asked for its vote in term 4 (invariant 6)",
  );
});

test("a server also votes for a candidate that isn't on its list of members (thesis §4.1)", () => {
  const n1 = new ServerHarness(Raft);
  answers(n1, "n30", 2, "yes in term 2", "n1 knows of the members n1, n10 and n2, and has not voted yet");
  answers(n1, "n10", 2, "no in term 2", "n1 has voted for n30 in term 2 (invariant 6)");
});

test("a server sets its election timer anew after a yes, but not after a no (§5.2)", () => {
  for (const seed of [1, 2, 3, 4]) {
    const n1 = new ServerHarness(Raft, {}, seed);
    n1.append({ term: 1 });
    n1.node.advance(n1.config.electionMinMs - 20);
    const since = n1.node.nowMs;
    const when = "n1 has heard no leader for 140 ms, and now votes for n2 in term 2";
    answers(n1, "n2", 2, "yes in term 2", "n1 has not voted yet");
    standsInTime(n1, 3, when, since);
  }
  for (const seed of [1, 2, 3, 4]) {
    for (const term of [4, 3]) {
      const n1 = new ServerHarness(Raft, {}, seed);
      const since = n1.node.nowMs;
      answers(n1, "n10", 4, "yes in term 4", "n1 has not voted yet");
      const when = `n1 has voted for n10 in term 4. n2 asks for n1's vote in term ${term} again and again`;
      standsDespite(n1, 5, when, since, () => answers(n1, "n2", term, "no in term 4", when));
    }
  }
});

/** Otherwise a server that can't win could delay the one that can. */
function keepsItsTimer(Raft: RaftClass): void {
  for (const seed of [1, 2, 3, 4]) {
    const n1 = become(new ServerHarness(Raft, {}, seed), "candidate", 2);
    const since = n1.node.nowMs - gatherMs;
    n1.node.advance(n1.config.electionMinMs - 4 * gatherMs);
    const when = `n1 has been a candidate in term 2 for ${n1.node.nowMs - since} ms when n2 says no in term 5. n1 becomes a follower, but it hasn't heard a leader, so its election timer goes on`;
    giveVote(n1, "n2", 5, false);
    standsIn(n1, 6, when, since);
  }
}

function followsLaterTerms(Raft: RaftClass): void {
  for (const { name, text } of roles) {
    for (const { what, message } of laterWords(10)) {
      const n1 = become(new ServerHarness(Raft), name, 9);
      const when = `${text(9)}. n10 sends ${what} of term 10`;
      const since = n1.node.nowMs;
      const sent = [...n1.hear("n10", message)];
      const yes = messagesIn(sent, "RequestVoteReply", "n10").map((it) =>
        it.message.voteGranted ? "yes" : "no",
      );
      if (message.type === "RequestVote")
        same(
          yes,
          ["yes"],
          `${when}, and names entry ${message.lastLogIndex} of term ${message.lastLogTerm} as its last one. n1's log is empty. n1's answer`,
        );
      const late = name === "candidate" ? [...giveVote(n1, "n10", 9), ...giveVote(n1, "n2", 9)] : [];
      doesNotLead(late, `${when}. After that, votes for n1 in term 9 arrive`);
      isInTerm(n1, 10, when);
      doesNotLead(sent, when);
      const then = `${when}. Then n2 asks for a vote in term 9, which n1 refuses, and no other message arrives`;
      const standing = standsIn(n1, 11, then, since);
      // A leader had no election timer, and the other roles have just heard a leader or given a vote.
      if (name === "leader" || message.type === "RequestVote" || message.type === "AppendEntries") {
        assertThat(
          standing.afterMs >= n1.config.electionMinMs,
          `${when}. n1 should wait at least electionMinMs = 150 ms before its next election, but it started one after ${standing.afterMs} ms`,
        );
      }
      const votes = giveVote(n1, "n10", 11);
      leads(votes, 11, `${when}. n1 then becomes a candidate in term 11, and n10 votes for n1`);
      const heard = messagesIn(votes, "AppendEntries", "n2").length;
      assertThat(
        heard > 0,
        `${when}. n1 then wins the election of term 11: it should send n2 an AppendEntries at once, but it sent none within 10 ms`,
      );
    }
  }
}

test("a server that hears of a later term becomes a follower in that term (§5.1)", () => {
  followsLaterTerms(Raft);
  keepsItsTimer(Raft);
});

test("a server keeps its vote until the term is over (§5.2)", () => {
  const voted = (): ServerHarness => {
    const n1 = new ServerHarness(Raft);
    answers(n1, "n10", 4, "yes in term 4", "n1 has not voted yet");
    return n1;
  };
  const follower = voted();
  follower.append({ term: 4 });
  answers(
    follower,
    "n2",
    4,
    "no in term 4",
    "n1 has voted for n10 in term 4, and then got a heartbeat from n10 (invariant 6)",
  );
  const third = voted();
  third.append({ term: 4 }, "n2");
  answers(
    third,
    "n20",
    4,
    "no in term 4",
    "n1 has voted for n10 in term 4, and then got a heartbeat from n2, which won (invariant 6)",
  );
  for (const from of ["n10", "n2"]) {
    const candidate = become(new ServerHarness(Raft), "candidate", 4);
    candidate.append({ term: 4 });
    const when =
      "n1 was a candidate in term 4 and voted for itself, and then got a heartbeat from n10, which won (invariant 6)";
    answers(candidate, from, 4, "no in term 4", when);
    const refused = become(new ServerHarness(Raft), "candidate", 4);
    giveVote(refused, from, 4, false);
    const then = `n1 is a candidate in term 4 and has voted for itself, and ${from} has said no to n1 (invariant 6)`;
    answers(refused, from, 4, "no in term 4", then);
  }
  const leader = become(new ServerHarness(Raft), "leader", 4);
  leader.hear("n10", { type: "AppendEntriesReply", term: 4, success: true, matchIndex: 0, hintIndex: 0 });
  answers(leader, "n2", 4, "no in term 4", "n1 leads term 4, and has voted for itself (invariant 6)");
  stillLeads(leader, 4, "n1 leads term 4, and n2 has asked for its vote in that term");
});

test("a candidate follows the leader of its own term, but not the leader of an earlier term (§5.2)", () => {
  const n1 = become(new ServerHarness(Raft), "candidate", 4);
  const when = "n1 is a candidate in term 4, and gets a heartbeat from n10, which has won this election";
  const since = n1.node.nowMs;
  const [reply] = messagesIn(n1.append({ term: 4 }), "AppendEntriesReply", "n10");
  same(
    reply && { term: reply.message.term, success: reply.message.success },
    { term: 4, success: true },
    `${when}. n1's answer`,
  );
  doesNotLead(giveVote(n1, "n2", 4), `${when}. After that, n2's vote for n1 arrives`);
  standsInTime(n1, 5, `${when}, and then hears nothing`, since);
  const other = become(new ServerHarness(Raft), "candidate", 4);
  other.append({ term: 3 });
  leads(
    giveVote(other, "n2", 4),
    4,
    "n1 is a candidate in term 4. It gets a heartbeat of term 3, and then n2 votes for n1",
  );
});

test("a server refuses the leader of an earlier term, and doesn't wait for it (§5.1)", () => {
  for (const { name, text } of roles) {
    const n1 = become(new ServerHarness(Raft), name, 5);
    const since = n1.node.nowMs;
    const when = `${text(5)}. n2, which led term 4, still sends heartbeats`;
    const replies: Sent[number][] = [];
    for (let i = 0; i < 5; i++) {
      replies.push(...messagesIn(n1.append({ term: 4 }, "n2"), "AppendEntriesReply", "n2"));
      n1.node.advance(10);
    }
    const said = replies.flatMap(({ message }) =>
      message.type === "AppendEntriesReply"
        ? [`${message.success ? "success" : "a refusal"} in term ${message.term}`]
        : [],
    );
    same(said, Array(5).fill("a refusal in term 5"), `${when}. n1's answers to five of these`);
    if (name === "leader") stillLeads(n1, 5, when);
    else standsDespite(n1, 6, when, since, () => n1.append({ term: 4 }, "n2"));
  }
});

const silent = "n1 has heard no leader";

test("a candidate counts the vote of each member once (§5.2)", () => {
  const n1 = new ServerHarness(Raft, { members: five });
  const { term } = standsIn(n1, 1, silent);
  for (const times of ["once", "twice", "three times"]) {
    doesNotLead(
      giveVote(n1, "n10", term),
      `There are five members. n10 has voted for n1, and its reply arrived ${times}`,
    );
  }
  for (const from of ["n3", "n30", "n1"]) {
    doesNotLead(
      giveVote(n1, from, term),
      `There are five members. n10 has voted for n1, and a yes from ${from} arrives, which ${from === "n1" ? "is n1 itself" : "isn't a member"}`,
    );
  }
  doesNotLead(
    giveVote(n1, "n2", term, false),
    "There are five members. n10 has said yes to n1, and n2 says no",
  );
  leads(giveVote(n1, "n20", term), term, "There are five members, and n1, n10 and n20 have voted for n1");
});

test("a candidate counts a vote only in the election for which it was asked (§5.1)", () => {
  const n1 = new ServerHarness(Raft, { members: five });
  standsIn(n1, 1, silent);
  doesNotLead(giveVote(n1, "n10", 1), "There are five members, and n10 has voted for n1 in term 1");
  standsIn(n1, 2, "n1 has two of five votes in term 1, and no other server answers");
  const when = "There are five members. n10 voted for n1 in term 1, and in term 2";
  doesNotLead(giveVote(n1, "n2", 2), `${when} only n2 has voted for n1`);
  doesNotLead(
    giveVote(n1, "n20", 1),
    `${when} only n2 has voted for n1. Now n20's yes of term 1 arrives late`,
  );
  leads(giveVote(n1, "n20", 2), 2, `${when} n2 and n20 have voted for n1`);
  const follower = become(new ServerHarness(Raft), "candidate", 4);
  answers(follower, "n10", 6, "yes in term 6", "n1 was a candidate in term 4");
  const late = [...giveVote(follower, "n2", 4), ...giveVote(follower, "n10", 4)];
  doesNotLead(
    late,
    "n1 was a candidate in term 4, and has voted for n10 in term 6. Now votes for n1 in term 4 arrive",
  );
  doesNotLead(
    giveVote(follower, "n2", 6),
    "n1 has voted for n10 in term 6, and gets a yes for which it did not ask",
  );
});

test("a server that knows of no members starts no election (thesis §4.4)", () => {
  const n1 = new ServerHarness(Raft, { members: [] });
  const when = "n1 was started with an empty list of members, so it waits to be added";
  const standing = awaitStanding(n1, 0) ?? awaitStanding(n1, 0);
  assertThat(standing === undefined, `${when}. n1 should not start an election, but it sends RequestVote`);
  doesNotLead(n1.node.sent, when);
  answers(n1, "n10", 1, "yes in term 1", `${when}, and has voted for no server yet`);
});

// Stories.

test("a leader that all other servers hear stays the leader (§5.2)", () => {
  runScenario(scenarios.initialElection, work);
  runScenario(scenarios.reElection, work);
});

test("a majority elects a leader, even if it can't reach the other servers (§5.2)", () => {
  runScenario(scenarios.manyElections, work);
});

test("on an unreliable network, no term has two leaders, and in the end one server leads", async () => {
  await fuzz(scenarios.elections, work, { minCompleted: 1 });
});
