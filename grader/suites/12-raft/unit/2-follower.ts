import type { Entry } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import { answer, countText, figure7, replyText, sameLog } from "./replication-harness.ts";
import {
  applies,
  command,
  gatherMs,
  hollow,
  logOf,
  messagesIn,
  type RaftClass,
  ServerHarness,
  termsOf,
  wordOf,
} from "./server-harness.ts";

const follower = (Raft: RaftClass, ...terms: readonly number[]): ServerHarness =>
  new ServerHarness(Raft).withLog(logOf(...terms));

export function refusesWithoutPrevious(Raft: RaftClass): void {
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
}

/** The test leads term 8 with the log of Figure 7, and follows n1's hints. */
export function leadsTheLeaderBack(Raft: RaftClass): void {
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
}

export function takesWhatFollows(Raft: RaftClass): void {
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
}

/** n1's answer must be true for the leader's log too. */
export function saysWhatIsTheLeaders(Raft: RaftClass): void {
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

export function removesWhatConflicts(Raft: RaftClass): void {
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
}

export function keepsWhatDoesNot(Raft: RaftClass): void {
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
}

export function commitsWhatIsTheLeaders(Raft: RaftClass): void {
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
}

export function neverTakesBack(Raft: RaftClass): void {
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
}

export function appliesInOrder(Raft: RaftClass): void {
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
}

export function refusesAnOldLeader(Raft: RaftClass): void {
  const n1 = follower(Raft, 1, 1, 3);
  const old = { term: 2, prevLogIndex: 1, prevLogTerm: 1, entries: [command(2, "x")], leaderCommit: 2 };
  const reply = answer(n1, old, "n2");
  const text = "n1 is in term 3, and gets an AppendEntries of term 2 from n2";
  const said = `${reply.success ? "success" : "a refusal"} in term ${reply.term}`;
  same(said, "a refusal in term 3", `${text}. n1's answer`);
  sameLog(n1.log(), logOf(1, 1, 3), `${text}. n1's log`);
  applies(n1.node.sent, "", `${text}, with leaderCommit = 2`);
}

/** A leader is still the leader when n1 lacks the entry before the new ones. */
export function heedsWhomItRefuses(Raft: RaftClass): void {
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
}
