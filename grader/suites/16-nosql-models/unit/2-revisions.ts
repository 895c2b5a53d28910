import type { Revision, RevisionId } from "#protocol/16-nosql-models";

/** "3-c 2-b 1-a" is a revision with its line, and "† 2-b 1-a" is a deletion. */
export function revision(text: string): Revision {
  const isDeleted = text.startsWith("†");
  const line = text.replace("† ", "").split(" ");
  return { line, isDeleted, body: isDeleted ? null : line[0]! };
}

/** The ids of the leaves, in an order of their own. */
export function idsOf(leaves: readonly Revision[]): RevisionId[] {
  return leaves.map(({ line }) => line[0]!).sort();
}
