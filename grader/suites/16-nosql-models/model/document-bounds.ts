import { canonical } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Revision, RevisionId } from "#protocol/16-nosql-models";
import { descendsFrom, getId } from "./revisions.ts";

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

  constructor(id: string) {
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

  /** Says why `ids` can't have been the document's leaves at any time since `ms`, if there is a reason. */
  findLeafProblem(ids: readonly RevisionId[], ms: number): string | undefined {
    const unknown = ids.findIndex((id) => !this.all.has(id) || !this.mayHave(id));
    if (unknown >= 0) return `n1 never accepted a revision ${ids[unknown]} of that document`;
    if (new Set(ids).size < ids.length) return "each leaf should appear once";
    const leaves = ids.map((id) => this.all.get(id) as Revision);
    const replaced = ids.find((id) => leaves.some((leaf) => descendsFrom(leaf, id)));
    if (replaced) return `${replaced} is an ancestor of another, so it isn't a leaf`;
    const lost = this.findCertain(
      ms,
      (revision) => !leaves.some(({ history }) => history.includes(getId(revision))),
    );
    return lost && `n1 had already accepted ${getId(lost)}. Expected that revision or a descendant`;
  }

  /** Says how a revision in one of the replica's messages differs from the original, if it does. */
  findCorruption(revision: Revision): string | undefined {
    const original = this.all.get(revision?.history?.[0] as RevisionId) ?? "a revision that exists";
    if (canonical(revision) === canonical(original)) return undefined;
    return `Corrupted revision of ${this.name}: expected ${formatValue(original, 250)}, got ${formatValue(revision, 250)} (invariant 4)`;
  }
}
