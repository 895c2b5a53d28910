import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type GradeReport, writeFileAtomic } from "../../report/json.ts";

/** The stored result for one submission. */
export interface SubmissionRecord {
  readonly name: string;
  readonly id: string;
  /** A cache key that hashes everything the result depends on: the submission, the grader, the suites and the seed. */
  readonly key: string;
  /** The time of the last commit to each chapter, if the submission is a git checkout. */
  readonly commitTimes?: { readonly [chapter: string]: string };
  /** The grading report. If it is absent, the submission is ungraded, which is not the same as scoring 0. */
  readonly report?: GradeReport;
  /** A message that explains why there is no report. */
  readonly ungradedReason?: string;
}

/** The maximum number of attempts per submission, so that one that crashes the grader can't block the class forever. */
const maxAttempts = 3;

/**
 * Stores a class's results on disk, in one JSON file per submission. Files are written atomically and carry a
 * checksum, so the grader can be killed at any point and resume without losing finished results.
 */
export class ResultStore {
  readonly #resultsFolder: string;
  readonly #attemptsFolder: string;

  constructor(out: string) {
    this.#resultsFolder = join(out, "results");
    this.#attemptsFolder = join(out, "attempts");
    for (const folder of [this.#resultsFolder, this.#attemptsFolder]) {
      mkdirSync(folder, { recursive: true });
      // Remove temporary files from atomic writes that were interrupted.
      for (const name of readdirSync(folder))
        if (name.endsWith(".new")) rmSync(join(folder, name), { force: true });
    }
  }

  /** Returns the stored record if its cache key matches. Ungraded records are never returned, so they get retried. */
  find(id: string, key: string): SubmissionRecord | undefined {
    const record = this.#read(`${id}.json`);
    return record?.report && record.key === key ? record : undefined;
  }

  /** Returns every intact record, sorted by file name. */
  readAll(): SubmissionRecord[] {
    return readdirSync(this.#resultsFolder)
      .sort()
      .flatMap((name) => this.#read(name) ?? []);
  }

  /** Stores a record and resets the submission's attempt count. */
  save(record: SubmissionRecord): void {
    const text = JSON.stringify(record, null, 2);
    writeFileAtomic(
      join(this.#resultsFolder, `${record.id}.json`),
      `${text.slice(0, -2)},\n  "hash": "${sha256Hex(text)}"\n}\n`,
    );
    rmSync(join(this.#attemptsFolder, record.id), { force: true });
  }

  /** Records an attempt to grade a submission. Returns false if too many earlier attempts never finished. */
  beginAttempt(id: string, key: string): boolean {
    const path = join(this.#attemptsFolder, id);
    const [previousKey, count] = existsSync(path) ? readFileSync(path, "utf8").split(" ") : [];
    const attempts = previousKey === key ? Number(count) : 0;
    writeFileAtomic(path, `${key} ${attempts + 1}`);
    return attempts < maxAttempts;
  }

  /** Reads a record, or returns undefined if the file is missing, truncated or fails its checksum. */
  #read(name: string): SubmissionRecord | undefined {
    try {
      const { hash, ...record } = JSON.parse(
        readFileSync(join(this.#resultsFolder, name), "utf8"),
      ) as SubmissionRecord & {
        hash: string;
      };
      return sha256Hex(JSON.stringify(record, null, 2)) === hash ? record : undefined;
    } catch {
      return undefined;
    }
  }
}

/** Returns the SHA-256 hash of `text` in hexadecimal. */
export function sha256Hex(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
