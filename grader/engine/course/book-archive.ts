import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";

/**
 * The path of the built book in a handout. The archive is a single Brotli stream that contains the length of the index
 * (32 bits, little-endian), the index as a JSON array of `[name, size]` pairs, and the concatenated files.
 */
export const bookArchiveFile = "grader/book/book.packed";

/** Packs a folder into an archive. The output is deterministic, so that handouts are reproducible. */
export function packArchive(folder: string): Buffer {
  const names = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) =>
      join(entry.parentPath, entry.name)
        .slice(folder.length + 1)
        .replaceAll("\\", "/"),
    )
    .sort();
  const contents = names.map((name) => readFileSync(join(folder, name)));
  const index = Buffer.from(JSON.stringify(names.map((name, i) => [name, contents[i]?.length])));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(index.length);
  // The recorded traces resemble each other, so a window that spans all of them compresses about 15 times.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 5, [constants.BROTLI_PARAM_LGWIN]: 24 };
  return brotliCompressSync(Buffer.concat([length, index, ...contents]), { params });
}

/** Returns the contents of an archive, keyed by relative path. */
export function readArchive(archive: Buffer): Map<string, Buffer> {
  const bytes = brotliDecompressSync(archive);
  let offset = 4 + bytes.readUInt32LE();
  const files = new Map<string, Buffer>();
  for (const [name, length] of JSON.parse(String(bytes.subarray(4, offset))) as [string, number][]) {
    files.set(name, bytes.subarray(offset, offset + length));
    offset += length;
  }
  return files;
}
