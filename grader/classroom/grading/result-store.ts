import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type GradeReport, writeFileAtomic } from "../../report/json.ts";

/** What is known of one submission when it is done. */
export interface SubmissionRecord {
  readonly name: string;
  readonly id: string;
  /** What the result depends on: the submission, the grader, the suites and the seeds. */
  readonly key: string;
  /** When each chapter was last committed, if the submission is a git checkout. */
  readonly commitTimes?: { readonly [chapter: string]: string };
  /** The marks. Without them the submission is ungraded, which is neither a pass nor 0 points. */
  readonly report?: GradeReport;
  /** Why it is ungraded, as a sentence. */
  readonly ungradedReason?: string;
}

/** How often a submission is begun. One that ends the grader itself each time must not do so forever. */
const mostAttempts = 3;

/**
 * The results of a class, in a folder: a file for each submission, whole or not there at all. So the grader may be killed at any time, and
 * a command that begins again finds all that was finished.
 */
export class ResultStore {
  readonly #folder: string;
  readonly #attempts: string;

  constructor(out: string) {
    this.#folder = join(out, "results");
    this.#attempts = join(out, "attempts");
    for (const folder of [this.#folder, this.#attempts]) {
      mkdirSync(folder, { recursive: true });
      // Drafts of a grader that was killed while it wrote.
      for (const name of readdirSync(folder))
        if (name.endsWith(".new")) rmSync(join(folder, name), { force: true });
    }
  }

  /** The marks, unless something that they depend on has changed since. What is ungraded is tried again. */
  find(id: string, key: string): SubmissionRecord | undefined {
    const found = this.#read(`${id}.json`);
    return found?.report && found.key === key ? found : undefined;
  }

  readAll(): SubmissionRecord[] {
    return readdirSync(this.#folder)
      .sort()
      .flatMap((name) => this.#read(name) ?? []);
  }

  save(record: SubmissionRecord): void {
    const text = JSON.stringify(record, null, 2);
    writeFileAtomic(
      join(this.#folder, `${record.id}.json`),
      `${text.slice(0, -2)},\n  "hash": "${sha256Hex(text)}"\n}\n`,
    );
    rmSync(join(this.#attempts, record.id), { force: true });
  }

  /** Notes that a submission is begun. False if that has ended the grader too often. */
  beginAttempt(id: string, key: string): boolean {
    const path = join(this.#attempts, id);
    const [known, count] = existsSync(path) ? readFileSync(path, "utf8").split(" ") : [];
    const before = known === key ? Number(count) : 0;
    writeFileAtomic(path, `${key} ${before + 1}`);
    return before < mostAttempts;
  }

  /** A file that was changed, or cut off by a full disk, counts as none. */
  #read(name: string): SubmissionRecord | undefined {
    try {
      const { hash, ...record } = JSON.parse(
        readFileSync(join(this.#folder, name), "utf8"),
      ) as SubmissionRecord & {
        hash: string;
      };
      return sha256Hex(JSON.stringify(record, null, 2)) === hash ? record : undefined;
    } catch {
      return undefined;
    }
  }
}

export function sha256Hex(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
