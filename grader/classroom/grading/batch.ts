import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { exercisePath, folders, projectRoot, suitePath } from "../../course/paths.ts";
import type { SandboxCommand } from "../../runner/worker/sandbox-pool.ts";
import {
  type GradingConfig,
  gradeSubmission,
  prepareScratchFolder,
  type SubmissionResult,
} from "./grade-submission.ts";
import { type ClassSubmission, listSubmissions, readSubmission } from "./intake.ts";
import { ResultStore, type SubmissionRecord, sha256Hex } from "./result-store.ts";

/** Options for {@link gradeClass}. */
export interface BatchOptions {
  /** The root of the course whose suites do the grading. */
  readonly root: string;
  /** The folder that contains one folder or zip archive per learner. */
  readonly submissionsFolder: string;
  /** The folder that receives the results. */
  readonly out: string;
  readonly config: GradingConfig;
  /** The maximum number of concurrent calls to `grade`. */
  readonly jobs: number;
  /** Restricts the batch to one of `count` shards of the class. `index` starts at 1. */
  readonly shard: { readonly index: number; readonly count: number };
  readonly grade: GradeFunction;
  /** Reports progress after each submission, including those whose stored result was reused. */
  onDone(record: SubmissionRecord, done: number, total: number): void;
}

/**
 * Grades one submission, locally or on another machine, and passes the result to `save`. The result is on disk once
 * `save` returns. `key` is the submission's cache key ({@link SubmissionRecord.key}).
 */
export type GradeFunction = (
  submission: ClassSubmission,
  key: string,
  save: (result: SubmissionResult) => void,
) => Promise<void>;

/** Grades every submission that has no up-to-date result in `out`, and returns all the results stored there. */
export async function gradeClass(options: BatchOptions): Promise<SubmissionRecord[]> {
  const { root, submissionsFolder, config, jobs, shard, grade } = options;
  const store = new ResultStore(options.out);
  const version = computeGradingVersion(root, config);
  const entries = listSubmissions(submissionsFolder).filter(
    (name) => Number.parseInt(sha256Hex(name).slice(0, 8), 16) % shard.count === shard.index - 1,
  );
  // All jobs pull from one generator, so only one archive is in memory at a time.
  const submissions = (async function* () {
    for (const entry of entries) yield await readSubmission(root, submissionsFolder, entry, config.chapters);
  })();
  let done = 0;
  const runJob = async () => {
    for await (const submission of submissions) {
      const { name, id, rejection, files, commitTimes } = submission;
      const key = sha256Hex(JSON.stringify([version, rejection, commitTimes, ...files]));
      const finish = (record: SubmissionRecord) => options.onDone(record, ++done, entries.length);
      const save = (result: SubmissionResult) => {
        const record = { name, id, key, commitTimes, ...result };
        store.save(record);
        finish(record);
      };
      const stored = store.find(id, key);
      if (stored) finish(stored);
      else if (rejection !== undefined) save({ ungradedReason: rejection });
      else await grade(submission, key, save);
    }
  };
  await Promise.all(Array.from({ length: jobs }, runJob));
  return store.readAll();
}

/** Returns a {@link GradeFunction} that grades on this machine, and skips submissions that keep crashing the grader. */
export function createLocalGrader(
  root: string,
  config: GradingConfig,
  out: string,
  sandbox: SandboxCommand | undefined,
): GradeFunction {
  prepareScratchFolder(root);
  const store = new ResultStore(out);
  return async (submission, key, save) => {
    if (store.beginAttempt(submission.id, key))
      save(await gradeSubmission(root, config, submission, sandbox));
    else save({ ungradedReason: "The grader was terminated three times while grading this submission." });
  };
}

/**
 * Hashes everything besides the submission that can affect a result: `lib/`, the grader, the graded chapters' suites
 * and protocols, and the seed. The hash doesn't depend on where the project is checked out.
 */
export function computeGradingVersion(root: string, config: GradingConfig): string {
  const shared = [
    hashSources(join(projectRoot, folders.lib)),
    // Neither editing another chapter's suite nor installing an optional package should trigger a regrade.
    hashSources(join(projectRoot, folders.grader), (path) => !/^suites[\\/]|node_modules/.test(path)),
  ];
  const perChapter = config.chapters.flatMap((slug) => [
    hashSources(suitePath(root, slug)),
    readFileSync(exercisePath(root, slug, "protocol.ts"), "utf8"),
  ]);
  return sha256Hex(JSON.stringify([shared, perChapter, config.chapters, config.seed, config.runs]));
}

function hashSources(folder: string, isIncluded: (path: string) => boolean = () => true): string {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" });
  // Test fixtures have state folders of their own, which fill with temporary files during grading.
  const sources = paths
    .filter(
      (path) => /\.(ts|mjs|cjs|sealed)$/.test(path) && !path.includes(folders.state) && isIncluded(path),
    )
    .sort();
  return sha256Hex(sources.map((path) => `${path}\0${readFileSync(join(folder, path), "utf8")}\0`).join(""));
}
