/*
 * The short course: a partitioner, a quorum store, vector clocks, two-phase commit and Raft, with the RPC that they build
 * on. This is its only definition. After a change, run `npm run generate syllabus`, and read its pages in order again.
 */

/** The IDs of its parts, with one list for each chapter. */
export const shortCourseParts: readonly (readonly string[])[] = [
  ["01.1", "01.2", "01.4"],
  ["04.1", "04.2"],
  ["05.1", "05.2", "05.3"],
  ["08.1", "08.2"],
  ["10.2", "10.3", "10.4"],
  ["12.1", "12.2", "12.3"],
];

/** The headings of the readings that build on a part which it leaves out, by chapter. It has the other readings of its cores. */
export const shortCourseOmissions: { readonly [chapter: string]: readonly string[] } = {
  "04": ["Deletes and tombstones"],
  "05": ["The whole protocol: request routing", "Moving a shard"],
};

/** The name of its last page, which is in chapters/. */
export const shortCourseEnding = "after-the-short-course";

/** Returns those of a core's parts and readings that are in the short course. `chapter` is a number, such as "05". */
export function selectShortSections<Section extends { readonly part?: string; readonly heading: string }>(
  chapter: string,
  sections: readonly Section[],
): Section[] {
  const parts = shortCourseParts.find(([first]) => first?.startsWith(chapter));
  if (!parts) return [];
  return sections.filter(({ part, heading }) =>
    part ? parts.includes(part) : !shortCourseOmissions[chapter]?.includes(heading),
  );
}
