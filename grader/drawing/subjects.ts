/* Relates a run's data to what its failure is about. */

import { containsWord, type Recording } from "#lib/trace";

/** Lists the subjects of a run's failure, apart from its nodes. Those appear in so many messages and keys that they single out nothing. */
export function listDataSubjects({ failure, actors }: Recording): string[] {
  return (failure?.subjects ?? []).filter((subject) => !actors.some(({ id }) => id === subject));
}

/** Returns whether a record's key contains one of the subjects as a whole word. */
export function isAbout(key: string, subjects: Iterable<string>): boolean {
  return [...subjects].some((subject) => containsWord(key, subject));
}
