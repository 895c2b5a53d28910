import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { exercisePath, projectRoot, suitePath } from "../../course/paths.ts";
import type { SandboxCommand } from "../../runner/worker/sandbox-pool.ts";
import { type GradingConfig, gradeSubmission, makeRoom, type Result } from "./grade-submission.ts";
import { readSubmission, type Submission, submissionsIn } from "./intake.ts";
import { hashOf, Records, type SubmissionRecord } from "./result-store.ts";

export interface BatchOptions {
  readonly root: string;
  /** The folder with the submissions. */
  readonly from: string;
  readonly out: string;
  readonly exam: GradingConfig;
  /** How many submissions are given to `grade` at the same time. */
  readonly jobs: number;
  /** Of `count` graders this is number `index`, from 1 on. */
  readonly shard: { readonly index: number; readonly count: number };
  readonly grade: Grade;
  onDone(record: SubmissionRecord, done: number, all: number): void;
}

/** Has a submission graded, here or elsewhere, and hands the result to `keep`. Once `keep` has returned, the result is safe. */
export type Grade = (submission: Submission, key: string, keep: (result: Result) => void) => Promise<void>;

/** Grades a class, except for what is graded already. Gives back all results that there are. */
export async function gradeClass(options: BatchOptions): Promise<SubmissionRecord[]> {
  const { root, from, exam, jobs, shard, grade } = options;
  const records = new Records(options.out);
  const version = versionOf(root, exam);
  const mine = submissionsIn(from).filter(
    (name) => Number.parseInt(hashOf(name).slice(0, 8), 16) % shard.count === shard.index - 1,
  );
  const waiting = [...mine];
  let done = 0;
  const serve = async () => {
    for (let entry = waiting.shift(); entry !== undefined; entry = waiting.shift()) {
      const submission = readSubmission(root, from, entry, exam.chapters);
      const { name, id, refusal, files, committed } = submission;
      const key = hashOf(JSON.stringify([version, refusal, committed, ...files]));
      const finish = (record: SubmissionRecord) => options.onDone(record, ++done, mine.length);
      const keep = (result: Result) => {
        const record = { name, id, key, committed, ...result };
        records.keep(record);
        finish(record);
      };
      const known = records.find(id, key);
      if (known) finish(known);
      else if (refusal !== undefined) keep({ why: refusal });
      else await grade(submission, key, keep);
    }
  };
  await Promise.all(Array.from({ length: jobs }, serve));
  return records.all();
}

/** Grades on this machine. */
export function gradeHere(
  root: string,
  exam: GradingConfig,
  out: string,
  launch: SandboxCommand | undefined,
): Grade {
  makeRoom(root);
  const records = new Records(out);
  return async (submission, key, keep) => {
    if (records.begin(submission.id, key)) keep(await gradeSubmission(root, exam, submission, launch));
    else keep({ why: "The grader itself was ended three times while it graded this." });
  };
}

/** All that a result depends on besides the submission, wherever the project lies: if it changes, the class is graded again. */
export function versionOf(root: string, exam: GradingConfig): string {
  const machinery = ["lib", "grader"].map((top) =>
    sourcesIn(join(projectRoot, top), (path) => !/^\d\d-/.test(path)),
  );
  const own = exam.chapters.flatMap((slug) => [
    sourcesIn(suitePath(root, slug)),
    readFileSync(exercisePath(root, slug, "protocol.ts"), "utf8"),
  ]);
  return hashOf(JSON.stringify([machinery, own, exam.chapters, exam.seed, exam.seeds]));
}

function sourcesIn(folder: string, counts: (path: string) => boolean = () => true): string {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" });
  // What graders write while they work, in the folders of our tests, too, is no source.
  const sources = paths
    .filter((path) => /\.(ts|mjs|cjs|sealed)$/.test(path) && !path.includes(".workbook") && counts(path))
    .sort();
  return hashOf(sources.map((path) => `${path}\0${readFileSync(join(folder, path), "utf8")}\0`).join(""));
}
