/* The rules for a replica's replies. Each function returns a failure message, or undefined if the reply is allowed. */

import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type {
  BulkDocs,
  DocRevisions,
  Edit,
  GetDoc,
  ReplicaMessage,
  Revision,
  RevisionId,
} from "#protocol/16-nosql-models";
import type { DocumentBounds } from "./document-bounds.ts";
import { descendsFrom, findWinner, formatLeaves, getId } from "./revisions.ts";

/** A message that the replica has received, and should answer. */
export interface ReplicaRequest {
  readonly from: NodeId;
  readonly message: ReplicaMessage;
  readonly atMs: number;
  /** For an Edit, the revision that it would create. */
  readonly revision: Revision | undefined;
  isAnswered: boolean;
}

type GetBounds = (id: string) => DocumentBounds;

/** One revision of one document. */
export interface RevisionRef {
  readonly id: string;
  readonly revisionId: RevisionId;
}

/** Lists the revisions that a message between replicas names or contains. */
export function listRevisions(message: ReplicaMessage): RevisionRef[] {
  const flatten = (entries: readonly DocRevisions[]) =>
    entries.flatMap(({ id, revisions }) => revisions.map((revisionId) => ({ id, revisionId })));
  if (message.type === "Changes") return flatten(message.changed);
  if (message.type === "RevsDiff") return flatten(message.missing);
  if (message.type !== "BulkDocs") return [];
  return message.documents.map(({ id, revision }) => ({ id, revisionId: getId(revision) }));
}

export function subtract(refs: readonly RevisionRef[], others: readonly RevisionRef[]): RevisionRef[] {
  const excluded = new Set(others.map(({ id, revisionId }) => `${revisionId} ${id}`));
  return refs.filter(({ id, revisionId }) => !excluded.has(`${revisionId} ${id}`));
}

const formatRef = ({ id, revisionId }: RevisionRef) => `${revisionId} of ${JSON.stringify(id)}`;

export function findReplyProblem(request: ReplicaRequest, reply: ReplicaMessage, getBounds: GetBounds) {
  const { message } = request;
  if (message.type === "Edit") return findEditProblem(request, reply, getBounds(message.id));
  if (reply.type === "GetDocReply")
    return findReadProblem(request, reply.leaves, getBounds((message as GetDoc).id));
  if (message.type === "Changes") return findDiffProblem(request, reply, getBounds);
  return reply.type === "BulkDocs" ? findDocsProblem(request, reply, getBounds) : undefined;
}

function findEditProblem(request: ReplicaRequest, reply: ReplicaMessage, bounds: DocumentBounds) {
  const { parent } = request.message as Edit;
  const context = `An edit of ${bounds.name} has the parent ${parent}`;
  if (reply.type !== "Edited") {
    if (!bounds.isCertainLeaf(parent, request.atMs)) return undefined;
    return `${context}, ${parent ? "which is a leaf" : "and the document is new"}. Expected Edited, got Conflict`;
  }
  if (!request.revision || (parent !== null && !bounds.mayHave(parent)))
    return `${context}, which isn't a revision of that document at n1. Expected Conflict, got Edited (invariant 6)`;
  const newer = bounds.findCertain(request.atMs, (revision) => descendsFrom(revision, parent));
  if (newer || bounds.editedParents.has(parent))
    return `Stale edit: ${context}, but n1 already had ${newer ? formatLeaves([newer]) : "an edit"}, which supersedes that. Expected Conflict, got Edited (invariant 6)`;
  if (reply.revision === getId(request.revision)) return undefined;
  return `${context}. The ID of the new revision: expected ${getId(request.revision)}, got ${formatValue(reply.revision)}`;
}

function findReadProblem({ atMs }: ReplicaRequest, leaves: readonly Revision[], bounds: DocumentBounds) {
  const corruption = leaves.map((leaf) => bounds.findCorruption(leaf)).find(Boolean);
  if (corruption) return corruption;
  const context = `Asked for the leaves of ${bounds.name}, n1 returned ${formatLeaves(leaves)}`;
  const problem = bounds.findLeafProblem(leaves.map(getId), atMs);
  if (problem) return `${context}, but ${problem} (invariant 4)`;
  const best = findWinner(leaves);
  if (best && best !== leaves[0])
    return `${context}. Expected the winner, ${getId(best)}, first (invariant 3)`;
  return undefined;
}

function findDiffProblem(
  { from, message, atMs }: ReplicaRequest,
  reply: ReplicaMessage,
  getBounds: GetBounds,
) {
  const [offered, requested] = [listRevisions(message), listRevisions(reply)];
  const skipped = subtract(offered, requested).find(
    ({ id, revisionId }) => !getBounds(id).mayHave(revisionId),
  );
  if (skipped)
    return `Lost edit: ${from} offered ${formatRef(skipped)}, which n1 doesn't have. Expected a RevsDiff that requests it, got a ${reply.type} that doesn't (invariant 4)`;
  const [extra] = subtract(requested, offered);
  if (extra) return `n1 requested ${formatRef(extra)}, which ${from} didn't offer`;
  const known = requested.find(({ id, revisionId }) =>
    getBounds(id).findCertain(atMs, ({ history }) => history.includes(revisionId)),
  );
  if (known)
    return `n1 requested ${formatRef(known)} from ${from}, although it is in the history of one of n1's leaves. Expected a request only for missing revisions (invariant 7)`;
  if (reply.type === "RevsDiff" && requested.length === 0)
    return `n1 has every revision that ${from} offered. Expected Checkpoint, got an empty RevsDiff`;
  return undefined;
}

function findDocsProblem({ from, message, atMs }: ReplicaRequest, reply: BulkDocs, getBounds: GetBounds) {
  const corruption = reply.documents
    .map(({ id, revision }) => getBounds(id).findCorruption(revision))
    .find(Boolean);
  if (corruption) return corruption;
  const [requested, sent] = [listRevisions(message), listRevisions(reply)];
  const [extra] = subtract(sent, requested);
  if (extra) return `n1's BulkDocs contains ${formatRef(extra)}, which ${from} didn't request (invariant 7)`;
  const omitted = subtract(requested, sent).find(({ id, revisionId }) =>
    getBounds(id).isCertainLeaf(revisionId, atMs),
  );
  return (
    omitted &&
    `Lost edit: ${from} requested ${formatRef(omitted)}, which is still a leaf. Expected it in n1's BulkDocs, but it is missing (invariant 4)`
  );
}
