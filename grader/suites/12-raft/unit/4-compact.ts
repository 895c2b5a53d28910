import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import {
  applies,
  command,
  hollow,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  wordOf,
} from "./server-harness.ts";
import { lastOf, SnapshotHarness, snapshotOf, stateOf } from "./snapshot-harness.ts";

const log = logOf(1, 1, 2, 2, 2);
const e6 = command(2, "e6");
const had = "n1 follows n10 and has entries 1 to 5, and the first four are committed";

/** n1 has entries 1 to 5, and has taken a snapshot up to one of them. */
function compacted(Raft: RaftClass, index: number, commitIndex = 4): SnapshotHarness {
  const n1 = new SnapshotHarness(Raft).follows(log, commitIndex);
  n1.compact(log, index);
  return n1;
}

const repliesIn = (sent: Sent) =>
  messagesIn(sent, "AppendEntriesReply").map(({ message: { success, matchIndex } }) => ({
    success,
    matchIndex,
  }));

export function dropsTheHead(Raft: RaftClass): void {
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
}

export function keepsWhatIsNotApplied(Raft: RaftClass): void {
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
}

export function keepsTheLatest(Raft: RaftClass): void {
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
}

/** The entry before the new ones is the snapshot's last one, so that n1 knows only its index and term. */
export function followsOnSnapshot(Raft: RaftClass): void {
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
}

export function beginsBeforeSnapshot(Raft: RaftClass): void {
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
}

export function comparesWithSnapshot(Raft: RaftClass): void {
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
}

export function restoresFirst(Raft: RaftClass): void {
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
}
