import type { NodeId } from "#lib/sim";
import type { Entry } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import { eachCrash } from "./crash-points.ts";
import { HonestFollower } from "./honest-follower.ts";
import {
  add,
  answered,
  cluster,
  configuration,
  remove,
  servers,
  standsAmong,
  toldIn,
} from "./membership-harness.ts";
import { command, config, logOf, messagesIn, type RaftClass, reportsIn, three } from "./server-harness.ts";
import { lastOf, SnapshotHarness, snapshotOf } from "./snapshot-harness.ts";

const e = (index: number, term = 1) => command(term, `e${index}`);
const two = ["n1", "n10"];

interface Change {
  readonly before: readonly NodeId[];
  readonly after: readonly NodeId[];
}

const changes: Change[] = [
  { before: three, after: servers(4) },
  { before: servers(4), after: three },
  { before: servers(4), after: servers(5) },
  { before: three, after: ["n1", "n2"] },
];

/** n1 has the Configuration entry, and doesn't know that it is committed. */
export function usesWhatIsInTheLog(Raft: RaftClass): void {
  for (const { before, after } of changes) {
    const n1 = new SnapshotHarness(Raft, { members: before });
    n1.withLog([e(1), configuration(1, after), e(3)]);
    const text = `n1 was started with the members ${before.join(" ")}. Entry 2 of its log is the configuration ${after.join(" ")}, and may not be committed yet`;
    standsAmong(n1, after, text);
  }
  const n1 = new SnapshotHarness(Raft).withLog([
    configuration(1, servers(4)),
    e(2),
    configuration(1, servers(5)),
  ]);
  standsAmong(
    n1,
    servers(5),
    "Entry 1 of n1's log is the configuration n1 n10 n2 n20, and entry 3 is n1 n10 n2 n20 n21",
  );
}

/** After a member is added, less than a majority has the last entry. It stays committed. */
export function keepsWhatIsCommitted(Raft: RaftClass): void {
  const all = cluster(Raft, three);
  const { n1, log } = all;
  answered(all, ["n10"], n1.ask({ type: "Propose", command: "y" }));
  const sent = [...n1.ask(add("n20")), ...n1.node.advance(2 * config.heartbeatMs)];
  const least = Math.min(...messagesIn(sent, "AppendEntries").map(({ message }) => message.leaderCommit));
  assertThat(
    least > log.length,
    `n1 leads n1 n10 n2. n1 and n10 have entry ${log.length + 1}, so it is committed. Then n20 is added, and n1 sends AppendEntries with leaderCommit = ${least}, although a committed entry stays committed (Figure 2, commitIndex)`,
  );
}

export function goesBackWithTheLog(Raft: RaftClass): void {
  const cases: { log: Entry[]; kept: number; expected: readonly NodeId[]; had: string }[] = [
    { log: [e(1), configuration(1, servers(4))], kept: 1, expected: three, had: "Entry 2 was n1 n10 n2 n20" },
    { log: [e(1), configuration(1, two), e(3)], kept: 1, expected: three, had: "Entry 2 was n1 n10" },
    { log: [e(1), e(2), configuration(1, two)], kept: 1, expected: three, had: "Entry 3 was n1 n10" },
    {
      log: [configuration(1, servers(4)), e(2), configuration(1, servers(5)), e(4)],
      kept: 2,
      expected: servers(4),
      had: "Entry 1 is n1 n10 n2 n20, and entry 3 was n1 n10 n2 n20 n21",
    },
  ];
  for (const { log, kept, expected, had } of cases) {
    for (const crashes of [false, true]) {
      const n1 = new SnapshotHarness(Raft).withLog(log);
      n1.append({ ...lastOf(log.slice(0, kept)), term: 2, entries: [e(kept + 1, 2)] }, "n2");
      if (crashes) n1.crashAndRestart();
      const text = `n1 was started with the members n1 n10 n2. ${had}. Then n2, the leader of term 2, replaced entry ${kept + 1} by a command${crashes ? ". n1 crashed and restarted" : ""}`;
      standsAmong(n1, expected, text);
    }
  }
  const n1 = new SnapshotHarness(Raft);
  const before = [e(1), configuration(1, servers(4)), e(3)];
  n1.install(1, snapshotOf(before, 3, servers(4)));
  n1.append({ ...lastOf(before), term: 1, entries: [configuration(1, servers(5))] });
  n1.append({ ...lastOf(before), term: 2, entries: [e(4, 2)] }, "n2");
  standsAmong(
    n1,
    servers(4),
    "n1 has a snapshot up to entry 3, with the members n1 n10 n2 n20. Entry 4 was n1 n10 n2 n20 n21, but n2, the leader of term 2, has replaced it by a command",
  );
}

export function tellsInOrder(Raft: RaftClass): void {
  const log = [e(1), configuration(1, servers(4)), e(3), configuration(1, three), e(5)];
  const all = "1: e1, 2: n1 n10 n2 n20, 3: e3, 4: n1 n10 n2, 5: e5";
  const n1 = new SnapshotHarness(Raft);
  const first = n1.append({ term: 1, entries: log, leaderCommit: 3 });
  const text =
    "n1's log has the command e1, the configuration n1 n10 n2 n20, e3, the configuration n1 n10 n2, and e5";
  same(
    toldIn(first),
    "1: e1, 2: n1 n10 n2 n20, 3: e3",
    `${text}. The first three are committed. What n1 tells its application`,
  );
  const rest = n1.append({ ...lastOf(log), term: 1, leaderCommit: 5 });
  same(
    toldIn(rest),
    "4: n1 n10 n2, 5: e5",
    `${text}. After the first three, the last two are committed. What n1 tells its application then`,
  );
  n1.crashAndRestart();
  const again = n1.append({ ...lastOf(log), term: 1, leaderCommit: 5 });
  same(
    toldIn(again),
    all,
    `${text}, all committed. n1 crashed and restarted, and got a heartbeat. What n1 tells its application after that`,
  );
}

export function survivesCrash(Raft: RaftClass): void {
  for (const { before, after } of changes) {
    const n1 = new SnapshotHarness(Raft, { members: before }).withLog([e(1), configuration(1, after), e(3)]);
    n1.crashAndRestart();
    const text = `n1 was started with the members ${before.join(" ")}. Entry 2 of its log is the configuration ${after.join(" ")}. n1 crashed and restarted`;
    standsAmong(n1, after, text);
  }
  const entries = [e(1), configuration(1, servers(4))];
  const message = { type: "AppendEntries", term: 1, ...lastOf([]), entries, leaderCommit: 0 } as const;
  const make = () => new SnapshotHarness(Raft, { members: [] });
  eachCrash(make, "n10", message, (n1, _, crash) => {
    n1.hear("n10", message);
    const text = `n1 was started with an empty list of members. n10 sent it two entries, and the second one is the configuration n1 n10 n2 n20. ${crash}. Then the same entries arrived again`;
    standsAmong(n1 as SnapshotHarness, servers(4), text);
  });
}

const changed: Entry[] = [e(1), configuration(1, servers(4)), e(3), configuration(1, servers(5)), e(5)];

/** The configuration may be in the snapshot, or in an entry after it. */
export function survivesSnapshot(Raft: RaftClass): void {
  for (const index of [1, 3, 5]) {
    for (const crashes of [false, true]) {
      const n1 = new SnapshotHarness(Raft).follows(changed, 5);
      n1.compact(changed, index);
      if (crashes) n1.crashAndRestart();
      const text = `Entry 2 of n1's log was the configuration n1 n10 n2 n20, and entry 4 was n1 n10 n2 n20 n21. n1 took a snapshot up to entry ${index}${crashes ? ", crashed and restarted" : ""}`;
      standsAmong(n1, servers(5), text);
    }
  }
}

/** A snapshot contains the configuration that was the latest one at its end. */
export function snapshotHasItsOwn(Raft: RaftClass): void {
  const cases = [
    { indexes: [1], expected: three },
    { indexes: [2], expected: servers(4) },
    { indexes: [3], expected: servers(4) },
    { indexes: [4], expected: servers(5) },
    { indexes: [2, 3], expected: servers(4) },
    { indexes: [3, 5], expected: servers(5) },
  ];
  for (const { indexes, expected } of cases) {
    const n1 = new SnapshotHarness(Raft, { members: three }).follows(changed, 5);
    for (const index of indexes) n1.compact(changed, index);
    const { term } = n1.stand();
    const sent: ReturnType<SnapshotHarness["hear"]>[number][] = [];
    for (const from of ["n10", "n2"])
      sent.push(...n1.hear(from, { type: "RequestVoteReply", term, voteGranted: true }));
    sent.push(...n1.serve([new HonestFollower("n21")], 4 * config.heartbeatMs, sent));
    const text = `Entry 2 of n1's log was the configuration n1 n10 n2 n20, and entry 4 was n1 n10 n2 n20 n21. n1 took a snapshot up to entry ${indexes.join(", and then one up to entry ")}. Now n1 leads, and n21's log is empty`;
    same(
      messagesIn(sent, "InstallSnapshot", "n21")[0]?.message.snapshot.members,
      expected,
      `${text}. The members in the snapshot that n21 gets`,
    );
  }
}

export function installBringsMembers(Raft: RaftClass): void {
  for (const crashes of [false, true]) {
    const n1 = new SnapshotHarness(Raft);
    n1.install(1, snapshotOf(changed, 3, servers(4)));
    if (crashes) n1.crashAndRestart();
    const then = crashes ? ". n1 crashed and restarted" : "";
    standsAmong(
      n1,
      servers(4),
      `n1 was started with the members n1 n10 n2. It got a snapshot up to entry 3 with the members n1 n10 n2 n20${then}`,
    );
    const all = new SnapshotHarness(Raft).follows(changed, 0);
    all.install(1, snapshotOf(changed, 3, servers(4)));
    if (crashes) all.crashAndRestart();
    const text = `n1 had entries 1 to 5, and entry 4 is the configuration n1 n10 n2 n20 n21. It got a snapshot up to entry 3 with the members n1 n10 n2 n20${then}`;
    standsAmong(all, servers(5), text);
  }
}

/** A server that was started with an empty list may take such a snapshot, and later send it as the leader. */
export function emptyMembersSayNothing(Raft: RaftClass): void {
  for (const crashes of [false, true]) {
    const n1 = new SnapshotHarness(Raft);
    n1.install(1, snapshotOf(logOf(1, 1), 2, []));
    if (crashes) n1.crashAndRestart();
    const text = `n1 was started with the members n1 n10 n2. It got a snapshot with members = [], because the server that took it was started with an empty list${crashes ? ". n1 crashed and restarted" : ""}`;
    standsAmong(n1, three, text);
  }
}

/** The leader has removed itself and is gone. The new list counts, whether it is committed or not. */
export function electsWithoutRemoved(Raft: RaftClass): void {
  const log = [...logOf(1, 1), configuration(1, ["n1", "n2"])];
  const n1 = new SnapshotHarness(Raft).follows(log, 2);
  const text = "n10, the leader of term 1, has sent n1 the configuration n1 n2, and is gone";
  standsAmong(n1, ["n1", "n2"], text);
  const refused = reportsIn(n1.ask(remove("n2")), "Refused");
  same(
    refused.map(({ why }) => why),
    ["not now"],
    `${text}. Now n1 leads, and this change isn't committed yet. Its application sends RemoveServer n2. The reason in n1's Refused`,
  );
}

/** The whole log is deleted, together with its configuration, wherever a crash comes. */
export function installReplacesMembers(Raft: RaftClass): void {
  const make = () =>
    new SnapshotHarness(Raft).withLog([e(1), configuration(1, servers(5)), e(3), e(4)]) as SnapshotHarness;
  const snapshot = snapshotOf([e(1), e(2, 2), e(3, 2)], 3, three);
  const text =
    "Entry 2 of n1's log was the configuration n1 n10 n2 n20 n21. n10, the leader of term 2, sent n1 a snapshot up to entry 3, of term 2, with the members n1 n10 n2. n1's entry 3 is of term 1, so n1 deletes its whole log";
  const installed = make();
  installed.install(2, snapshot);
  standsAmong(installed, three, text);
  const message = { type: "InstallSnapshot", term: 2, snapshot } as const;
  eachCrash(make, "n10", message, (n1, _, crash) => {
    n1.hear("n10", message);
    standsAmong(
      n1 as SnapshotHarness,
      three,
      `${text}. But while it did this, ${crash}. Then the snapshot arrived again`,
    );
  });
}
