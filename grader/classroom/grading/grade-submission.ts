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

/** What every submission of a class is asked. */
export interface GradingConfig {
  readonly chapters: readonly string[];
  readonly seed: number;
  readonly runs: number;
}

export type GradingResult = Pick<SubmissionRecord, "report" | "ungradedReason">;

/** Where submissions lie while they are graded: in folders with the number of the grader's process, so that leftovers are known. */
const workFolder = (root: string) => statePath(root, "class");

/** Makes room for submissions, and removes what graders that were killed have left there. */
export function prepareScratchFolder(root: string): void {
  mkdirSync(workFolder(root), { recursive: true });
  removeStaleRunFolders(workFolder(root));
}

/** Grades one submission. Without `launch`, it runs beside the suites, as at a learner's home. */
export async function gradeSubmission(
  root: string,
  exam: GradingConfig,
  { files }: Pick<ClassSubmission, "files">,
  launch: SandboxCommand | undefined,
): Promise<GradingResult> {
  try {
    const verdicts = new Map<string, ChapterVerdict>();
    for (const chapter of exam.chapters) {
      const verdict =
        isUntouched(root, chapter, files) && (await verdictOnStubs(root, exam, chapter, launch));
      if (verdict) verdicts.set(chapter, verdict);
    }
    const others = exam.chapters.filter((chapter) => !verdicts.has(chapter));
    for (const verdict of await verdictsOn(root, { ...exam, chapters: others }, files, launch))
      verdicts.set(verdict.rubric.chapter, verdict);
    const inOrder = exam.chapters.map((chapter) => verdicts.get(chapter) as ChapterVerdict);
    const fault = inOrder
      .flatMap(({ parts }) => parts.flatMap(({ tests }) => tests))
      .find((test) => test.status === "error");
    if (fault)
      return { ungradedReason: `The grader could not judge "${fault.name}": ${fault.outcome.message}` };
    return { report: buildReport(exam.seed, inOrder) };
  } catch (error) {
    return { ungradedReason: `The grader failed: ${(error as Error).message}` };
  }
}

/** Whether a submission leaves a chapter as it was handed out. */
function isUntouched(root: string, chapter: string, files: ClassSubmission["files"]): boolean {
  return Object.entries(readPristineStubs(root, chapter)).every(
    ([file, stub]) => (files.get(`${chapter}/${file}`) ?? stub) === stub,
  );
}

const onStubs = new Map<string, Promise<ChapterVerdict | undefined>>();

/**
 * The verdict on a chapter as it was handed out, which most submissions have many of: graded once, in processes that no submission has
 * used. Undefined if something else went wrong than that nothing is written: a submission that keeps the machine busy may be the reason,
 * and others must not pay for that.
 */
function verdictOnStubs(
  root: string,
  exam: GradingConfig,
  chapter: string,
  launch: SandboxCommand | undefined,
): Promise<ChapterVerdict | undefined> {
  const key = JSON.stringify([root, chapter, exam.seed, exam.runs, launch]);
  const known =
    onStubs.get(key) ??
    verdictsOn(root, { ...exam, chapters: [chapter] }, new Map(), launch).then(
      ([verdict]) => (verdict?.parts.every(({ status }) => status === "not-started") ? verdict : undefined),
      () => undefined,
    );
  onStubs.set(key, known);
  return known;
}

/** Grades chapters one after another, in processes of their own: what a submission has done to them ends with them. */
async function verdictsOn(
  root: string,
  { chapters, seed, runs: seeds }: GradingConfig,
  files: ClassSubmission["files"],
  launch: SandboxCommand | undefined,
): Promise<ChapterVerdict[]> {
  if (chapters.length === 0) return [];
  const work = mkdtempSync(join(workFolder(root), `${process.pid}-`));
  const grader = await Grader.open({
    root,
    pool: await WorkerPool.open(root, launch ? { sandbox: launch } : {}),
  });
  try {
    const verdicts: ChapterVerdict[] = [];
    for (const chapter of chapters) {
      const folder = exercisePath(work, chapter);
      layOut(folder, files, readPristineStubs(root, chapter), chapter);
      verdicts.push(await grader.grade({ chapter, overlay: [folder], seed, runs: seeds }));
    }
    // A learner knows the files by where they lie at home.
    const text = JSON.stringify(verdicts).replaceAll(
      JSON.stringify(`${displayPath(work)}/`).slice(1, -1),
      "",
    );
    return JSON.parse(text) as ChapterVerdict[];
  } finally {
    await grader.close();
    rmSync(work, { recursive: true, force: true });
  }
}

/** The stubs, and over them what was handed in. */
function layOut(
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
