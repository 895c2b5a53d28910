import { readFileSync } from "node:fs";

/**
 * Reads a text file that a user may have written with Windows tools, and returns it with LF line endings and no byte
 * order mark. It also decodes UTF-16, which is what `>` writes in Windows PowerShell 5.1.
 */
export function readTextFile(path: string): string {
  const bytes = readFileSync(path);
  const encoding = bytes[0] === 0xff && bytes[1] === 0xfe ? "utf16le" : "utf8";
  return bytes
    .toString(encoding)
    .replace(/^\ufeff/, "")
    .replaceAll("\r\n", "\n");
}
