import type { Entry } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import { voteText } from "./election-harness.ts";
import { HonestFollower } from "./honest-follower.ts";
import {
  add,
  answered,
  type Cluster,
  cluster,
  committedIn,
  configuration,
  refusedIn,
  remove,
  servers,
  standsAmong,
  toldIn,
} from "./membership-harness.ts";
import {
  appliedIn,
  applies,
  command,
  config,
  five,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  three,
} from "./server-harness.ts";
import { lastOf, leading, SnapshotHarness, snapshotOf, stateOf } from "./snapshot-harness.ts";

/** n1 leads three servers, and its application has asked it to remove itself. */
function removing(Raft: RaftClass): Cluster & { readonly asked: Sent } {
  const all = cluster(Raft, three);
  return { ...all, asked: all.n1.ask(remove("n1")) };
}

const removal = "n1 leads n1 n10 n2, and removes itself, so that the members are n10 n2";
const propose = { type: "Propose", command: "y" } as const;

export function removedLeadsOn(Raft: RaftClass): void {
  const all = cluster(Raft, five);
  const { n1, followers, log } = all;
  const text = "n1 leads n1 n10 n2 n20 n21, and removes itself";
  const removed = n1.ask(remove("n1"));
  same(refusedIn(removed), "", `${text}. n1's refusal`);
  const beats = n1.node.advance(2 * config.heartbeatMs);
  const to = [...new Set(messagesIn(beats, "AppendEntries").map((it) => it.to))].sort().join(" ");
  same(to, "n10 n2 n20 n21", `${text}. This change isn't committed yet. The receivers of n1's heartbeats`);
  const asked = n1.ask(propose);
  const some = `${text}. Then y is proposed. Of the four remaining members, only n10 answers, which is no majority`;
  same(refusedIn(asked), "", `${some}. n1's refusal`);
  const early = answered(all, ["n10"], [...removed, ...beats, ...asked]);
  same(stateOf(followers.n10?.log ?? []), "x y", `${some}. The commands that n10 has`);
  same(toldIn(early), "", `${some}. The entries that n1 reports as committed (invariant 4)`);
  const late = answered(all, ["n10", "n2", "n20"], []);
  same(
    toldIn(late).split(", ")[0],
    `${log.length + 1}: n10 n2 n20 n21`,
    `${text}. Then y is proposed, and n10, n2 and n20 answer. The first entry that n1 reports as committed`,
  );
}

/** n2 needs entries that n1 has deleted, and without n2 the removal can't be committed. */
export function removedSendsSnapshots(Raft: RaftClass): void {
  const { n1, n10, log } = leading(Raft);
  n1.compact(log, log.length);
  const asked = n1.ask(remove("n1"));
  const sent = [...asked, ...n1.serve([n10, new HonestFollower("n2")], 4 * config.heartbeatMs, asked)];
  const text = `n1 leads n1 n10 n2, and has a snapshot up to entry ${log.length}. n1 removes itself, and only now n2 answers, whose log is empty`;
  assertThat(
    messagesIn(sent, "InstallSnapshot", "n2").length > 0,
    `${text}. n1 leads until its removal is committed, so it should send n2 an InstallSnapshot, but it sent none within 200 ms`,
  );
  same(committedIn(sent), "n10 n2", `${text}. The configuration that n1 reports as committed`);
}

export function removedDoesNotCount(Raft: RaftClass): void {
  for (const [first, second] of [
    ["n10", "n2"],
    ["n2", "n10"],
  ] as const) {
    const all = removing(Raft);
    const early = [...all.asked, ...answered(all, [first], all.asked)];
    const text = `${removal}. Besides n1, only ${first} has this entry`;
    same(committedIn(early), "", `${text}. The configuration that n1 reports as committed (invariant 4)`);
    const late = answered(all, [second], all.asked);
    same(
      committedIn(late),
      "n10 n2",
      `${removal}. n10 and n2 have this entry. The configuration that n1 reports as committed`,
    );
  }
}

export function removedStepsDown(Raft: RaftClass): void {
  const all = removing(Raft);
  answered(all, ["n10", "n2"], all.asked);
  const text = `${removal}. This change is committed`;
  same(
    refusedIn(all.n1.ask(propose)),
    "Propose: not leader",
    `${text}, and then y is proposed. n1's refusal`,
  );
  same(
    refusedIn(all.n1.ask(add("n1"))),
    "AddServer: not leader",
    `${text}, and then its application sends AddServer n1. n1's refusal`,
  );
  const later = all.n1.node.advance(4 * config.electionMaxMs);
  same(
    messagesIn(later, "AppendEntries").length,
    0,
    `${text}. The number of AppendEntries from n1 in the next 1,200 ms`,
  );
  same(
    reportsIn(later, "BecameLeader").length,
    0,
    `${text}. The number of BecameLeader messages to its application in the next 1,200 ms`,
  );
}

/** A command after the removal isn't committed yet, and n1 doesn't wait for it. */
export function removedLeavesCommandsBehind(Raft: RaftClass): void {
  const { n1, log, term } = cluster(Raft, three);
  n1.ask(remove("n1"));
  n1.ask(propose);
  const reply = { type: "AppendEntriesReply", term, success: true, hintIndex: 0 } as const;
  for (const id of ["n10", "n2"]) n1.hear(id, { ...reply, matchIndex: log.length + 1 });
  same(
    refusedIn(n1.ask({ type: "Propose", command: "z" })),
    "Propose: not leader",
    `${removal}. Then y is proposed. n10 and n2 confirm the removal, but not y. So the removal is committed, and n1 should no longer lead. Now z is proposed. n1's refusal`,
  );
}

export function removedWaitsForThatEntry(Raft: RaftClass): void {
  const { n1, log, term } = cluster(Raft, three);
  n1.ask(propose);
  n1.ask(remove("n1"));
  const text = "n1 leads n1 n10 n2. y is proposed, and then n1 removes itself";
  const reply = { type: "AppendEntriesReply", term, success: true, hintIndex: 0 } as const;
  const hears = (count: number) =>
    ["n10", "n2"].flatMap((id) => [...n1.hear(id, { ...reply, matchIndex: log.length + count })]);
  applies(hears(1), `${log.length + 1}: y`, `${text}. n10 and n2 have confirmed y`);
  const y = `${text}. y is committed, and the removal isn't yet`;
  same(refusedIn(n1.ask({ type: "Propose", command: "z" })), "", `${y}. Then z is proposed. n1's refusal`);
  same(
    committedIn(hears(2)),
    "n10 n2",
    `${y}. Then n10 and n2 confirm the removal too. The configuration that n1 reports as committed`,
  );
}

/** n1 may be the only server with the entry that removes it. Then no other log is up to date, and only n1 can win. */
export function removedStands(Raft: RaftClass): void {
  for (const members of [["n10"], ["n10", "n2"], ["n10", "n2", "n20"]]) {
    const n1 = new SnapshotHarness(Raft, { members: ["n1", ...members] });
    n1.withLog([...logOf(1), configuration(1, members)]);
    const text = `n1 was a member. The last configuration in its log is ${members.join(" ")}, and n1 doesn't know whether it is committed`;
    standsAmong(n1, members, text);
  }
}

export function strangersAnswer(Raft: RaftClass): void {
  const removed = () => new SnapshotHarness(Raft).withLog([...logOf(1), configuration(1, ["n10", "n2"])]);
  const waiting = () => new SnapshotHarness(Raft, { members: [] });
  const cases = [
    {
      make: removed,
      text: "The last configuration in n1's log is n10 n2, so n1 isn't a member",
      log: [...logOf(1), configuration(1, ["n10", "n2"])],
    },
    { make: waiting, text: "n1 was started with an empty list of members", log: [] as Entry[] },
  ];
  for (const { make, text, log } of cases) {
    const asked = {
      type: "RequestVote",
      term: 5,
      lastLogIndex: log.length,
      lastLogTerm: log.at(-1)?.term ?? 0,
    } as const;
    const [vote] = messagesIn(make().hear("n10", asked), "RequestVoteReply");
    same(
      vote ? voteText(vote.message) : "",
      "yes in term 5",
      `${text}. n10, whose log is equal to n1's, asks for n1's vote in term 5. n1's answer`,
    );
    const message = { ...lastOf(log), term: 5, entries: [command(5, "y")], leaderCommit: log.length + 1 };
    const sent = make().append(message);
    const [reply] = messagesIn(sent, "AppendEntriesReply");
    same(
      reply?.message.matchIndex ?? "",
      log.length + 1,
      `${text}. n10, the leader of term 5, sends it one entry. The matchIndex of n1's answer`,
    );
    same(
      appliedIn(sent).split(", ").at(-1),
      `${log.length + 1}: y`,
      `${text}. n10 sends it y, which is committed. The last command that n1 applies`,
    );
  }
}

export function votesForStrangers(Raft: RaftClass): void {
  const log = [...logOf(1), configuration(1, three)];
  for (const candidate of ["n20", "n30"]) {
    const n1 = new SnapshotHarness(Raft).withLog(log);
    const asked = { type: "RequestVote", term: 5, lastLogIndex: 3, lastLogTerm: 1 } as const;
    const [vote] = messagesIn(n1.hear(candidate, asked), "RequestVoteReply");
    same(
      vote ? voteText(vote.message) : "",
      "yes in term 5",
      `n1's configuration is n1 n10 n2. ${candidate}, whose log is longer, asks for n1's vote in term 5. An entry that n1 lacks may have made ${candidate} a member. n1's answer`,
    );
    const sent = n1.append(
      { ...lastOf(log), term: 5, entries: [configuration(1, servers(4)), command(5, "y")] },
      candidate,
    );
    const [reply] = messagesIn(sent, "AppendEntriesReply");
    same(
      reply?.message.matchIndex ?? "",
      4,
      `n1's configuration is n1 n10 n2. ${candidate} leads term 5, and sends n1 two entries. The matchIndex of n1's answer`,
    );
  }
}

/** n1 starts with an empty list, and becomes a member that can lead. */
export function newcomerLearns(Raft: RaftClass): void {
  const log = [...logOf(1, 1), configuration(1, servers(4)), command(1, "e4")];
  const byEntries = new SnapshotHarness(Raft, { members: [] });
  byEntries.append({ term: 1, entries: log, leaderCommit: 2 });
  standsAmong(
    byEntries,
    servers(4),
    "n1 was started with an empty list of members, and n10 has sent it a log with the configuration n1 n10 n2 n20",
  );
  const bySnapshot = new SnapshotHarness(Raft, { members: [] });
  bySnapshot.install(1, snapshotOf(log, 2, ["n10", "n2", "n20"]));
  bySnapshot.append({ ...lastOf(log.slice(0, 2)), term: 1, entries: log.slice(2), leaderCommit: 2 });
  standsAmong(
    bySnapshot,
    servers(4),
    "n1 was started with an empty list of members. It got a snapshot up to entry 2 with the members n10 n2 n20, and then entry 3, which is the configuration n1 n10 n2 n20",
  );
}

/** The log of the new member is empty. The leader sends it all entries, or a snapshot. */
export function newcomerGetsTheLog(Raft: RaftClass): void {
  for (const compacts of [false, true]) {
    const all = cluster(Raft, three);
    const { n1, log } = all;
    if (compacts) n1.compact(log, log.length);
    const asked = n1.ask(add("n20"));
    const n20 = new HonestFollower("n20");
    all.followers.n20 = n20;
    const text = `n1 leads n1 n10 n2. It has ${log.length === 1 ? "one committed entry" : `${log.length} committed entries`}${compacts ? ", and has replaced it by a snapshot" : ""}. Then it adds n20, whose log is empty`;
    const sent = [...asked, ...answered(all, ["n10", "n20"], asked)];
    if (compacts) {
      const [install] = messagesIn(sent, "InstallSnapshot", "n20");
      assertThat(
        install !== undefined,
        `${text}: n1 should send it an InstallSnapshot, but it sent none within 100 ms`,
      );
      same(install.message.snapshot, snapshotOf(log, log.length), `${text}. The snapshot that n20 gets`);
    }
    const has = [...(compacts ? log : []), ...n20.log];
    same(
      has,
      [...log, configuration(all.term, servers(4))],
      `${text}. The entries that n20 has after 100 ms`,
    );
    same(committedIn(sent), servers(4).join(" "), `${text}. The configuration that n1 reports as committed`);
  }
}
