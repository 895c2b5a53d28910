import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { exercisePath, projectRoot, suitePath } from "../../course/paths.ts";
import type { SandboxCommand } from "../../runner/worker/sandbox-pool.ts";
import {
  type GradingConfig,
  type GradingResult,
  gradeSubmission,
  prepareScratchFolder,
} from "./grade-submission.ts";
import { type ClassSubmission, listSubmissions, readSubmission } from "./intake.ts";
import { ResultStore, type SubmissionRecord, sha256Hex } from "./result-store.ts";

export interface BatchOptions {
  readonly root: string;
  /** The folder with the submissions. */
  readonly submissionsFolder: string;
  readonly out: string;
  readonly config: GradingConfig;
  /** How many submissions are given to `grade` at the same time. */
  readonly jobs: number;
  /** Of `count` graders this is number `index`, from 1 on. */
  readonly shard: { readonly index: number; readonly count: number };
  readonly grade: GradeFunction;
  onDone(record: SubmissionRecord, done: number, all: number): void;
}

/** Has a submission graded, here or elsewhere, and hands the result to `keep`. Once `keep` has returned, the result is safe. */
export type GradeFunction = (
  submission: ClassSubmission,
  key: string,
  keep: (result: GradingResult) => void,
) => Promise<void>;

/** Grades a class, except for what is graded already. Gives back all results that there are. */
export async function gradeClass(options: BatchOptions): Promise<SubmissionRecord[]> {
  const { root, submissionsFolder: from, config: exam, jobs, shard, grade } = options;
  const records = new ResultStore(options.out);
  const version = computeGradingVersion(root, exam);
  const mine = listSubmissions(from).filter(
    (name) => Number.parseInt(sha256Hex(name).slice(0, 8), 16) % shard.count === shard.index - 1,
  );
  const waiting = [...mine];
  let done = 0;
  const serve = async () => {
    for (let entry = waiting.shift(); entry !== undefined; entry = waiting.shift()) {
      const submission = readSubmission(root, from, entry, exam.chapters);
      const { name, id, rejection: refusal, files, commitTimes: committed } = submission;
      const key = sha256Hex(JSON.stringify([version, refusal, committed, ...files]));
      const finish = (record: SubmissionRecord) => options.onDone(record, ++done, mine.length);
      const keep = (result: GradingResult) => {
        const record = { name, id, key, committed, ...result };
        records.save(record);
        finish(record);
      };
      const known = records.find(id, key);
      if (known) finish(known);
      else if (refusal !== undefined) keep({ ungradedReason: refusal });
      else await grade(submission, key, keep);
    }
  };
  await Promise.all(Array.from({ length: jobs }, serve));
  return records.readAll();
}

/** Grades on this machine. */
export function createLocalGrader(
  root: string,
  exam: GradingConfig,
  out: string,
  launch: SandboxCommand | undefined,
): GradeFunction {
  prepareScratchFolder(root);
  const records = new ResultStore(out);
  return async (submission, key, keep) => {
    if (records.beginAttempt(submission.id, key)) keep(await gradeSubmission(root, exam, submission, launch));
    else keep({ ungradedReason: "The grader itself was ended three times while it graded this." });
  };
}

/** All that a result depends on besides the submission, wherever the project lies: if it changes, the class is graded again. */
export function computeGradingVersion(root: string, exam: GradingConfig): string {
  const machinery = ["lib", "grader"].map((top) =>
    sourcesIn(join(projectRoot, top), (path) => !/^\d\d-/.test(path)),
  );
  const own = exam.chapters.flatMap((slug) => [
    sourcesIn(suitePath(root, slug)),
    readFileSync(exercisePath(root, slug, "protocol.ts"), "utf8"),
  ]);
  return sha256Hex(JSON.stringify([machinery, own, exam.chapters, exam.seed, exam.runs]));
}

function sourcesIn(folder: string, counts: (path: string) => boolean = () => true): string {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" });
  // What graders write while they work, in the folders of our tests, too, is no source.
  const sources = paths
    .filter((path) => /\.(ts|mjs|cjs|sealed)$/.test(path) && !path.includes(".workbook") && counts(path))
    .sort();
  return sha256Hex(sources.map((path) => `${path}\0${readFileSync(join(folder, path), "utf8")}\0`).join(""));
}
