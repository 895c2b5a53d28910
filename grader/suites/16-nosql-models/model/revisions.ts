import { getGeneration, type Revision, type RevisionId } from "#protocol/16-nosql-models";

export const getId = ({ history }: Revision): RevisionId => history[0] as RevisionId;

/** Returns whether `id` is a proper ancestor of the revision. null, the parent of a root, is everyone's ancestor. */
export const descendsFrom = ({ history }: Revision, id: RevisionId | null): boolean =>
  id === null || history.indexOf(id) > 0;

/** Returns the distinct revisions that have no descendant among the others. */
export function findLeaves(revisions: readonly Revision[]): Revision[] {
  const distinct = [...new Map(revisions.map((revision) => [getId(revision), revision])).values()];
  return distinct.filter((revision) => !distinct.some((other) => descendsFrom(other, getId(revision))));
}

/** Returns the winner, by giving each leaf a key that sorts in the order of the chapter's three rules. */
export function findWinner(leaves: readonly Revision[]): Revision | undefined {
  const getRank = (leaf: Revision) =>
    `${Number(!leaf.isDeleted)} ${String(getGeneration(getId(leaf))).padStart(9, "0")} ${getId(leaf)}`;
  return leaves.find((leaf) => leaves.every((other) => getRank(other) <= getRank(leaf)));
}

export function formatLeaves(leaves: readonly Revision[]): string {
  return leaves.map((leaf) => getId(leaf) + (leaf.isDeleted ? " (deleted)" : "")).join(", ") || "none";
}
