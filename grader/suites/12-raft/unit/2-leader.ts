import type { Entry } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import { HonestFollower } from "./honest-follower.ts";
import {
  answer,
  brings,
  countText,
  figure7,
  Leader,
  refusesToAppend,
  replyText,
  sameLog,
  slow,
} from "./replication-harness.ts";
import {
  command,
  five,
  hollow,
  logOf,
  messagesIn,
  type RaftClass,
  type Sent,
  ServerHarness,
  servers,
  three,
  wordOf,
} from "./server-harness.ts";

export function sendsAtOnce(Raft: RaftClass): void {
  for (const { members, had } of [
    { members: three, had: logOf() },
    { members: five, had: logOf(1, 1, 2) },
  ]) {
    const leader = Leader.of(Raft, had, { ...slow, members });
    // All followers answer before the next command, because a design may wait for the answer before it sends more.
    const followers = leader.others.map((id) => new HonestFollower(id, had));
    const sent: Sent[number][] = [...leader.n1.serve(followers, 0, leader.first)];
    for (const value of [...hollow, "x", "x"]) {
      const text = wordOf(value);
      const { index, sent: now } = leader.propose(value);
      sent.push(...now, ...leader.n1.serve(followers, 0, now));
      const { log, n1, term } = { log: leader.n1.log(), ...leader };
      same(
        log[index - 1],
        command(term, value),
        `${leader.text}. Its application proposed ${text}. Entry ${index} of n1's log`,
      );
      same(
        log.length,
        index,
        `${leader.text}. Its application proposed ${text}. The index of the last entry in n1's log`,
      );
      same(n1.node.bufferedDisk.first, 1, "The index of the first entry on n1's disk");
      for (const to of leader.others) {
        assertThat(
          brings(now, to, index),
          `${leader.text}. Its application proposed ${text}, which is now entry ${index}: n1 should send ${to} an AppendEntries with this entry within 10 ms, but it sent ${textOf(now, to)}`,
        );
      }
    }
    leader.saysTheTruth(sent);
  }
}

function textOf(sent: Sent, to: string): string {
  const appends = messagesIn(sent, "AppendEntries", to).map(
    ({ message }) =>
      `one with prevLogIndex = ${message.prevLogIndex} and ${countText(message.entries.length)}`,
  );
  return appends.join(", then ") || "none";
}

export function supposesTheBest(Raft: RaftClass): void {
  const leader = Leader.of(Raft, logOf(1, 1, 2, 2), slow);
  leader.beganAtItsEnd();
}

/** The entries in each AppendEntries are those of n1's log, wherever the message begins. */
export function fitsTogether(Raft: RaftClass): void {
  for (const terms of [
    [1, 1, 2, 3, 3],
    [1, 2, 3, 4],
  ]) {
    const leader = Leader.of(Raft, logOf(...terms));
    const enoughMs = 8 * leader.n1.config.heartbeatMs;
    const followers = [new HonestFollower("n10"), new HonestFollower("n2", logOf(1, 1, 1, 1))];
    const sent = [...leader.first, ...leader.n1.serve(followers, enoughMs, leader.first)];
    for (const text of ["x", "y"]) {
      const { sent: now } = leader.propose(text);
      sent.push(...now, ...leader.n1.serve(followers, enoughMs, now));
    }
    leader.saysTheTruth(sent);
    for (const follower of followers)
      leader.isLike(follower, `${leader.text}. Its application proposed x and y`);
  }
}

export function goesBackAtOnce(Raft: RaftClass): void {
  const leader = Leader.of(Raft, logOf(1, 1, 1, 2, 2, 2), slow);
  const n10 = new HonestFollower("n10", logOf(1));
  leader.n1.serve([n10], 0, leader.first);
  const tried = n10.refused.join(", ") || "none";
  leader.isLike(
    n10,
    `${leader.text}. n10 had only entry 1, and refused prevLogIndex = ${tried}. It has answered all messages from n1, and the next heartbeat isn't due yet`,
  );
}

/** n10 doesn't answer for forty heartbeats: from the start, or after n1 has learned its log. In the second case n1 has more to send each time. */
export function triesForEver(Raft: RaftClass): void {
  for (const isNew of [true, false]) {
    const leader = Leader.of(Raft, logOf(1));
    const n2 = new HonestFollower("n2", logOf(1));
    const n10 = new HonestFollower("n10", isNew ? [] : logOf(1));
    leader.n1.serve(isNew ? [n2] : [n10, n2], 0, leader.first);
    leader.n1.serve([n2], 0, leader.propose("x").sent);
    const when = `${leader.text}. n10 ${isNew ? "has not answered" : "answered at first, and then no more,"}`;
    for (let beat = 1; beat <= 40; beat++) {
      const now = leader.n1.serve([n2], leader.n1.config.heartbeatMs);
      assertThat(
        messagesIn(now, "AppendEntries", "n10").length > 0,
        `${when} for ${beat} heartbeats: n1 should go on sending it AppendEntries, but it has stopped`,
      );
      if (!isNew) leader.n1.serve([n2], 0, leader.propose(`x${beat}`).sent);
    }
    leader.n1.serve([n10, n2], 2 * leader.n1.config.heartbeatMs);
    leader.isLike(n10, `${when} for 40 heartbeats. Then it answered again, for two heartbeats`);
  }
}

export function bringsWhatWasLost(Raft: RaftClass): void {
  const leader = Leader.of(Raft);
  const followers = [new HonestFollower("n10"), new HonestFollower("n2")];
  leader.n1.serve(followers, 0, leader.first);
  const { index } = leader.propose("x");
  leader.n1.serve(followers, leader.n1.config.heartbeatMs + 10);
  for (const follower of followers) {
    leader.isLike(
      follower,
      `${leader.text}. Its application proposed x (entry ${index}), and all AppendEntries with x were lost. Then both followers have answered the next heartbeat`,
    );
  }
}

export function mendsLogs(Raft: RaftClass): void {
  const names = Object.keys(figure7.followers) as (keyof typeof figure7.followers)[];
  const members = servers(1 + names.length);
  const n1 = new ServerHarness(Raft, { ...slow, members }).withLog(logOf(...figure7.leader));
  // n1 refuses this candidate of term 7, so the next term is 8.
  n1.hear("n21", { type: "RequestVote", term: 7, lastLogIndex: 0, lastLogTerm: 0 });
  const leader = new Leader(n1);
  const followers = names.map(
    (name, i) => new HonestFollower(members[i + 1] as string, logOf(...figure7.followers[name])),
  );
  n1.serve(followers, 0, leader.first);
  const { index, sent } = leader.propose("x");
  n1.serve(followers, 0, sent);
  const log: Entry[] = logOf(...figure7.leader);
  sameLog(
    n1.log().slice(0, 10),
    log,
    "n1 leads. The first ten entries of its log, which should not change (invariant 2)",
  );
  for (const [i, follower] of followers.entries()) {
    leader.isLike(
      follower,
      `${leader.text}. ${follower.id} had the log of follower (${names[i]}) in Figure 7, and x was proposed (entry ${index}). ${follower.id} has answered all messages from n1, and the next heartbeat isn't due yet`,
    );
  }
}

export function refuses(Raft: RaftClass): void {
  const n1 = new ServerHarness(Raft);
  refusesToAppend(n1, "n1 has just started, and there is no leader yet");
  n1.withLog(logOf(1, 1));
  refusesToAppend(n1, "n1 follows n10");
  n1.stand();
  refusesToAppend(n1, "n1 is a candidate");
  const leader = Leader.of(Raft);
  const { index } = leader.propose("y");
  const [prevLogIndex, prevLogTerm] = [index - 1, leader.n1.log()[index - 2]?.term ?? 0];
  const term = leader.term + 1;
  const reply = answer(leader.n1, { term, prevLogIndex, prevLogTerm, entries: [command(term, "z")] }, "n2");
  const text = `n1 led term ${leader.term}, and its entry ${index} is y. Now n2 leads term ${term}, and sends z as entry ${index}`;
  same(replyText(reply), replyText({ success: true, matchIndex: index }), `${text}. n1's answer`);
  same(leader.n1.log()[index - 1], command(term, "z"), `${text}. Entry ${index} of n1's log (invariant 3)`);
  refusesToAppend(leader.n1, text);
}

export function followsTheWinner(Raft: RaftClass): void {
  const n1 = new ServerHarness(Raft).withLog(logOf(1, 1));
  const { term } = n1.stand();
  const message = { term, prevLogIndex: 1, prevLogTerm: 1, entries: [command(term, "x")], leaderCommit: 1 };
  const reply = answer(n1, message, "n2");
  const text = `n1 is a candidate in term ${term}. n2 has won this election, and sends n1 entry 2`;
  same(reply.term, term, `${text}. The term of n1's answer`);
  same(replyText(reply), replyText({ success: true, matchIndex: 2 }), `${text}. n1's answer`);
  sameLog(n1.log(), [...logOf(1), command(term, "x")], `${text}. n1's log`);
  refusesToAppend(n1, text);
  n1.hear("n10", { type: "RequestVoteReply", term, voteGranted: true });
  refusesToAppend(n1, `${text}. Then n10's vote for n1 arrives`);
}

export function votesByLog(Raft: RaftClass): void {
  const cases = [
    { terms: [1, 2, 2], last: [3, 2], isGranted: true, why: "equal to n1's" },
    { terms: [1, 2, 2], last: [4, 2], isGranted: true, why: "longer" },
    { terms: [1, 2, 2], last: [1, 3], isGranted: true, why: "shorter, but of a later term" },
    { terms: [1, 2, 2], last: [2, 2], isGranted: false, why: "shorter" },
    { terms: [1, 2, 2], last: [9, 1], isGranted: false, why: "longer, but of an earlier term" },
    { terms: [1], last: [0, 0], isGranted: false, why: "shorter" },
    { terms: [], last: [0, 0], isGranted: true, why: "equal to n1's" },
  ] as const;
  for (const { terms, last, isGranted, why } of cases) {
    const n1 = new ServerHarness(Raft);
    if (terms.length > 0) n1.withLog(logOf(...terms));
    const [lastLogIndex, lastLogTerm] = last;
    // n1 is in term 4, so that its own term and that of its last entry differ.
    n1.append({ term: 4, prevLogIndex: terms.length, prevLogTerm: terms.at(-1) ?? 0 });
    const sent = n1.hear("n2", { type: "RequestVote", term: 5, lastLogIndex, lastLogTerm });
    const votes = messagesIn(sent, "RequestVoteReply", "n2").map(({ message }) =>
      message.voteGranted ? "yes" : "no",
    );
    const mine = terms.length > 0 ? `The terms of n1's log are ${terms.join(" ")}` : "n1's log is empty";
    const n2 =
      lastLogIndex === 0 ? "its log is empty" : `its last entry is ${lastLogIndex}, of term ${lastLogTerm}`;
    same(
      votes.join(" and "),
      isGranted ? "yes" : "no",
      `${mine}. n2 asks for n1's vote in term 5, and ${n2}. So n2's log is ${why}. n1's answer (invariant 4)`,
    );
  }
}

export function standsWithItsLog(Raft: RaftClass): void {
  const n1 = new ServerHarness(Raft).withLog(logOf(1, 1, 1));
  const lastOf = () => {
    const { lastLogIndex, lastLogTerm } = n1.stand();
    return { lastLogIndex, lastLogTerm };
  };
  same(
    lastOf(),
    { lastLogIndex: 3, lastLogTerm: 1 },
    "The terms of n1's log are 1 1 1, and n1 becomes a candidate. The last entry that its RequestVote names",
  );
  answer(n1, { term: 7, prevLogIndex: 1, prevLogTerm: 1, entries: [command(6, "x")] });
  same(
    lastOf(),
    { lastLogIndex: 2, lastLogTerm: 6 },
    "The leader of term 7 has replaced n1's log 1 1 1 by 1 6, and n1 becomes a candidate again. The last entry that its RequestVote names",
  );
}

/** The same refusal arrives twice. The second one says nothing new. */
export function goesBackOnce(Raft: RaftClass): void {
  const leader = Leader.of(Raft, logOf(1, 1, 1, 1, 1));
  const { n1, term } = leader;
  const { prevLogIndex } = leader.next("n10");
  const hintIndex = prevLogIndex - 1;
  const refusal = { type: "AppendEntriesReply", term, success: false, matchIndex: 0, hintIndex } as const;
  const sent = [...n1.hear("n10", refusal), ...n1.hear("n10", refusal)];
  sent.push(...n1.node.advance(n1.config.heartbeatMs));
  const tried = messagesIn(sent, "AppendEntries", "n10").map(({ message }) => message.prevLogIndex);
  assertThat(
    tried.every((index) => index >= hintIndex),
    `${leader.text}. n10 refused prevLogIndex = ${prevLogIndex} with hintIndex = ${hintIndex}, and this answer arrived twice: n1 should go back to prevLogIndex = ${hintIndex} and no further, but it tried ${tried.join(", ")}`,
  );
}
