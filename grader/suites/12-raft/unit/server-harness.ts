import { app, type Json, type NodeId } from "#lib/sim";
import type {
  AppendEntries,
  Entry,
  Exercise,
  RaftConfig,
  RaftMessage,
  RaftTimer,
  Report,
  RequestVote,
} from "#protocol/12-raft";
import { assertThat, RestartableHarness } from "../../../testkit/index.ts";
import { config, gatherMs, servers } from "../cluster/config.ts";
import type { HonestFollower } from "./honest-follower.ts";

export { config, five, gatherMs, servers, three } from "../cluster/config.ts";

export type RaftClass = Exercise["Raft"];
export type Sent = readonly { readonly to: NodeId; readonly message: RaftMessage }[];
type OfType<T extends RaftMessage["type"]> = Extract<RaftMessage, { readonly type: T }>;

export const command = (term: number, value: Json): Entry => ({ type: "Command", term, command: value });

/** Commands and states that a program may mistake for a missing value. */
export const hollow: readonly Json[] = [0, "", false, null];

/** A log of commands with these terms: `logOf(1, 1, 2)`. The command of entry 3 is "e3". */
export const logOf = (...terms: readonly number[]): Entry[] =>
  terms.map((term, i) => command(term, `e${i + 1}`));

/** An exchange ends after so many answers, or so much time. A right leader ends it long before. */
const mostAnswers = 2_000;
const mostMs = 1_000;

/** The server n1 alone. The test plays the other servers, and n1's application. */
export class ServerHarness extends RestartableHarness<RaftMessage, RaftTimer> {
  readonly config: RaftConfig;

  constructor(Raft: RaftClass, settings: Partial<RaftConfig> = {}, seed = 1) {
    const fullConfig = { ...config, ...settings };
    super(() => new Raft(fullConfig), { self: "n1", peers: servers(6, 2), seed });
    this.config = fullConfig;
  }

  /** The entries of its log, safe or not. */
  log(): readonly Entry[] {
    return this.node.bufferedDisk.entries as never;
  }

  /** A message arrives. Gives what n1 sends then: at once, or a little later if the design gathers messages. */
  hear(from: NodeId, message: RaftMessage): Sent {
    const before = this.node.sent.length;
    this.node.receive(from, message);
    this.node.advance(gatherMs);
    return this.node.sent.slice(before);
  }

  /** Its application sends it a message. */
  ask(message: RaftMessage): Sent {
    return this.hear(app, message);
  }

  /** Waits until n1 sends a message of this type, but not forever. Gives everything that n1 sent at that moment. */
  waitFor<T extends RaftMessage["type"]>(type: T, atMostMs = 2 * this.config.electionMaxMs): Sent {
    for (let ms = 0; ms < atMostMs; ms++) {
      const sent = this.node.advance(1);
      if (messagesIn(sent, type).length > 0) return sent;
    }
    return [];
  }

  /** Waits until n1 becomes a candidate, since it hears no leader. Gives its RequestVote. */
  stand(when = "n1 has heard nothing for two election timeouts"): RequestVote {
    const [request] = messagesIn(this.waitFor("RequestVote"), "RequestVote");
    assertThat(request !== undefined, `${when}: n1 should send RequestVote, but it sends none`);
    return request.message;
  }

  /** Lets n1 win an election. Gives its term, and what n1 sent as the leader. */
  lead(): { readonly term: number; readonly sent: Sent } {
    const { term } = this.stand();
    const sent: (typeof this.node.sent)[number][] = [];
    const others = this.config.members.filter((id) => id !== "n1");
    for (const from of others.slice(0, Math.floor(this.config.members.length / 2))) {
      sent.push(...this.hear(from, { type: "RequestVoteReply", term, voteGranted: true }));
    }
    const told = reportsIn(sent, "BecameLeader");
    assertThat(
      told.length === 1,
      `n1 has a majority of the votes in term ${term}: n1 should tell its application BecameLeader once, but it tells it ${told.length} times`,
    );
    return { term, sent };
  }

  /** n10, the leader of a term, sends n1 an AppendEntries. It is an empty heartbeat unless told. */
  append(message: Partial<AppendEntries> & { readonly term: number }, from = "n10"): Sent {
    const rest = { prevLogIndex: 0, prevLogTerm: 0, entries: [], leaderCommit: 0 };
    return this.hear(from, { type: "AppendEntries", ...rest, ...message });
  }

  /** n1 gets this log from n10, the leader of `term` (that of the last entry, unless told). It doesn't know of any committed entry. */
  withLog(entries: readonly Entry[], term = entries.at(-1)?.term ?? 1): this {
    const [reply] = messagesIn(this.append({ term, entries }), "AppendEntriesReply");
    assertThat(
      reply?.message.success === true,
      `n1's log is empty, and n10, the leader of term ${term}, sends it the first ${entries.length} entries: n1 should answer success`,
    );
    return this;
  }

  /** These followers answer at once what n1 has sent, and what it sends after that. No time passes. */
  answers(followers: readonly HonestFollower[], first: Sent): Sent {
    const waiting = [...first];
    for (let next = 0; next < waiting.length && next < first.length + mostAnswers; next++) {
      const { to, message } = waiting[next] as Sent[number];
      const answer = followers.find(({ id }) => id === to)?.answer(message);
      // One by one: there may be more of them than a call takes arguments.
      if (answer) for (const it of this.node.receive(to, answer)) waiting.push(it);
    }
    return waiting.slice(first.length);
  }

  /**
   * n1 leads, and these followers answer everything that it sends: for `ms`, and then until they have heard nothing new for gatherMs.
   * Gives what n1 sent.
   */
  serve(followers: readonly HonestFollower[], ms = 0, first: Sent = []): Sent {
    const newsCount = () => followers.reduce((sum, it) => sum + it.newsCount, 0);
    const all = [...this.answers(followers, first)];
    let known = newsCount();
    for (let passed = 0, quiet = 0; passed < ms || (quiet <= gatherMs && passed < ms + mostMs); passed++) {
      const now = this.node.advance(1);
      for (const it of now) all.push(it);
      for (const it of this.answers(followers, now)) all.push(it);
      quiet = newsCount() === known ? quiet + 1 : 0;
      known = newsCount();
    }
    return all;
  }

  /** n1 crashes and restarts, crashes again after so many effects of its start, and restarts once more. */
  crashTwice(count: number): void {
    this.node.crash("none");
    this.crashDuringStart(count);
    this.restart();
  }
}

export function messagesIn<T extends RaftMessage["type"]>(
  sent: Sent,
  type: T,
  to?: NodeId,
): { readonly to: NodeId; readonly message: OfType<T> }[] {
  return sent.filter((it) => it.message.type === type && (to === undefined || it.to === to)) as never;
}

/** The messages of one type to its application. */
export function reportsIn<T extends Report["type"]>(sent: Sent, type: T): OfType<T>[] {
  return messagesIn(sent, type, app).map(({ message }) => message);
}

/** A command in a sentence: a plain word as it is, anything else as JSON. */
export const wordOf = (value: Json): string =>
  typeof value === "string" && value !== "" ? value : JSON.stringify(value);

/** "1: e1, 2: e2": the entries that n1 told its application to apply. */
export function appliedIn(sent: Sent): string {
  return reportsIn(sent, "Apply")
    .map(({ index, command: what }) => `${index}: ${wordOf(what)}`)
    .join(", ");
}

/** Fails unless n1 has told its application to apply exactly these entries: "4: x, 5: y", or "" for none. */
export function applies(sent: Sent, expected: string, when: string, invariant = ""): void {
  const found = appliedIn(sent);
  assertThat(
    found === expected,
    `${when}: n1 should apply ${expected || "nothing"}, but it applies ${found || "nothing"}${invariant && ` (${invariant})`}`,
  );
}

/** "1 1 2": the terms of a log, as the paper draws them. */
export function termsOf(entries: readonly Entry[]): string {
  return entries.length === 0 ? "an empty log" : entries.map(({ term }) => term).join(" ");
}
