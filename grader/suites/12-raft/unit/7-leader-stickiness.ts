import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { askVote, giveVote, laterWords, voteText } from "./election-harness.ts";
import {
  asksAbout,
  candidate,
  doesNotStand,
  hasTerm,
  isLeading,
  leader,
  promise,
  says,
  undisturbed,
} from "./pre-vote-harness.ts";
import { gatherMs, logOf, messagesIn, type RaftClass, reportsIn, ServerHarness } from "./server-harness.ts";
import { snapshotOf } from "./snapshot-harness.ts";

const long = { lastLogIndex: 9, lastLogTerm: 3 };

/** n10, the leader of a term, sends n1 a snapshot of two entries. */
function installs(n1: ServerHarness, term: number): void {
  n1.hear("n10", { type: "InstallSnapshot", term, snapshot: snapshotOf(logOf(1, 3), 2) });
}

/** While a leader sends a snapshot, n1 may get no other message from it. */
export function hearsASnapshot(Raft: RaftClass): void {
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
}

/** The yes arrives after a heartbeat, and so late that n1 has already forgotten the leader. */
export function hearsALateYes(Raft: RaftClass): void {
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

/** n1's answer to a RequestVote of n2, whose log is longer, in term 9. */
function votes(n1: ServerHarness): string {
  const replies = messagesIn(n1.hear("n2", { type: "RequestVote", term: 9, ...long }), "RequestVoteReply");
  return replies.map(({ message }) => voteText(message)).join(", ") || "nothing";
}

/** With preVote = false, n1 behaves as it did before this part. */
export function nothingUnlessWanted(Raft: RaftClass): void {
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
}

/** n1 has sent PreVote, and then the last vote for its old election arrives. */
export function leadsThoughItHasAsked(Raft: RaftClass): void {
  const n1 = candidate(undisturbed(Raft), 4);
  n1.node.advance(n1.config.electionMaxMs + gatherMs);
  // A design may give up the old election when it sends PreVote.
  if (reportsIn(giveVote(n1, "n10", 4), "BecameLeader").length === 0) return;
  const when =
    "n1 was a candidate in term 4, and sent PreVote of term 5. Then n10's vote of term 4 arrived, so n1 leads term 4. Now n10 and n2 say yes to term 5";
  doesNotStand([...promise(n1, "n10", 5), ...promise(n1, "n2", 5)], when, 4);
  hasTerm(n1, 4, when);
}

/** n1 has heard a leader, and then of a later term, which has no leader yet. */
export function forgetsAnOldLeader(Raft: RaftClass): void {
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
export function hearsWhomItRefuses(Raft: RaftClass): void {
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

/** Fails if n1 answers a RequestVote of a later term. */
function ignores(n1: ServerHarness, term: number, when: string): void {
  const request = { type: "RequestVote", term, lastLogIndex: 9, lastLogTerm: term - 1 } as const;
  const [reply] = messagesIn(n1.hear("n2", request), "RequestVoteReply");
  assertThat(
    reply === undefined,
    `${when}. n2 sends RequestVote of term ${term}: n1 should not answer, but it answers ${reply && voteText(reply.message)}`,
  );
}

export function needsNoOther(Raft: RaftClass): void {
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

export function hearsNoVoteRequest(Raft: RaftClass): void {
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
}
