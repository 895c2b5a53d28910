/* Recognizes a resubmission that has no owner, by the lines that it keeps from its author's earlier work. */

import { crc32 } from "node:zlib";
import type { ChapterCatalog, SelectedWork } from "./select-files.ts";

/** Bounds what an intake stores about one entry. No solution of a chapter is this long. */
const maxLines = 3000;
/** Two strangers may write a line or two that nobody else has. */
const minUniqueLines = 3;
/** In a small class, only one student may have a line such as `} else {`. Spaces don't count. */
const minLineLength = 15;

/** Hashes each distinct line of some files, apart from its spaces. It leaves out short lines. */
export function hashLines(files: { readonly [name: string]: string }): Set<number> {
  const lines = Object.values(files).flatMap((text) => text.split("\n"));
  const compact = lines.map((line) => line.replace(/\s/g, ""));
  return new Set(compact.filter((line) => line.length >= minLineLength).map((line) => crc32(line)));
}

/** Returns the hashes of the lines that an entry adds to the stubs. */
export function hashOwnLines(
  works: readonly Pick<SelectedWork, "chapter" | "files">[],
  { stubs }: ChapterCatalog,
): number[] {
  const own = works.flatMap(({ chapter, files }) => {
    const supplied = hashLines(stubs[chapter] ?? {});
    return [...hashLines(files)].filter((line) => !supplied.has(line));
  });
  return [...new Set(own)].slice(0, maxLines);
}

/**
 * Returns the author who has the most of some lines that no other author has, if that is more than chance explains.
 *
 * @param authors Maps each name to the result of {@link hashLines} for all of that author's work.
 */
export function findLikelyAuthor(
  lines: readonly number[],
  authors: ReadonlyMap<string, ReadonlySet<number>>,
): string | undefined {
  const counts = new Map<string, number>();
  const known = [...authors];
  for (const line of lines) {
    const [only, other] = known.filter(([, written]) => written.has(line));
    if (only && !other) counts.set(only[0], (counts.get(only[0]) ?? 0) + 1);
  }
  const [name, count = 0] = [...counts].sort(([, a], [, b]) => b - a)[0] ?? [];
  return count >= minUniqueLines ? name : undefined;
}
