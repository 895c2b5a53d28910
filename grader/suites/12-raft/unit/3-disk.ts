import type { Entry, RaftMessage } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import { eachCrash, eachCrashSoonAfter, eachCrashStanding } from "./crash-points.ts";
import {
  answers,
  askVote,
  awaitStanding,
  become,
  doesNotLead,
  giveVote,
  laterWords,
  roles,
  voteText,
} from "./election-harness.ts";
import { HonestFollower } from "./honest-follower.ts";
import {
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  ServerHarness,
  termsOf,
} from "./server-harness.ts";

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

export function keepsVotes(Raft: RaftClass): void {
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
}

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

export function keepsTerms(Raft: RaftClass): void {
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
}

export function keepsItsOwnVote(Raft: RaftClass): void {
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
}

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

export function keepsEntries(Raft: RaftClass): void {
  keepsWhatItAcknowledged(Raft, [], 0, [3]);
  // This is the first message that n1 ever gets.
  keepsWhatItAcknowledged(Raft, [], 0, [3, 3], () => new ServerHarness(Raft));
  keepsWhatItAcknowledged(Raft, [1, 1, 2], 3, [3, 3, 3]);
  keepsWhatItAcknowledged(Raft, [1, 1, 2], 2, [2, 3]);
}

export function keepsReplacements(Raft: RaftClass): void {
  keepsWhatItAcknowledged(Raft, [1, 1, 2, 2], 2, [3, 3]);
  keepsWhatItAcknowledged(Raft, [1, 1, 2, 2, 2], 1, [3]);
  keepsWhatItAcknowledged(Raft, [2, 2], 0, [1, 1, 3]);
}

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

export function countsItselfWhenSafe(Raft: RaftClass): void {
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
}
