import { assertThat } from "../../../testkit/index.ts";
import { gatherMs } from "../cluster/config.ts";
import { doesNotWrite } from "./3-restart.ts";
import { same } from "./assert.ts";
import { answers } from "./election-harness.ts";
import {
  applies,
  command,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
} from "./server-harness.ts";
import { lastOf, SnapshotHarness, snapshotOf, stateAfter } from "./snapshot-harness.ts";

/** The log of n10, the leader of term 3. */
const log = [...logOf(1, 1), command(3, "f3"), command(3, "f4"), command(3, "f5"), command(3, "f6")];
/** Another log: its entries from 3 on come from an earlier leader, which is gone. */
const other = logOf(1, 1, 2, 2, 2, 2, 2);

const repliesIn = (sent: Sent, to = "n10") =>
  messagesIn(sent, "InstallSnapshotReply", to).map(({ message: { term, matchIndex } }) => ({
    term,
    matchIndex,
  }));

const restoredIn = (sent: Sent): string =>
  reportsIn(sent, "Restore")
    .map(({ lastIncludedIndex, data }) => `${lastIncludedIndex}: ${String(data)}`)
    .join(", ");

const whole = { lastIncludedIndex: 5, text: "up to entry 5, of term 3" };
const restored = "5: e1 e2 f3 f4 f5";

/** n1 gets a snapshot that goes beyond its commit index, and should install it. Gives n1. */
function installed(had: string, make: () => SnapshotHarness): { n1: SnapshotHarness; text: string } {
  const n1 = make();
  const sent = n1.install(3, snapshotOf(log, 5));
  const text = `n1 ${had}. n10, the leader of term 3, sends it a snapshot ${whole.text}`;
  same(restoredIn(sent), restored, `${text}. The Restore to its application`);
  same(repliesIn(sent), [{ term: 3, matchIndex: 5 }], `${text}. n1's answer`);
  return { n1, text };
}

const none = (Raft: RaftClass) => new SnapshotHarness(Raft);
const shorter = (Raft: RaftClass) => new SnapshotHarness(Raft).follows(logOf(1, 1, 2), 2);
const conflicting = (Raft: RaftClass) => new SnapshotHarness(Raft).follows(other, 2);
const agreeing = (Raft: RaftClass) => new SnapshotHarness(Raft).follows(log, 2, 3);

export function replacesShorter(Raft: RaftClass): void {
  for (const [had, make] of [
    ["has an empty log", none],
    ["has entries 1 to 3, and the last one is of term 2", shorter],
  ] as const) {
    const { n1, text } = installed(had, () => make(Raft));
    same(n1.writtenLog(), "empty; the next index is 6", `${text}. n1's log after that`);
  }
}

export function replacesConflicting(Raft: RaftClass): void {
  const had = "has entries 1 to 7, and those from 3 on are of term 2";
  const { n1, text } = installed(had, () => conflicting(Raft));
  const { lastLogIndex, lastLogTerm } = n1.stand(`${text}, and then nothing more`);
  same(
    { lastLogIndex, lastLogTerm },
    { lastLogIndex: 5, lastLogTerm: 3 },
    `${text}. The last entry that n1's next RequestVote names`,
  );
  same(n1.writtenLog(), "empty; the next index is 6", `${text}. n1's log after that`);
  const short = new SnapshotHarness(Raft).withLog(logOf(1, 1, 1));
  short.install(3, snapshotOf(logOf(2), 1));
  same(
    short.writtenLog(),
    "empty; the next index is 2",
    "n1 has entries 1 to 3, of term 1. n10 sends it a snapshot up to entry 1, which is of term 2. n1's log after that",
  );
}

export function keepsWhatAgrees(Raft: RaftClass): void {
  const had = "has entries 1 to 6, as n10 has them";
  const { n1, text } = installed(had, () => agreeing(Raft));
  const sent = n1.append({ ...lastOf(log), term: 3, leaderCommit: 6 });
  const [reply] = messagesIn(sent, "AppendEntriesReply");
  assertThat(
    reply?.message.success === true,
    `${text}, and then an AppendEntries with prevLogIndex = 6. n1 had entry 6, and should have kept it and answer success`,
  );
  applies(sent, "6: f6", `${text}, and then tells it that entry 6 is committed`);
  same(n1.writtenLog(), "6: f6; the next index is 7", `${text}. n1's log after that`);
}

export function answersForTheSnapshot(Raft: RaftClass): void {
  const old = logOf(2, 2, 2, 2, 2, 2, 2);
  const n1 = new SnapshotHarness(Raft).follows(old, 0);
  const sent = n1.install(3, snapshotOf(old, 5), "n2");
  same(
    repliesIn(sent, "n2"),
    [{ term: 3, matchIndex: 5 }],
    "n1 has entries 1 to 7 of term 2. n2, the leader of term 3, sends it a snapshot up to entry 5, of term 2. n2 may not have n1's entries after that. n1's answer (invariant 8)",
  );
}

export function ignoresOldNews(Raft: RaftClass): void {
  const n1 = new SnapshotHarness(Raft).follows(log, 5, 3);
  for (const index of [3, 5]) {
    const text = `n1 has entries 1 to 6, and knows that the first five are committed. A snapshot up to entry ${index} arrives late`;
    const sent = n1.install(3, snapshotOf(log, index));
    same(restoredIn(sent), "", `${text}. The Restore to its application (invariant 5)`);
    same(repliesIn(sent), [{ term: 3, matchIndex: index }], `${text}. n1's answer`);
  }
  n1.node.receive("n10", { type: "InstallSnapshot", term: 3, snapshot: snapshotOf(log, 5) });
  doesNotWrite(
    n1,
    "n1 is in term 3, and knows that entries 1 to 5 are committed. A snapshot up to entry 5 arrives late",
  );
  n1.compact(log, 4);
  const text = "n1 has a snapshot up to entry 4, and entry 5, which is committed";
  for (const index of [2, 4, 5]) {
    const sent = n1.install(3, snapshotOf(log, index));
    same(
      restoredIn(sent),
      "",
      `${text}. A snapshot up to entry ${index} arrives late. The Restore to its application (invariant 5)`,
    );
  }
  n1.crashAndRestart();
  // The Restore of its own snapshot may wait so long.
  n1.node.advance(gatherMs);
  for (const index of [2, 4]) {
    const sent = n1.install(3, snapshotOf(log, index));
    const late = `n1 has a snapshot up to entry 4. It crashed and restarted. A snapshot up to entry ${index} arrives late`;
    same(restoredIn(sent), "", `${late}. The Restore to its application (invariant 5)`);
  }
  const sent = n1.append({ ...lastOf(log), term: 3, leaderCommit: 6 });
  applies(
    sent,
    "5: f5, 6: f6",
    `${text}. It got late snapshots, and crashed and restarted. Now entry 6 is committed`,
  );
  same(
    n1.writtenLog(),
    "5: f5, 6: f6; the next index is 7",
    `${text}. It got late snapshots. n1's log after that`,
  );
}

export function restoresOnce(Raft: RaftClass): void {
  for (const [had, make] of [
    ["an empty log", none],
    ["entries 1 to 6", agreeing],
  ] as const) {
    const n1 = make(Raft);
    const all = [...n1.install(3, snapshotOf(log, 5))];
    for (const index of [5, 3]) {
      const sent = n1.install(3, snapshotOf(log, index));
      const text = `n1 had ${had}. It got a snapshot up to entry 5, and then a late one up to entry ${index}`;
      same(restoredIn(sent), "", `${text}. The Restore after the second one (invariant 5)`);
      same(repliesIn(sent), [{ term: 3, matchIndex: index }], `${text}. n1's answer to the second one`);
      all.push(...sent);
    }
    all.push(...n1.append({ ...lastOf(log.slice(0, 5)), entries: log.slice(5), term: 3, leaderCommit: 6 }));
    same(
      stateAfter(all),
      "e1 e2 f3 f4 f5 f6",
      `n1 had ${had}. It got snapshots, and then entry 6. The state of its application (invariant 5)`,
    );
  }
}

export function refusesOldTerm(Raft: RaftClass): void {
  const n1 = new SnapshotHarness(Raft).follows(logOf(1, 1), 1);
  n1.append({ ...lastOf(logOf(1, 1)), term: 4, leaderCommit: 1 }, "n2");
  const sent = n1.install(3, snapshotOf(log, 5));
  const text = "n1 is in term 4. n10, which led term 3, sends it a snapshot up to entry 5";
  same(repliesIn(sent), [{ term: 4, matchIndex: 0 }], `${text}. n1's answer`);
  same(restoredIn(sent), "", `${text}. The Restore to its application`);
  for (let ms = 0; ms < 2 * n1.config.electionMaxMs; ms += 100) {
    n1.install(3, snapshotOf(log, 5));
    if (messagesIn(n1.node.advance(90), "RequestVote").length > 0) return;
  }
  assertThat(
    false,
    `${text} every 100 ms. Term 4 has no leader any more: n1 should send RequestVote, but it sent none within 600 ms`,
  );
}

export function isSignOfLife(Raft: RaftClass): void {
  const n1 = new SnapshotHarness(Raft).follows(logOf(1, 1), 2);
  for (let times = 1; times <= 8; times++) {
    n1.install(3, snapshotOf(log, 5));
    const stood = messagesIn(n1.node.advance(90), "RequestVote");
    same(
      stood.length,
      0,
      `n10, the leader of term 3, sends n1 a snapshot every 100 ms, and n1 has got ${times === 1 ? "one" : times}. The number of RequestVote messages from n1 before the next snapshot`,
    );
  }
}

export function followsWhoSends(Raft: RaftClass): void {
  const last = { lastLogIndex: log.length, lastLogTerm: 3 };
  const candidate = new SnapshotHarness(Raft).follows(logOf(1, 1), 2);
  const { term } = candidate.stand();
  candidate.install(term, snapshotOf(log, 5));
  const sent = candidate.hear("n2", { type: "RequestVoteReply", term, voteGranted: true });
  same(
    reportsIn(sent, "BecameLeader"),
    [],
    `n1 is a candidate in term ${term}. n10, which has won this election, sends it a snapshot. Then n2's vote for n1 arrives. BecameLeader messages to n1's application (invariant 1)`,
  );
  for (const crashes of [false, true]) {
    const voter = new SnapshotHarness(Raft).follows(logOf(1, 1), 2);
    answers(voter, "n10", 4, "yes in term 4", "n1 has not voted yet", last);
    voter.install(4, snapshotOf(log, 5));
    if (crashes) voter.crashAndRestart();
    const when = `n1 voted for n10 in term 4, and n10 won and sent it a snapshot${crashes ? ". n1 crashed and restarted" : ""} (invariant 6)`;
    answers(voter, "n2", 4, "no in term 4", when, last);
  }
  for (const index of [5, 2]) {
    const n1 = new SnapshotHarness(Raft).follows(logOf(1, 1), 2);
    const text = `n1 is in term 1, and gets a snapshot from n10, the leader of term 6${index === 2 ? ". n1 has already applied all that the snapshot covers" : ""}`;
    same(
      repliesIn(n1.install(6, snapshotOf(log, index))),
      [{ term: 6, matchIndex: index }],
      `${text}. n1's answer`,
    );
    n1.crashAndRestart();
    const [reply] = messagesIn(
      n1.hear("n2", { type: "RequestVote", term: 5, lastLogIndex: 9, lastLogTerm: 4 }),
      "RequestVoteReply",
    );
    same(
      { term: reply?.message.term, voteGranted: reply?.message.voteGranted },
      { term: 6, voteGranted: false },
      `${text}. n1 answers, crashes and restarts. Now n2 asks for its vote in term 5. n1's answer (invariants 7 and 8)`,
    );
  }
}

export function goesOnBehind(Raft: RaftClass): void {
  for (const [had, make, before] of [
    ["an empty log", none, ""],
    ["entries 1 to 7 from another leader, and two of them are committed", conflicting, "e1 e2"],
    ["entries 1 to 6, and two of them are committed", agreeing, "e1 e2"],
  ] as const) {
    const n1 = make(Raft);
    same(stateAfter(n1.node.sent), before, `n1 has ${had}. The state of its application`);
    n1.install(3, snapshotOf(log, 5));
    const text = `n1 had ${had}. It got a snapshot up to entry 5, and then entry 6`;
    const prev = lastOf(log.slice(0, 5));
    const sent = n1.append({ ...prev, term: 3, entries: log.slice(5), leaderCommit: 5 });
    const replies = messagesIn(sent, "AppendEntriesReply").map(({ message }) => message.matchIndex);
    same(replies, [6], `${text} with prevLogIndex = 5 and prevLogTerm = 3. The matchIndex of n1's answer`);
    applies(sent, "", `${text}, with leaderCommit = 5`);
    const next = n1.append({ ...lastOf(log), term: 3, leaderCommit: 6 });
    applies(next, "6: f6", `${text}, which is committed`, "invariant 5");
  }
}
