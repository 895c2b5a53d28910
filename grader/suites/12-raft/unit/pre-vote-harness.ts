import type { NodeId } from "#lib/sim";
import type { PreVote, RaftConfig } from "#protocol/12-raft";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { giveVote, leads } from "./election-harness.ts";
import { HonestFollower } from "./honest-follower.ts";
import { gatherMs, messagesIn, type RaftClass, type Sent, ServerHarness } from "./server-harness.ts";

/** n1 with preVote = true. */
export function undisturbed(Raft: RaftClass, settings: Partial<RaftConfig> = {}, seed = 1): ServerHarness {
  return new ServerHarness(Raft, { ...settings, preVote: true }, seed);
}

const others = ({ config }: ServerHarness) => config.members.filter((id) => id !== "n1").sort();

/** Fails if n1 sends RequestVote in a later term than `above`. In an older term it may repeat its requests. */
export function doesNotStand(sent: Sent, when: string, above = 0): void {
  const [request] = messagesIn(sent, "RequestVote").filter(({ message }) => message.term > above);
  assertThat(
    request === undefined,
    `${when}: n1 should not start an election, but it sends ${request?.to} RequestVote of term ${request?.message.term}`,
  );
}

/** Fails unless n1, after an election timeout, sends PreVote of this term to every other member, and starts no election yet. */
export function asksAbout(n1: ServerHarness, term: number, when: string, since = n1.node.nowMs): PreVote {
  const { node, config } = n1;
  const sent: Sent[number][] = [];
  const asked = () => messagesIn(sent, "PreVote");
  while (asked().length === 0 && node.nowMs < since + config.electionMaxMs + gatherMs) {
    sent.push(...node.advance(1));
    doesNotStand(sent, `${when}. No server has said yes to term ${term} yet`);
  }
  const [first] = asked();
  assertThat(
    first !== undefined,
    `${when}. n1 should send PreVote of term ${term} after ${config.electionMaxMs} ms at the latest, but it sent none in ${node.nowMs - since} ms`,
  );
  const afterMs = node.nowMs - since;
  assertThat(
    afterMs >= config.electionMinMs,
    `${when}. n1 should wait at least electionMinMs = ${config.electionMinMs} ms, but it sent PreVote after ${afterMs} ms`,
  );
  sent.push(...node.advance(gatherMs));
  return question(n1, sent, term, when);
}

/** No server has answered. Fails unless n1 asks again after the next election timeout. It may repeat its requests earlier (§5.1). */
export function asksAgainAbout(n1: ServerHarness, term: number, when: string): PreVote {
  const { electionMaxMs } = n1.config;
  const sent = n1.node.advance(electionMaxMs + gatherMs);
  const count = messagesIn(sent, "PreVote").length;
  assertThat(
    count > 0,
    `${when}. n1 should send PreVote of term ${term} after ${electionMaxMs} ms at the latest, but it sends none`,
  );
  return question(n1, sent, term, when);
}

/** The PreVote that n1 sent. Fails unless it is of this term, and went to every other member. */
function question(n1: ServerHarness, sent: Sent, term: number, when: string): PreVote {
  doesNotStand(sent, `${when}. No server has said yes to term ${term} yet`);
  const asked = messagesIn(sent, "PreVote");
  const terms = [...new Set(asked.map(({ message }) => message.term))];
  assertEqual(terms, [term], `${when}. The term of its PreVote`);
  assertEqual(
    [...new Set(asked.map(({ to }) => to))].sort(),
    others(n1),
    `${when}. The servers to which n1 sends PreVote`,
  );
  return (asked[0] as (typeof asked)[number]).message;
}

/** A server answers n1's PreVote. */
export function promise(n1: ServerHarness, from: NodeId, term: number, voteGranted = true): Sent {
  return n1.hear(from, { type: "PreVoteReply", term, voteGranted });
}

/** Fails unless n1 becomes a candidate in this term, and sends RequestVote to every other member. */
export function stands(n1: ServerHarness, sent: Sent, term: number, when: string): void {
  const requests = messagesIn(sent, "RequestVote").filter(({ message }) => message.term >= term);
  assertThat(
    requests.length > 0,
    `${when}: n1 should become a candidate in term ${term}, but it sends no RequestVote`,
  );
  const terms = [...new Set(requests.map(({ message }) => message.term))];
  assertEqual(terms, [term], `${when}, so it becomes a candidate. The term of its RequestVote`);
  assertEqual(
    [...new Set(requests.map(({ to }) => to))].sort(),
    others(n1),
    `${when}, so it becomes a candidate. The servers that it asks for a vote`,
  );
}

/** A server sends n1 PreVote; its log is empty unless told. Gives n1's answer: "yes to term 3" or "no in term 2". */
function wouldVote(
  n1: ServerHarness,
  from: NodeId,
  term: number,
  log = { lastLogIndex: 0, lastLogTerm: 0 },
): string {
  const replies = messagesIn(n1.hear(from, { type: "PreVote", term, ...log }), "PreVoteReply", from);
  const [reply] = replies;
  assertThat(
    reply !== undefined && replies.length === 1,
    `${from} sends n1 PreVote of term ${term}: n1 should send one PreVoteReply, but it sent ${replies.length}`,
  );
  const { voteGranted, term: said } = reply.message;
  return voteGranted ? `yes to term ${said}` : `no in term ${said}`;
}

export function says(
  n1: ServerHarness,
  from: NodeId,
  term: number,
  expected: string,
  when: string,
  log?: { readonly lastLogIndex: number; readonly lastLogTerm: number },
): void {
  const got = wouldVote(n1, from, term, log);
  assertThat(
    got === expected,
    `${when}. ${from} sends n1 PreVote of term ${term}: n1 should answer ${expected}, but it answers ${got}`,
  );
}

/** Fails unless n1 is in this term: its no to an older term names it. */
export function hasTerm(n1: ServerHarness, term: number, when: string): void {
  says(n1, "n2", 0, `no in term ${term}`, when);
}

/** Makes n1 a candidate in this term, which is not the first one. Half of the other members have said yes to its PreVote. */
export function candidate(n1: ServerHarness, term: number): ServerHarness {
  n1.append({ term: term - 1 });
  const when = `n1 has heard a heartbeat of term ${term - 1}, and then nothing`;
  asksAbout(n1, term, when, n1.node.nowMs - gatherMs);
  const yes = others(n1).slice(0, Math.floor(n1.config.members.length / 2));
  stands(
    n1,
    [...yes.flatMap((id) => promise(n1, id, term))],
    term,
    `${when}. It sends PreVote, and a majority says yes`,
  );
  return n1;
}

/** Makes n1 the leader of this term. */
export function leader(n1: ServerHarness, term: number): ServerHarness {
  candidate(n1, term);
  const yes = others(n1).slice(0, Math.floor(n1.config.members.length / 2));
  leads(
    [...yes.flatMap((id) => giveVote(n1, id, term))],
    term,
    `n1 is a candidate in term ${term}, and a majority votes for it`,
  );
  return n1;
}

/** Whether n1 still sends AppendEntries. n10 answers meanwhile, because a leader without answers steps down. */
export function isLeading(n1: ServerHarness, followers = [new HonestFollower("n10")]): boolean {
  const sent = n1.serve(followers, 2 * n1.config.heartbeatMs, n1.node.sent);
  return messagesIn(sent, "AppendEntries").length > 0;
}
