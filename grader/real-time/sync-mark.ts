/*
 * A log can't show that its own end is missing, since every prefix of it is valid too. So a second file, the *sync mark*,
 * says where the log ended when it was last synced.
 */
import { createHash } from "node:crypto";

/** The end of a line of a disk file: its offset in bytes, and the line's checksum. */
export type DiskPosition = readonly [size: number, checksum: string];

/** A mark is overwritten in place, so it has a fixed length, and fits in one sector, which a power cut doesn't tear. */
const markLength = 96;

/** Encodes a mark. It has two positions during a compaction, which may leave either the old file or the new one. */
export function encodeMark(positions: readonly DiskPosition[]): string {
  const checksum = createHash("sha256").update(JSON.stringify(positions)).digest("hex").slice(0, 8);
  return `${JSON.stringify([positions, checksum]).padEnd(markLength - 1)}\n`;
}

/** Returns the positions of a mark, or undefined if it is damaged. An empty one, which any disk satisfies, is the start. */
export function decodeMark(text: string): readonly DiskPosition[] | undefined {
  // A power cut after the first write can save the file's new length without its contents, which then read as zeros.
  if (text === "" || text === "\0".repeat(markLength)) return [[0, ""]];
  try {
    const [positions] = JSON.parse(text);
    return encodeMark(positions) === text ? positions : undefined;
  } catch {
    return undefined;
  }
}
