import { readFileSync } from "node:fs";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";

/** What a sealed file's name ends in: in a handout, `suites.sealed` takes the place of a chapter's suites. */
export const sealedExtension = ".sealed";

const width = 120;
/** The best quality would save a few kilobytes, and cost seconds for each handout. */
const params = { [constants.BROTLI_PARAM_QUALITY]: 6 };

/** A text that you can't read by accident. It is no secret, because anyone can decode the file in a minute. */
export function seal(text: string): string {
  const letters = brotliCompressSync(text, { params }).toString("base64");
  return `${(letters.match(new RegExp(`.{1,${width}}`, "g")) ?? []).join("\n")}\n`;
}

/** The text of a sealed file. */
export function unseal(path: string): string {
  return brotliDecompressSync(Buffer.from(readFileSync(path, "utf8"), "base64")).toString();
}
