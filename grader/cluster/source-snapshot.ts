/* Notices edits to the learner's files. A cluster compiles them once, so a node that restarts runs the code that it ran before. */

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { findFile, listOverlayFiles, type Overlay } from "#engine/compiler/overlay.ts";
import { joinWords, pluralize } from "#lib/text";
import { attempt } from "#support/attempt.ts";
import { displayPath } from "#support/files.ts";

/** The source files of some overlays at one moment. */
export interface SourceSnapshot {
  readonly overlays: readonly Overlay[];
  /** The hash of each file's contents, by path. */
  readonly hashes: { readonly [path: string]: string | undefined };
}

const maxNamedFiles = 3;

/** Records the files that the overlays have now. */
export function takeSnapshot(overlays: readonly Overlay[]): SourceSnapshot {
  const paths = overlays.flatMap((overlay) =>
    listOverlayFiles(overlay).flatMap((file) => findFile(overlay, file) ?? []),
  );
  return { overlays, hashes: Object.fromEntries(paths.map((path) => [path, hashFile(path)])) };
}

function hashFile(path: string): string | undefined {
  // An editor may be replacing the file right now, which is no reason to stop the cluster.
  return attempt(() => createHash("sha256").update(readFileSync(path)).digest("hex"));
}

/** Returns the lines that tell the user of the files that were edited, added or deleted since a snapshot, or none. */
export function describeEdits({ overlays, hashes }: SourceSnapshot): string[] {
  const current = takeSnapshot(overlays).hashes;
  const paths = Object.keys({ ...hashes, ...current }).filter((path) => hashes[path] !== current[path]);
  if (paths.length === 0) return [];
  const files =
    paths.length > maxNamedFiles
      ? pluralize(paths.length, "file")
      : joinWords(paths.map((path) => displayPath(path)));
  return [
    `You have changed ${files} since the cluster began, but even a restarted node runs the old code.`,
    "To run the new code, type quit, and run the cluster again.",
  ];
}
