/** For each chapter, the IDs of the sections that the reader has finished, and the total number of sections. */
export interface ReadingProgress {
  readonly [chapter: string]: { readonly read: readonly string[]; readonly of: number };
}

/** A section that the reader has just finished. */
export interface ReadSection {
  /** The chapter's slug, such as "05-partitioning". */
  readonly chapter: string;
  /** The ID of the section's heading, such as "052-ring". */
  readonly section: string;
  /** The number of sections in the chapter. */
  readonly of: number;
}

/** Returns a copy of the progress with the section added. */
export function markSectionRead(
  reading: ReadingProgress,
  { chapter, section, of }: ReadSection,
): ReadingProgress {
  const read = new Set(reading[chapter]?.read).add(section);
  return { ...reading, [chapter]: { read: [...read], of } };
}
