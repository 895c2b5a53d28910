import type { Entry } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import { HonestFollower } from "./honest-follower.ts";
import {
  applies,
  command,
  config,
  hollow,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  three,
  wordOf,
} from "./server-harness.ts";
import { type Leading, leading, SnapshotHarness, snapshotOf, stateOf } from "./snapshot-harness.ts";

const snapshotsIn = (sent: Sent, to = "n2") => messagesIn(sent, "InstallSnapshot", to);

/** n1 leads, and has a snapshot up to this entry: the last one, unless told. */
function compactedLeader(
  Raft: RaftClass,
  indexOf = (log: readonly Entry[]) => log.length,
): Leading & { index: number } {
  const all = leading(Raft);
  const index = indexOf(all.log);
  all.n1.compact(all.log, index);
  return { ...all, index };
}

const textOf = (index: number, log: readonly Entry[]): string =>
  `n1 leads. It had entries 1 to ${log.length}, all committed, and took a snapshot up to entry ${index}`;

export function sendsSnapshot(Raft: RaftClass): void {
  const { n1, n10, term, log, index } = compactedLeader(Raft);
  const n2 = new HonestFollower("n2");
  const sent = n1.serve([n10, n2], 4 * config.heartbeatMs);
  const text = `${textOf(index, log)}. n2, whose log is empty, now begins to answer`;
  const [first] = snapshotsIn(sent);
  assertThat(
    first !== undefined,
    `${text}: n1 should send it an InstallSnapshot, but it sent none within 200 ms`,
  );
  same(first.message.term, term, `${text}. The term of n1's InstallSnapshot`);
  same(
    snapshotsIn(sent, "n10").length,
    0,
    `${text}. The number of InstallSnapshot messages to n10, which lacks nothing`,
  );
  same(n2.base, index, `${text}. The last entry that n2's snapshot covers`);
}

export function saysWhatItReplaces(Raft: RaftClass): void {
  for (const index of [2, 3, 4]) {
    const { n1, n10, log } = compactedLeader(Raft, () => index);
    const sent = n1.serve([n10, new HonestFollower("n2")], 4 * config.heartbeatMs);
    const expected = snapshotOf(log, index);
    same(
      snapshotsIn(sent)[0]?.message.snapshot,
      expected,
      `${textOf(index, log)}. n2's log is empty. The snapshot that n1 sends it`,
    );
  }
  const { n1, n10, log } = compactedLeader(Raft, () => 2);
  const end = log.length;
  n1.compact(log, end);
  const sent = n1.serve([n10, new HonestFollower("n2")], 4 * config.heartbeatMs);
  same(
    snapshotsIn(sent)[0]?.message.snapshot,
    snapshotOf(log, end),
    `n1 leads. It took a snapshot up to entry 2, and then one up to entry ${end}. n2's log is empty. The snapshot that n1 sends it`,
  );
}

export function goesOnWithEntries(Raft: RaftClass): void {
  const { n1, n10, log, index } = compactedLeader(Raft, () => 3);
  const n2 = new HonestFollower("n2");
  n1.serve([n10, n2], 4 * config.heartbeatMs);
  const text = `${textOf(index, log)}. n2, whose log was empty, answers all messages`;
  same(
    { end: n2.base, after: stateOf(n2.log) },
    { end: index, after: stateOf(log.slice(index)) },
    `${text}. n2 after 200 ms: the end of its snapshot, and the commands after it`,
  );
  const asked = n1.ask({ type: "Propose", command: "y" });
  n1.serve([n10, n2], 2 * config.heartbeatMs, asked);
  same(
    stateOf(n2.log),
    stateOf([...log.slice(index), command(2, "y")]),
    `${text}. Then y is proposed. The commands that n2 has after its snapshot`,
  );
  same(n2.commitIndex, n10.log.length, `${text}. Then y is proposed. The commit index that n2 has heard of`);
}

export function sendsEntriesIfItCan(Raft: RaftClass): void {
  for (const has of [2, 3, 4]) {
    const { n1, n10, log, index } = compactedLeader(Raft, () => 2);
    const n2 = new HonestFollower("n2", log.slice(0, has));
    const sent = n1.serve([n10, n2], 6 * config.heartbeatMs);
    const text = `${textOf(index, log)}. n2 has entries 1 to ${has}`;
    same(
      snapshotsIn(sent).length,
      0,
      `${text}, and n1's log still has all that n2 lacks. The number of InstallSnapshot messages to n2`,
    );
    same(stateOf(n2.log), stateOf(log), `${text}. The commands that n2 has after 300 ms`);
  }
}

/** The first InstallSnapshot is lost. n2 answers all messages after that. */
export function sendsUntilAnswered(Raft: RaftClass): void {
  const { n1, n10, log, index, term } = compactedLeader(Raft);
  const refusal = { type: "AppendEntriesReply", term, success: false, matchIndex: 0, hintIndex: 0 } as const;
  const first = [...n1.hear("n2", refusal), ...n1.serve([n10], 2 * config.heartbeatMs)];
  const text = `${textOf(index, log)}. n2 has told n1 that its log is empty`;
  assertThat(
    snapshotsIn(first).length > 0,
    `${text}: n1 should send it an InstallSnapshot, but it sent none within 100 ms`,
  );
  const n2 = new HonestFollower("n2");
  const again = n1.serve([n10, n2], 10 * config.heartbeatMs);
  assertThat(
    snapshotsIn(again).length > 0,
    `${text}. The network lost n1's first InstallSnapshot. n2 answers all later messages: n1 should send InstallSnapshot again, but it sent none within 500 ms (invariant 10)`,
  );
  const after = n1.serve([n10, n2], 10 * config.heartbeatMs);
  const what = `${text}, and later answered InstallSnapshot with matchIndex = ${index}`;
  same(snapshotsIn(after).length, 0, `${what}. The number of further InstallSnapshot messages within 500 ms`);
  const next = messagesIn(after, "AppendEntries", "n2").at(-1)?.message;
  same(
    { prevLogIndex: next?.prevLogIndex, prevLogTerm: next?.prevLogTerm },
    { prevLogIndex: index, prevLogTerm: log[index - 1]?.term },
    `${what}. The entry before the new ones in n1's next AppendEntries`,
  );
}

export function commitsAfterCompact(Raft: RaftClass): void {
  const { n1, n10, log, index } = compactedLeader(Raft);
  const text = `${textOf(index, log)}, so its log is empty now. n10 has all entries. Then y is proposed`;
  const asked = n1.ask({ type: "Propose", command: "y" });
  const sent = [...asked, ...n1.serve([n10], 2 * config.heartbeatMs, asked)];
  applies(sent, `${log.length + 1}: y`, `${text}`);
  same(stateOf(n10.log), stateOf([...log, command(2, "y")]), `${text}. The commands that n10 has`);
}

export function laterTermInReply(Raft: RaftClass): void {
  const { n1, term, log, index } = compactedLeader(Raft);
  n1.hear("n2", { type: "InstallSnapshotReply", term: term + 5, matchIndex: 0 });
  const text = `${textOf(index, log)}, in term ${term}. n2 answers InstallSnapshot with term ${term + 5}`;
  const refused = reportsIn(n1.ask({ type: "Propose", command: "y" }), "Refused");
  same(
    refused.map(({ why }) => why),
    ["not leader"],
    `${text}. Then y is proposed. The reason in n1's Refused`,
  );
  const asked = { type: "RequestVote", term: term + 4, lastLogIndex: 99, lastLogTerm: term } as const;
  const [reply] = messagesIn(n1.hear("n2", asked), "RequestVoteReply");
  same(
    reply?.message.term,
    term + 5,
    `${text}. Then n2 sends RequestVote of term ${term + 4}. The term of n1's answer`,
  );
}

/** n1 has its snapshot from another leader, and now leads itself. */
export function passesItOn(Raft: RaftClass): void {
  const log = logOf(1, 1, 2, 2);
  for (const [i, data] of [stateOf(log), stateOf(log), ...hollow].entries()) {
    const crashes = i % 2 === 1;
    const n1 = new SnapshotHarness(Raft);
    const snapshot = { ...snapshotOf(log, 4), data };
    const brought = `n1 got a snapshot up to entry 4 with the state ${wordOf(data)}`;
    const told = reportsIn(n1.install(2, snapshot), "Restore").map((it) => it.data);
    same(told, [data], `${brought}. The state in its Restore`);
    if (crashes) n1.crashAndRestart();
    const text = `${brought}${crashes ? ". It crashed and restarted" : ""}. Now n1 leads, and n2's log is empty`;
    const { sent } = n1.lead();
    const all = [...sent, ...n1.serve([new HonestFollower("n2")], 4 * config.heartbeatMs, sent)];
    same(
      snapshotsIn(all)[0]?.message.snapshot,
      { ...snapshot, members: three },
      `${text}. The snapshot that n1 sends it`,
    );
  }
}
