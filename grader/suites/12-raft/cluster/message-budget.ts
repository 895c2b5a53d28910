import { app, type Invariant, type NodeId, type SimEvent } from "#lib/sim";
import { pluralize } from "#lib/trace";
import type { RaftMessage } from "#protocol/12-raft";

/** The messages that one server has sent another one. */
interface Link {
  /** AppendEntries, InstallSnapshot, RequestVote and PreVote. */
  requests: number;
  /** The size of these requests as JSON, roughly. */
  bytes: number;
  /** The answers that it has sent, and the requests that it has got from the other server. */
  replies: number;
  heard: number;
  /** The entries that the other server has confirmed in this term. */
  term: number;
  matchIndex: number;
  /** The entries that were sent although the other server had confirmed them. */
  again: number;
}

/** Right answers need at most a third of these limits. */
const requestsEach = 5;
const bytesEach = 750;
const repliesEach = 2;
const someMore = 50;
const someMoreBytes = 20_000;

/** Limits what each server may send another one, even under faults: requests, their bytes, replies, and repeated entries. */
export class Budget {
  readonly #heartbeatMs: number;
  /** By sender, then by receiver. */
  readonly #links = new Map<NodeId, Map<NodeId, Link>>();
  /** How many entries each server has appended. */
  readonly #appended = new Map<NodeId, number>();

  constructor(heartbeatMs: number) {
    this.#heartbeatMs = heartbeatMs;
  }

  invariant(): Invariant {
    return {
      name: "a server doesn't flood another one (lastBatched names the limits)",
      onEvent: (event) => (event.inApp ? undefined : this.#follow(event)),
    };
  }

  #follow({ node, kind, from, message, effects, ms }: SimEvent): string | undefined {
    if (kind === "message" && from !== undefined && from !== app)
      this.#hear(node, from, message as RaftMessage);
    for (const effect of effects) {
      if (effect.effect === "write" && effect.change.write === "append") {
        this.#appended.set(node, (this.#appended.get(node) ?? 0) + 1);
      }
      if (effect.effect !== "send" || effect.to === app) continue;
      const objection = this.#send(node, effect.to, effect.message as RaftMessage, ms);
      if (objection !== undefined) return objection;
    }
    return undefined;
  }

  #hear(node: NodeId, from: NodeId, message: RaftMessage): void {
    const link = this.#link(node, from);
    if (isRequest(message)) link.heard++;
    const isYes = message.type === "AppendEntriesReply" && message.success;
    if (!isYes && message.type !== "InstallSnapshotReply") return;
    inTerm(link, message.term);
    if (message.term === link.term) link.matchIndex = Math.max(link.matchIndex, message.matchIndex);
  }

  #send(node: NodeId, to: NodeId, message: RaftMessage, ms: number): string | undefined {
    const link = this.#link(node, to);
    if (!isRequest(message)) {
      link.replies++;
      if (link.replies <= repliesEach * link.heard + someMore) return undefined;
      return `By ${ms} ms, ${node} has sent ${to} ${link.replies} replies, but it has got only ${link.heard} requests from ${to}.`;
    }
    link.requests++;
    const appended = this.#appended.get(node) ?? 0;
    const beats = Math.ceil(ms / this.#heartbeatMs);
    if (link.requests > requestsEach * (beats + appended) + someMore) {
      return `By ${ms} ms, ${node} has sent ${to} ${link.requests} requests, and the last one is this ${message.type}. At most ${requestsEach * (beats + appended) + someMore} are allowed: ${requestsEach} for each of ${beats} heartbeats and ${appended} new entries, and ${someMore} more.`;
    }
    const bytes = sizeOf(message);
    link.bytes += bytes;
    if (link.bytes > bytesEach * (beats + appended) + someMoreBytes) {
      return `By ${ms} ms, ${node} has sent ${to} ${pluralize(link.bytes, "byte")} of requests, and the last one is this ${message.type} of ${pluralize(bytes, "byte")}. At most ${pluralize(bytesEach * (beats + appended) + someMoreBytes, "byte")} are allowed: ${bytesEach} for each of ${beats} heartbeats and ${appended} new entries, and ${pluralize(someMoreBytes, "byte")} more.`;
    }
    if (message.type !== "AppendEntries") return undefined;
    inTerm(link, message.term);
    const { entries, prevLogIndex } = message;
    link.again += Math.max(0, Math.min(entries.length, link.matchIndex - prevLogIndex));
    if (link.again <= appended + someMore) return undefined;
    return `By ${ms} ms, ${node} has sent ${to} ${link.again} entries that ${to} had already confirmed. This last AppendEntries begins with entry ${prevLogIndex + 1}, and ${to} had confirmed everything up to ${link.matchIndex}. At most ${appended + someMore} such entries are allowed: one for each of ${appended} new entries, and ${someMore} more.`;
  }

  #link(from: NodeId, to: NodeId): Link {
    let links = this.#links.get(from);
    if (!links) {
      links = new Map();
      this.#links.set(from, links);
    }
    let link = links.get(to);
    if (!link) {
      link = { requests: 0, bytes: 0, replies: 0, heard: 0, term: 0, matchIndex: 0, again: 0 };
      links.set(to, link);
    }
    return link;
  }
}

/** A confirmation of an earlier term no longer counts. */
function inTerm(link: Link, term: number): void {
  if (term <= link.term) return;
  link.term = term;
  link.matchIndex = 0;
}

/** Roughly the length of its JSON. Writing the JSON of each request would take a twentieth of a run's time. */
function sizeOf(value: unknown): number {
  if (typeof value === "string") return value.length + 2;
  if (typeof value !== "object" || value === null) return 4;
  let size = 2;
  if (Array.isArray(value)) for (const item of value) size += sizeOf(item) + 1;
  else for (const key in value) size += key.length + 4 + sizeOf((value as Record<string, unknown>)[key]);
  return size;
}

function isRequest({ type }: RaftMessage): boolean {
  return (
    type === "AppendEntries" || type === "InstallSnapshot" || type === "RequestVote" || type === "PreVote"
  );
}
