import { app, type DiskImage } from "#lib/sim";
import type { Entry, RaftMessage, Snapshot } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { HonestFollower } from "./honest-follower.ts";
import {
  config,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  ServerHarness,
  three,
} from "./server-harness.ts";

/** The sender of Compact. */
export const application = app;

/** "e1 e2": the state of an application after these entries. Only commands change it. */
export const stateOf = (entries: readonly Entry[]): string =>
  entries.flatMap((entry) => (entry.type === "Command" ? [String(entry.command)] : [])).join(" ");

/** The snapshot of a log whose first entry is entry 1. */
export const snapshotOf = (
  log: readonly Entry[],
  index: number,
  members: readonly string[] = three,
): Snapshot => ({
  lastIncludedIndex: index,
  lastIncludedTerm: (log[index - 1] as Entry).term,
  members,
  data: stateOf(log.slice(0, index)),
});

/** The state of an application that has got all these messages since its start. */
export function stateAfter(told: Sent): string {
  let done: string[] = [];
  for (const { to, message } of told) {
    if (to !== app) continue;
    if (message.type === "Restore") done = message.data === "" ? [] : String(message.data).split(" ");
    if (message.type === "Apply") done.push(String(message.command));
  }
  return done.join(" ");
}

/** "4: e4, 5: e5; the next index is 6": the log on a disk. */
export function textOf({
  first,
  entries,
}: Pick<DiskImage, "first"> & { entries: readonly unknown[] }): string {
  const each = entries.map(
    (entry, i) => `${first + i}: ${stateOf([entry as Entry]) || (entry as Entry).type}`,
  );
  return `${each.join(", ") || "empty"}; the next index is ${first + entries.length}`;
}

/** The server n1 as a follower of n10, with snapshots. */
export class SnapshotHarness extends ServerHarness {
  /** n10 leads and has sent n1 this log, and n1 knows that the entries up to commitIndex are committed. */
  follows(log: readonly Entry[], commitIndex: number, term = log.at(-1)?.term ?? 1): this {
    this.withLog(log, term);
    this.append({ ...lastOf(log), term, leaderCommit: commitIndex });
    return this;
  }

  /** Its application sends it a snapshot up to this entry. */
  compact(log: readonly Entry[], index: number): Sent {
    return this.ask(compactOf(log, index));
  }

  install(term: number, snapshot: Snapshot, from = "n10"): Sent {
    return this.hear(from, { type: "InstallSnapshot", term, snapshot });
  }

  /** Its disk with all writes, synced or not. n1 is down after that. */
  written(): DiskImage {
    this.node.crash("all");
    return this.node.disk;
  }

  /** The log on its disk, in words. n1 is down after that. */
  writtenLog(): string {
    return textOf(this.written());
  }

  /** Restarts. Gives what it sends in the first 10 ms. */
  startAgain(): Sent {
    return [...this.restart(), ...this.node.advance(10)];
  }
}

/** n10 brings n1 all of this log, which is committed. The entries up to `base` are in a snapshot. */
export function bringUpToDate(n1: SnapshotHarness, log: readonly Entry[], term: number, base: number): Sent {
  const all: Sent[number][] = [];
  let prev = log.length;
  for (let round = 0; round <= log.length + 2; round++) {
    if (prev < base) {
      all.push(...n1.install(term, snapshotOf(log, base)));
      prev = base;
    }
    const entries = log.slice(prev);
    const message = { ...lastOf(log.slice(0, prev)), entries, term, leaderCommit: log.length };
    const sent = n1.append(message);
    all.push(...sent);
    const [reply] = messagesIn(sent, "AppendEntriesReply");
    if (!reply || reply.message.success) break;
    prev = Math.max(0, Math.min(reply.message.hintIndex, prev - 1));
  }
  return all;
}

/** The last entry of a log, as the AppendEntries after it names it. */
export function lastOf(log: readonly Entry[]): {
  readonly prevLogIndex: number;
  readonly prevLogTerm: number;
} {
  return { prevLogIndex: log.length, prevLogTerm: log.at(-1)?.term ?? 0 };
}

export function compactOf(log: readonly Entry[], index: number): RaftMessage {
  return { type: "Compact", lastIncludedIndex: index, data: stateOf(log.slice(0, index)) };
}

/** The leader n1, and its follower n10. n2 doesn't answer yet. */
export interface Leading {
  readonly n1: SnapshotHarness;
  readonly n10: HonestFollower;
  readonly term: number;
  /** All messages that n1 has sent as the leader. */
  readonly sent: Sent;
  /** n1's log, which n10 has too: three entries of term 1, and those of this term. All are committed. */
  readonly log: readonly Entry[];
}

/** Lets n1 win an election and commit x. */
export function leading(Raft: RaftClass, before: readonly Entry[] = logOf(1, 1, 1)): Leading {
  const n1 = new SnapshotHarness(Raft).follows(before, before.length);
  const { term, sent: first } = n1.lead();
  const n10 = new HonestFollower("n10", before);
  const asked = n1.ask({ type: "Propose", command: "x" });
  const sent = [...first, ...asked, ...n1.serve([n10], 2 * config.heartbeatMs, [...first, ...asked])];
  assertThat(
    reportsIn(sent, "Apply").some(({ command }) => command === "x"),
    `n1 leads term ${term}. Its application proposed x, and n10 answers all messages: n1 should apply x, but it doesn't`,
  );
  return { n1, n10, term, sent, log: [...n10.log] };
}
