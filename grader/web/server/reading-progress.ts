/** By chapter: the sections that a reader has seen to their end, and how many there are. */
export interface Reading {
  readonly [chapter: string]: { readonly read: readonly string[]; readonly of: number };
}

/** A section that was read just now. */
export interface ReadSection {
  /** "05-partitioning" */
  readonly chapter: string;
  /** The id of its heading: "052-ring". */
  readonly section: string;
  readonly of: number;
}

/** The same with one section more. */
export function withSection(reading: Reading, { chapter, section, of }: ReadSection): Reading {
  const read = new Set(reading[chapter]?.read).add(section);
  return { ...reading, [chapter]: { read: [...read], of } };
}
