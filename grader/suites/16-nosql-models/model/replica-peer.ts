import type { Changes, ReplicaMessage, Revision, RevisionId } from "#protocol/16-nosql-models";
import { findLeaves, getId } from "./revisions.ts";

/** A correct replica that never crashes, for the submission to replicate with. */
export class ReplicaPeer {
  /** The time of the submission's latest Changes to this peer, or of its latest start. */
  lastOfferMs = 0;
  /** This peer's Checkpoints that the submission has received since it started. */
  acknowledgments: { readonly upTo: number; readonly atMs: number }[] = [];
  readonly #leaves = new Map<string, Revision[]>();
  /** The ID of the document that each change affected. */
  readonly #feed: string[] = [];
  #checkpoint = 0;

  getLeaves(id: string): readonly Revision[] {
    return this.#leaves.get(id) ?? [];
  }

  has(id: string, revisionId: RevisionId): boolean {
    return this.getLeaves(id).some((leaf) => leaf.history.includes(revisionId));
  }

  add(id: string, revision: Revision): void {
    if (this.has(id, getId(revision))) return;
    this.#leaves.set(id, findLeaves([...this.getLeaves(id), revision]));
    this.#feed.push(id);
  }

  createOffer(): Changes | undefined {
    const ids = [...new Set(this.#feed.slice(this.#checkpoint))];
    const changed = ids.map((id) => ({ id, revisions: this.getLeaves(id).map(getId) }));
    return ids.length > 0 ? { type: "Changes", upTo: this.#feed.length, changed } : undefined;
  }

  /** Handles a message from the submission, and returns the reply. */
  receive(message: ReplicaMessage): ReplicaMessage | undefined {
    if (!("upTo" in message)) return undefined;
    const { upTo } = message;
    switch (message.type) {
      case "Changes": {
        const missing = message.changed
          .map((entry) => ({
            ...entry,
            revisions: entry.revisions.filter((leaf) => !this.has(entry.id, leaf)),
          }))
          .filter((entry) => entry.revisions[0] !== undefined);
        return missing[0] ? { type: "RevsDiff", upTo, missing } : { type: "Checkpoint", upTo };
      }
      case "RevsDiff": {
        const documents = message.missing.flatMap((entry) => {
          const requested = this.getLeaves(entry.id).filter((leaf) => entry.revisions.includes(getId(leaf)));
          return requested.map((revision) => ({ id: entry.id, revision }));
        });
        return { type: "BulkDocs", upTo, documents };
      }
      case "BulkDocs":
        for (const sent of message.documents) this.add(sent.id, sent.revision);
        return { type: "Checkpoint", upTo };
      case "Checkpoint":
        this.#checkpoint = Math.max(this.#checkpoint, upTo);
        return undefined;
    }
  }
}
