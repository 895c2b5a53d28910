import { readFileSync } from "node:fs";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";

/** The extension of sealed files. In a handout, `suites.sealed` replaces the source code of a chapter's suites. */
export const sealedExtension = ".sealed";

/** The file in a handout's `substitute/` folder that holds its source files, as JSON that maps names to text. */
export const sealedSourcesFile = `sources${sealedExtension}`;

const lineLength = 120;
/** Maximum quality would save a few kilobytes but add seconds to every handout build. */
const params = { [constants.BROTLI_PARAM_QUALITY]: 6 };

/** Obfuscates text (Brotli, then Base64) so that nobody reads it by accident. This is not encryption. */
export function seal(text: string): string {
  const encoded = brotliCompressSync(text, { params }).toString("base64");
  return `${(encoded.match(new RegExp(`.{1,${lineLength}}`, "g")) ?? []).join("\n")}\n`;
}

/** Reads a sealed file and returns the original text. */
export function unseal(path: string): string {
  return brotliDecompressSync(Buffer.from(readFileSync(path, "utf8"), "base64")).toString();
}
