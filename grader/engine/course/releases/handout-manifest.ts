import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "#support/attempt.ts";
import { UsageError } from "#support/usage-error.ts";
import { handoutManifestFile, type SuiteMode } from "../chapters.ts";

/** Maps relative paths, such as "lib/sim/index.ts", to file contents. */
export type FileTree = ReadonlyMap<string, Buffer>;

/**
 * The content of handout.json. It records the files as handed out, so that an update can detect a learner's edits.
 * The update command of earlier releases must be able to read it, so neither its fields nor the hash may change.
 */
export interface HandoutManifest {
  readonly schema: 1;
  readonly suites: SuiteMode;
  readonly chapters: readonly string[];
  /** Maps each path to the hash of its original content. */
  readonly files: FileHashes;
  /** Has a hash of only the code of lib/ and the protocols, so that a student whose editor reformats one can still be graded. */
  readonly code?: FileHashes | undefined;
}

/** Maps paths to the results of `hashContent`. */
export interface FileHashes {
  readonly [path: string]: string;
}

/** Returns the text of handout.json for a handout with the given files. */
export function formatManifest(
  { chapters, suites, code }: Pick<HandoutManifest, "chapters" | "suites" | "code">,
  tree: FileTree,
): string {
  const files = hashFiles(tree);
  return `${JSON.stringify({ schema: 1, suites, chapters, files, code } satisfies HandoutManifest, null, 2)}\n`;
}

/** Hashes every file of a tree. */
export function hashFiles(tree: FileTree): FileHashes {
  return Object.fromEntries([...tree].map(([path, content]) => [path, hashContent(content)]));
}

/** Hashes a file's content. Line endings are normalized first, because git and editors may convert them. */
export function hashContent(content: Buffer): string {
  const normalized = Buffer.from(content.toString("latin1").replaceAll("\r\n", "\n"), "latin1");
  return createHash("sha256").update(normalized).digest("hex").slice(0, 16);
}

/** Reads the manifest in `folder`. Returns undefined if there is none, and throws if it is invalid. */
export function readManifest(folder: string): HandoutManifest | undefined {
  const path = join(folder, handoutManifestFile);
  return existsSync(path) ? parseManifest(readFileSync(path, "utf8"), path) : undefined;
}

/** Parses the text of the manifest at `path`, and throws if it is invalid. */
export function parseManifest(text: string, path = handoutManifestFile): HandoutManifest {
  const manifest = attempt(() => JSON.parse(text) as HandoutManifest);
  if (manifest?.schema === 1 && typeof manifest.files === "object") return manifest;
  throw new UsageError(`${path} is invalid. Restore it from the original handout.`);
}
