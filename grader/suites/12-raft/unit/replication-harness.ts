import { app, canonical, type Json, type NodeId } from "#lib/sim";
import type { AppendEntries, AppendEntriesReply, Entry, RaftConfig } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import type { HonestFollower } from "./honest-follower.ts";
import {
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  ServerHarness,
  termsOf,
  wordOf,
} from "./server-harness.ts";

/** Heartbeats are so rare that a message in between can't have waited for one. */
export const slow: Partial<RaftConfig> = { electionMinMs: 6_000, electionMaxMs: 9_000, heartbeatMs: 2_000 };

/** The logs of Figure 7: that of the leader of term 8, and those of the followers a to f. */
export const figure7 = {
  leader: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6],
  followers: {
    a: [1, 1, 1, 4, 4, 5, 5, 6, 6],
    b: [1, 1, 1, 4],
    c: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
    d: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
    e: [1, 1, 1, 4, 4, 4, 4],
    f: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
  },
} as const;

/** "term 2: e3". */
function entryText(entry: Entry): string {
  return `term ${entry.term}: ${entry.type === "Command" ? wordOf(entry.command) : entry.type}`;
}

export function sameLog(actual: readonly Entry[], expected: readonly Entry[], sentence: string): void {
  const isSame = (index: number) => canonical(actual[index] ?? null) === canonical(expected[index] ?? null);
  const length = Math.max(actual.length, expected.length);
  let first = 0;
  while (first < length && isSame(first)) first++;
  if (first === length) return;
  // For long logs, it is enough to show where they begin to differ.
  const from = length <= 6 ? 0 : first;
  const part = length - from > 6 ? `entries ${from + 1} to ${from + 6}` : `from entry ${from + 1} on`;
  const text = from === 0 ? sentence : `${sentence}, ${part}`;
  same(actual.slice(from, from + 6).map(entryText), expected.slice(from, from + 6).map(entryText), text);
  same(actual[first], expected[first], `${sentence}, entry ${first + 1}`);
}

/** A leader sends n1 an AppendEntries. Gives n1's answer, and fails unless there is exactly one. */
export function answer(
  n1: ServerHarness,
  message: Partial<AppendEntries> & { readonly term: number },
  from = "n10",
): AppendEntriesReply {
  const replies = messagesIn(n1.append(message, from), "AppendEntriesReply", from);
  assertThat(
    replies.length === 1,
    `${from} sends n1 an AppendEntries of term ${message.term}: n1 should answer once, but it answers ${replies.length} times`,
  );
  return (replies[0] as (typeof replies)[number]).message;
}

export const success = (term: number, matchIndex: number): AppendEntriesReply => ({
  type: "AppendEntriesReply",
  term,
  success: true,
  matchIndex,
  hintIndex: 0,
});

/** n1 as the leader of a term. It may have appended a NoOp at once. */
export class Leader {
  readonly n1: ServerHarness;
  readonly term: number;
  /** The messages that it sent when it was elected. */
  readonly first: Sent;
  /** Its log before the election. */
  readonly before: readonly Entry[];

  constructor(n1: ServerHarness) {
    this.n1 = n1;
    this.before = n1.log();
    const { term, sent } = n1.lead();
    this.term = term;
    this.first = sent;
  }

  static of(Raft: RaftClass, log: readonly Entry[] = [], settings: Partial<RaftConfig> = {}): Leader {
    const n1 = new ServerHarness(Raft, settings);
    return new Leader(log.length === 0 ? n1 : n1.withLog(log));
  }

  get others(): readonly NodeId[] {
    return this.n1.config.members.filter((id) => id !== "n1");
  }

  /** "n1 became leader of term 2 with the terms 1 1 in its log". */
  get text(): string {
    const { length } = this.before;
    const terms =
      length === 1 ? `one entry, of term ${termsOf(this.before)},` : `the terms ${termsOf(this.before)}`;
    return `n1 became the leader of term ${this.term} with ${length === 0 ? "an empty log" : `${terms} in its log`}`;
  }

  /** Its application proposes a command. Gives the index of its entry, and the messages that n1 sent. */
  propose(value: Json): { readonly index: number; readonly sent: Sent } {
    const before = this.n1.log().length;
    const sent = this.n1.ask({ type: "Propose", command: value });
    const log = this.n1.log();
    const index = log.findLastIndex((entry) => entry.type === "Command" && entry.command === value) + 1;
    assertThat(
      index > before,
      `${this.text}. Its application proposed ${wordOf(value)}. The log on n1's disk should now end with this command, but it is ${log.map(entryText).join(", ") || "empty"}`,
    );
    return { index, sent };
  }

  /** A member confirms all entries up to an index. */
  acked(from: NodeId, index: number, term = this.term): Sent {
    return this.n1.hear(from, success(term, index));
  }

  /** The last AppendEntries to a member within the next heartbeat. */
  next(to: NodeId): AppendEntries {
    const sent = messagesIn(this.n1.node.advance(this.n1.config.heartbeatMs + 10), "AppendEntries", to);
    assertThat(
      sent.length > 0,
      `${this.text}: n1 should send ${to} an AppendEntries every ${this.n1.config.heartbeatMs} ms, but it sends none`,
    );
    return (sent.at(-1) as (typeof sent)[number]).message;
  }

  /** Fails unless each AppendEntries agrees with n1's log. */
  saysTheTruth(sent: Sent, log: readonly Entry[] = this.n1.log()): void {
    for (const { to, message } of messagesIn(sent, "AppendEntries")) {
      const { term, prevLogIndex, prevLogTerm, entries } = message;
      const what = `n1 leads term ${this.term}, and the terms of its log are ${termsOf(log)}. It sent ${to} an AppendEntries with prevLogIndex = ${prevLogIndex}`;
      assertThat(to !== "n1" && to !== app, `${what}. AppendEntries should go only to the other members`);
      same(term, this.term, `${what}. The term of this message`);
      assertThat(
        Number.isInteger(prevLogIndex) && prevLogIndex >= 0 && prevLogIndex <= log.length,
        `${what}, but its log has no such entry`,
      );
      same(prevLogTerm, log[prevLogIndex - 1]?.term ?? 0, `${what}. Its prevLogTerm`);
      const own = log.slice(prevLogIndex, prevLogIndex + entries.length);
      sameLog(entries, own, `${what}. The entries in this message`);
    }
  }

  /** Fails unless n1's first messages assume that the other logs end where n1's log ends. */
  beganAtItsEnd(): void {
    const { length } = this.before;
    this.saysTheTruth(this.first);
    for (const to of this.others) {
      const [append] = messagesIn(this.first, "AppendEntries", to);
      assertThat(
        append !== undefined,
        `${this.text}: n1 should send ${to} an AppendEntries at once, but it sent none within 10 ms`,
      );
      const { prevLogIndex } = append.message;
      assertThat(
        prevLogIndex >= length,
        `${this.text}. It doesn't know ${to}'s log yet, so it should first assume that this log ends at ${length} too, but it sent prevLogIndex = ${prevLogIndex} (nextIndex in Figure 2)`,
      );
    }
  }

  /** Fails unless the follower's log is equal to n1's. */
  isLike(follower: HonestFollower, when: string): void {
    const log = this.n1.log();
    const { id, log: others } = follower;
    const isPart = others.length < log.length && others.every((it, i) => canonical(it) === canonical(log[i]));
    const has =
      others.length === 0 ? "has none of n1's entries" : `has n1's entries only up to ${others.length}`;
    assertThat(!isPart, `${when}. But ${id} ${has}, and should have those up to ${log.length}`);
    sameLog(others, log, `${when}. ${id}'s log, which should be equal to n1's (invariant 3)`);
  }
}

/** "success, matchIndex = 3": a follower's answer. */
export function replyText({ success: isYes, matchIndex }: { success: boolean; matchIndex: number }): string {
  return `${isYes ? "success" : "a refusal"}, matchIndex = ${matchIndex}`;
}

/** "no entries", "one entry", "3 entries". */
export function countText(count: number): string {
  return count === 0 ? "no entries" : count === 1 ? "one entry" : `${count} entries`;
}

/** Whether these messages bring a member the entry at an index. */
export function brings(sent: Sent, to: NodeId, index: number): boolean {
  return messagesIn(sent, "AppendEntries", to).some(
    ({ message: { prevLogIndex, entries } }) =>
      prevLogIndex < index && index <= prevLogIndex + entries.length,
  );
}

/** Fails unless n1 refuses a command because it doesn't lead, and appends nothing. */
export function refusesToAppend(n1: ServerHarness, when: string): void {
  const before = n1.log();
  const request = { type: "Propose", command: "x" } as const;
  const refused = reportsIn(n1.ask(request), "Refused");
  const text = `${when}. Its application proposes x`;
  same(refused.map(({ why }) => why).join(", "), "not leader", `${text}. The reason in n1's Refused`);
  same(refused[0]?.request, request, `${text}. The request in n1's Refused`);
  sameLog(n1.log(), before, `${text}. n1's log`);
}
