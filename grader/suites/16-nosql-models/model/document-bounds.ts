import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import { type Anomaly, canonical } from "#lib/sim";
import { formatComparison } from "#lib/trace";
import type { Revision, RevisionId } from "#protocol/16-nosql-models";
import { anomalies } from "../rules.ts";
import { descendsFrom, getId } from "./revisions.ts";

/** A way in which a message violates the contract. */
export interface ReplicaProblem {
  readonly anomaly: Anomaly;
  readonly text: string;
}

/**
 * What the replica may hold of one document, and what it must hold. The two differ because a request that has no reply
 * yet, or was interrupted by a crash, may or may not have taken effect.
 */
export class DocumentBounds {
  /** The document's ID, formatted for messages. */
  readonly name: string;
  /** Every revision of the document that exists anywhere. */
  readonly all = new Map<RevisionId, Revision>();
  /** The revisions that the replica was given, apart from the edits that it rejected. */
  readonly possible: Revision[] = [];
  /** The parents of the edits that the replica accepted. */
  readonly editedParents = new Set<RevisionId | null>();
  /** The latest list of leaves in a Changes message, and the first `upTo` that came with it. */
  offered: { readonly leaves: string; readonly upTo: number } | undefined;
  /** The revisions that the replica's messages have shown it to have. */
  #shown: { readonly revision: Revision; readonly atMs: number; isDurable: boolean }[] = [];
  readonly #id: string;

  constructor(id: string) {
    this.#id = id;
    this.name = JSON.stringify(id);
  }

  confirm(id: RevisionId, atMs: number, isDurable: boolean): void {
    const shown = this.#shown.find(({ revision }) => getId(revision) === id);
    if (shown) shown.isDurable ||= isDurable;
    else this.#shown.push({ revision: this.all.get(id) as Revision, atMs, isDurable });
  }

  onCrash(): void {
    this.#shown = this.#shown.filter(({ isDurable }) => isDurable);
  }

  /** Finds a revision that the replica certainly had before `ms`, and for which `isWanted` holds. */
  findCertain(ms: number, isWanted: (revision: Revision) => boolean): Revision | undefined {
    return this.#shown.findLast(({ revision, atMs }) => atMs < ms && isWanted(revision))?.revision;
  }

  mayHave(id: RevisionId): boolean {
    return this.possible.some(({ history }) => history.includes(id));
  }

  /** Returns whether `id` has certainly been a leaf since `ms`. For null, returns whether there are no leaves. */
  isCertainLeaf(id: RevisionId | null, ms: number): boolean {
    const isPresent = id === null || this.findCertain(ms, (revision) => getId(revision) === id) !== undefined;
    return isPresent && !this.possible.some((revision) => descendsFrom(revision, id));
  }

  /** Returns a problem with this document and, optionally, one of its revisions. */
  blame(anomaly: DeclaredAnomaly, revisionId: RevisionId | null | undefined, text: string): ReplicaProblem {
    return { anomaly: anomaly.of(this.#id, revisionId ?? undefined), text };
  }

  /**
   * Says why `ids` can't have been the document's leaves at any time since `ms`, if there is a reason.
   *
   * @param peerHas For an offer, whether its recipient has a revision, so that omitting it is harmless.
   */
  findLeafProblem(
    ids: readonly RevisionId[],
    ms: number,
    context: string,
    peerHas?: (id: RevisionId) => boolean,
  ): ReplicaProblem | undefined {
    const blame = (anomaly: DeclaredAnomaly, id: RevisionId | undefined, reason: string) =>
      this.blame(anomaly, id, `${context}, but ${reason}`);
    const unknown = ids.findIndex((id) => !this.all.has(id) || !this.mayHave(id));
    if (unknown >= 0)
      return blame(
        anomalies.phantomRevision,
        ids[unknown],
        `n1 never accepted a revision ${ids[unknown]} of that document`,
      );
    const leaves = ids.map((id) => this.all.get(id) as Revision);
    const lost = this.findCertain(
      ms,
      (revision) =>
        !leaves.some(({ history }) => history.includes(getId(revision))) && !peerHas?.(getId(revision)),
    );
    if (lost)
      return blame(
        anomalies.lostEdit,
        getId(lost),
        `n1 had already accepted ${getId(lost)}. Expected that revision or a descendant`,
      );
    const replaced = ids.find((id) => leaves.some((leaf) => descendsFrom(leaf, id)));
    // An ancestor in an offer misleads nobody, since the peer discards it when it merges.
    const anomaly = peerHas ? anomalies.malformedMessage : anomalies.falseConflict;
    if (replaced)
      return blame(anomaly, replaced, `${replaced} is an ancestor of another, so it isn't a leaf`);
    if (new Set(ids).size < ids.length)
      return blame(anomalies.malformedMessage, undefined, "each leaf should appear once");
    return undefined;
  }

  /** Says how a revision in one of the replica's messages differs from the original, if it does. */
  findCorruption(revision: Revision): ReplicaProblem | undefined {
    const original = this.all.get(revision?.history?.[0] as RevisionId) ?? "a revision that exists";
    if (canonical(revision) === canonical(original)) return undefined;
    return this.blame(
      anomalies.corruptedRevision,
      revision?.history?.[0],
      `in ${this.name}, expected ${formatComparison(revision, original)}`,
    );
  }
}
