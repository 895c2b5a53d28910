import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import {
  answers,
  become,
  doesNotLead,
  giveVote,
  isInTerm,
  laterWords,
  leads,
  roles,
  standsDespite,
  standsIn,
  standsInTime,
} from "./election-harness.ts";
import { five, messagesIn, type RaftClass, type Sent, ServerHarness } from "./server-harness.ts";

const silent = "n1 has heard no leader";

export function votesOnce(Raft: RaftClass): void {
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
}

export function saysYesAgain(Raft: RaftClass): void {
  const n1 = new ServerHarness(Raft);
  answers(n1, "n10", 3, "yes in term 3", "n1 has not voted yet");
  answers(n1, "n10", 3, "yes in term 3", "n1 has voted for n10 in term 3, and gets the same request again");
  answers(n1, "n2", 3, "no in term 3", "n1 has answered yes to n10 in term 3, twice (invariant 6)");
}

export function refusesOldTerms(Raft: RaftClass): void {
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
}

/** Fails unless n1 sends heartbeats of this term. */
function stillLeads(n1: ServerHarness, term: number, when: string): void {
  const appends = messagesIn(n1.node.advance(2 * n1.config.heartbeatMs), "AppendEntries");
  assertThat(
    appends.some(({ message }) => message.term === term),
    `${when}: n1 should still lead, but for ${2 * n1.config.heartbeatMs} ms it has sent no AppendEntries of term ${term}`,
  );
}

export function knowsNoStrangers(Raft: RaftClass): void {
  const n1 = new ServerHarness(Raft);
  answers(n1, "n30", 2, "yes in term 2", "n1 knows of the members n1, n10 and n2, and has not voted yet");
  answers(n1, "n10", 2, "no in term 2", "n1 has voted for n30 in term 2 (invariant 6)");
}

export function followsLaterTerms(Raft: RaftClass): void {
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

export function keepsItsVote(Raft: RaftClass): void {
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
}

export function candidateFollows(Raft: RaftClass): void {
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
}

export function refusesOldLeaders(Raft: RaftClass): void {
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
}

export function putsOffForItsVote(Raft: RaftClass): void {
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
}

export function countsEachOnce(Raft: RaftClass): void {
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
}

export function countsThisElection(Raft: RaftClass): void {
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
}
