import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";

/** A built book as a handout holds it: the length of a list, the list as JSON, and the files one after another, compressed together. */
export const bookArchiveFile = "grader/book/book.packed";

/** The files of a folder in one, which has the same bytes wherever it is made. */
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
  const list = Buffer.from(JSON.stringify(names.map((name, i) => [name, contents[i]?.length])));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(list.length);
  // Recorded runs are alike: with a window over all of them, they take a fifteenth of their size.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 6, [constants.BROTLI_PARAM_LGWIN]: 24 };
  return brotliCompressSync(Buffer.concat([length, list, ...contents]), { params });
}

/** Writes the files back into a folder. */
export function extractArchive(packed: Buffer, folder: string): void {
  for (const [name, content] of readArchive(packed)) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
  }
}

/** The files by their names. */
export function readArchive(packed: Buffer): Map<string, Buffer> {
  const bytes = brotliDecompressSync(packed);
  let at = 4 + bytes.readUInt32LE();
  const files = new Map<string, Buffer>();
  for (const [name, length] of JSON.parse(String(bytes.subarray(4, at))) as [string, number][]) {
    files.set(name, bytes.subarray(at, at + length));
    at += length;
  }
  return files;
}
