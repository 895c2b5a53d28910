/*
 * The durable part of a class folder:
 *
 *     gradebook/
 *         format.json                    the version of this format (see store-format.ts)
 *         downloads.json                 every download (see download.ts), and the facts behind the exports (export-record.ts)
 *         sources/5f0c81d2….json.zst     the bytes of one upload's source files
 *         exports.json                   the exported numbers, and every change to them
 *         05-partitioning/
 *             history.json               every mark that each student has had for the column
 *             released.json              the time at which the reference solution first appeared in feedback
 *             work/9a41c07e…/            one version of the chapter's files, once it has been graded
 *                 files/ring.ts
 *                 explanations.json.gz
 *                 result.json            its report, part by part
 *
 * Each installment of a chapter has a folder of its own, such as gradebook/12a-raft/, with everything but the work. Work that
 * release 2.3 or earlier stored stays where it was, in submissions/.
 *
 * Nothing is ever deleted. Every file is replaced atomically, and one that refers to others is written last. The grader can
 * therefore be killed at any moment, and a rerun repeats only the work that was in progress.
 */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, gzipSync, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { attempt } from "#support/attempt.ts";
import { decodeText } from "#support/decode-text.ts";
import { displayPath, writeFileAtomic } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import type { DownloadLog, StoredWork, SubmittedFiles } from "./download.ts";
import { hashFiles, hashJson, mapFiles } from "./hash.ts";
import { readOldDownloads } from "./old-intakes.ts";
import { convertOldUploads } from "./old-uploads.ts";
import { type PartExplanations, pointsRule, type StoredResult } from "./results.ts";
import { readJson, readSourceFiles, writeJson } from "./store-files.ts";
import {
  downloadsSchema,
  exportsSchema,
  formatSchema,
  formatVersion,
  historySchema,
  resultSchema,
  timeSchema,
} from "./store-format.ts";

/** A version of the work on a chapter, by its place in the store. */
export interface WorkVersion extends Pick<StoredWork, "chapter" | "folder" | "code"> {
  /** The name of the {@link SourcePack} that has its files. */
  readonly sources?: string | undefined;
  /** The versions that it combines, if it does. A later one's files replace an earlier one's, and `code` is a hash of theirs. */
  readonly combined?: readonly WorkVersion[];
}

/** Returns the path of a version's folder within the store, which identifies it. */
export const getVersionKey = ({ chapter, folder }: WorkVersion): string => `${chapter}/${folder}`;

/** The bytes of an upload's files. A repository has hundreds of versions, which compress well together, and few are ever graded. */
export interface SourcePack {
  /** Each distinct file, with a character for each byte. */
  readonly blobs: readonly string[];
  /** The index of each file's blob, by the folder of the version. */
  readonly versions: { readonly [folder: string]: SubmittedFiles<number> };
}

/** Reads and writes the store of a class. Only the holder of the folder's lock may write. */
export class GradebookStore {
  readonly #path: string;

  /** @throws UsageError if a later release has written the store. */
  constructor(classFolder: string) {
    this.#path = join(classFolder, "gradebook");
    if (this.#readVersion() > formatVersion)
      throw new UsageError(
        `Nothing was changed, because a later release of the course has written ${displayPath(this.#path)}. ` +
          "Update with: npm run update",
      );
  }

  #readVersion(): number {
    return readJson<{ version: number }>(join(this.#path, "format.json"), formatSchema)?.version ?? 1;
  }

  /** Returns whether the store exists, and has the current format. */
  isCurrent(): boolean {
    return this.#readVersion() === formatVersion;
  }

  /** Returns whether an earlier release wrote the store, and nothing has been written since. */
  isOld(): boolean {
    return existsSync(this.#path) && !this.isCurrent();
  }

  /** Returns whether release 2.3 or earlier wrote the store, so that the class's own files may be in Windows-1252. */
  hasOldEncoding(): boolean {
    return this.isOld() && this.#readVersion() < 3;
  }

  /** Returns every download, including those that were taken back. */
  readLog(): DownloadLog {
    const path = join(this.#path, "downloads.json");
    const log =
      this.#readVersion() < 3
        ? { downloads: readOldDownloads(this.#path) }
        : readJson<DownloadLog>(path, downloadsSchema);
    if (!log) throw new UsageError(`${displayPath(path)} is missing. Restore it from your backup.`);
    return { ...log, downloads: log.downloads.map(convertOldUploads) };
  }

  /** Replaces the log. In an old store, it counts only once the format has been recorded too. */
  writeLog(log: DownloadLog): void {
    writeJson(join(this.#path, "downloads.json"), log, 0);
    if (!this.isCurrent()) writeJson(join(this.#path, "format.json"), { version: formatVersion });
  }

  /** Returns the pack with this name, or undefined if it is lost or damaged. */
  readPack(name: string): SourcePack | undefined {
    try {
      const pack = JSON.parse(zstdDecompressSync(readFileSync(this.#getPackPath(name))).toString());
      return hashJson(pack) === name ? pack : undefined;
    } catch {
      return undefined;
    }
  }

  /** Stores a pack under its hash, unless it is already there. */
  writePack(pack: SourcePack): void {
    const name = hashJson(pack);
    if (!this.readPack(name))
      writeFileAtomic(this.#getPackPath(name), zstdCompressSync(JSON.stringify(pack)));
  }

  #getPackPath(name: string): string {
    return join(this.#path, "sources", `${name}.json.zst`);
  }

  /** Returns the absolute path of a version's folder. */
  getPath({ chapter, folder }: WorkVersion): string {
    return join(this.#path, chapter, folder);
  }

  /** Returns a version's files as they were handed in, or undefined if the store has lost them. */
  readBytes(version: WorkVersion): SubmittedFiles<Buffer> | undefined {
    const { code, folder, sources, combined } = version;
    const all = combined?.map((one) => this.readBytes(one));
    if (all) return all.includes(undefined) ? undefined : Object.assign({}, ...all);
    const bytes = readSourceFiles(this.getPath(version));
    if (hashFiles(mapFiles(bytes, decodeText)) === code) return bytes;
    const { blobs = [], versions = {} } = (sources && this.readPack(sources)) || {};
    const indexes = versions[folder];
    return indexes && mapFiles(indexes, (index) => Buffer.from(blobs[index] ?? "", "latin1"));
  }

  /** Returns the text of a version's files, or undefined if the store has lost them. */
  readFiles(version: WorkVersion): SubmittedFiles | undefined {
    const bytes = this.readBytes(version);
    return bytes && mapFiles(bytes, decodeText);
  }

  /** Returns the latest result, or undefined if the version is waiting to be graded, or to be regraded after release 2.0. */
  readResult(version: WorkVersion): StoredResult | undefined {
    const result = this.#readAnyResult(version);
    return hasOldPoints(result) ? undefined : result;
  }

  /** Returns whether a version's result has points from the rule of release 2.0. */
  hasOldResult(version: WorkVersion): boolean {
    return hasOldPoints(this.#readAnyResult(version));
  }

  #readAnyResult(version: WorkVersion): StoredResult | undefined {
    // Unlike the other files, a damaged result can be computed again.
    return attempt(() => readJson<StoredResult>(join(this.getPath(version), "result.json"), resultSchema));
  }

  /** Returns the explanations for the latest result. They never affect a mark, so a damaged file counts as empty. */
  readExplanations(version: WorkVersion): PartExplanations {
    try {
      return JSON.parse(
        gunzipSync(readFileSync(join(this.getPath(version), "explanations.json.gz"))).toString(),
      );
    } catch {
      return {};
    }
  }

  /** Replaces a version's result, and its explanations if they are given. Its files are put beside them, for people to read. */
  writeResult(version: WorkVersion, result: StoredResult, explanations?: PartExplanations): void {
    const path = this.getPath(version);
    if (!existsSync(join(path, "result.json")))
      for (const [name, bytes] of Object.entries(this.readBytes(version) ?? {}))
        writeFileAtomic(join(path, "files", name), bytes);
    if (explanations)
      writeFileAtomic(join(path, "explanations.json.gz"), gzipSync(JSON.stringify(explanations)));
    writeJson(join(path, "result.json"), result);
  }

  /** Returns the time at which the solution first appeared in a column's feedback, in ISO 8601. */
  readRelease(column: string): string | undefined {
    return readJson<string>(join(this.#path, column, "released.json"), timeSchema);
  }

  /** Records that a column's feedback has released the solution, unless it was earlier. */
  recordRelease(column: string, now: Date): void {
    if (!this.readRelease(column)) writeJson(join(this.#path, column, "released.json"), now);
  }

  /** Returns the contents of exports.json, whose format belongs to ../gradebook/export-history.ts. */
  readExportHistory<History>(): History | undefined {
    return readJson<History>(join(this.#path, "exports.json"), exportsSchema);
  }

  writeExportHistory(history: unknown): void {
    writeJson(join(this.#path, "exports.json"), history);
  }

  /** Returns the entries of a column's history.json, whose format belongs to ../gradebook/history.ts. */
  readHistory<Entry>(column: string): Entry[] {
    return readJson<Entry[]>(join(this.#path, column, "history.json"), historySchema) ?? [];
  }

  writeHistory(column: string, entries: readonly unknown[]): void {
    writeJson(join(this.#path, column, "history.json"), entries);
  }
}

function hasOldPoints(result: StoredResult | undefined): boolean {
  return result?.parts.some(({ inputs }) => inputs.pointsRule !== pointsRule) ?? false;
}
