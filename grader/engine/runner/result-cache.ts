/*
 * Remembers what the workers computed, by everything that it depends on, as `go test` does. Only raw outcomes are kept,
 * so points always come from the current rubric.
 */
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "#support/attempt.ts";
import { replaceFile } from "#support/move-file.ts";
import { serializeDependencies } from "../compiler/dependencies.ts";
import type { CompiledSubmission } from "../compiler/submission.ts";
import { getChapterBundles } from "../course/chapters.ts";
import { cachePath, projectRoot } from "../course/paths.ts";
import { sum } from "./score.ts";

/** What a result depends on. */
export interface ResultInputs {
  /** The compiled code, unless the result depends on the source code, which then belongs in `settings`. */
  readonly submission?: CompiledSubmission;
  /** The result of {@link hashEnvironment}. */
  readonly environment: string;
  /** Everything else, such as the seed, as JSON data. */
  readonly settings: unknown;
}

/** Each file keeps its newest entries, so that undoing an edit costs nothing. A diagnosis can have a long trace. */
const maxEntries = 16;
const maxFileLength = 2_000_000;

const hash = (data: string | Buffer) => createHash("sha256").update(data).digest("hex");

/**
 * Hashes all the code that runs next to a submission: the chapter's suites and protocols, the pinned packages, Node, and
 * the `programs`, which are bundles named after a hash of their sources. The worker's includes all of lib/.
 */
export async function hashEnvironment(root: string, slug: string, programs: unknown): Promise<string> {
  const { suites, protocol } = await getChapterBundles(root, slug);
  const paths = [suites, protocol, join(projectRoot, "package.json")];
  return hash(JSON.stringify([process.version, programs, paths.map((path) => hash(readFileSync(path)))]));
}

function computeKey(
  { submission, environment, settings }: ResultInputs,
  usedExports?: readonly string[],
): string {
  const code = submission && usedExports ? serializeDependencies(submission, usedExports) : submission;
  return hash(JSON.stringify([environment, settings, code]));
}

/** The results in .workbook/cache/results. A file that is damaged, or can't be written, only costs time. */
export class ResultCache {
  readonly #folder: string;
  /** The only keys that may be reused, if earlier processes aren't trusted. */
  readonly #ownKeys: Set<string> | undefined;

  /**
   * @param isFresh Whether to ignore the results that are already there. New ones replace them.
   * @param subfolder Keeps these results apart from the learner's.
   */
  constructor(root: string, isFresh = false, subfolder = "") {
    this.#folder = cachePath(root, "results", subfolder);
    this.#ownKeys = isFresh ? new Set() : undefined;
  }

  /** Returns the value that was saved under a name, such as "05.2", for inputs that differ only where it didn't look. */
  find<Value>(name: string, inputs: ResultInputs): Value | undefined {
    // A key hashes all of the code, and most entries have used the same exports.
    const keys = new Map<string, string>();
    for (const line of this.#readLines(name)) {
      const [checksum, key = "", exports = "", value = ""] = line.split("\t");
      const compute = () => attempt(() => computeKey(inputs, JSON.parse(exports) ?? undefined)) ?? "";
      if (this.#ownKeys?.has(key) === false || key !== keys.getOrInsertComputed(exports, compute)) continue;
      if (checksum === hash(name + key + value)) return JSON.parse(value);
    }
    return undefined;
  }

  /** Saves a value, which must be JSON data. Without `usedExports`, it depends on the whole submission. */
  save(name: string, inputs: ResultInputs, value: unknown, usedExports?: readonly string[]): void {
    const key = computeKey(inputs, usedExports);
    const text = JSON.stringify(value);
    const lines = [
      [hash(name + key + text), key, JSON.stringify(usedExports ?? null), text].join("\t"),
      ...this.#readLines(name).filter((line) => !line.includes(key)),
    ].slice(0, maxEntries);
    while (lines.length > 1 && sum(lines.map(({ length }) => length)) > maxFileLength) lines.pop();
    try {
      mkdirSync(this.#folder, { recursive: true });
      replaceFile(join(this.#folder, name), lines.join("\n"));
      this.#ownKeys?.add(key);
    } catch {
      // The verdict doesn't need the cache.
    }
  }

  /** Each entry is a line of a checksum, a key, the used exports and the value, so that only a match has to be parsed. */
  #readLines(name: string): string[] {
    return attempt(() => readFileSync(join(this.#folder, name), "utf8").split("\n")) ?? [];
  }
}
