import type { Exercise } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import {
  answers,
  awaitStanding,
  doesNotLead,
  giveVote,
  leads,
  type Standing,
  standsIn,
  standsInTime,
} from "./election-harness.ts";
import { HonestFollower } from "./honest-follower.ts";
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
} from "./server-harness.ts";

const others = (members: readonly string[]) => members.filter((id) => id !== "n1").sort();

const asked = ({ asked: requests }: Standing) => [...new Set(requests.map(({ to }) => to))].sort();

/** The members, the votes, and whether these are a quorum. */
export function knowsAQuorum(isQuorum: Exercise["isQuorum"]): void {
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
}

export function knowsUpToDate(isUpToDate: Exercise["isUpToDate"]): void {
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
}

export function startsAsFollower(Raft: RaftClass): void {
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
}

export function standsAlone(Raft: RaftClass): void {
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
}

export function waitsForALeader(Raft: RaftClass): void {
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
}

export function standsAgain(Raft: RaftClass): void {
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
}

export function winsWithAMajority(Raft: RaftClass): void {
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
}

export function leadsItself(Raft: RaftClass): void {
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
}

export function tellsItsApplicationFirst(Raft: RaftClass): void {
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
}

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

export function keepsSpeaking(Raft: RaftClass): void {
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
}

export function staysOutside(Raft: RaftClass): void {
  const n1 = new ServerHarness(Raft, { members: [] });
  const when = "n1 was started with an empty list of members, so it waits to be added";
  const standing = awaitStanding(n1, 0) ?? awaitStanding(n1, 0);
  assertThat(standing === undefined, `${when}. n1 should not start an election, but it sends RequestVote`);
  doesNotLead(n1.node.sent, when);
  answers(n1, "n10", 1, "yes in term 1", `${when}, and has voted for no server yet`);
}
