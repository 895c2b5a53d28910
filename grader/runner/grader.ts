import { mkdirSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { type CompiledFile, compile } from "../compiler/compile-folder.ts";
import { compileInSubprocess } from "../compiler/compile-in-subprocess.ts";
import { displayPath, type Overlay } from "../compiler/overlay.ts";
import { type TypeDiagnostic, typeCheck } from "../compiler/type-check.ts";
import { findPart, loadRubric, readPristineStubs, UsageError } from "../course/chapters.ts";
import { chaptersRoot, exercisePath, statePath } from "../course/paths.ts";
import { listPartFiles, type Rubric } from "../course/rubric.ts";
import { ChapterRun, type ChapterRunOptions } from "./chapter-run.ts";
import { getDefaultLimits, type ResourceLimits } from "./limits.ts";
import { PartRun } from "./part-run.ts";
import { type Pool, removeFolder, removeStaleRunFolders } from "./pool.ts";
import { type ChapterVerdict, findNotStartedParts, mergeVerdicts, scoreChapter, scorePart } from "./score.ts";
import type { TestOutcome } from "./worker/journal.ts";
import { defaultRuns, defaultSeed, type RunSettings } from "./worker/settings.ts";
import { WorkerPool } from "./worker-pool.ts";

export interface GraderOptions {
  /** The folder that holds exercises/, solutions/ and grader/suites/NN-slug/: the project, unless a test says otherwise. */
  readonly root?: string;
  /** What runs the suites: warm forks unless told. */
  readonly pool?: Pool;
}

export interface GradeOptions {
  /** "05-partitioning" */
  readonly chapter: string;
  /** Whose work: folders laid over one another. The stubs folder unless told. */
  readonly overlay?: Overlay;
  /** Only these parts: "05.2". */
  readonly parts?: readonly string[];
  readonly seed?: number;
  readonly runs?: number;
  /** Each part ends with its first test that does not pass. */
  readonly stopAtFirstFailure?: boolean;
  /** Whether the type checker looks too. */
  readonly types?: boolean;
  readonly limits?: ResourceLimits;
}

/** Something that the grader itself has done in a fork, on a piece of work and under the same guards as a part. */
export interface WorkerTask {
  /** "05-partitioning" */
  readonly chapter: string;
  readonly layers: Overlay;
  readonly name: "retell" | "replay" | "ask" | "example" | "claims";
  /** The titles of its tests. */
  readonly tests: readonly string[];
  readonly limits?: ResourceLimits;
  /** What the fork is told besides the seeds, given a folder that is there for as long as the task. */
  settings(folder: string): Partial<RunSettings>;
}

/** What came of a task. */
export interface TaskResult {
  readonly folder: string;
  readonly told: readonly string[];
  readonly outcomes: ReadonlyMap<string, TestOutcome>;
  /** Why a test has no outcome; undefined if all have one. */
  readonly missing: string | undefined;
}

/** Grades chapters, one after another, on warm forks. Whose work it is may differ from call to call. */
export class Grader {
  readonly root: string;
  readonly #host: Pool;
  /** The grader's own tasks run in warm forks, whatever runs the suites. */
  #tasks: Pool | undefined;
  #current: ChapterRun | undefined;

  private constructor(root: string, host: Pool) {
    this.root = root;
    this.#host = host;
    if (host instanceof WorkerPool) this.#tasks = host;
  }

  static async open({ root = chaptersRoot, pool: host }: GraderOptions = {}): Promise<Grader> {
    removeStaleRunFolders(statePath(root, "runs"));
    return new Grader(root, host ?? (await WorkerPool.open(root)));
  }

  async close(): Promise<void> {
    await Promise.all([this.#host.close(), this.#tasks?.close()]);
  }

  /** Ends the forks at once, without waiting for anything: for when the grader itself is told to end. */
  killWorkers(): void {
    this.#current?.abandon();
  }

  async grade(options: GradeOptions): Promise<ChapterVerdict> {
    const { chapter, overlay: layers = [exercisePath(this.root, chapter)] } = options;
    const {
      seed = defaultSeed,
      runs: seeds = defaultRuns,
      stopAtFirstFailure: stopAtFirstLoss = false,
    } = options;
    const rubric = await loadRubric(this.root, chapter);
    const asked = options.parts?.map((name) => findPart(rubric, name)) ?? rubric.parts;
    const parts = asked.map((part) => new PartRun(part));
    const work = this.#host.isSandboxed
      ? await compileInSubprocess(chapter, layers)
      : compile(chapter, layers);
    return await this.#inFolder(async (folder) => {
      const types = options.types ? typeCheck(this.root, layers, folder) : Promise.resolve([]);
      const settings = { seed, runs: seeds, stopAtFirstFailure: stopAtFirstLoss };
      await this.#run(this.#host, {
        work,
        parts,
        folder,
        settings,
        limits: options.limits ?? getDefaultLimits(seeds, this.#host.isSandboxed),
      });
      const spoilt = new Set(work.files.flatMap(refusedFile));
      const faults = (await types).filter(({ file }) => !spoilt.has(file));
      return judge(
        rubric,
        parts,
        faults,
        findNotStartedParts(
          Object.values(readPristineStubs(this.root, chapter)),
          work.files.map(({ code }) => code),
        ),
      );
    });
  }

  /** The parts of one file first, which `onFirst` gets as soon as they are there, then the others. */
  async gradeFileFirst(
    options: GradeOptions,
    file: string | undefined,
    onFirst: (verdict: ChapterVerdict) => void,
  ): Promise<ChapterVerdict> {
    const rubric = await loadRubric(this.root, options.chapter);
    const names = options.parts ?? rubric.parts.map(({ part }) => part);
    const first = names.filter(
      (name) => file !== undefined && listPartFiles(findPart(rubric, name)).includes(file),
    );
    const others = names.filter((name) => !first.includes(name));
    if (first.length === 0 || others.length === 0) return await this.grade(options);
    const quick = await this.grade({ ...options, parts: first });
    onFirst(quick);
    return mergeVerdicts(rubric, [quick, await this.grade({ ...options, parts: others })]);
  }

  /** Does a task, and hands on what came of it. */
  async do<T>(task: WorkerTask, use: (result: TaskResult) => T | Promise<T>): Promise<T> {
    const { chapter, layers, name, tests } = task;
    const part = new PartRun({ part: name, title: "", points: 1, file: "", tests, hints: ["", "", ""] });
    const work = compile(chapter, layers);
    this.#tasks ??= await WorkerPool.open(this.root);
    const host = this.#tasks;
    return await this.#inFolder(async (folder) => {
      const settings = { seed: defaultSeed, runs: defaultRuns, ...task.settings(folder) };
      const { limits = getDefaultLimits(defaultRuns, host.isSandboxed) } = task;
      const { told } = await this.#run(host, { work, parts: [part], folder, settings, limits });
      const { outcomes, missing } = part.findings();
      return await use({ folder, told, outcomes, missing: missing?.message });
    });
  }

  async #run(host: Pool, options: Omit<ChapterRunOptions, "host">): Promise<ChapterRun> {
    const run = new ChapterRun({ host, ...options });
    this.#current = run;
    await run.run();
    return run;
  }

  async #inFolder<T>(use: (folder: string) => Promise<T>): Promise<T> {
    const runs = statePath(this.root, "runs");
    let folder: string;
    try {
      mkdirSync(runs, { recursive: true });
      // By the number of this process, so that leftovers are known; and a process may have several graders.
      folder = mkdtempSync(join(runs, `${process.pid}-`));
    } catch (error) {
      throw new UsageError(
        `${displayPath(runs)} cannot be written to: ${(error as NodeJS.ErrnoException).code}.`,
      );
    }
    return await use(folder).finally(() => removeFolder(folder));
  }
}

/** Type errors in a file that is refused are mostly what follows from that. */
function refusedFile({ file, error: refusal }: CompiledFile): string[] {
  return refusal === undefined ? [] : [file];
}

function judge(
  rubric: Rubric,
  parts: readonly PartRun[],
  types: readonly TypeDiagnostic[],
  untouched: ReadonlySet<string>,
): ChapterVerdict {
  const verdicts = parts.map((part) => {
    const own = types.filter((fault) => listPartFiles(part.rubric).includes(fault.file));
    const sentences = own.map((fault) => fault.message);
    return scorePart(part.rubric, part.findings(sentences, untouched.has(part.rubric.part)));
  });
  const files = new Set(rubric.parts.flatMap(listPartFiles));
  const others = types.filter((fault) => !files.has(fault.file)).map((fault) => fault.message);
  return scoreChapter(rubric, verdicts, others);
}
