import { readFileSync, statSync } from "node:fs";
import { decodeText } from "./decode-text.ts";
import { displayPath } from "./files.ts";
import { UsageError } from "./usage-error.ts";

/** Reads a text file that a user may have written with Windows tools. See {@link decodeText}. */
export function readTextFile(path: string): string {
  return decodeText(readFileSync(path));
}

/**
 * Reads a text file that a user has named, and in which a misread letter would change a name or a question.
 *
 * @throws UsageError if it is larger than `maxMb`, without reading it, or if it isn't Unicode.
 */
export function readUnicodeFile(path: string, maxMb = 20): string {
  if (statSync(path).size > maxMb * 1e6)
    throw new UsageError(`${path} is larger than the limit of ${maxMb} MB. Check that it is the right file.`);
  const text = readTextFile(path);
  const index = text.search(/[\0\ufffd]/);
  if (index < 0) return text;
  const format = /\.(json|md)$/i.test(path) ? "UTF-8" : '"CSV UTF-8"';
  throw new UsageError(
    `${displayPath(path)}:${text.slice(0, index).split("\n").length} isn't Unicode text, so its letters can't be read for certain. ` +
      `Check that line, and save the file as ${format}.`,
  );
}
