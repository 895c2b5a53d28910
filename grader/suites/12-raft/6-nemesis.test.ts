import { test } from "vitest";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { assertThat, fuzz, modelCheck, runScenario } from "../../testkit/index.ts";
import { explorations, scenarios } from "./scenarios.ts";
import { same } from "./unit/assert.ts";
import { HonestFollower } from "./unit/honest-follower.ts";
import { Leader, slow } from "./unit/replication-harness.ts";
import { appliedIn, logOf, messagesIn, type RaftClass, type Sent, three } from "./unit/server-harness.ts";
import { leading } from "./unit/snapshot-harness.ts";

const { Raft }: Exercise = work;

// Rules.

const many = (count: number): string[] => Array.from({ length: count }, (_, i) => `x${i + 1}`);

/** The largest number of entries in one of these messages, and the number of messages. */
function sizes(sent: Sent, to?: string): { readonly most: number; readonly count: number } {
  const counts = messagesIn(sent, "AppendEntries", to).map(({ message }) => message.entries.length);
  return { most: Math.max(0, ...counts), count: counts.length };
}

test("no AppendEntries has more than maxEntries entries", () => {
  for (const maxEntries of [1, 3]) {
    const leader = Leader.of(Raft, logOf(1, 1, 2, 2, 2), { maxEntries });
    const followers = [new HonestFollower("n10"), new HonestFollower("n2", logOf(1, 1, 1, 1, 1, 1))];
    const sent: Sent[number][] = [...leader.first];
    for (const text of many(8)) sent.push(...leader.propose(text).sent);
    sent.push(...leader.n1.node.advance(leader.n1.config.heartbeatMs + 10));
    sent.push(...leader.n1.serve(followers, 30 * leader.n1.config.heartbeatMs));
    const { most } = sizes(sent);
    assertThat(
      most <= maxEntries,
      `maxEntries = ${maxEntries}. n10 lacks ${leader.n1.log().length} entries, and n1 sent ${most} of them in one AppendEntries`,
    );
    leader.saysTheTruth(sent);
    for (const follower of followers)
      leader.isLike(follower, `maxEntries = ${maxEntries}, and n1 has sent 30 heartbeats`);
  }
});

const reportedCount = (sent: Sent): number =>
  appliedIn(sent) === "" ? 0 : appliedIn(sent).split(", ").length;

test("a command costs a few messages if no message is lost", () => {
  const leader = Leader.of(Raft, [], { ...slow, heartbeatMs: 5_000, maxEntries: 5 });
  const followers = ["n10", "n2"].map((id) => new HonestFollower(id));
  leader.n1.serve(followers, 0, leader.first);
  const sent: Sent[number][] = [];
  for (const text of many(10)) {
    const { sent: now } = leader.propose(text);
    sent.push(...now, ...leader.n1.serve(followers, 0, now));
  }
  same(
    reportedCount(sent),
    10,
    "10 commands were proposed, and both followers answered. The number of commands that n1 has applied",
  );
  const { count } = sizes(sent);
  assertThat(
    count <= 60,
    `The leader of three servers got 10 commands, and no message was lost. It sent ${count} AppendEntries. At most 60 are allowed: 3 for each command and follower`,
  );
});

/** n10 missed some commands. From one heartbeat on it answers, and it should have all entries before the next one. */
function catchesUpByReplies(Raft: RaftClass, missedCount: number): void {
  const maxEntries = 4;
  const leader = Leader.of(Raft, [], { ...slow, maxEntries });
  const n2 = new HonestFollower("n2");
  leader.n1.serve([n2], 0, leader.first);
  for (const text of many(missedCount)) leader.n1.serve([n2], 0, leader.propose(text).sent);
  const n10 = new HonestFollower("n10");
  const { heartbeatMs } = leader.n1.config;
  const isFor2 = (sent: Sent) => messagesIn(sent, "AppendEntries", "n10").length > 0;
  let beat: Sent = [];
  for (let ms = 0; ms < heartbeatMs && !isFor2(beat); ms++) beat = leader.n1.node.advance(1);
  const beforeMs = leader.n1.node.nowMs;
  const { count } = sizes([...beat, ...leader.n1.serve([n10, n2], 0, beat)]);
  const tookMs = leader.n1.node.nowMs - beforeMs;
  const all = leader.n1.log().length;
  const text = `maxEntries = ${maxEntries}. n10 lacked ${all} entries. n1 sent a heartbeat ${tookMs} ms ago, n10 has answered all messages since then, and the next heartbeat comes only after ${heartbeatMs} ms`;
  same(n10.log.length, all, `${text}. The number of entries that n10 has now`);
  assertThat(
    count <= 3 * all,
    `${text}. n1 needed ${count} AppendEntries for this, and at most ${3 * all} are allowed`,
  );
  assertThat(tookMs < heartbeatMs, `${text}: n1 should not wait for heartbeats`);
}

/** It never gets an InstallSnapshot. */
class WithoutSnapshots extends HonestFollower {
  override answer(message: RaftMessage): RaftMessage | undefined {
    return message.type === "InstallSnapshot" ? undefined : super.answer(message);
  }
}

/** n2 needs a snapshot and three entries after it. From one heartbeat on it answers, and it should have all before the next one. */
function goesOnBehindASnapshot(Raft: RaftClass): void {
  const { n1, n10, log } = leading(Raft);
  const { heartbeatMs } = n1.config;
  n1.compact(log, log.length);
  for (const text of many(3)) n1.serve([n10], 0, n1.ask({ type: "Propose", command: text }));
  // A design may first have assumed that n2 has the snapshot. n2 refuses the entries after it, until n1 knows what n2 needs.
  n1.serve([n10, new WithoutSnapshots("n2")], 4 * heartbeatMs);
  const isFor3 = (sent: Sent) => messagesIn(sent, "InstallSnapshot", "n2").length > 0;
  let beat: Sent = [];
  for (let ms = 0; ms < 2 * heartbeatMs && !isFor3(beat); ms++) beat = n1.node.advance(1);
  const n2 = new HonestFollower("n2");
  n1.serve([n10, n2], 0, beat);
  same(
    n2.base + n2.log.length,
    log.length + 3,
    `n1 leads, and has a snapshot up to entry ${log.length} and three entries after it. n2 lacks all of this. n1 sent n2 the snapshot with a heartbeat, and n2 has answered all messages since then. The next heartbeat isn't due yet. The last entry that n2 has`,
  );
}

test("a member that is far behind gets the next entries with each answer, not with each heartbeat", () => {
  // The last message is full in one case, and has a single entry in the other one.
  for (const missedCount of [40, 41]) catchesUpByReplies(Raft, missedCount);
  goesOnBehindASnapshot(Raft);
});

// Every third message to n10 is lost. Only lost entries have to wait for a heartbeat.
test("a leader sends lost entries again to a member that is far behind", () => {
  const leader = Leader.of(Raft, [], { maxEntries: 3 });
  for (const text of many(20)) leader.propose(text);
  const n10 = new HonestFollower("n10");
  const { heartbeatMs } = leader.n1.config;
  let sentCount = 0;
  let waiting: Sent[number][] = [];
  const untilMs = leader.n1.node.nowMs + 40 * heartbeatMs;
  while (leader.n1.node.nowMs < untilMs) {
    const now = [...waiting, ...leader.n1.node.advance(1)];
    waiting = [];
    for (const { message } of messagesIn(now, "AppendEntries", "n10")) {
      if (++sentCount % 3 === 0) continue;
      const reply = n10.answer(message);
      if (reply) waiting.push(...leader.n1.hear("n10", reply));
    }
  }
  leader.isLike(
    n10,
    `maxEntries = 3, and 20 commands were proposed. Every third AppendEntries to n10 was lost, and n1 has sent 40 heartbeats`,
  );
});

test("a member that answers before the next command gets each entry once", () => {
  const leader = Leader.of(Raft, logOf(1, 1), { ...slow, maxEntries: 5 });
  const followers = ["n10", "n2"].map((id) => new HonestFollower(id, logOf(1, 1)));
  leader.n1.serve(followers, 0, leader.first);
  const sent: Sent[number][] = [];
  const from = leader.n1.log().length;
  for (const text of many(12)) {
    const { sent: now } = leader.propose(text);
    sent.push(...now, ...leader.n1.serve(followers, 0, now));
  }
  for (const { id } of followers) {
    const indexes = messagesIn(sent, "AppendEntries", id).flatMap(({ message }) =>
      message.entries.map((_, i) => message.prevLogIndex + 1 + i),
    );
    const expected = Array.from({ length: 12 }, (_, i) => from + 1 + i);
    same(
      indexes,
      expected,
      `12 commands were proposed, and ${id} answered each AppendEntries before the next command. The indexes of the entries that n1 sent to ${id}`,
    );
  }
});

function catchesUpWithCopies(leader: Leader): void {
  const n10 = new HonestFollower("n10");
  const waiting: Sent[number][] = [...leader.n1.node.advance(leader.n1.config.heartbeatMs)];
  let count = 0;
  for (let next = waiting.shift(); next && count <= 200; next = waiting.shift()) {
    const reply = next.to === "n10" ? n10.answer(next.message) : undefined;
    if (!reply) continue;
    for (let copy = 0; copy < 2; copy++) {
      const sent = messagesIn(leader.n1.hear("n10", reply), "AppendEntries", "n10");
      count += sent.length;
      waiting.push(...sent);
    }
  }
  const text = `maxEntries = 2. n10 lacks ${leader.n1.log().length} entries, and each of its answers arrives twice`;
  assertThat(
    count <= 60,
    `${text}. 60 AppendEntries are more than enough for these entries, but n1 sent ${count > 200 ? "over 200" : count}. An answer that says nothing new needs no reaction`,
  );
  leader.isLike(n10, text);
}

/** Each answer of n10 arrives twice while n10 catches up. In the second case, n1 first has to go back entry by entry. */
function copiesDoNotMultiply(Raft: RaftClass): void {
  const settings = { ...slow, maxEntries: 2, members: three };
  const ahead = Leader.of(Raft, [], settings);
  for (const text of many(20)) ahead.propose(text);
  catchesUpWithCopies(ahead);
  catchesUpWithCopies(Leader.of(Raft, logOf(...Array<number>(20).fill(1)), settings));
}

/** n10 still lacks an entry, which is on its way. Then old answers of n10 arrive. */
function ignoresOldAnswers(Raft: RaftClass): void {
  const had = logOf(1, 1, 1);
  const leader = Leader.of(Raft, had, slow);
  const { n1, term } = leader;
  n1.serve([new HonestFollower("n10", had)], 0, leader.first);
  const { index } = leader.propose("x");
  const old: [string, RaftMessage][] = [
    [
      "refusal with hintIndex = 0",
      { type: "AppendEntriesReply", term, success: false, matchIndex: 0, hintIndex: 0 },
    ],
    ["InstallSnapshotReply with matchIndex = 2", { type: "InstallSnapshotReply", term, matchIndex: 2 }],
  ];
  for (const [what, reply] of old) {
    const { count } = sizes(
      [1, 2, 3, 4, 5].flatMap(() => n1.hear("n10", reply)),
      "n10",
    );
    assertThat(
      count < 5,
      `n10 has confirmed all entries up to ${index - 1}, and n1 has sent it entry ${index}. Then n10's old ${what} arrives five times. It says nothing new, so n1 should send nothing, but n1 sends ${count} AppendEntries`,
    );
  }
}

test("repeated answers don't multiply the messages", () => {
  copiesDoNotMultiply(Raft);
  ignoresOldAnswers(Raft);
});

// Stories.

test("clients of a server that reaches a majority soon get an answer", () => {
  runScenario(scenarios.repartition, work);
});

test("from Figure 8 (b) on, no order of messages and crashes takes back an applied entry", () =>
  modelCheck(explorations.figure8, work));

test("three servers keep all promises under the nemesis", async () => {
  await fuzz(scenarios.nemesisThree, work, { minCompleted: 4 });
});

test("five servers keep all promises under the nemesis", async () => {
  await fuzz(scenarios.nemesisFive, work, { minCompleted: 4 });
});

test("seven servers keep all promises under the nemesis", async () => {
  await fuzz(scenarios.nemesisSeven, work, { minCompleted: 4 });
});
