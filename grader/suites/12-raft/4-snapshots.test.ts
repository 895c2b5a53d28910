import { test } from "vitest";
import type { Entry, Exercise, RaftMessage } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { assertThat, type CrashPoint, crashPoints, fuzz, runScenario } from "../../testkit/index.ts";
import { gatherMs } from "./cluster/config.ts";
import { scenarios } from "./scenarios.ts";
import { doesNotWrite } from "./unit/3-restart.ts";
import { same } from "./unit/assert.ts";
import { answers } from "./unit/election-harness.ts";
import { HonestFollower } from "./unit/honest-follower.ts";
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
} from "./unit/server-harness.ts";
import {
  application,
  bringUpToDate,
  compactOf,
  type Leading,
  lastOf,
  leading,
  SnapshotHarness,
  snapshotOf,
  stateAfter,
  stateOf,
} from "./unit/snapshot-harness.ts";

const { Raft }: Exercise = work;

// Rules.

const log = logOf(1, 1, 2, 2, 2);

const had = "n1 follows n10 and has entries 1 to 5, and the first four are committed";

/** n1 has entries 1 to 5, and has taken a snapshot up to one of them. */
function compacted(Raft: RaftClass, index: number, commitIndex = 4): SnapshotHarness {
  const n1 = new SnapshotHarness(Raft).follows(log, commitIndex);
  n1.compact(log, index);
  return n1;
}

test("a server deletes the entries that its snapshot covers, and no others (§7)", () => {
  const text = `${had}. Its application sends a snapshot up to entry`;
  same(
    compacted(Raft, 3).writtenLog(),
    "4: e4, 5: e5; the next index is 6",
    `${text} 3. n1's log after that`,
  );
  same(compacted(Raft, 4).writtenLog(), "5: e5; the next index is 6", `${text} 4. n1's log after that`);
  const n1 = compacted(Raft, 3);
  n1.ask({ type: "Compact", lastIncludedIndex: 4, data: stateOf(log.slice(0, 4)) });
  same(
    n1.writtenLog(),
    "5: e5; the next index is 6",
    `${text} 3, and then one up to entry 4. n1's log after that`,
  );
  const sent = compacted(Raft, 3).append({ ...lastOf(log), term: 2, leaderCommit: 5 });
  applies(sent, "5: e5", `${text} 3. Then entry 5 is committed`);
});

test("a server ignores a snapshot that goes beyond the applied entries (§7)", () => {
  for (const commitIndex of [0, 2]) {
    const asked = (): SnapshotHarness => {
      const n1 = new SnapshotHarness(Raft).follows(log, commitIndex);
      n1.compact(log, 3);
      return n1;
    };
    const text = `n1 has entries 1 to 5, and ${commitIndex === 0 ? "doesn't know of any committed one" : "knows that only 1 and 2 are committed"}. It gets a Compact up to entry 3`;
    const whole = "1: e1, 2: e2, 3: e3, 4: e4, 5: e5; the next index is 6";
    same(asked().writtenLog(), whole, `${text}. n1's log after that`);
    const sent = asked().append({ ...lastOf(log), term: 2, leaderCommit: 4 });
    const told = log.slice(commitIndex, 4).map((_, i) => `${commitIndex + i + 1}: e${commitIndex + i + 1}`);
    applies(sent, told.join(", "), `${text}. After that, the entries up to 4 are committed`);
  }
});

test("an older snapshot doesn't replace a newer one (§7)", () => {
  for (const older of [2, 3]) {
    const n1 = compacted(Raft, 3);
    n1.ask({ type: "Compact", lastIncludedIndex: older, data: "an old state" });
    const text = `${had}. It has a snapshot up to entry 3, and gets a Compact up to entry ${older}`;
    n1.crashAndRestart();
    same(
      n1.writtenLog(),
      "4: e4, 5: e5; the next index is 6",
      `${text}. Then it crashes and restarts. n1's log after that`,
    );
    const [restore] = reportsIn(n1.startAgain(), "Restore");
    assertThat(
      restore !== undefined,
      `${text}. Then it crashes and restarts: n1 should send its application Restore, but it sends none`,
    );
    same(
      { lastIncludedIndex: restore.lastIncludedIndex, data: restore.data },
      { lastIncludedIndex: 3, data: "e1 e2 e3" },
      `${text}. Then it crashes and restarts. The state in its Restore`,
    );
  }
});

const e6 = command(2, "e6");

const repliesIn = (sent: Sent) =>
  messagesIn(sent, "AppendEntriesReply").map(({ message: { success, matchIndex } }) => ({
    success,
    matchIndex,
  }));

// The entry before the new ones is the snapshot's last one, so that n1 knows only its index and term.
test("a follower takes the entries that come right after its snapshot (§5.3, §7)", () => {
  for (const index of [2, 4, 5]) {
    for (const crashes of [false, true]) {
      const n1 = compacted(Raft, index, 5);
      if (crashes) n1.crashAndRestart();
      const text = `n1 had entries 1 to 5, and took a snapshot up to entry ${index}${crashes ? ". It crashed and restarted" : ""}. n10, the leader of term 2, sends`;
      const prev = lastOf(log.slice(0, index));
      const entries = [...log.slice(index), e6];
      const sent = n1.append({ ...prev, term: 2, entries, leaderCommit: 6 });
      const what = `${text} the entries up to 6 with prevLogIndex = ${index} and prevLogTerm = ${prev.prevLogTerm}`;
      same(repliesIn(sent), [{ success: true, matchIndex: 6 }], `${what}. n1's answer`);
      const told = crashes
        ? entries.map((_, i) => `${index + 1 + i}: e${index + 1 + i}`).join(", ")
        : "6: e6";
      applies(sent, told, `${what}, and all entries are committed`);
    }
  }
});

test("a follower skips the entries that its snapshot covers (§7)", () => {
  const cases = [
    { prev: 1, entries: [...log.slice(1), e6], log: "5: e5, 6: e6; the next index is 7" },
    { prev: 0, entries: log, log: "5: e5; the next index is 6" },
    { prev: 2, entries: log.slice(2, 3), log: "5: e5; the next index is 6" },
    { prev: 3, entries: [], log: "5: e5; the next index is 6" },
  ];
  for (const { prev, entries, log: expected } of cases) {
    const n1 = compacted(Raft, 4);
    const to = prev + entries.length;
    const what = entries.length === 0 ? "no entries" : `entries ${prev + 1} to ${to}`;
    const text = `${had}. It has a snapshot up to entry 4. n10 sends ${what} with prevLogIndex = ${prev}`;
    const sent = n1.append({ ...lastOf(log.slice(0, prev)), term: 2, entries, leaderCommit: 4 });
    same(
      repliesIn(sent),
      [{ success: true, matchIndex: to }],
      `${text}. The snapshot covers the entries up to 4, which are committed. n1's answer`,
    );
    applies(sent, "", text);
    same(n1.writtenLog(), expected, `${text}. n1's log after that`);
  }
});

test("in an election, the snapshot's last entry counts as the last entry of an empty log (§5.4.1, §7)", () => {
  const candidates = [
    { lastLogIndex: 9, lastLogTerm: 1, granted: false },
    { lastLogIndex: 4, lastLogTerm: 2, granted: false },
    { lastLogIndex: 5, lastLogTerm: 2, granted: true },
    { lastLogIndex: 1, lastLogTerm: 3, granted: true },
  ];
  for (const crashes of [false, true]) {
    const text = `n1 has a snapshot up to entry 5, of term 2, and no entries after it${crashes ? ". It crashed and restarted" : ""}`;
    for (const { granted, ...last } of candidates) {
      const n1 = compacted(Raft, 5, 5);
      if (crashes) n1.crashAndRestart();
      const [reply] = messagesIn(
        n1.hear("n2", { type: "RequestVote", term: 7, ...last }),
        "RequestVoteReply",
      );
      const what = `${text}. n2 is a candidate in term 7, and its last entry is ${last.lastLogIndex}, of term ${last.lastLogTerm}`;
      same(reply?.message.voteGranted, granted, `${what}. The voteGranted in n1's answer (invariant 4)`);
    }
    const n1 = compacted(Raft, 5, 5);
    if (crashes) n1.crashAndRestart();
    const { lastLogIndex, lastLogTerm } = n1.stand(`${text}. Then it hears nothing`);
    same(
      { lastLogIndex, lastLogTerm },
      { lastLogIndex: 5, lastLogTerm: 2 },
      `${text}. The last entry that its RequestVote names`,
    );
  }
});

test("after a restart, the application gets the snapshot first, and then the entries after it (§7)", () => {
  const n1 = compacted(Raft, 3);
  for (const times of ["once", "twice"]) {
    n1.node.crash("none");
    const text = `${had}. It has a snapshot up to entry 3. It crashed ${times} and restarted`;
    const restores = reportsIn(n1.startAgain(), "Restore");
    const { lastIncludedIndex, data } = snapshotOf(log, 3);
    same(restores, [{ type: "Restore", lastIncludedIndex, data }], `${text}. The Restore to its application`);
    const sent = n1.append({ ...lastOf(log), term: 2, leaderCommit: 5 });
    applies(
      sent,
      "4: e4, 5: e5",
      `${text}. Now it hears that the entries up to 5 are committed`,
      "invariant 5",
    );
    same(
      reportsIn(sent, "Restore"),
      [],
      `${text}. Now n10 sends a heartbeat. Further Restore messages to its application`,
    );
  }
  for (const state of hollow) {
    const counter = new SnapshotHarness(Raft).follows(log, 4);
    counter.ask({ type: "Compact", lastIncludedIndex: 3, data: state });
    counter.node.crash("none");
    same(
      reportsIn(counter.startAgain(), "Restore").map(({ data }) => data),
      [state],
      `${had}. It has a snapshot up to entry 3 with the state ${wordOf(state)}. It crashed and restarted. The state in its Restore`,
    );
  }
});

interface Fall {
  readonly make: () => SnapshotHarness;
  readonly from: string;
  readonly message: RaftMessage;
}

/** n1 after a crash in the handler of a message, and perhaps a second crash during its restart. It is down. */
interface Fallen {
  readonly n1: SnapshotHarness;
  /** The messages that it sent before the first crash. */
  readonly before: Sent;
  readonly text: string;
}

/** Every way in which n1 can crash in the handler, alone and together with every way in which it can crash again during its restart. */
function* falls({ make, from, message }: Fall): Generator<() => Fallen> {
  const once = (crash: CrashPoint): Fallen => {
    const n1 = make();
    const before = n1.node.receiveAndCrash(from, message, crash.count, crash.kept);
    return { n1, before, text: crash.text };
  };
  for (const crash of make().listCrashPoints(from, message)) {
    yield () => once(crash);
    const { n1 } = once(crash);
    n1.restart();
    for (const second of crashPoints("n1", n1.node.effects)) {
      yield () => {
        const fallen = once(crash);
        fallen.n1.crashDuringStart(second.count, second.kept);
        return {
          ...fallen,
          text: `${crash.text}. It restarted, and then ${second.text}`,
        };
      };
    }
  }
}

/** What n1 still has after its restart: the state for its application, and the entries after it. n1 is down after that. */
function held(n1: SnapshotHarness, text: string): string {
  const sent = n1.startAgain();
  const told = reportsIn(sent, "Restore").at(-1)?.lastIncludedIndex ?? 0;
  const { first, entries } = n1.written();
  const restored =
    told === 0 ? "it gave its application no snapshot" : `it gave its application a snapshot up to ${told}`;
  assertThat(
    first <= told + 1,
    `${text}. After its restart, ${restored}, but its log begins with entry ${first}. So the entries before that are lost (invariant 8)`,
  );
  const end = first + entries.length - 1;
  assertThat(
    end >= told,
    `${text}. After its restart, ${restored}, but its log ends at ${end}. So the next entry would get the index ${end + 1} (invariant 8)`,
  );
  return [stateAfter(sent), stateOf(entries.slice(told + 1 - first) as unknown as Entry[])]
    .filter(Boolean)
    .join(" ");
}

test("a crash while a server takes a snapshot loses nothing, and repeats nothing (§7)", () => {
  const log = logOf(1, 1, 2, 2, 2);
  const cases = [
    { make: () => new SnapshotHarness(Raft).follows(log, 4), what: "", index: 3 },
    { make: () => new SnapshotHarness(Raft).follows(log, 5), what: "", index: 5 },
    {
      make: () => {
        const n1 = new SnapshotHarness(Raft).follows(log, 4);
        n1.compact(log, 2);
        return n1;
      },
      what: " and a snapshot up to entry 2",
      index: 4,
    },
  ];
  for (const { make, what, index } of cases) {
    const had = `n1 had entries 1 to 5${what}, and got a Compact up to entry ${index}`;
    for (const fall of falls({ make, from: application, message: compactOf(log, index) })) {
      const { n1, text } = fall();
      same(
        held(n1, `${had}. ${text}`),
        "e1 e2 e3 e4 e5",
        `${had}. ${text}. The commands that n1 still has after its restart (invariant 8)`,
      );
      const again = fall();
      const told = [...again.n1.startAgain(), ...bringUpToDate(again.n1, log, 2, 0)];
      same(
        stateAfter(told),
        "e1 e2 e3 e4 e5",
        `${had}. ${text}. It restarted, and n10 told it that all entries are committed. The state of its application (invariant 5)`,
      );
    }
  }
});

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

test("a member that needs a deleted entry gets the snapshot (§7)", () => {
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
});

test("a leader sends the last index, the last term, the members and the data of its snapshot (§7)", () => {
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
});

test("after a snapshot, the leader goes on with ordinary entries (§7)", () => {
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
});

test("a leader sends no snapshot to a member if its log still has all that the member lacks (§7)", () => {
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
});

// The first InstallSnapshot is lost. n2 answers all messages after that.
test("a leader repeats a snapshot until the member answers, and then stops (§7)", () => {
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
});

test("a leader whose log is empty after a snapshot can still commit commands (§7)", () => {
  const { n1, n10, log, index } = compactedLeader(Raft);
  const text = `${textOf(index, log)}, so its log is empty now. n10 has all entries. Then y is proposed`;
  const asked = n1.ask({ type: "Propose", command: "y" });
  const sent = [...asked, ...n1.serve([n10], 2 * config.heartbeatMs, asked)];
  applies(sent, `${log.length + 1}: y`, `${text}`);
  same(stateOf(n10.log), stateOf([...log, command(2, "y")]), `${text}. The commands that n10 has`);
});

test("a leader that gets an InstallSnapshotReply of a later term becomes a follower (§5.1)", () => {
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
});

/** The log of n10, the leader of term 3. */
const installLog = [...logOf(1, 1), command(3, "f3"), command(3, "f4"), command(3, "f5"), command(3, "f6")];

const installRepliesIn = (sent: Sent, to = "n10") =>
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
  const sent = n1.install(3, snapshotOf(installLog, 5));
  const text = `n1 ${had}. n10, the leader of term 3, sends it a snapshot ${whole.text}`;
  same(restoredIn(sent), restored, `${text}. The Restore to its application`);
  same(installRepliesIn(sent), [{ term: 3, matchIndex: 5 }], `${text}. n1's answer`);
  return { n1, text };
}

const none = (Raft: RaftClass) => new SnapshotHarness(Raft);

const shorter = (Raft: RaftClass) => new SnapshotHarness(Raft).follows(logOf(1, 1, 2), 2);

test("a snapshot that ends after the log replaces the whole log (Figure 13)", () => {
  for (const [had, make] of [
    ["has an empty log", none],
    ["has entries 1 to 3, and the last one is of term 2", shorter],
  ] as const) {
    const { n1, text } = installed(had, () => make(Raft));
    same(n1.writtenLog(), "empty; the next index is 6", `${text}. n1's log after that`);
  }
});

/** Another log: its entries from 3 on come from an earlier leader, which is gone. */
const other = logOf(1, 1, 2, 2, 2, 2, 2);

const conflicting = (Raft: RaftClass) => new SnapshotHarness(Raft).follows(other, 2);

test("a server deletes its whole log if the snapshot's last entry has another term there (Figure 13)", () => {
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
});

const agreeing = (Raft: RaftClass) => new SnapshotHarness(Raft).follows(installLog, 2, 3);

test("a server that has the snapshot's last entry keeps the entries after it (Figure 13)", () => {
  const had = "has entries 1 to 6, as n10 has them";
  const { n1, text } = installed(had, () => agreeing(Raft));
  const sent = n1.append({ ...lastOf(installLog), term: 3, leaderCommit: 6 });
  const [reply] = messagesIn(sent, "AppendEntriesReply");
  assertThat(
    reply?.message.success === true,
    `${text}, and then an AppendEntries with prevLogIndex = 6. n1 had entry 6, and should have kept it and answer success`,
  );
  applies(sent, "6: f6", `${text}, and then tells it that entry 6 is committed`);
  same(n1.writtenLog(), "6: f6; the next index is 7", `${text}. n1's log after that`);
});

test("a server confirms the entries up to the end of the snapshot, and no later ones (Figure 13)", () => {
  const old = logOf(2, 2, 2, 2, 2, 2, 2);
  const n1 = new SnapshotHarness(Raft).follows(old, 0);
  const sent = n1.install(3, snapshotOf(old, 5), "n2");
  same(
    installRepliesIn(sent, "n2"),
    [{ term: 3, matchIndex: 5 }],
    "n1 has entries 1 to 7 of term 2. n2, the leader of term 3, sends it a snapshot up to entry 5, of term 2. n2 may not have n1's entries after that. n1's answer (invariant 8)",
  );
});

test("a snapshot that ends at or before the commit index changes nothing (§7)", () => {
  const n1 = new SnapshotHarness(Raft).follows(installLog, 5, 3);
  for (const index of [3, 5]) {
    const text = `n1 has entries 1 to 6, and knows that the first five are committed. A snapshot up to entry ${index} arrives late`;
    const sent = n1.install(3, snapshotOf(installLog, index));
    same(restoredIn(sent), "", `${text}. The Restore to its application (invariant 5)`);
    same(installRepliesIn(sent), [{ term: 3, matchIndex: index }], `${text}. n1's answer`);
  }
  n1.node.receive("n10", { type: "InstallSnapshot", term: 3, snapshot: snapshotOf(installLog, 5) });
  doesNotWrite(
    n1,
    "n1 is in term 3, and knows that entries 1 to 5 are committed. A snapshot up to entry 5 arrives late",
  );
  n1.compact(installLog, 4);
  const text = "n1 has a snapshot up to entry 4, and entry 5, which is committed";
  for (const index of [2, 4, 5]) {
    const sent = n1.install(3, snapshotOf(installLog, index));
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
    const sent = n1.install(3, snapshotOf(installLog, index));
    const late = `n1 has a snapshot up to entry 4. It crashed and restarted. A snapshot up to entry ${index} arrives late`;
    same(restoredIn(sent), "", `${late}. The Restore to its application (invariant 5)`);
  }
  const sent = n1.append({ ...lastOf(installLog), term: 3, leaderCommit: 6 });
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
});

test("an application never returns to an older state (§7)", () => {
  for (const [had, make] of [
    ["an empty log", none],
    ["entries 1 to 6", agreeing],
  ] as const) {
    const n1 = make(Raft);
    const all = [...n1.install(3, snapshotOf(installLog, 5))];
    for (const index of [5, 3]) {
      const sent = n1.install(3, snapshotOf(installLog, index));
      const text = `n1 had ${had}. It got a snapshot up to entry 5, and then a late one up to entry ${index}`;
      same(restoredIn(sent), "", `${text}. The Restore after the second one (invariant 5)`);
      same(
        installRepliesIn(sent),
        [{ term: 3, matchIndex: index }],
        `${text}. n1's answer to the second one`,
      );
      all.push(...sent);
    }
    all.push(
      ...n1.append({
        ...lastOf(installLog.slice(0, 5)),
        entries: installLog.slice(5),
        term: 3,
        leaderCommit: 6,
      }),
    );
    same(
      stateAfter(all),
      "e1 e2 f3 f4 f5 f6",
      `n1 had ${had}. It got snapshots, and then entry 6. The state of its application (invariant 5)`,
    );
  }
});

test("a server refuses a snapshot from the leader of an earlier term (Figure 13)", () => {
  const n1 = new SnapshotHarness(Raft).follows(logOf(1, 1), 1);
  n1.append({ ...lastOf(logOf(1, 1)), term: 4, leaderCommit: 1 }, "n2");
  const sent = n1.install(3, snapshotOf(installLog, 5));
  const text = "n1 is in term 4. n10, which led term 3, sends it a snapshot up to entry 5";
  same(installRepliesIn(sent), [{ term: 4, matchIndex: 0 }], `${text}. n1's answer`);
  same(restoredIn(sent), "", `${text}. The Restore to its application`);
  for (let ms = 0; ms < 2 * n1.config.electionMaxMs; ms += 100) {
    n1.install(3, snapshotOf(installLog, 5));
    if (messagesIn(n1.node.advance(90), "RequestVote").length > 0) return;
  }
  assertThat(
    false,
    `${text} every 100 ms. Term 4 has no leader any more: n1 should send RequestVote, but it sent none within 600 ms`,
  );
});

test("an InstallSnapshot sets the election timer anew, as a heartbeat does (§5.2)", () => {
  const n1 = new SnapshotHarness(Raft).follows(logOf(1, 1), 2);
  for (let times = 1; times <= 8; times++) {
    n1.install(3, snapshotOf(installLog, 5));
    const stood = messagesIn(n1.node.advance(90), "RequestVote");
    same(
      stood.length,
      0,
      `n10, the leader of term 3, sends n1 a snapshot every 100 ms, and n1 has got ${times === 1 ? "one" : times}. The number of RequestVote messages from n1 before the next snapshot`,
    );
  }
});

test("a server that gets a snapshot follows its sender, and remembers the term after a crash (§5.1, §5.2)", () => {
  const last = { lastLogIndex: installLog.length, lastLogTerm: 3 };
  const candidate = new SnapshotHarness(Raft).follows(logOf(1, 1), 2);
  const { term } = candidate.stand();
  candidate.install(term, snapshotOf(installLog, 5));
  const sent = candidate.hear("n2", { type: "RequestVoteReply", term, voteGranted: true });
  same(
    reportsIn(sent, "BecameLeader"),
    [],
    `n1 is a candidate in term ${term}. n10, which has won this election, sends it a snapshot. Then n2's vote for n1 arrives. BecameLeader messages to n1's application (invariant 1)`,
  );
  for (const crashes of [false, true]) {
    const voter = new SnapshotHarness(Raft).follows(logOf(1, 1), 2);
    answers(voter, "n10", 4, "yes in term 4", "n1 has not voted yet", last);
    voter.install(4, snapshotOf(installLog, 5));
    if (crashes) voter.crashAndRestart();
    const when = `n1 voted for n10 in term 4, and n10 won and sent it a snapshot${crashes ? ". n1 crashed and restarted" : ""} (invariant 6)`;
    answers(voter, "n2", 4, "no in term 4", when, last);
  }
  for (const index of [5, 2]) {
    const n1 = new SnapshotHarness(Raft).follows(logOf(1, 1), 2);
    const text = `n1 is in term 1, and gets a snapshot from n10, the leader of term 6${index === 2 ? ". n1 has already applied all that the snapshot covers" : ""}`;
    same(
      installRepliesIn(n1.install(6, snapshotOf(installLog, index))),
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
});

test("a server applies the entries after an installed snapshot when they are committed (§5.3, §7)", () => {
  for (const [had, make, before] of [
    ["an empty log", none, ""],
    ["entries 1 to 7 from another leader, and two of them are committed", conflicting, "e1 e2"],
    ["entries 1 to 6, and two of them are committed", agreeing, "e1 e2"],
  ] as const) {
    const n1 = make(Raft);
    same(stateAfter(n1.node.sent), before, `n1 has ${had}. The state of its application`);
    n1.install(3, snapshotOf(installLog, 5));
    const text = `n1 had ${had}. It got a snapshot up to entry 5, and then entry 6`;
    const prev = lastOf(installLog.slice(0, 5));
    const sent = n1.append({ ...prev, term: 3, entries: installLog.slice(5), leaderCommit: 5 });
    const replies = messagesIn(sent, "AppendEntriesReply").map(({ message }) => message.matchIndex);
    same(replies, [6], `${text} with prevLogIndex = 5 and prevLogTerm = 3. The matchIndex of n1's answer`);
    applies(sent, "", `${text}, with leaderCommit = 5`);
    const next = n1.append({ ...lastOf(installLog), term: 3, leaderCommit: 6 });
    applies(next, "6: f6", `${text}, which is committed`, "invariant 5");
  }
});

// n1 has its snapshot from another leader, and now leads itself.
test("a new leader can send on a snapshot that it has installed itself (§7)", () => {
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
});

const f = [...logOf(1, 1), ...["f3", "f4", "f5", "f6"].map((text) => command(3, text))];

/** Fails unless n1 goes on normally, in the term that it has named. */
function comesBack({ n1 }: Fallen, hasAnswered: boolean, story: string): void {
  const told = [...n1.startAgain()];
  if (hasAnswered) {
    const asked = { type: "RequestVote", term: 1, lastLogIndex: 0, lastLogTerm: 0 } as const;
    const [reply] = messagesIn(n1.hear("n2", asked), "RequestVoteReply");
    same(
      reply?.message.term,
      4,
      `${story}. Before the crash, n1 had answered in term 4. The term of its next answer (invariant 7)`,
    );
  }
  told.push(...bringUpToDate(n1, f, 4, 5));
  same(
    stateAfter(told),
    "e1 e2 f3 f4 f5 f6",
    `${story}. It restarted, and n10 sent it the remaining entries, which are committed. The state of its application (invariant 5)`,
  );
  const [next] = messagesIn(
    n1.append({ ...lastOf(f), term: 4, entries: [command(4, "g7")], leaderCommit: 7 }),
    "AppendEntriesReply",
  );
  same(
    next?.message.matchIndex,
    7,
    `${story}. It restarted, and n10 sent it the remaining entries, and then entry 7. The matchIndex of n1's answer`,
  );
}

test("a crash while a server installs a snapshot loses nothing, and repeats nothing (§7)", () => {
  const cases = [
    { log: logOf(1, 1), had: "e1 e2", want: "e1 e2 f3 f4 f5", term: 1 },
    { log: logOf(1, 1, 2, 2, 2, 2, 2), had: "e1 e2 e3 e4 e5 e6 e7", want: "e1 e2 f3 f4 f5", term: 2 },
    { log: logOf(1, 1, 2, 2), had: "e1 e2 e3 e4", want: "e1 e2 f3 f4 f5", term: 2 },
    { log: f, had: "e1 e2 f3 f4 f5 f6", want: "e1 e2 f3 f4 f5 f6", term: 3 },
  ];
  for (const { log, had, want, term } of cases) {
    const make = () => new SnapshotHarness(Raft).follows(log, 2, term);
    const message = { type: "InstallSnapshot", term: 4, snapshot: snapshotOf(f, 5) } as const;
    for (const fall of falls({ make, from: "n10", message })) {
      const { n1, before, text } = fall();
      const story = `n1 had ${had} in its log, and n10, the leader of term 4, sent a snapshot up to f5. ${text}`;
      const hasAnswered = messagesIn(before, "InstallSnapshotReply").length > 0;
      const now = held(n1, story);
      if (hasAnswered) {
        same(
          now,
          want,
          `${story}. Before the crash, n1 had answered. The commands that n1 still has after its restart (invariant 8)`,
        );
      } else {
        assertThat(
          now === want || now === had,
          `${story}. After its restart, n1 should have ${had === want ? had : `${had} as before, or ${want}`}, but it has ${now || "nothing"} (invariant 8)`,
        );
      }
      comesBack(fall(), hasAnswered, story);
    }
  }
});

// Stories.

test("the servers can do without their deleted entries, even after a crash (§7)", () => {
  runScenario(scenarios.snapshotBasic, work);
  runScenario(scenarios.allCrash, work);
});

test("a server that was away for long gets the snapshot (§7)", () => {
  runScenario(scenarios.snapshotInstall, work);
  runScenario(scenarios.snapshotInstallCrash, work);
});

test("a snapshot arrives even if messages are lost (§7)", () => {
  runScenario(scenarios.snapshotInstallLoss, work);
  runScenario(scenarios.snapshotInstallCrashLoss, work);
});

test("with snapshots and crashes, each state machine misses no command and applies none twice", async () => {
  await fuzz(scenarios.snapshots, work, { minCompleted: 5 });
});
