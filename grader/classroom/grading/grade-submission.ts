import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { displayPath } from "../../compiler/overlay.ts";
import { readPristineStubs } from "../../course/chapters.ts";
import { exercisePath, statePath } from "../../course/paths.ts";
import { buildReport } from "../../report/json.ts";
import { Grader } from "../../runner/grader.ts";
import { removeStaleRunFolders } from "../../runner/pool.ts";
import type { ChapterVerdict } from "../../runner/score.ts";
import type { SandboxCommand } from "../../runner/worker/sandbox-pool.ts";
import { WorkerPool } from "../../runner/worker-pool.ts";
import type { ClassSubmission } from "./intake.ts";
import type { SubmissionRecord } from "./result-store.ts";

/** The settings that are shared by all submissions in a class. */
export interface GradingConfig {
  /** The slugs of the chapters to grade, such as "05-partitioning". */
  readonly chapters: readonly string[];
  /** The base seed, from which the seed of each run is derived. */
  readonly seed: number;
  /** The number of seeds that each fuzz test tries. */
  readonly runs: number;
}

/** The outcome of grading a submission: either a report, or the reason why there is none. */
export type SubmissionResult = Pick<SubmissionRecord, "report" | "ungradedReason">;

/** Returns the folder that holds submissions during grading. Its subfolders are named after the grader's process ID. */
const scratchFolder = (root: string) => statePath(root, "class");

/** Creates the scratch folder, and removes any files that killed graders left in it. */
export function prepareScratchFolder(root: string): void {
  mkdirSync(scratchFolder(root), { recursive: true });
  removeStaleRunFolders(scratchFolder(root));
}

/**
 * Grades one submission. Failures of the grader itself are returned as `ungradedReason` instead of being thrown.
 *
 * If `sandbox` is undefined, the submission runs without a sandbox, as it does under `npm run grade`.
 */
export async function gradeSubmission(
  root: string,
  config: GradingConfig,
  { files }: Pick<ClassSubmission, "files">,
  sandbox: SandboxCommand | undefined,
): Promise<SubmissionResult> {
  try {
    const verdicts = new Map<string, ChapterVerdict>();
    for (const chapter of config.chapters) {
      const verdict =
        isUnmodified(root, chapter, files) && (await gradeStubsOnce(root, config, chapter, sandbox));
      if (verdict) verdicts.set(chapter, verdict);
    }
    const remaining = config.chapters.filter((chapter) => !verdicts.has(chapter));
    for (const verdict of await gradeChapters(root, { ...config, chapters: remaining }, files, sandbox))
      verdicts.set(verdict.rubric.chapter, verdict);
    const inOrder = config.chapters.map((chapter) => verdicts.get(chapter) as ChapterVerdict);
    const graderError = inOrder
      .flatMap(({ parts }) => parts.flatMap(({ tests }) => tests))
      .find((test) => test.status === "error");
    if (graderError)
      return {
        ungradedReason: `The grader couldn't evaluate "${graderError.name}": ${graderError.outcome.message}`,
      };
    return { report: buildReport(config.seed, inOrder) };
  } catch (error) {
    return { ungradedReason: `The grader failed: ${(error as Error).message}` };
  }
}

/** Returns true if each of the chapter's exercise files is either missing or identical to its stub. */
function isUnmodified(root: string, chapter: string, files: ClassSubmission["files"]): boolean {
  return Object.entries(readPristineStubs(root, chapter)).every(
    ([file, stub]) => (files.get(`${chapter}/${file}`) ?? stub).replaceAll("\r\n", "\n") === stub,
  );
}

const stubVerdicts = new Map<string, Promise<ChapterVerdict | undefined>>();

/**
 * Returns the verdict on a chapter's unmodified stubs. Most submissions leave several chapters untouched, so the
 * verdict is computed once, in fresh workers, and cached.
 *
 * Returns undefined unless every part is "not started". Any other result could be a timeout caused by a submission
 * that overloaded the machine, and must not be shared with the whole class.
 */
function gradeStubsOnce(
  root: string,
  config: GradingConfig,
  chapter: string,
  sandbox: SandboxCommand | undefined,
): Promise<ChapterVerdict | undefined> {
  const key = JSON.stringify([root, chapter, config.seed, config.runs, sandbox]);
  const pending =
    stubVerdicts.get(key) ??
    gradeChapters(root, { ...config, chapters: [chapter] }, new Map(), sandbox).then(
      ([verdict]) => (verdict?.parts.every(({ status }) => status === "not-started") ? verdict : undefined),
      () => undefined,
    );
  stubVerdicts.set(key, pending);
  return pending;
}

/** Grades chapters sequentially in a new worker pool, so that one submission can't affect the next. */
async function gradeChapters(
  root: string,
  { chapters, seed, runs }: GradingConfig,
  files: ClassSubmission["files"],
  sandbox: SandboxCommand | undefined,
): Promise<ChapterVerdict[]> {
  if (chapters.length === 0) return [];
  const scratch = mkdtempSync(join(scratchFolder(root), `${process.pid}-`));
  const grader = await Grader.open({
    root,
    pool: await WorkerPool.open(root, sandbox ? { sandbox } : {}),
  });
  try {
    const verdicts: ChapterVerdict[] = [];
    for (const chapter of chapters) {
      const folder = exercisePath(scratch, chapter);
      writeChapterFiles(folder, files, readPristineStubs(root, chapter), chapter);
      verdicts.push(await grader.grade({ chapter, overlay: [folder], seed, runs }));
    }
    // Strip the scratch folder from messages, so that learners see the paths of their own repository.
    const text = JSON.stringify(verdicts).replaceAll(
      JSON.stringify(`${displayPath(scratch)}/`).slice(1, -1),
      "",
    );
    return JSON.parse(text) as ChapterVerdict[];
  } finally {
    await grader.close();
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Writes a chapter's stubs to `folder`, then overwrites them with the submitted files. */
function writeChapterFiles(
  folder: string,
  files: ReadonlyMap<string, string>,
  stubs: { readonly [file: string]: string },
  chapter: string,
): void {
  mkdirSync(folder, { recursive: true });
  for (const [file, stub] of Object.entries(stubs)) writeFileSync(join(folder, file), stub);
  for (const [path, text] of files) {
    const [slug, file] = path.split("/") as [string, string];
    if (slug === chapter) writeFileSync(join(folder, file), text);
  }
}
