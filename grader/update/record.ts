/* What a workbook knows about its release, if it didn't get that through git. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { folders } from "#engine/course/paths.ts";
import { type FileHashes, type FileTree, hashFiles } from "#engine/course/releases/handout-manifest.ts";

/** The path of a workbook's `ReleaseRecord`. */
export const recordFile = `${folders.state}/release.json`;

/** Lets the next update tell the learner's edits from ours, and find the next release. */
export interface ReleaseRecord {
  readonly files: FileHashes;
  readonly url?: string | undefined;
}

/** Returns the content of `recordFile` for a release with these files. */
export function formatRecord(files: FileTree, url: string | undefined): Buffer {
  return Buffer.from(JSON.stringify({ files: hashFiles(files), url } satisfies ReleaseRecord));
}

/** Reads the record of the workbook in `root`, if it has one. */
export function readRecord(root: string): ReleaseRecord | undefined {
  const path = join(root, recordFile);
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : undefined;
}
