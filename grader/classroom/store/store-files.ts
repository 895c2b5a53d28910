/* Reads and writes the plain files that the store consists of. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import type { Type } from "@badrap/valita";
import { displayPath, writeFileAtomic } from "#support/files.ts";
import { toTerminalText } from "#support/terminal-text.ts";
import { readTextFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";

/** Returns the bytes of the source files in the subfolder `files` of a version's folder. */
export function readSourceFiles(path: string): { [name: string]: Buffer } {
  const folder = join(path, "files");
  const paths = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: "utf8" }) : [];
  const names = paths.filter((name) => name.endsWith(".ts")).map((name) => name.replaceAll(sep, "/"));
  return Object.fromEntries(names.sort().map((name) => [name, readFileSync(join(folder, name))]));
}

/**
 * Returns the value in a file, or undefined if there is no such file.
 *
 * @throws UsageError if it isn't JSON, or doesn't fit the schema.
 */
export function readJson<Value>(path: string, schema: Type): Value | undefined {
  if (!existsSync(path)) return undefined;
  const text = readTextFile(path);
  try {
    const value = JSON.parse(text);
    schema.parse(value, { mode: "passthrough" });
    return value;
  } catch (error) {
    const cause = toTerminalText((error as Error).message);
    throw new UsageError(
      `${displayPath(path)} is damaged. Restore it from your backup. The problem is: ${cause}`,
    );
  }
}

/** Replaces a file atomically. */
export function writeJson(path: string, value: unknown, indent = 1): void {
  writeFileAtomic(path, `${JSON.stringify(value, null, indent)}\n`);
}
