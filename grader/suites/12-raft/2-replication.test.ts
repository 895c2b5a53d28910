import { test } from "vitest";
import type { Entry, Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { confirmsToTheSender, sendsAtOnceInALaterTerm } from "./unit/2-close-together.ts";
import { same } from "./unit/assert.ts";
import { answers, become, giveVote, leads, standsDespite, standsInTime } from "./unit/election-harness.ts";
import { HonestFollower } from "./unit/honest-follower.ts";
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
  success,
} from "./unit/replication-harness.ts";
import {
  appliedIn,
  applies,
  command,
  five,
  gatherMs,
  hollow,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  ServerHarness,
  servers,
  termsOf,
  three,
  wordOf,
} from "./unit/server-harness.ts";

const { majorityIndex, Raft }: Exercise = work;

// Rules.

test("majorityIndex finds the largest index that more than half have reached (§5.3)", () => {
  const cases: readonly (readonly [readonly number[], number])[] = [
    [[7], 7],
    [[3, 5, 4], 4],
    [[0, 0, 6], 0],
    [[6, 0, 6], 6],
    [[1, 2], 1],
    [[5, 5, 2, 2], 2],
    [[2, 5, 5, 5], 5],
    [[9, 8, 3, 2, 1], 3],
    [[9, 100, 10], 10],
    [[20, 3, 100, 4, 1], 4],
    [[4, 4, 4, 1, 1, 1], 1],
  ];
  for (const [indexes, expected] of cases) {
    same(
      majorityIndex([...indexes]),
      expected,
      `majorityIndex([${indexes.join(", ")}]), the largest index that more than half have reached`,
    );
  }
});

function textOf(sent: Sent, to: string): string {
  const appends = messagesIn(sent, "AppendEntries", to).map(
    ({ message }) =>
      `one with prevLogIndex = ${message.prevLogIndex} and ${countText(message.entries.length)}`,
  );
  return appends.join(", then ") || "none";
}

function sendsAtOnce(Raft: RaftClass): void {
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

test("a leader appends a command, and sends it to every other member without waiting for a heartbeat (§5.3)", () => {
  sendsAtOnce(Raft);
  sendsAtOnceInALaterTerm(Raft);
});

test("a new leader first assumes that the other logs end where its own log ends (Figure 2, nextIndex)", () => {
  const leader = Leader.of(Raft, logOf(1, 1, 2, 2), slow);
  leader.beganAtItsEnd();
});

// The entries in each AppendEntries are those of n1's log, wherever the message begins.
test("a leader sends the entries that follow prevLogIndex in its log (Figure 2, AppendEntries RPC)", () => {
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
});

const follower = (Raft: RaftClass, ...terms: readonly number[]): ServerHarness =>
  new ServerHarness(Raft).withLog(logOf(...terms));

test("a follower refuses entries if it lacks the entry before them (§5.3)", () => {
  const cases = [
    { terms: [1, 1], term: 1, prevLogIndex: 3, prevLogTerm: 1, why: "n1 has no entry 3" },
    { terms: [1, 1], term: 2, prevLogIndex: 7, prevLogTerm: 2, why: "n1 has no entry 7" },
    { terms: [1, 1, 2], term: 4, prevLogIndex: 3, prevLogTerm: 3, why: "n1's entry 3 is of term 2" },
    { terms: [1, 1, 2, 2], term: 4, prevLogIndex: 3, prevLogTerm: 1, why: "n1's entry 3 is of term 2" },
    { terms: [3, 3], term: 4, prevLogIndex: 1, prevLogTerm: 2, why: "n1's entry 1 is of term 3" },
  ];
  for (const { terms, term, prevLogIndex, prevLogTerm, why } of cases) {
    for (const entries of [[], [command(term, "x")]]) {
      const n1 = follower(Raft, ...terms);
      const reply = answer(n1, { term, prevLogIndex, prevLogTerm, entries });
      const text = `The terms of n1's log are ${terms.join(" ")}. n1 gets an AppendEntries of term ${term} with ${countText(entries.length)}, prevLogIndex = ${prevLogIndex} and prevLogTerm = ${prevLogTerm}. But ${why}`;
      assertThat(
        !reply.success,
        `${text}. n1 should answer success = false, but it answers true (invariant 3)`,
      );
      same(reply.matchIndex, 0, `${text}. The matchIndex of n1's answer`);
      same(reply.term, term, `${text}. The term of n1's answer`);
      assertThat(
        reply.hintIndex >= 0 && reply.hintIndex < prevLogIndex,
        `${text}. The hintIndex of n1's answer: expected at least 0 and less than ${prevLogIndex}, got ${reply.hintIndex}`,
      );
      const log = n1.log();
      // n1 may remove a conflicting entry, and all after it, at once. It keeps the earlier ones, and appends none.
      const kept = logOf(...terms).slice(0, Math.max(prevLogIndex - 1, log.length));
      sameLog(log, kept, `${text}. n1's log afterwards`);
    }
  }
  const n1 = follower(Raft, 1, 1, 2);
  n1.append({ term: 4, prevLogIndex: 3, prevLogTerm: 3, leaderCommit: 3 });
  const text =
    "The terms of n1's log are 1 1 2. n1 refuses an AppendEntries with leaderCommit = 3, prevLogIndex = 3 and prevLogTerm = 3";
  applies(n1.node.sent, "", text, "invariant 5");
});

// A leader is still the leader when n1 lacks the entry before the new ones.
test("a follower that refuses entries still follows the leader (§5.2)", () => {
  for (const seed of [1, 2, 3]) {
    const n1 = new ServerHarness(Raft, {}, seed).withLog(logOf(1, 1));
    for (let ms = 0; ms < 3 * n1.config.electionMaxMs; ms += n1.config.heartbeatMs) {
      n1.append({ term: 1, prevLogIndex: 9, prevLogTerm: 1 });
      n1.node.advance(n1.config.heartbeatMs - gatherMs);
    }
    const [request] = messagesIn(n1.node.sent, "RequestVote");
    assertThat(
      request === undefined,
      `n1 has two entries. For ${3 * n1.config.electionMaxMs} ms, n10, the leader of its term, sends an AppendEntries with prevLogIndex = 9 every ${n1.config.heartbeatMs} ms: n1 should refuse these and follow n10, but it becomes a candidate in term ${request?.message.term}`,
    );
  }
});

// The test leads term 8 with the log of Figure 7, and follows n1's hints.
test("a follower's hints lead the leader back to where the logs are equal (§5.3)", () => {
  const log = [...logOf(...figure7.leader), command(8, "e11")];
  for (const [name, terms] of Object.entries({ ...figure7.followers, empty: [] })) {
    const n1 = new ServerHarness(Raft);
    if (terms.length > 0) n1.withLog(logOf(...terms));
    const log7 =
      name === "empty" ? "an empty log" : `the log of follower ${name} in Figure 7 (${terms.join(" ")})`;
    const text = `n1 has ${log7}. The leader of term 8 begins with prevLogIndex = 10, and then follows n1's hints`;
    const tried: number[] = [];
    for (let prevLogIndex = 10; ; ) {
      tried.push(prevLogIndex);
      assertThat(
        tried.length <= 11,
        `${text}. It has tried prevLogIndex = ${tried.join(", ")}, and n1 still refuses`,
      );
      const prevLogTerm = log[prevLogIndex - 1]?.term ?? 0;
      const reply = answer(n1, { term: 8, prevLogIndex, prevLogTerm, entries: log.slice(prevLogIndex) });
      if (reply.success) {
        same(
          reply.matchIndex,
          11,
          `${text}. It tried prevLogIndex = ${tried.join(", ")}. The matchIndex of n1's last answer`,
        );
        break;
      }
      assertThat(
        reply.hintIndex >= 0 && reply.hintIndex < prevLogIndex,
        `${text}. n1 refused prevLogIndex = ${tried.join(", then ")}. Its hintIndex: expected at least 0 and less than ${prevLogIndex}, got ${reply.hintIndex}`,
      );
      prevLogIndex = reply.hintIndex;
    }
    sameLog(
      n1.log(),
      log,
      `${text}. It tried prevLogIndex = ${tried.join(", ")}. n1's log, which should now be equal to the leader's (invariant 3)`,
    );
  }
});

test("a follower appends the entries that it lacks (Figure 2, AppendEntries RPC, 4)", () => {
  const n1 = new ServerHarness(Raft);
  const log = logOf(1, 1, 2, 2, 2);
  for (const [from, to] of [
    [0, 1],
    [1, 3],
    [3, 3],
    [3, 5],
  ] as const) {
    const prevLogTerm = log[from - 1]?.term ?? 0;
    const reply = answer(n1, { term: 2, prevLogIndex: from, prevLogTerm, entries: log.slice(from, to) });
    const text = `n1 has the leader's entries up to ${from}, and gets an AppendEntries with those up to ${to}`;
    const expected = { success: true, matchIndex: to, hintIndex: 0, term: 2 };
    const { success, matchIndex, hintIndex, term } = reply;
    same({ success, matchIndex, hintIndex, term }, expected, `${text}. n1's answer`);
    sameLog(n1.log(), log.slice(0, to), `${text}. n1's log`);
  }
  same(n1.node.bufferedDisk.first, 1, "The index of the first entry on n1's disk");
});

/** n1's answer must be true for the leader's log too. */
function saysWhatIsTheLeaders(Raft: RaftClass): void {
  const cases = [
    { prevLogIndex: 0, prevLogTerm: 0, count: 0 },
    { prevLogIndex: 2, prevLogTerm: 1, count: 0 },
    { prevLogIndex: 1, prevLogTerm: 1, count: 2 },
    { prevLogIndex: 3, prevLogTerm: 1, count: 0 },
  ];
  for (const { prevLogIndex, prevLogTerm, count } of cases) {
    const n1 = follower(Raft, 1, 1, 1, 2, 2);
    const entries = logOf(1, 1, 1, 2, 2).slice(prevLogIndex, prevLogIndex + count);
    const reply = answer(n1, { term: 3, prevLogIndex, prevLogTerm, entries }, "n2");
    const text = `The terms of n1's log are 1 1 1 2 2. n2, the leader of term 3, sends an AppendEntries with prevLogIndex = ${prevLogIndex} and ${countText(count)}`;
    assertThat(reply.success, `${text}: n1 should answer success`);
    same(
      reply.matchIndex,
      prevLogIndex + count,
      `${text}. The message shows nothing about n1's later entries: they may come from an earlier leader. The matchIndex of n1's answer`,
    );
  }
}

test("a follower confirms its log only as far as the message has shown it to be equal (Figure 2, AppendEntries RPC)", () => {
  saysWhatIsTheLeaders(Raft);
  confirmsToTheSender(Raft);
});

test("a follower removes a conflicting entry, and all entries after it (Figure 2, AppendEntries RPC, 3)", () => {
  const cases = [
    { terms: [1, 1, 1], term: 2, prev: 1, entries: [command(2, "x")] },
    { terms: [1, 2, 2, 2], term: 4, prev: 0, entries: [command(1, "e1"), command(3, "x"), command(4, "y")] },
    { terms: [1, 1, 2, 2, 3], term: 5, prev: 2, entries: [command(2, "e3"), command(5, "x")] },
    { terms: [1], term: 2, prev: 0, entries: [command(2, "x")] },
    { terms: [1, 1, 1], term: 2, prev: 0, entries: [command(2, "x")] },
    { terms: [1, 3], term: 4, prev: 1, entries: [command(2, "x")] },
  ];
  for (const { terms, term, prev, entries } of cases) {
    const n1 = follower(Raft, ...terms);
    const own = logOf(...terms);
    const prevLogTerm = own[prev - 1]?.term ?? 0;
    const reply = answer(n1, { term, prevLogIndex: prev, prevLogTerm, entries }, "n2");
    const text = `The terms of n1's log are ${terms.join(" ")}. n1 gets an AppendEntries of term ${term} with prevLogIndex = ${prev} and entries of the terms ${termsOf(entries)}`;
    const matchIndex = prev + entries.length;
    same(replyText(reply), replyText({ success: true, matchIndex }), `${text}. n1's answer`);
    sameLog(n1.log(), [...own.slice(0, prev), ...entries], `${text}. n1's log (invariant 3)`);
  }
});

test("a late or repeated AppendEntries removes nothing (§5.3, §5.5)", () => {
  const log = logOf(1, 1, 2, 2, 2);
  for (const [prevLogIndex, count] of [
    [2, 1],
    [0, 3],
    [4, 0],
    [0, 0],
    [1, 1],
    [3, 2],
  ] as const) {
    const n1 = follower(Raft, 1, 1, 2, 2, 2);
    const prevLogTerm = log[prevLogIndex - 1]?.term ?? 0;
    const entries = log.slice(prevLogIndex, prevLogIndex + count);
    for (const times of ["", " a second time"]) {
      const text = `n1 has confirmed entries 1 to 5 of its leader. Then an older AppendEntries of the same leader arrives late${times}, with prevLogIndex = ${prevLogIndex} and ${countText(count)}`;
      const reply = answer(n1, { term: 2, prevLogIndex, prevLogTerm, entries });
      const expected = { success: true, matchIndex: prevLogIndex + count };
      same(replyText(reply), replyText(expected), `${text}. n1's answer`);
      sameLog(n1.log(), log, `${text}. n1's log, which should still have all five (invariant 8)`);
    }
  }
});

test("an AppendEntries of an earlier term changes nothing (§5.1)", () => {
  const n1 = follower(Raft, 1, 1, 3);
  const old = { term: 2, prevLogIndex: 1, prevLogTerm: 1, entries: [command(2, "x")], leaderCommit: 2 };
  const reply = answer(n1, old, "n2");
  const text = "n1 is in term 3, and gets an AppendEntries of term 2 from n2";
  const said = `${reply.success ? "success" : "a refusal"} in term ${reply.term}`;
  same(said, "a refusal in term 3", `${text}. n1's answer`);
  sameLog(n1.log(), logOf(1, 1, 3), `${text}. n1's log`);
  applies(n1.node.sent, "", `${text}, with leaderCommit = 2`);
});

test("a follower commits what the leader has committed, as far as their logs are known to be equal (Figure 2, AppendEntries RPC, 5)", () => {
  const n1 = follower(Raft, 1, 1, 1);
  const text =
    "The terms of n1's log are 1 1 1. n2, the leader of term 2, has only the first of these entries";
  const sent = n1.append({ term: 2, prevLogIndex: 1, prevLogTerm: 1, leaderCommit: 3 }, "n2");
  const said = "It sends n1 an AppendEntries with prevLogIndex = 1, leaderCommit = 3";
  applies(sent, "1: e1", `${text}. ${said} and no entries`, "invariant 5");
  const more = { prevLogIndex: 1, prevLogTerm: 1, entries: [command(2, "x")] };
  const rest = n1.append({ term: 2, ...more, leaderCommit: 3 }, "n2");
  applies(rest, "2: x", `${text}. ${said} and entry 2 of term 2, which is x`, "invariant 5");
  const heartbeat = follower(Raft, 1, 1, 1).append({ term: 2, leaderCommit: 3 }, "n2");
  applies(
    heartbeat,
    "",
    "The terms of n1's log are 1 1 1. n2, the leader of term 2, sends a heartbeat with prevLogIndex = 0 and leaderCommit = 3, which doesn't show that n2 has any of these entries",
    "invariant 5",
  );
  const n10 = new ServerHarness(Raft);
  const some = n10.append({ term: 1, entries: logOf(1, 1, 1), leaderCommit: 2 });
  applies(some, "1: e1, 2: e2", "n1 gets its first three entries, with leaderCommit = 2", "invariant 5");
});

test("a committed entry stays committed (Figure 2, commitIndex)", () => {
  const n1 = follower(Raft, 1, 1, 1);
  const at3 = { term: 1, prevLogIndex: 3, prevLogTerm: 1 };
  applies(
    n1.append({ ...at3, leaderCommit: 3 }),
    "1: e1, 2: e2, 3: e3",
    "n1 has three entries, and gets leaderCommit = 3",
  );
  const more = [
    { prevLogIndex: 0, prevLogTerm: 0, entries: logOf(1, 1), leaderCommit: 1 },
    { prevLogIndex: 3, prevLogTerm: 1, entries: [], leaderCommit: 3 },
    { prevLogIndex: 1, prevLogTerm: 1, entries: [], leaderCommit: 3 },
    { prevLogIndex: 1, prevLogTerm: 1, entries: [], leaderCommit: 4 },
  ];
  for (const message of more) {
    const end = message.prevLogIndex + message.entries.length;
    const text = `n1 has applied entries 1 to 3. Then an AppendEntries of the same leader arrives late. It ends with entry ${end} and has leaderCommit = ${message.leaderCommit}`;
    applies(n1.append({ term: 1, ...message }), "", text, "invariant 5");
  }
  const { sent } = n1.lead();
  const told = sent.flatMap(({ message }) =>
    message.type === "AppendEntries" ? [message.leaderCommit] : [],
  );
  same(
    [...new Set(told)],
    [3],
    "n1 has heard leaderCommit = 3, and then late messages: one with leaderCommit = 1, and one with leaderCommit = 4 that ends with entry 1. Now n1 leads. The leaderCommit of its AppendEntries",
  );
});

test("a server applies the committed entries in the order of the log, and each one once (§5.3)", () => {
  const entries: Entry[] = [...logOf(1, 1), { type: "NoOp", term: 2 }, command(2, "e4"), command(2, "e5")];
  const n1 = new ServerHarness(Raft);
  const all = n1.append({ term: 2, entries, leaderCommit: 0 });
  applies(all, "", "n1 gets five entries, with leaderCommit = 0");
  const at5 = { term: 2, prevLogIndex: 5, prevLogTerm: 2 };
  for (const [leaderCommit, expected] of [
    [1, "1: e1"],
    [1, ""],
    [4, "2: e2, 4: e4"],
    [4, ""],
    [5, "5: e5"],
    [5, ""],
  ] as const) {
    const text = `n1 has five entries, and the third is a NoOp. Now n1 gets leaderCommit = ${leaderCommit}`;
    applies(n1.append({ ...at5, leaderCommit }), expected, text, "invariant 5");
  }
  const some = ["x", "x", ...hollow, "y"];
  const jump = new ServerHarness(Raft).append({
    term: 2,
    entries: [{ type: "NoOp", term: 2 }, ...some.map((value) => command(2, value))],
    leaderCommit: 8,
  });
  applies(
    jump,
    some.map((value, i) => `${i + 2}: ${wordOf(value)}`).join(", "),
    `n1 gets a NoOp and the commands ${some.map(wordOf).join(", ")} in one message, with leaderCommit = 8`,
    "invariant 5",
  );
});

test("a leader reacts to a refusal at once, and sends earlier entries (§5.3)", () => {
  const leader = Leader.of(Raft, logOf(1, 1, 1, 2, 2, 2), slow);
  const n10 = new HonestFollower("n10", logOf(1));
  leader.n1.serve([n10], 0, leader.first);
  const tried = n10.refused.join(", ") || "none";
  leader.isLike(
    n10,
    `${leader.text}. n10 had only entry 1, and refused prevLogIndex = ${tried}. It has answered all messages from n1, and the next heartbeat isn't due yet`,
  );
});

test("a leader sends lost entries again with the next heartbeat (§5.3)", () => {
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
});

// n10 doesn't answer for forty heartbeats: from the start, or after n1 has learned its log. In the second case n1 has more to send each time.
test("a leader never gives up on a follower that doesn't answer (§5.3)", () => {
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
});

test("a leader makes the logs of Figure 7 equal to its own (§5.3)", () => {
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
});

/** "One other server has confirmed x". */
const othersText = (count: number): string =>
  count === 0
    ? "No other server has confirmed x"
    : count === 1
      ? "One other server has confirmed x"
      : `${count} other servers have confirmed x`;

test("a leader commits an entry as soon as a majority of the members has it (§5.3)", () => {
  for (const [members, needed] of [
    [2, 1],
    [3, 1],
    [4, 2],
    [5, 2],
    [6, 3],
    [7, 3],
  ] as const) {
    const leader = Leader.of(Raft, [], { ...slow, members: servers(members) });
    const { index, sent } = leader.propose("x");
    const text = `${leader.text}, in a cluster of ${members}. x is entry ${index}`;
    const sentSoFar: Sent[number][] = [...sent];
    for (const [i, from] of leader.others.slice(0, needed).entries()) {
      const what = `${text}. ${othersText(i)}, so with n1, ${i + 1} of ${members} have it`;
      applies(sentSoFar, "", what, "invariant 4");
      const early = messagesIn(sentSoFar, "AppendEntries").find(
        ({ message }) => message.leaderCommit >= index,
      );
      assertThat(
        !early,
        `${what}. That isn't a majority, but n1 sent ${early?.to} leaderCommit = ${early?.message.leaderCommit} (invariant 4)`,
      );
      sentSoFar.push(...leader.acked(from, index));
    }
    applies(sentSoFar, `${index}: x`, `${text}. ${othersText(needed)}, so with n1, a majority has it`);
    for (const from of leader.others) sentSoFar.push(...leader.acked(from, index));
    applies(
      sentSoFar,
      `${index}: x`,
      `${text}. n1 has applied it already, and now the remaining members confirm it`,
      "invariant 5",
    );
  }
});

test("a leader that is the only member commits its entries at once (§5.3)", () => {
  const n1 = new ServerHarness(Raft, { members: ["n1"] });
  n1.node.advance(2 * n1.config.electionMaxMs);
  // Whether it leads is told in 12.1.
  if (reportsIn(n1.node.sent, "BecameLeader").length === 0) return;
  const before = n1.log().length;
  const commands = ["x", "x", ...hollow, "y"];
  const applied = commands.flatMap((value) => [...n1.ask({ type: "Propose", command: value })]);
  applies(
    applied,
    commands.map((value, i) => `${before + 1 + i}: ${wordOf(value)}`).join(", "),
    `n1 leads and is the only member, so it is a majority alone. Its application proposes ${commands.map(wordOf).join(", ")}, one after another`,
  );
});

test("a leader's next AppendEntries tells the other members what is committed (§5.3)", () => {
  const leader = Leader.of(Raft);
  const followers = [new HonestFollower("n10"), new HonestFollower("n2")];
  leader.n1.serve(followers, 0, leader.first);
  leader.n1.serve(followers, 0, leader.propose("x").sent);
  const { index, sent } = leader.propose("y");
  leader.n1.serve(followers, 0, sent);
  for (const { id } of followers) {
    const { leaderCommit } = leader.next(id);
    same(
      leaderCommit,
      index,
      `${leader.text}. y is entry ${index}, and all servers have confirmed it. The leaderCommit of the next AppendEntries to ${id}`,
    );
  }
});

// Figure 8, seen by S1 alone: an entry of term 2 on a majority may still be lost.
test("a leader counts copies only for entries of its own term (§5.4.2)", () => {
  const leader = Leader.of(Raft, logOf(1, 2, 2), { ...slow, members: five });
  const sent: Sent[number][] = [...leader.first];
  for (const from of leader.others) sent.push(...leader.acked(from, 3));
  const text = `${leader.text}. All other servers have confirmed entry 3, which is of term 2`;
  applies(sent, "", `${text}. No server has an entry of term ${leader.term} yet`, "invariant 4");
  const { index, sent: asked } = leader.propose("x");
  const alone = `${text}. x is proposed, and so far only n1 has it`;
  applies(asked, "", alone, "invariant 4");
  applies(leader.acked("n10", index), "", `${text}. n10 has now confirmed entry ${index} too, which is x`);
  applies(
    leader.acked("n2", index),
    `1: e1, 2: e2, 3: e3, ${index}: x`,
    `${text}. n10 and n2 have now confirmed entry ${index} too, which is x, of term ${leader.term}`,
  );
});

test("an answer counts only for the entries that it confirms (Figure 2, matchIndex)", () => {
  const leader = Leader.of(Raft, [], slow);
  const [x, y, z] = ["x", "y", "z"].map((text) => leader.propose(text).index) as [number, number, number];
  const text = `${leader.text}. x, y and z are the entries ${x}, ${y} and ${z}`;
  applies(leader.acked("n10", x), `${x}: x`, `${text}. n10 confirms the entries up to ${x}`);
  applies(
    leader.acked("n2", y),
    `${y}: y`,
    `${text}. n10 has confirmed the entries up to ${x}, and n2 those up to ${y}`,
  );
  applies(leader.acked("n10", y), "", `${text}. n10 has now confirmed the entries up to ${y}, as n2 has`);
  applies(leader.acked("n10", z), `${z}: z`, `${text}. n10 has now confirmed the entries up to ${z}`);
});

test("a leader counts each member once, and no other server (§5.3)", () => {
  const leader = Leader.of(Raft, [], { ...slow, members: five });
  const { index } = leader.propose("x");
  const text = `${leader.text}, in a cluster of 5. x is entry ${index}`;
  const twice = [...leader.acked("n10", index), ...leader.acked("n10", index), ...leader.acked("n10", index)];
  applies(
    twice,
    "",
    `${text}. n10 has confirmed x, and its answer arrived three times, so two of five servers have x`,
    "invariant 4",
  );
  applies(
    leader.acked("n30", index),
    "",
    `${text}. n10 has confirmed x, and so does n30, which isn't a member. So two of five members have x`,
    "invariant 4",
  );
  applies(leader.acked("n20", index), `${index}: x`, `${text}. n10 and n20 have confirmed it`);
});

function ignoresLateReplies(Raft: RaftClass): void {
  const leader = Leader.of(Raft, logOf(1, 1, 1), { ...slow, members: five });
  const n10 = new HonestFollower("n10", logOf(1));
  const refusals = messagesIn(leader.first, "AppendEntries", "n10").flatMap(({ message }) => {
    const reply = n10.answer(message);
    return reply?.type === "AppendEntriesReply" && !reply.success ? [reply] : [];
  });
  for (const refusal of refusals) leader.n1.serve([n10], 0, leader.n1.hear("n10", refusal));
  const { index: x } = leader.propose("x");
  const { index: y } = leader.propose("y");
  leader.acked("n10", y);
  const text = `${leader.text}. x and y are the entries ${x} and ${y}, and n10 has confirmed both`;
  const late: Sent[number][] = [];
  for (const matchIndex of [x, 1, 0]) late.push(...leader.acked("n10", matchIndex));
  for (const refusal of refusals) late.push(...leader.n1.hear("n10", refusal));
  applies(late, "", `${text}. Then n10's earlier answers arrived a second time`);
  applies(
    leader.acked("n2", y),
    `1: e1, 2: e2, 3: e3, ${x}: x, ${y}: y`,
    `${text}. Then n10's earlier answers arrived a second time, and n2 confirmed both entries, so three of five servers have them`,
  );
  late.push({ to: "n10", message: leader.next("n10") });
  for (let index = 1; index <= y; index++) {
    assertThat(
      !brings(late, "n10", index),
      `${text}. Then n10's earlier answers arrived a second time, and n1 sends it entry ${index} again, which n10 has confirmed`,
    );
  }
}

/** The same refusal arrives twice. The second one says nothing new. */
function goesBackOnce(Raft: RaftClass): void {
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

test("a late or repeated answer changes nothing (§5.5)", () => {
  ignoresLateReplies(Raft);
  goesBackOnce(Raft);
});

/** n1 leads, is deposed, loses the entries that it had appended, and leads again. */
function leadsAgain(Raft: RaftClass, meanwhile: (leader: Leader, last: number) => void): [Leader, number] {
  const first = Leader.of(Raft, [], { ...slow, members: five });
  const { index } = first.propose("a");
  for (const text of ["b", "c", "d"]) first.propose(text);
  const last = index + 3;
  meanwhile(first, last);
  const term = first.term + 1;
  const [prevLogIndex, prevLogTerm] = [index - 1, first.n1.log()[index - 2]?.term ?? 0];
  answer(first.n1, { term, prevLogIndex, prevLogTerm, entries: [command(term, "e")] }, "n21");
  return [new Leader(first.n1), last];
}

test("an answer of an earlier term changes nothing (§5.1)", () => {
  const [leader, last] = leadsAgain(Raft, () => {});
  const { index } = leader.propose("x");
  const old = leader.term - 2;
  const sent = ["n10", "n2", "n20"].flatMap((from) => [...leader.n1.hear(from, success(old, last))]);
  applies(
    sent,
    "",
    `n1 led term ${old}. Another leader then replaced its entries up to ${last}, and now n1 leads term ${leader.term}, where x is entry ${index}. Late answers of term ${old} with matchIndex = ${last} arrive from n10, n2 and n20`,
    "invariant 4",
  );
});

test("a new leader forgets what it noted in an earlier term (Figure 2, matchIndex)", () => {
  const [leader, last] = leadsAgain(Raft, (first, index) => first.acked("n10", index));
  leader.beganAtItsEnd();
  const { index } = leader.propose("x");
  applies(
    leader.acked("n2", index),
    "",
    `n1 led term ${leader.term - 2}, where n10 confirmed its entries up to ${last}. Another leader then replaced these, and now n1 leads term ${leader.term}. x is entry ${index}, and only n2 has confirmed it`,
    "invariant 4",
  );
  const applied = appliedIn(leader.acked("n20", index));
  assertThat(
    applied.endsWith(`${index}: x`),
    `n1 leads term ${leader.term}. n2 and n20 have confirmed entry ${index}, which is x, so three of five servers have it: n1 should apply x, but it applies ${applied || "nothing"}`,
  );
});

test("a server that doesn't lead appends no command (§5.1)", () => {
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
});

test("a candidate that hears the leader of its term follows it (§5.2)", () => {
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
});

const terms = [1, 1, 2, 2] as const;

const hasLog = "n1's last entry is entry 4, of term 2";

const withLog = (Raft: RaftClass): ServerHarness => new ServerHarness(Raft).withLog(logOf(...terms));

/** After a refusal, the vote is still free. */
function votesAfterARefusal(Raft: RaftClass): void {
  const n1 = withLog(Raft);
  const when = `${hasLog}. n2's log is empty`;
  answers(n1, "n2", 5, "no in term 5", when);
  answers(n1, "n10", 5, "yes in term 5", `${when}, so n1 refused it in term 5. n10's log is equal to n1's`, {
    lastLogIndex: 4,
    lastLogTerm: 2,
  });
}

function votesByLog(Raft: RaftClass): void {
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

test("a server votes only for a candidate whose log is at least as up to date as its own (§5.4.1)", () => {
  votesByLog(Raft);
  votesAfterARefusal(Raft);
});

test("a candidate names the last entry of its log (§5.4.1)", () => {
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
});

test("a server that refuses a candidate for its log still moves to the later term, and leaves its election timer alone (§5.1, §5.2)", () => {
  for (const seed of [1, 2, 3]) {
    const n1 = new ServerHarness(Raft, {}, seed);
    const since = n1.node.nowMs;
    n1.withLog(logOf(...terms));
    let term = 2;
    const when = `${hasLog}. n2, whose log is empty, asks for n1's vote in one new term after another`;
    standsDespite(n1, 3, when, since, () => {
      term++;
      answers(n1, "n2", term, `no in term ${term}`, when);
    });
  }
  const n1 = become(withLog(Raft), "leader", 4);
  const since = n1.node.nowMs;
  const when = "n1 leads term 4 and has entries. n2, whose log is empty, becomes a candidate in term 9";
  answers(n1, "n2", 9, "no in term 9", when);
  standsInTime(n1, 10, `${when}. So n1 is a follower in term 9, and then hears nothing`, since);
  leads(giveVote(n1, "n10", 10), 10, `${when}. Then n1 becomes a candidate in term 10, and n10 votes for n1`);
});

// Stories.

test("all servers apply the commands in the same order (§5.3)", () => {
  runScenario(scenarios.basicAgreement, work);
  runScenario(scenarios.concurrentStarts, work);
});

test("a command costs few messages, and few bytes", () => {
  runScenario(scenarios.rpcBudget, work);
});

test("a majority commits commands without the other servers, and a minority commits none (§5.3)", () => {
  runScenario(scenarios.followerFailure, work);
  runScenario(scenarios.leaderFailure, work);
  runScenario(scenarios.noAgreement, work);
  runScenario(scenarios.pausedLeader, work);
});

test("a server that comes back gets the entries that it missed, and loses those that were never committed (§5.3)", () => {
  runScenario(scenarios.followerCatchesUp, work);
  runScenario(scenarios.rejoin, work);
  runScenario(scenarios.backUp, work);
});

test("on an unreliable network, clients see a single state machine", async () => {
  await fuzz(scenarios.replication, work, { minCompleted: 4 });
});

test("on an unreliable network, five servers agree on every entry", async () => {
  await fuzz(scenarios.unreliableAgreement, work, { minCompleted: 4 });
});
