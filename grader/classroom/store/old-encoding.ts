/* Release 2.3 and earlier ones read a file that wasn't Unicode as Windows-1252. The logins in their stores depend on that reading. */

import { isUtf8 } from "node:buffer";
import { existsSync, readFileSync } from "node:fs";
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";
import { writeFileAtomic } from "#support/files.ts";

/** Returns a file's text as those releases read it, or undefined if it is missing or UTF-8. */
export function readOldEncoding(path: string): string | undefined {
  const bytes = existsSync(path) ? readFileSync(path) : undefined;
  return bytes && !isUtf8(bytes)
    ? legacyHookDecode(bytes, "windows-1252").replaceAll("\r\n", "\n")
    : undefined;
}

/** Converts a file from Windows-1252 to UTF-8, and returns the path under which the original is kept. It leaves any other alone. */
export function convertOldEncoding(path: string): string | undefined {
  const text = readOldEncoding(path);
  if (text === undefined) return undefined;
  const bytes = readFileSync(path);
  if (/^(fffe|feff)/.test(bytes.toString("hex", 0, 2))) return undefined;
  const original = `${path}.windows-1252`;
  writeFileAtomic(original, bytes);
  // Without a byte order mark, Excel would misread the result.
  writeFileAtomic(path, path.endsWith(".csv") ? `\ufeff${text}` : text);
  return original;
}
