/* Reads and writes the plain files that the store consists of. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { displayPath, writeFileAtomic } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";

/** Returns the sorted names of a folder's subfolders. A folder that doesn't exist has none. */
export function listFolders(path: string): string[] {
  const entries = existsSync(path) ? readdirSync(path, { withFileTypes: true }) : [];
  return entries.flatMap((entry) => (entry.isDirectory() ? [entry.name] : [])).sort();
}

/**
 * Returns the value in a file, or undefined if there is no such file.
 *
 * @throws UsageError if it isn't JSON.
 */
export function readJson<Value>(path: string): Value | undefined {
  if (!existsSync(path)) return undefined;
  const text = readFileSync(path, "utf8");
  try {
    return JSON.parse(text) as Value;
  } catch {
    throw new UsageError(`${displayPath(path)} is damaged. Restore it from your backup.`);
  }
}

/** Replaces a file atomically. */
export function writeJson(path: string, value: unknown): void {
  writeFileAtomic(path, `${JSON.stringify(value, null, 1)}\n`);
}
