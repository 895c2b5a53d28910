import {
  app,
  canonical,
  type DiskWrite,
  type Invariant,
  type NodeId,
  type SimEvent,
  type Simulation,
} from "#lib/sim";
import type { AppendEntriesReply, Entry, RaftMessage } from "#protocol/12-raft";
import { anomalies } from "../rules.ts";
import { CommitTracker } from "./commit-tracker.ts";
import { batchDelayMs } from "./config.ts";
import { readSenderTerm } from "./invariants.ts";
import { describeEntry, type LogViolation, traceFilter } from "./log-violation.ts";
import { ServerMirror } from "./server-mirror.ts";

export interface ObserverOptions {
  readonly servers: { readonly [id: NodeId]: readonly NodeId[] };
  /**
   * Whether state must be durable before it is sent. This is false until 12.3, when servers start syncing their disks.
   */
  readonly isDurable: boolean;
  /** Whether an entry also counts as committed once a `leaderCommit` has said so. It suits only a fixed set of members. */
  readonly checksLeaderCommit?: boolean;
}

interface SeenEntry {
  readonly prevTerm: number | undefined;
  readonly entry: Entry;
  readonly by: NodeId;
}

/** Reconstructs every server's log from its disk writes, and checks the log invariants after each event. */
export class ClusterObserver {
  readonly servers = new Map<NodeId, ServerMirror>();
  readonly #committed: CommitTracker;
  /** The first sighting of each entry and the term of its predecessor, keyed by index and term. */
  readonly #seen = new Map<number, SeenEntry>();

  readonly #checksLeaderCommit: boolean;

  constructor({ servers, isDurable, checksLeaderCommit = false }: ObserverOptions) {
    this.#checksLeaderCommit = checksLeaderCommit;
    for (const [id, members] of Object.entries(servers)) this.servers.set(id, new ServerMirror(id, members));
    this.#committed = new CommitTracker(this.servers, isDurable);
  }

  /** The highest index that any server has applied. */
  get lastCommitted(): number {
    return this.#committed.lastIndex;
  }

  /** Combines all log invariants into one, so that each event is processed only once. */
  invariant(): Invariant {
    return {
      anomaly: anomalies.divergedLog,
      onEvent: (event, sim) => (event.inApp ? undefined : this.#observe(event, sim)),
    };
  }

  #observe(event: SimEvent, sim: Simulation): LogViolation | undefined {
    const { node, kind, message, effects, ms } = event;
    const server = this.servers.get(node);
    if (!server) return undefined;
    server.sentTerms.onEvent(event);
    if (kind === "crash") {
      server.crash(sim.disk(node));
      return undefined;
    }
    if (kind === "restart") server.gap = { sinceMs: ms, isFromRestart: true };
    else if (isStateOverdue(server, ms)) return describeMissingRestore(server);
    server.lastEventMs = ms;
    if (kind === "message") server.onReceive(message as RaftMessage);
    const removed: { index: number; entries: Entry[] }[] = [];
    let violation: LogViolation | undefined;
    for (const effect of effects) {
      if (effect.effect === "write") {
        const { change } = effect;
        if (change.write === "truncate") {
          removed.push({ index: change.index, entries: server.entries.slice(change.index - server.first) });
        }
        violation ??= this.#onWrite(server, change);
      } else if (effect.effect === "sync") {
        server.sync();
      } else if (effect.effect === "send") {
        const outgoing = effect.message as RaftMessage;
        violation ??= this.#onSend(server, effect.to, outgoing, event);
      }
    }
    const request = message as RaftMessage | undefined;
    if (request?.type !== "AppendEntries") return violation;
    for (const { index, entries } of removed)
      violation ??= this.#committed.onTruncate(server, request.term, index, entries);
    return violation;
  }

  #onSend(server: ServerMirror, to: NodeId, message: RaftMessage, event: SimEvent): LogViolation | undefined {
    const violation = checkTermOrder(server, message, event.ms);
    server.onSend(readSenderTerm(message) ?? 0);
    if (message.type === "AppendEntriesReply" && message.success)
      return violation ?? this.#checkAck(server, to, message);
    if (message.type === "AppendEntries" && this.#checksLeaderCommit && message.leaderCommit > 0)
      return violation ?? this.#committed.onCommit(server, message.leaderCommit, "announced the commit of");
    if (to !== app) return violation;
    switch (message.type) {
      case "BecameLeader":
        return violation ?? this.#committed.onBecameLeader(server, message.term);
      case "Apply":
        return this.#committed.onApply(server, message.index, message.command);
      case "ApplyConfiguration":
        return this.#committed.onCommit(server, message.index);
      case "Restore":
        return this.#committed.onRestore(server, message.lastIncludedIndex);
      default:
        return violation;
    }
  }

  #checkAck(server: ServerMirror, to: NodeId, message: AppendEntriesReply): LogViolation | undefined {
    const { term, matchIndex } = message;
    const { id } = server;
    // While a batched acknowledgment waits to be sent, a later leader may overwrite the entries.
    if (server.term > term) return undefined;
    const ack = `${id} acknowledged the entries through index ${matchIndex} to ${to}`;
    if (!(matchIndex < server.end)) {
      const text = `${ack}, but its log ends at index ${server.end - 1}.`;
      return { anomaly: anomalies.falseAck.of(id, to), text };
    }
    const leader = this.servers.get(to);
    const followerTerm = server.termAt(matchIndex);
    const leaderTerm = leader?.leaderTerm === term ? leader.termAt(matchIndex) : undefined;
    if (followerTerm === undefined || leaderTerm === undefined || followerTerm === leaderTerm)
      return undefined;
    const text =
      `${ack}, but their logs differ there: entry ${matchIndex} is from term ${followerTerm} on ${id}, ` +
      `and from term ${leaderTerm} on the leader.`;
    return { anomaly: anomalies.falseAck.of(id, to), text };
  }

  #onWrite(server: ServerMirror, change: DiskWrite): LogViolation | undefined {
    const { end, leaderTerm: leads, id } = server;
    server.write(change);
    if (change.write === "append") return this.#onAppend(server, server.end - 1);
    if (change.write === "truncate" && leads !== undefined && change.index < end && end > server.first) {
      const text = `${id} leads term ${leads}, but it truncated entries ${change.index} to ${end - 1} from its own log.`;
      return {
        anomaly: anomalies.truncatedLeaderLog.citing({ type: "BecameLeader", term: leads }).of(id),
        text,
      };
    }
    if (change.write === "dropHead" && change.index > 1 && change.index - 1 > this.lastCommitted) {
      const text =
        `${id} compacted its log through entry ${change.index - 1}, but no server has ` +
        `applied anything beyond entry ${this.lastCommitted}, so the rest may be uncommitted.`;
      return { anomaly: anomalies.lostEntries.of(id), text };
    }
    return undefined;
  }

  #onAppend(server: ServerMirror, index: number): LogViolation | undefined {
    const entry = server.entryAt(index) as Entry;
    const prevTerm = server.termAt(index - 1);
    const key = index * 1_000_000 + entry.term;
    const seen = this.#seen.get(key);
    if (!seen) {
      this.#seen.set(key, { prevTerm, entry, by: server.id });
      return undefined;
    }
    if (!isEqual(seen.entry, entry)) {
      const text =
        `entry ${index} from term ${entry.term} is ${describeEntry(seen.entry)} in the log of ${seen.by}, ` +
        `but ${describeEntry(entry)} in the log of ${server.id}.`;
      return {
        anomaly: anomalies.divergedLog.of(seen.by, server.id),
        text,
        ...traceFilter(seen.entry, entry),
      };
    }
    if (prevTerm === seen.prevTerm || prevTerm === undefined || seen.prevTerm === undefined) return undefined;
    const before = (term: number) => (index === 1 ? "no entry" : `an entry from term ${term}`);
    const earlierHolder = seen.by === server.id ? `earlier, ${seen.by} itself` : seen.by;
    const text =
      `${server.id} has entry ${index} from term ${entry.term}, ${describeEntry(entry)}, ` +
      `after ${before(prevTerm)}, but ${earlierHolder} had it after ${before(seen.prevTerm)}.`;
    return { anomaly: anomalies.divergedLog.of(seen.by, server.id), text, ...traceFilter(seen.entry, entry) };
  }
}

/** Checks that a server's term never decreases, as far as its messages show. */
function checkTermOrder(
  { id, sentTerms }: ServerMirror,
  message: RaftMessage,
  ms: number,
): LogViolation | undefined {
  const term = readSenderTerm(message);
  if (term === undefined) return undefined;
  sentTerms.onSend(term, ms);
  const { binding } = sentTerms;
  if (!(term < binding)) return undefined;
  return {
    anomaly: anomalies.termRegression.citing({ sender: id, term: binding }).of(id),
    text: `${id} sent a message for term ${binding}, and later sent ${message.type} for term ${term}.`,
  };
}

/**
 * Returns whether the application has waited too long for a snapshot to replace compacted entries. A paused server
 * isn't to blame for the delay, so it may first work through its queued events.
 */
function isStateOverdue(server: ServerMirror, ms: number): boolean {
  const { first, applied, lastEventMs } = server;
  if (first - 1 <= applied) {
    server.gap = undefined;
    return false;
  }
  server.gap ??= { sinceMs: lastEventMs, isFromRestart: false };
  return lastEventMs > server.gap.sinceMs + batchDelayMs && ms > lastEventMs;
}

/** Describes a server that has discarded entries without restoring a snapshot in their place. */
function describeMissingRestore({ id, first, applied, gap }: ServerMirror): LogViolation {
  const text =
    `${gap?.isFromRestart ? "after its restart" : `since ${gap?.sinceMs} ms`}, ` +
    `the log of ${id} starts at index ${first}, ` +
    `but its application has ${applied === 0 ? "no state yet" : `only the state after entry ${applied}`}. ` +
    `${first - applied === 2 ? `Entry ${applied + 1} is` : `Entries ${applied + 1} to ${first - 1} are`} missing.`;
  return { anomaly: anomalies.missingRestore.of(id), text };
}

function isEqual(a: Entry, b: Entry): boolean {
  if (a.type === "Command" && b.type === "Command" && a.command === b.command) return true;
  return canonical(a as never) === canonical(b as never);
}
