import type { Json } from "#lib/sim";
import type { RaftMessage } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import {
  answers,
  become,
  doesNotLead,
  giveVote,
  laterWords,
  leads,
  roles,
  standsIn,
  standsInTime,
} from "./election-harness.ts";
import { HonestFollower } from "./honest-follower.ts";
import {
  applies,
  gatherMs,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  ServerHarness,
} from "./server-harness.ts";

export function startsAgainAsFollower(Raft: RaftClass): void {
  for (const { name, text } of roles) {
    const n1 = become(new ServerHarness(Raft), name, 3);
    const since = n1.node.nowMs;
    const when = `${text(3)}. It crashes and restarts`;
    const sent = [...n1.crashAndRestart()];
    for (const from of ["n10", "n2"]) sent.push(...giveVote(n1, from, 3));
    sent.push(...n1.node.advance(n1.config.electionMinMs - 21));
    doesNotLead(sent, when);
    same(
      messagesIn(sent, "RequestVote").length,
      0,
      `${when}. The number of RequestVote messages in the next 149 ms`,
    );
    standsInTime(n1, 4, `${when}. Then it hears nothing`, since);
    leads(giveVote(n1, "n10", 4), 4, `${when}. It becomes a candidate in term 4, and n10 votes for n1`);
  }
}

/** n1 has entries 1 to 4, and was told that the first `committed` of them are committed. Then it crashed and restarted. */
function restarted(
  Raft: RaftClass,
  committed: number,
): { readonly n1: ServerHarness; readonly when: string } {
  const n1 = new ServerHarness(Raft).withLog(logOf(1, 1, 2, 2));
  const sent = n1.append({ term: 2, prevLogIndex: 4, prevLogTerm: 2, leaderCommit: committed });
  const when = `n1 has entries 1 to 4, and heard from n10 that ${known(committed)}. Then n1 crashed and restarted`;
  same(
    reportsIn(sent, "Apply").length,
    committed,
    `n1 hears that ${committed} entries are committed. The number of entries that it applies`,
  );
  const first = n1.crashAndRestart();
  applies([...first, ...n1.node.advance(100)], "", when);
  return { n1, when };
}

const known = (committed: number) =>
  committed === 0 ? "none of these is committed" : `the first ${committed} are committed`;

export function waitsForTheCommitIndex(Raft: RaftClass): void {
  for (const committed of [0, 2, 4]) {
    const { n1, when } = restarted(Raft, committed);
    const beat = (leaderCommit: number) =>
      n1.append({ term: 3, prevLogIndex: 4, prevLogTerm: 2, leaderCommit });
    applies(beat(0), "", `${when}. n10, the leader of term 3, sends leaderCommit = 0`);
    applies(beat(1), "1: e1", `${when}. n10, the leader of term 3, sends leaderCommit = 1`);
    applies(beat(3), "2: e2, 3: e3", `${when}. n10 sent leaderCommit = 1, and now leaderCommit = 3`);
    n1.crashAndRestart();
    applies(
      beat(4),
      "1: e1, 2: e2, 3: e3, 4: e4",
      `${when}. n10 sent leaderCommit = 3, and n1 crashed and restarted once more. Now n10 sends leaderCommit = 4`,
    );
  }
}

export function appliesAgain(Raft: RaftClass): void {
  const n1 = new ServerHarness(Raft);
  const n10 = new HonestFollower("n10");
  let life = 0;
  const commands: string[] = [];
  for (const names of [["a", "b"], ["c"], ["d", "e"]]) {
    const sent: Sent[number][] = [...(life++ === 0 ? [] : n1.crashAndRestart())];
    const { sent: first, term } = n1.lead();
    sent.push(...first, ...n1.serve([n10], 0, first));
    for (const command of names) {
      const now = n1.ask({ type: "Propose", command });
      sent.push(...now, ...n1.serve([n10], gatherMs, now));
      commands.push(command);
    }
    const crashes = ["", " after a crash", " after two crashes"][life - 1];
    const when = `n1 leads term ${term}${crashes}, and n10 has answered all messages`;
    const applied = reportsIn(sent, "Apply");
    same(
      applied.map((it): Json => it.command),
      commands,
      `${when}, so ${commands.join(", ")} are committed. The commands that n1 has applied since its last start`,
    );
    const indexes = applied.map(({ index }) => index);
    const isAscending = indexes.every((index, i) => i === 0 || index > (indexes[i - 1] as number));
    assertThat(
      isAscending,
      `${when}: n1 should apply the entries in the order of the log, but it applied ${indexes.join(", ")}`,
    );
  }
}

export function writesOnlyChanges(Raft: RaftClass): void {
  const follower = (): ServerHarness => {
    const n1 = new ServerHarness(Raft).withLog(logOf(1, 1, 2), 4);
    answers(n1, "n10", 5, "yes in term 5", "n1 has not voted yet", { lastLogIndex: 3, lastLogTerm: 2 });
    return n1;
  };
  const ask = { type: "RequestVote", lastLogIndex: 3, lastLogTerm: 2 } as const;
  const append = {
    type: "AppendEntries",
    term: 5,
    prevLogIndex: 3,
    prevLogTerm: 2,
    entries: [],
    leaderCommit: 0,
  } as const;
  const cases: [string, string, RaftMessage][] = [
    ["a heartbeat", "n10", append],
    [
      "entries that it already has",
      "n10",
      { ...append, prevLogIndex: 0, prevLogTerm: 0, entries: logOf(1, 1, 2) },
    ],
    ["an AppendEntries after an entry that it lacks", "n10", { ...append, prevLogIndex: 8 }],
    ["a heartbeat of term 4", "n2", { ...append, term: 4 }],
    ["n2's RequestVote of term 5, after its vote for n10", "n2", { ...ask, term: 5 }],
    ["a RequestVote of term 4", "n2", { ...ask, term: 4 }],
    ["a vote for which it did not ask", "n2", { type: "RequestVoteReply", term: 5, voteGranted: true }],
  ];
  for (const [what, from, message] of cases) {
    const n1 = follower();
    n1.node.receive(from, message);
    doesNotWrite(n1, `n1 is in term 5, and gets ${what}`);
  }
  const leader = become(new ServerHarness(Raft), "leader", 3);
  giveVote(leader, "n2", 3);
  doesNotWrite(leader, "n1 leads, and gets one more vote");
  let beats = 0;
  for (let ms = 0; ms < 120; ms++) {
    const before = leader.node.effects;
    beats += messagesIn(leader.node.advance(1), "AppendEntries", "n10").length;
    if (leader.node.effects !== before) doesNotWrite(leader, "n1 leads, and its heartbeat timer runs out");
  }
  assertThat(beats > 0, "n1 leads: it should send n10 heartbeats, but it sends none in 120 ms");
  standsIn(new ServerHarness(Raft), 1, "n1 has started");
  answersLeaveTheDisk(Raft);
}

/** Fails if n1's last handler has written to its disk, or synced it. */
export function doesNotWrite(n1: ServerHarness, when: string): void {
  const writes = n1.node.effects.map(({ effect }) => effect).filter((it) => it === "write" || it === "sync");
  const times = (what: string) => {
    const count = writes.filter((it) => it === what).length;
    return count === 1 ? `one ${what}` : `${count} ${what}s`;
  };
  assertThat(
    writes.length === 0,
    `${when}. This changes neither its term nor its vote nor its log, so n1 should leave its disk alone, but its handler has ${times("write")} and ${times("sync")}`,
  );
}

/** n1 has heard of a later term, in which it hasn't voted. Its old vote no longer counts. */
export function hasAVoteToGive(Raft: RaftClass): void {
  const log = { lastLogIndex: 2, lastLogTerm: 1 };
  const refused = {
    what: "a RequestVote that n1 refused because of the empty log",
    message: { type: "RequestVote", term: 3, lastLogIndex: 0, lastLogTerm: 0 } as const,
  };
  const words = [...laterWords(3).filter(({ message }) => message.type !== "RequestVote"), refused];
  for (const hasVoted of [true, false]) {
    for (const { what, message } of words) {
      const n1 = new ServerHarness(Raft).withLog(logOf(1, 1), 1);
      if (hasVoted) answers(n1, "n10", 2, "yes in term 2", "n1 has not voted yet", log);
      n1.hear("n2", message);
      n1.crashAndRestart();
      const when = `n1 ${hasVoted ? "voted for n10 in term 2" : "was in term 1"}. Then n2, in term 3, sent ${what}. n1 has not voted in term 3. It crashed and restarted`;
      answers(n1, "n20", 3, "yes in term 3", when, log);
    }
  }
}

/** A repeated answer changes no log. */
function answersLeaveTheDisk(Raft: RaftClass): void {
  const n1 = new ServerHarness(Raft);
  const { term, sent } = n1.lead();
  const followers = [new HonestFollower("n10"), new HonestFollower("n2")] as const;
  const asked = [...sent, ...n1.ask({ type: "Propose", command: "x" })];
  n1.serve(followers, 4 * n1.config.heartbeatMs, asked);
  const matchIndex = followers[0].log.length;
  n1.node.receive("n10", { type: "AppendEntriesReply", term, success: true, matchIndex, hintIndex: 0 });
  doesNotWrite(n1, "n1 leads, and the other logs are equal to its own. Now n10 answers a heartbeat");
}
