import { test } from "vitest";
import type { Json } from "#lib/sim";
import type { Entry, Exercise, RaftMessage } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { assertThat, fuzz, modelCheck, runScenario } from "../../testkit/index.ts";
import { explorations, scenarios } from "./scenarios.ts";
import { doesNotWrite } from "./unit/3-restart.ts";
import { same } from "./unit/assert.ts";
import { eachCrash, eachCrashSoonAfter, eachCrashStanding } from "./unit/crash-points.ts";
import {
  answers,
  askVote,
  awaitStanding,
  become,
  doesNotLead,
  giveVote,
  laterWords,
  leads,
  roles,
  standsIn,
  standsInTime,
  voteText,
} from "./unit/election-harness.ts";
import { HonestFollower } from "./unit/honest-follower.ts";
import {
  applies,
  gatherMs,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  ServerHarness,
  termsOf,
} from "./unit/server-harness.ts";

const { Raft }: Exercise = work;

// Rules.

/** Fails unless n1 refuses this vote, whatever its term is now. */
function refuses(n1: ServerHarness, from: string, term: number, when: string): void {
  const reply = askVote(n1, from, term);
  assertThat(
    !reply.voteGranted,
    `${when}. ${from} asks n1 for its vote in term ${term}: n1 should answer no, but it answers ${voteText(reply)} (invariant 6)`,
  );
}

/** n1 has voted for n10 in term 2, and this vote is safe. */
const voted = (Raft: RaftClass): ServerHarness => {
  const n1 = new ServerHarness(Raft);
  answers(n1, "n10", 2, "yes in term 2", "n1 has not voted yet");
  return n1;
};

test("a server remembers its vote after a crash (Figure 2, persistent state)", () => {
  const request = { type: "RequestVote", term: 3, lastLogIndex: 0, lastLogTerm: 0 } as const;
  eachCrash(
    () => voted(Raft),
    "n2",
    request,
    (n1, sent, text) => {
      const when = `n1 voted for n10 in term 2. Then n2 asked for its vote in term 3. ${text}`;
      refuses(n1, "n2", 2, when);
      if (messagesIn(sent, "RequestVoteReply").some(({ message }) => message.voteGranted)) {
        answers(n1, "n10", 3, "no in term 3", `${when}. Before the crash, n1 said yes to n2 (invariant 6)`);
        answers(n1, "n2", 3, "yes in term 3", `${when}. Before the crash, n1 said yes to n2`);
      } else if (askVote(n1, "n10", 3).voteGranted) {
        refuses(n1, "n2", 3, `${when}. Before the crash, n1 gave no answer, and after it n1 said yes to n10`);
      }
    },
  );
  const follower = voted(Raft).withLog(logOf(2), 2);
  follower.crashAndRestart();
  const led = "n1 voted for n10 in term 2, and n10 won and sent it an entry. n1 crashed and restarted";
  answers(follower, "n2", 2, "no in term 2", `${led} (invariant 6)`, { lastLogIndex: 1, lastLogTerm: 2 });
  const n1 = voted(Raft);
  n1.crashAndRestart();
  const starts = n1.node.effects.length;
  for (let count = 0; count <= starts; count++) {
    n1.crashTwice(count);
    const when = `n1 voted for n10 in term 2 and crashed. It crashed again after ${count} effects of its restart, and restarted once more`;
    answers(n1, "n2", 2, "no in term 2", `${when} (invariant 6)`);
    answers(n1, "n10", 2, "yes in term 2", when);
  }
});

// n1 has heard of a later term, in which it hasn't voted. Its old vote no longer counts.
test("a server that hasn't voted yet may still vote after a crash (Figure 2, persistent state)", () => {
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
});

/** The highest term that n1 has ever named to another server. */
function highestSaid(n1: ServerHarness): number {
  const terms = n1.node.sent.map(({ message }) => ("term" in message ? message.term : 0));
  return Math.max(0, ...terms);
}

function takesNothingBack(n1: ServerHarness, when: string): void {
  const said = highestSaid(n1);
  const { term } = askVote(n1, "n2", 1);
  assertThat(
    term >= said,
    `${when}. Before that, n1 had named term ${said}. Now n2 asks for its vote in term 1, and n1 answers that it is in term ${term} (invariant 7)`,
  );
}

test("a server never returns to an earlier term, even after a crash (Figure 2, persistent state)", () => {
  const states = [
    ...roles.map(({ name, text }) => ({
      text: text(3),
      make: () => become(new ServerHarness(Raft), name, 3),
    })),
    {
      text: "n1 follows the leader of term 3, and has two entries",
      make: () => new ServerHarness(Raft).withLog(logOf(1, 1), 3),
    },
  ];
  const unknown = { prevLogIndex: 9, prevLogTerm: 6, entries: [], leaderCommit: 0 };
  const words: ReturnType<typeof laterWords> = [
    ...laterWords(7),
    {
      what: "the RequestVote of a server with an empty log",
      message: { type: "RequestVote", term: 7, lastLogIndex: 0, lastLogTerm: 0 },
    },
    {
      what: "an AppendEntries with prevLogIndex = 9, which n1 lacks",
      message: { type: "AppendEntries", term: 7, ...unknown },
    },
  ];
  const question = { type: "RequestVote", term: 2, lastLogIndex: 0, lastLogTerm: 0 } as const;
  for (const { text, make } of states) {
    for (const { what, message } of words) {
      const when = `${text}. n10, in term 7, sent it ${what}`;
      eachCrash(make, "n10", message, (n1, _, crash) => takesNothingBack(n1, `${when}. ${crash}`));
      const later = (): ServerHarness => {
        const n1 = make();
        n1.hear("n10", message);
        return n1;
      };
      eachCrash(later, "n2", question, (n1, _, crash) =>
        takesNothingBack(n1, `${when}, and n2 asked for its vote in term 2. ${crash}`),
      );
    }
  }
});

test("a candidate remembers after a crash that it has voted for itself (Figure 2, persistent state)", () => {
  const candidate = () => become(voted(Raft), "candidate", 4);
  for (const { make, text, term } of [
    { make: () => voted(Raft), text: "n1 voted for n10 in term 2, and then heard nothing", term: 3 },
    { make: candidate, text: "n1 was a candidate in term 4, and no server answered", term: 5 },
  ]) {
    eachCrashStanding(make, term, (n1, sent, crash) => {
      const [request] = messagesIn(sent, "RequestVote");
      const when = `${text}. So it ${request ? `sent RequestVote of term ${term}` : "became a candidate again"}. ${crash}`;
      refuses(n1, "n2", 2, when);
      takesNothingBack(n1, when);
      if (!request) return;
      for (const from of ["n2", "n10"]) refuses(n1, from, term, when);
      const late = [...giveVote(n1, "n10", term), ...giveVote(n1, "n2", term)];
      doesNotLead(late, `${when}. Now votes for n1 in term ${term} arrive`);
      const standing = awaitStanding(n1, 0);
      assertThat(
        standing !== undefined && standing.term > term,
        `${when}, and heard no leader. n1 should become a candidate in a later term than ${term}, but it ${standing ? `became one in term ${standing.term}` : "did not"} (invariant 6)`,
      );
    });
  }
});

test("a server that restarts is a follower, whatever it was before (§5.2)", () => {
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
});

const known = (committed: number) =>
  committed === 0 ? "none of these is committed" : `the first ${committed} are committed`;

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

test("after a crash, a server applies nothing until a leader says what is committed (Figure 2, volatile state)", () => {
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
});

/** The log as it would be after a crash, from entry 1 on. */
function safeLog({ node }: ServerHarness): Entry[] {
  return node.disk.entries.slice(Math.max(0, 1 - node.disk.first)) as unknown as Entry[];
}

function keepsWhatItAcknowledged(
  Raft: RaftClass,
  log: readonly number[],
  prevLogIndex: number,
  news: readonly number[],
  make = () => voted(Raft).withLog(logOf(...log), 2),
): void {
  const after = logOf(...log.slice(0, prevLogIndex), ...news);
  const prev = { prevLogIndex, prevLogTerm: log[prevLogIndex - 1] ?? 0 };
  const entries = after.slice(prevLogIndex);
  const message = { type: "AppendEntries", term: 3, ...prev, entries, leaderCommit: 0 } as const;
  const what =
    news.length === 1
      ? `one entry of term ${news[0]}`
      : `${news.length} entries of the terms ${news.join(" ")}`;
  const had = `n1 had ${log.length === 0 ? "an empty log" : `a log of the terms ${log.join(" ")}`}. n10, the leader of term 3, sent it ${what} with prevLogIndex = ${prevLogIndex}`;
  eachCrash(make, "n10", message, (n1, sent, text) => {
    const when = `${had}. ${text}`;
    const kept = safeLog(n1).slice(0, prevLogIndex);
    const shared = after.slice(0, prevLogIndex);
    same(
      termsOf(kept),
      termsOf(shared),
      `${when}. The terms of the first ${prevLogIndex} entries on n1's disk`,
    );
    if (messagesIn(sent, "AppendEntriesReply").some((it) => it.message.success)) {
      same(
        termsOf(safeLog(n1)),
        termsOf(after),
        `${when}. Before the crash, n1 had answered success (invariant 8). The terms of the log on n1's disk`,
      );
    }
    const again = messagesIn(n1.hear("n10", message), "AppendEntriesReply");
    same(
      again.map((it) => it.message.matchIndex),
      [after.length],
      `${when}. Then the same entries arrived again. The matchIndex of n1's answer`,
    );
    n1.crashAndRestart();
    same(
      termsOf(safeLog(n1)),
      termsOf(after),
      `${when}. Then the same entries arrived again, n1 answered, and crashed again. The terms of the log on n1's disk (invariant 8)`,
    );
  });
}

test("the entries that a server has confirmed survive a crash (Figure 2, persistent state)", () => {
  keepsWhatItAcknowledged(Raft, [], 0, [3]);
  // This is the first message that n1 ever gets.
  keepsWhatItAcknowledged(Raft, [], 0, [3, 3], () => new ServerHarness(Raft));
  keepsWhatItAcknowledged(Raft, [1, 1, 2], 3, [3, 3, 3]);
  keepsWhatItAcknowledged(Raft, [1, 1, 2], 2, [2, 3]);
});

test("entries that a leader has replaced don't come back after a crash (§5.3)", () => {
  keepsWhatItAcknowledged(Raft, [1, 1, 2, 2], 2, [3, 3]);
  keepsWhatItAcknowledged(Raft, [1, 1, 2, 2, 2], 1, [3]);
  keepsWhatItAcknowledged(Raft, [2, 2], 0, [1, 1, 3]);
});

/** Fails unless n1's log on the disk has all entries that n1 called committed. */
function hasWhatItApplied(n1: ServerHarness, when: string): void {
  const applied = reportsIn(n1.node.sent, "Apply");
  const log = safeLog(n1);
  for (const { index, command } of applied) {
    const entry = log[index - 1];
    const has = entry?.type === "Command" && entry.command === command;
    assertThat(
      has,
      `${when}. Before the crash, n1 applied entry ${index}, which is ${String(command)}, because it counted its own copy. After the crash, its log has ${entry ? `another entry ${index}` : `no entry ${index}`} (invariant 8)`,
    );
  }
}

test("a leader counts its own copy only when a crash can't take it back (thesis §10.2.1)", () => {
  const propose = { type: "Propose", command: "x" } as const;
  const alone = (): ServerHarness => {
    const n1 = new ServerHarness(Raft, { members: ["n1"] });
    n1.waitFor("BecameLeader");
    return n1;
  };
  // Everything before n10's last answer, with which x is committed.
  const led = (): { n1: ServerHarness; answer: RaftMessage } => {
    const n1 = new ServerHarness(Raft);
    const { sent, term } = n1.lead();
    const n10 = new HonestFollower("n10", [], term);
    n1.serve([n10], 20, sent);
    const appends = messagesIn(n1.ask(propose), "AppendEntries", "n10");
    assertThat(
      appends.length > 0,
      "n1 leads, and its application proposes x: n1 should send n10 an AppendEntries within 10 ms, but it sends none",
    );
    const replies = appends.map(({ message }) => n10.answer(message) as RaftMessage);
    for (const reply of replies.slice(0, -1)) n1.hear("n10", reply);
    return { n1, answer: replies.at(-1) as RaftMessage };
  };
  eachCrash(
    () => led().n1,
    "n10",
    led().answer,
    (n1, _, text) =>
      hasWhatItApplied(n1, `n1, the leader of three servers, appended x, and n10 confirmed it. ${text}`),
  );
  const { n1, answer } = led();
  n1.hear("n10", answer);
  n1.crashAndRestart();
  const when =
    "n1, the leader of three servers, appended x, and n10 confirmed it. 10 ms later, n1 crashed and restarted";
  same(
    reportsIn(n1.node.sent, "Apply").length,
    1,
    `${when}. The number of times that n1 applied x before the crash`,
  );
  hasWhatItApplied(n1, when);
  // Whether it leads is told in 12.1.
  if (reportsIn(alone().node.sent, "BecameLeader").length === 0) return;
  const isSafe = (server: ServerHarness, _: Sent, text: string) =>
    hasWhatItApplied(server, `n1 is the only member, and its application proposed x. ${text}`);
  eachCrash(alone, "app", propose, isSafe);
  eachCrashSoonAfter(alone, "app", propose, isSafe);
});

test("after a crash, the application hears of every committed entry again, from the first one on (Figure 2, volatile state)", () => {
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
});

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

test("a handler that changes neither the term nor the vote nor the log leaves the disk alone (Figure 2, persistent state)", () => {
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
});

// Stories.

test("a committed command survives a crash of all servers", () => {
  runScenario(scenarios.persistence1, work);
  runScenario(scenarios.persistence2, work);
  runScenario(scenarios.persistence3, work);
});

test("with two candidates and one crash, no reachable state has two leaders in one term", () =>
  modelCheck(explorations.twoCandidates, work));

test("with one command and one crash, the command has a single index in every reachable state", () =>
  modelCheck(explorations.oneTerm, work));

test("every later leader has the committed entries (Figure 8)", () => {
  runScenario(scenarios.figure8, work);
});

test("committed entries stay, even if one leader after another crashes", async () => {
  await fuzz(scenarios.figure8Unreliable, work, { minCompleted: 3 });
});

test("on an unreliable network with crashes, clients see a single state machine", async () => {
  for (const seed of [1, 2, 3, 4, 5]) runScenario(scenarios.churn, work, { seed });
  await fuzz(scenarios.unreliableChurn, work, { minCompleted: 4 });
});
