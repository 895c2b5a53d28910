import type { NodeId } from "#lib/sim";
import type { RaftMessage, RequestVote, RequestVoteReply } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { gatherMs, messagesIn, reportsIn, type Sent, type ServerHarness } from "./server-harness.ts";

/** An election that n1 starts: how long after the moment from which it is measured, and which servers n1 asks. */
export interface Standing {
  readonly term: number;
  readonly afterMs: number;
  readonly asked: readonly { readonly to: NodeId; readonly message: RequestVote }[];
}

/**
 * Waits until n1 starts an election in a later term than `above`. A repeated request in the same term is no new election.
 * Undefined if n1 starts none within the longest election timeout after `since`.
 */
export function awaitStanding(n1: ServerHarness, above: number, since = n1.node.nowMs): Standing | undefined {
  const { node, config } = n1;
  while (node.nowMs < since + config.electionMaxMs + gatherMs) {
    const asked = requestsIn(node.advance(1), above);
    const [first] = asked;
    if (!first) continue;
    const afterMs = node.nowMs - since;
    const { term } = first.message;
    asked.push(...requestsIn(node.advance(gatherMs), above));
    return { term, afterMs, asked: asked.filter(({ message }) => message.term === term) };
  }
  return undefined;
}

function requestsIn(sent: Sent, above: number): Standing["asked"][number][] {
  return messagesIn(sent, "RequestVote").filter(({ message }) => message.term > above);
}

/** Fails unless n1 becomes a candidate in `term`, at the latest when the longest election timeout after `since` is over. */
export function standsIn(n1: ServerHarness, term: number, when: string, since = n1.node.nowMs): Standing {
  const before = n1.node.sent.length;
  const standing = awaitStanding(n1, term - 1, since);
  doesNotLead(n1.node.sent.slice(before), `${when}. No server has voted for n1 in term ${term}`);
  const { electionMaxMs } = n1.config;
  assertThat(
    standing !== undefined,
    `${when}. n1 should send RequestVote of term ${term} after ${electionMaxMs} ms at the latest, but it sent none in ${n1.node.nowMs - since} ms`,
  );
  assertThat(
    standing.term === term,
    `${when}. n1 should become a candidate in the next term, which is ${term}, but it sent RequestVote of term ${standing.term}`,
  );
  return standing;
}

/** The same, and not before the shortest election timeout after `since` is over. */
export function standsInTime(n1: ServerHarness, term: number, when: string, since = n1.node.nowMs): Standing {
  const standing = standsIn(n1, term, when, since);
  const { electionMinMs } = n1.config;
  assertThat(
    standing.afterMs >= electionMinMs,
    `${when}. n1 should wait at least electionMinMs = ${electionMinMs} ms, but it became a candidate after ${standing.afterMs} ms`,
  );
  return standing;
}

/** A server asks for n1's vote; its log is empty unless told. Gives the answer. */
export function askVote(
  n1: ServerHarness,
  from: NodeId,
  term: number,
  log = { lastLogIndex: 0, lastLogTerm: 0 },
): RequestVoteReply {
  const replies = messagesIn(n1.hear(from, { type: "RequestVote", term, ...log }), "RequestVoteReply", from);
  const [reply] = replies;
  assertThat(
    reply !== undefined && replies.length === 1,
    `${from} sends n1 RequestVote of term ${term}: n1 should send one RequestVoteReply, but it sent ${replies.length}`,
  );
  return reply.message;
}

/** "yes in term 3". */
export function voteText({ voteGranted, term }: RequestVoteReply): string {
  return `${voteGranted ? "yes" : "no"} in term ${term}`;
}

/** Fails unless n1 answers a request for its vote like this. */
export function answers(
  n1: ServerHarness,
  from: NodeId,
  term: number,
  expected: string,
  when: string,
  log = { lastLogIndex: 0, lastLogTerm: 0 },
): void {
  const got = voteText(askVote(n1, from, term, log));
  assertThat(
    got === expected,
    `${when}. ${from} asks n1 for its vote in term ${term}: n1 should answer ${expected}, but it answers ${got}`,
  );
}

/** Fails unless n1 is in this term: it names its term to a server that is behind. */
export function isInTerm(n1: ServerHarness, term: number, when: string): void {
  answers(n1, "n2", term - 1, `no in term ${term}`, when);
}

/** A server answers n1's request for its vote. */
export function giveVote(n1: ServerHarness, from: NodeId, term: number, voteGranted = true): Sent {
  return n1.hear(from, { type: "RequestVoteReply", term, voteGranted });
}

/** Fails if n1 has sent what only a leader sends. */
export function doesNotLead(sent: Sent, when: string): void {
  const [told] = reportsIn(sent, "BecameLeader");
  assertThat(
    told === undefined,
    `${when}: n1 should not lead, but it tells its application BecameLeader of term ${told?.term} (invariant 1)`,
  );
  const [append] = messagesIn(sent, "AppendEntries");
  assertThat(
    append === undefined,
    `${when}: n1 should not lead, but it sends AppendEntries of term ${append?.message.term} to ${append?.to} (invariant 1)`,
  );
}

/** Fails unless n1 has just become the leader of this term. */
export function leads(sent: Sent, term: number, when: string): void {
  const told = reportsIn(sent, "BecameLeader").map((it) => it.term);
  assertThat(
    told.length === 1 && told[0] === term,
    `${when}: n1 should tell its application BecameLeader of term ${term}, once, but it tells it ${told.length === 0 ? "nothing" : `BecameLeader of term ${told.join(" and of term ")}`}`,
  );
}

/** n1 as a follower, a candidate or the leader of a term, in a cluster of three servers. */
export const roles: readonly {
  readonly text: (term: number) => string;
  readonly name: "follower" | "candidate" | "leader";
}[] = [
  { name: "follower", text: (term) => `n1 follows n10, the leader of term ${term}` },
  { name: "candidate", text: (term) => `n1 is a candidate in term ${term}` },
  { name: "leader", text: (term) => `n1 leads term ${term}` },
];

/** Brings n1 into this role. The term is at least 2. */
export function become(
  n1: ServerHarness,
  role: "follower" | "candidate" | "leader",
  term: number,
): ServerHarness {
  n1.append({ term: role === "follower" ? term : term - 1 });
  if (role === "follower") return n1;
  standsIn(n1, term, `n1 has heard a heartbeat of term ${term - 1}, and then nothing`);
  if (role === "leader")
    leads(giveVote(n1, "n10", term), term, `n1 is a candidate and has two of three votes in term ${term}`);
  return n1;
}

/** What n10 may send n1 in a term that n1 doesn't know yet. */
export const laterWords = (
  term: number,
): readonly { readonly what: string; readonly message: RaftMessage }[] => {
  const prev = { prevLogIndex: 0, prevLogTerm: 0 };
  const none = { success: false, matchIndex: 0, hintIndex: 0 };
  return [
    { what: "a RequestVote", message: { type: "RequestVote", term, lastLogIndex: 9, lastLogTerm: term - 1 } },
    { what: "a RequestVoteReply", message: { type: "RequestVoteReply", term, voteGranted: false } },
    {
      what: "a heartbeat",
      message: { type: "AppendEntries", term, ...prev, entries: [], leaderCommit: 0 },
    },
    { what: "an AppendEntriesReply", message: { type: "AppendEntriesReply", term, ...none } },
  ];
};

/** Fails unless n1 starts an election in time, in this term or a later one, although another server sends it a message every 20 ms. */
export function standsDespite(
  n1: ServerHarness,
  term: number,
  when: string,
  since: number,
  say: () => unknown,
): void {
  const before = n1.node.sent.length;
  const isStanding = () =>
    messagesIn(n1.node.sent.slice(before), "RequestVote").some(({ message }) => message.term >= term);
  while (!isStanding() && n1.node.nowMs < since + n1.config.electionMaxMs) {
    say();
    n1.node.advance(10);
  }
  assertThat(
    isStanding(),
    `${when}. These messages should not delay n1's election: n1 should send RequestVote at most ${n1.config.electionMaxMs} ms after it last set its election timer, but it has sent none for ${n1.node.nowMs - since} ms`,
  );
}
