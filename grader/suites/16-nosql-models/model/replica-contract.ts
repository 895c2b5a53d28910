import { fail, failPace, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import { formatMessage, formatValue } from "#lib/trace";
import {
  type Changes,
  computeRevisionId,
  type Edit,
  type ReplicaMessage,
  type Revision,
} from "#protocol/16-nosql-models";
import { anomalies } from "../rules.ts";
import { DocumentBounds } from "./document-bounds.ts";
import { ReplicaPeer } from "./replica-peer.ts";
import {
  findReplyProblem,
  findWaste,
  formatRef,
  listRevisions,
  type ReplicaRequest,
  type RevisionRef,
  subtract,
} from "./replica-replies.ts";
import { getId } from "./revisions.ts";

/** How stale a Changes message may be, since the replica can batch both its input and its output. */
const lagMs = 2 * maxBatchMs;

const allowedReplies: { readonly [type: string]: readonly string[] } = {
  Edit: ["Edited", "Conflict"],
  GetDoc: ["GetDocReply"],
  Changes: ["RevsDiff", "Checkpoint"],
  RevsDiff: ["BulkDocs"],
  BulkDocs: ["Checkpoint"],
};

const getEchoed = (message: ReplicaMessage) => ("seq" in message ? message.seq : message.upTo);

/** The contract of the replica n1, as the hooks of a model. `ReplicaModel` adds the events. */
export class ReplicaContract {
  protected readonly node: NodeDriver<ReplicaMessage>;
  protected readonly syncMs: number;
  protected readonly replicas: ReadonlyMap<NodeId, ReplicaPeer>;
  protected readonly documents = new Map<string, DocumentBounds>();
  /** The requests that are recent enough to be answered now. */
  #requests: ReplicaRequest[] = [];

  constructor(node: NodeDriver<ReplicaMessage>, peers: readonly NodeId[], syncMs: number) {
    this.node = node;
    this.syncMs = syncMs;
    this.replicas = new Map(peers.map((peer) => [peer, new ReplicaPeer()]));
  }

  protected readonly getBounds = (id: string): DocumentBounds => {
    if (!this.documents.has(id)) this.documents.set(id, new DocumentBounds(id));
    return this.documents.get(id) as DocumentBounds;
  };

  /** Returns the revision that an edit would create, unless its parent exists nowhere. */
  protected createRevision(edit: Omit<Edit, "type" | "seq">): Revision | undefined {
    const { all } = this.getBounds(edit.id);
    const ancestors = edit.parent === null ? [] : all.get(edit.parent)?.history;
    if (!ancestors) return undefined;
    const id = computeRevisionId(edit.parent, edit);
    all.set(id, { history: [id, ...ancestors], isDeleted: edit.isDeleted, body: edit.body });
    return all.get(id);
  }

  onStart(): void {
    this.#requests = [];
    for (const bounds of this.documents.values()) bounds.onCrash();
    for (const replica of this.replicas.values()) {
      replica.lastOfferMs = this.node.nowMs;
      replica.acknowledgments = [];
    }
  }

  onDeliver(from: NodeId, message: ReplicaMessage): void {
    const atMs = this.node.nowMs;
    const replica = this.replicas.get(from);
    if (replica && message.type === "Checkpoint") {
      replica.acknowledgments.push({ upTo: message.upTo, atMs });
      return;
    }
    const revision = message.type === "Edit" ? this.createRevision(message) : undefined;
    if (revision) this.getBounds((message as Edit).id).possible.push(revision);
    if (message.type === "BulkDocs")
      for (const sent of message.documents) this.getBounds(sent.id).possible.push(sent.revision);
    const request: ReplicaRequest = { from, message, atMs, revision, isAnswered: false };
    this.#requests = [...this.#requests.filter((other) => other.atMs >= atMs - maxBatchMs), request];
    // A BulkDocs that would be empty isn't needed, because a later Changes will make up for it.
    const isOptional = () =>
      message.type === "RevsDiff" &&
      listRevisions(message).every(
        ({ id, revisionId }) => !this.getBounds(id).isCertainLeaf(revisionId, atMs),
      );
    this.node.expectWithin(
      0,
      () => request.isAnswered || isOptional(),
      anomalies.noReply.of(from),
      () =>
        `n1 received ${formatMessage(message)}. Expected ${allowedReplies[message.type]?.join(" or ")}, got no reply`,
    );
  }

  onPeerReceive(peer: NodeId, message: ReplicaMessage): void {
    const reply = this.replicas.get(peer)?.receive(message);
    if (reply) this.node.enqueue(peer, reply);
  }

  onSend(to: NodeId, message: ReplicaMessage): void {
    if (!isWellFormed(message)) fail(anomalies.malformedMessage, `n1 sent ${formatValue(message, 300)}`);
    if (message.type === "Changes" && this.replicas.has(to)) return this.#checkOffer(to, message);
    // Duplicates and retransmissions share an upTo, so the reply may belong to any of several requests.
    const requests = this.#requests.filter(
      (request) =>
        request.from === to &&
        getEchoed(request.message) === getEchoed(message) &&
        allowedReplies[request.message.type]?.includes(message.type) &&
        !(to === app && request.isAnswered),
    );
    if (requests.length === 0)
      fail(
        anomalies.strayReply.of(to),
        `n1 sent ${to === app ? "its application" : to} ${formatMessage(message)}, ` +
          `which answers no request. Expected a reply to echo its request's ${to === app ? "seq" : "upTo"}`,
      );
    if (message.type === "Conflict") this.#withdrawEdit(requests[0] as ReplicaRequest);
    const problems = requests.map(
      (request) =>
        findReplyProblem(request, message, this.getBounds) ??
        (this.node.gradesMinorRules ? findWaste(request, message, this.getBounds) : undefined),
    );
    const answered = requests.filter((_, i) => problems[i] === undefined);
    // The reply proves a safety violation only if it is one for every request that it could be answering.
    const problem = problems.findLast((other) => other?.anomaly.rule.class !== "safety") ?? problems.at(-1);
    if (problem && answered.length === 0) fail(problem.anomaly, problem.text);
    for (const request of answered) request.isAnswered = true;
    this.#recordReply(answered, message);
  }

  #withdrawEdit({ message, revision }: ReplicaRequest): void {
    const { possible } = this.getBounds((message as Edit).id);
    if (revision) possible.splice(possible.lastIndexOf(revision), 1);
  }

  /** Records which revisions a reply shows the replica to have, whichever of the requests it answers. */
  #recordReply(requests: readonly ReplicaRequest[], reply: ReplicaMessage): void {
    const { nowMs } = this.node;
    const { message } = requests[0] as ReplicaRequest;
    if (message.type === "Edit" && reply.type === "Edited") {
      this.getBounds(message.id).confirm(reply.revision, nowMs, true);
      this.getBounds(message.id).editedParents.add(message.parent);
    }
    if (message.type === "GetDoc" && reply.type === "GetDocReply")
      for (const leaf of reply.leaves) this.getBounds(message.id).confirm(getId(leaf), nowMs, false);
    if (reply.type !== "Checkpoint") return;
    const lists = requests.map((request) => listRevisions(request.message));
    const common = lists.reduce((a, b) => subtract(a, subtract(a, b)));
    for (const { id, revisionId } of common) this.getBounds(id).confirm(revisionId, nowMs, true);
  }

  #checkOffer(peer: NodeId, { upTo, changed: entries }: Changes): void {
    const { nowMs } = this.node;
    const replica = this.replicas.get(peer) as ReplicaPeer;
    this.#checkOfferInterval(peer, replica);
    replica.lastOfferMs = nowMs;
    const context = `n1's Changes to ${peer}, with upTo = ${upTo},`;
    const missing = this.findUnreplicated(replica, nowMs - lagMs, new Set(entries.map(({ id }) => id)));
    if (missing) {
      // If upTo covers every change that n1 can have made, the peer's checkpoint will move past this one.
      const given = [...this.documents.values()].map(({ possible }) => new Set(possible.map(getId)).size);
      const isSkipped = upTo >= given.reduce((a, b) => a + b, 0);
      fail(
        (isSkipped ? anomalies.skippedRevision : anomalies.strandedRevision).of(
          peer,
          missing.id,
          missing.revisionId,
        ),
        `n1 accepted ${formatRef(missing)}, which ${peer} lacks. ` +
          `${context} lists ${pluralize(entries.length, "document")}. Expected it to include that one`,
      );
    }
    for (const { id, revisions } of entries) {
      const bounds = this.getBounds(id);
      const leaves = revisions.toSorted().join(", ");
      const listing = `${context} lists [${leaves}] as the leaves of ${bounds.name}`;
      const problem = bounds.findLeafProblem(revisions, nowMs - lagMs, listing, (leaf) =>
        replica.has(id, leaf),
      );
      if (problem) fail(problem.anomaly, problem.text);
      for (const revisionId of revisions) bounds.confirm(revisionId, nowMs, false);
      if (bounds.offered?.leaves !== leaves) bounds.offered = { leaves, upTo };
    }
    if (!this.node.gradesMinorRules) return;
    const settled = replica.acknowledgments.filter(({ atMs }) => atMs < nowMs - lagMs);
    const checkpoint = Math.max(0, ...settled.map((acknowledgment) => acknowledgment.upTo));
    for (const { id } of entries) {
      const { name, offered } = this.getBounds(id);
      if (offered && offered.upTo <= checkpoint && checkpoint > 0)
        fail(
          anomalies.redundantOffer.of(peer, id),
          `${context} lists ${name}, whose leaves haven't changed since sequence number ${offered.upTo}. ` +
            `Expected only the documents that have changed since ${peer}'s checkpoint, ${checkpoint}`,
        );
    }
    if (!(upTo > checkpoint))
      fail(
        anomalies.redundantOffer.of(peer),
        `${context} doesn't go beyond ${peer}'s checkpoint, ${checkpoint}. Expected a higher upTo, or no message`,
      );
  }

  #checkOfferInterval(peer: NodeId, replica: ReplicaPeer): void {
    const dueMs = this.node.nowMs - this.syncMs - lagMs;
    const { lastOfferMs } = replica;
    const missing = lastOfferMs < dueMs && this.findUnreplicated(replica, dueMs - lagMs);
    if (!missing) return;
    const text =
      `n1 accepted ${formatRef(missing)}, which ${peer} lacks, but n1 sent it no Changes for ` +
      `${this.node.nowMs - lastOfferMs} ms. Expected an offer every ${this.syncMs} ms`;
    const anomaly = anomalies.strandedRevision.of(peer, missing.id, missing.revisionId);
    if (this.node.gradesMinorRules) failPace(anomaly, text);
    this.node.expectAtPace(
      lastOfferMs + this.syncMs - this.node.nowMs,
      () => replica.lastOfferMs !== lastOfferMs || !this.findUnreplicated(replica, dueMs - lagMs),
      anomaly,
      () => text,
    );
  }

  check(): void {
    for (const [peer, replica] of this.replicas) this.#checkOfferInterval(peer, replica);
  }

  /** Returns a revision that n1 had before `ms` and that a peer lacks, if there is one. */
  protected findUnreplicated(
    replica: ReplicaPeer,
    ms: number,
    ignoredIds?: ReadonlySet<string>,
  ): RevisionRef | undefined {
    for (const [id, bounds] of this.documents) {
      if (ignoredIds?.has(id)) continue;
      const missing = bounds.findCertain(ms, (revision) => !replica.has(id, getId(revision)));
      if (missing) return { id, revisionId: getId(missing) };
    }
    return undefined;
  }
}

function isWellFormed(message: ReplicaMessage): boolean {
  if (message?.type === "GetDocReply") return Array.isArray(message.leaves);
  if (message?.type === "BulkDocs")
    return Array.isArray(message.documents) && message.documents.every(Boolean);
  if (message?.type !== "Changes" && message?.type !== "RevsDiff") return typeof message?.type === "string";
  const entries = message.type === "Changes" ? message.changed : message.missing;
  return Array.isArray(entries) && entries.every((entry) => Array.isArray(entry?.revisions));
}
