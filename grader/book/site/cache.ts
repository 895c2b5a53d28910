import { mkdirSync, readdirSync, readFileSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import { hashTexts } from "#engine/build/hashes.ts";
import { attempt } from "#support/attempt.ts";
import { removePath, replaceFile } from "#support/move-file.ts";

/** Some files of the book, by their path in it, such as "traces/12-3.json". */
export type BookFiles = ReadonlyMap<string, string | Uint8Array>;

const checksumLength = 16;

/**
 * Keeps built files on disk. An entry is one file that starts with a checksum and is written atomically, so processes
 * can share the folder without locks. Beyond `maxBytes`, the least recently used entries are deleted.
 */
export class BookCache {
  readonly #folder: string;
  readonly #maxBytes: number;

  constructor(folder: string, maxBytes = 300e6) {
    this.#folder = folder;
    this.#maxBytes = maxBytes;
  }

  /** Returns an entry, or undefined if it is missing or damaged. */
  read(key: string): BookFiles | undefined {
    const path = join(this.#folder, key);
    try {
      const bytes = readFileSync(path);
      const body = bytes.subarray(checksumLength);
      if (bytes.toString("latin1", 0, checksumLength) !== hashTexts([key, body])) return undefined;
      utimesSync(path, new Date(), new Date());
      return deserialize(body);
    } catch {
      return undefined;
    }
  }

  write(key: string, files: BookFiles): void {
    const body = serialize(files);
    mkdirSync(this.#folder, { recursive: true });
    replaceFile(join(this.#folder, key), Buffer.concat([Buffer.from(hashTexts([key, body])), body]));
    // Another process may be replacing or deleting an entry. The next write then tries again.
    attempt(() => this.#evict());
  }

  #evict(): void {
    const paths = readdirSync(this.#folder).map((name) => join(this.#folder, name));
    const entries = paths.map((path) => ({ path, stat: statSync(path) }));
    let total = 0;
    for (const { path, stat } of entries.sort((a, b) => b.stat.mtimeMs - a.stat.mtimeMs)) {
      total += stat.size;
      if (total > this.#maxBytes) removePath(path);
    }
  }
}
