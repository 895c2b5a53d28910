import { existsSync, mkdirSync, mkdtempSync } from "node:fs";
import { basename, join } from "node:path";
import { isAccessDenied } from "#support/file-problem.ts";
import { displayPath } from "#support/files.ts";
import { isFullDisk } from "#support/full-disk.ts";
import { tryRemovePath } from "#support/move-file.ts";
import { onTerminationSignal } from "#support/on-signal.ts";
import { UsageError } from "#support/usage-error.ts";
import { bundleTask, findSuiteLine } from "../build/worker-scripts.ts";
import { type CompiledSubmission, compile } from "../compiler/compile-folder.ts";
import type { Overlay } from "../compiler/overlay.ts";
import { loadRubricWithTodos } from "../compiler/stub-todos.ts";
import { type TypeDiagnostic, typeCheck } from "../compiler/type-check.ts";
import { findPart, getSuiteMode, readPristineStubs } from "../course/chapters.ts";
import { chaptersRoot, exercisePath, solutionPath, statePath } from "../course/paths.ts";
import { listPartFiles, type PartRubric, type Rubric } from "../course/rubric.ts";
import { defaultRuns, defaultSeed } from "../testkit/context/settings.ts";
import { attributeErrors, attributeExceptions } from "./attribute-errors.ts";
import { ChapterRun, type ChapterRunOptions } from "./chapter-run.ts";
import { assertHandoutIsUnedited } from "./edited-course.ts";
import { getDefaultLimits, type ResourceLimits } from "./limits.ts";
import { removeStaleRunFolders } from "./pool.ts";
import { hashEnvironment, type ResultCache } from "./result-cache.ts";
import { compileConfined } from "./sandbox/compile-confined.ts";
import {
  type ChapterVerdict,
  type PartVerdict,
  type ResultsListener,
  scoreChapter,
  scorePart,
} from "./score.ts";
import type { SeedKey } from "./seed-key.ts";
import { type SavedSuite, type SuiteMemory, SuiteRun } from "./suite-run.ts";
import type { TaskReference, TaskResult } from "./task.ts";
import type { WorkerJournal } from "./worker/journal.ts";
import { readTaskOutput } from "./worker/task-output.ts";
import { WorkerPool } from "./worker-pool.ts";

/** The options of `Grader.open`. */
export interface GraderOptions {
  /** The root of the course, which holds the exercises, solutions and suites. Defaults to `chaptersRoot`. */
  readonly root?: string;
  /** The pool that runs the suites. Defaults to one without a sandbox. */
  readonly pool?: WorkerPool;
  /** A folder with a copy of the course's exercises/. Its files are compiled under the paths of the originals. */
  readonly copyFolder?: string;
  /** Whether a termination signal kills the workers and ends the process, until the grader is closed. */
  readonly handlesSignals?: boolean;
  /** Receives a sentence about each death of a process that didn't affect a verdict, because its work was repeated. */
  readonly onIncident?: (message: string) => void;
}

/** The options that let an interactive command avoid needless work. */
export interface WorkOptions {
  /** Supplies the results of identical earlier runs, and keeps the new ones. Without it, everything runs. */
  readonly cache?: ResultCache | undefined;
  /** Cancels the work. The call then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of `Grader.grade`. */
export interface GradeOptions extends WorkOptions {
  /** The slug of the chapter, such as "05-partitioning". */
  readonly chapter: string;
  /** The folders that make up the submission. Defaults to the chapter's exercise folder. */
  readonly overlay?: Overlay;
  /** The parts to grade, such as "05.2". Defaults to all of them. */
  readonly parts?: readonly string[];
  /** The base seed. */
  readonly seed?: number;
  /** The key from which all seeds are derived in class grading. It replaces `seed`, and works in any pool. */
  readonly seedKey?: SeedKey | undefined;
  /** The number of seeds that each fuzz run tries. */
  readonly runs?: number;
  /** Whether to skip the rest of a part once one of its tests has failed. */
  readonly stopAtFirstFailure?: boolean;
  /** The title of the only test to run in each part. The others stay pending. */
  readonly onlyTest?: string;
  /** The titles of the last tests of a part's steps. The tests after a step that fails stay pending. */
  readonly stepEnds?: readonly string[] | undefined;
  /** The titles of tests to report as passed without running them. */
  readonly assumedPasses?: readonly string[] | undefined;
  /** Lets the gradings of one `compiled` with the same seeds share the outcomes of independent tests. Sandboxes ignore it. */
  readonly memory?: Map<string, SuiteMemory> | undefined;
  /** Whether to type-check the submission while the tests run. */
  readonly types?: boolean;
  /** A call of `Grader.typeCheck` for the same overlay that has begun already, and is used instead. */
  readonly typeChecking?: Promise<TypeDiagnostic[]> | undefined;
  readonly limits?: ResourceLimits;
  /** The result of `Grader.compile` for the same overlay, which saves compiling it again. */
  readonly compiled?: CompiledSubmission;
  /** Awaited before any test runs, and so not at all if every result is reused. */
  readonly onStart?: () => unknown;
  /** Receives the results of each running part several times a second. */
  readonly onResults?: ResultsListener | undefined;
  /** Receives the exports that a part's tests used. It isn't called if they are unknown, as when a worker died. */
  readonly onUsedExports?: (part: string, names: readonly string[]) => void;
}

/** The options of `Grader.runTask`. */
export interface RunTaskOptions<Input> extends WorkOptions {
  /** The slug of the chapter, such as "05-partitioning". */
  readonly chapter: string;
  /** The folders that make up the submission. */
  readonly overlay: Overlay;
  /** The slugs of the layers to replace with their substitutes. */
  readonly replacedLayers?: readonly string[] | undefined;
  /** The task is called once for each input, in order. */
  readonly inputs: readonly Input[];
  /** Each call gets the time limit of a test, and all calls together that of a part. */
  readonly limits?: ResourceLimits;
  /** Whether each effect records the line that requested it. */
  readonly tracksLines?: boolean;
  /** The name under which `cache` keeps the results. Defaults to that of the task. */
  readonly cacheName?: string;
}

/** Grades submissions one at a time, reusing its worker processes between calls. */
export class Grader {
  readonly root: string;
  readonly #pool: WorkerPool;
  #currentRun: ChapterRun | undefined;
  readonly #onIncident: (message: string) => void;
  readonly #copyFolder: string | undefined;
  readonly #signals: DisposableStack | undefined;

  private constructor(root: string, pool: WorkerPool, options: GraderOptions) {
    this.#copyFolder = options.copyFolder;
    this.#onIncident = options.onIncident ?? (() => {});
    this.#signals = options.handlesSignals ? onTerminationSignal(() => this.killWorkers()) : undefined;
    this.root = root;
    this.#pool = pool;
  }

  /** Creates a grader. The caller must `close` it. */
  static async open({ root = chaptersRoot, pool, ...options }: GraderOptions = {}): Promise<Grader> {
    removeStaleRunFolders(statePath(root, "runs"));
    return new Grader(root, pool ?? (await WorkerPool.open(root)), options);
  }

  /** Whether submissions run in sandboxes. */
  get isSandboxed(): boolean {
    return this.#pool.isSandboxed;
  }

  /** Shuts down the workers. */
  async close(): Promise<void> {
    this.#signals?.dispose();
    await this.#pool.close();
  }

  [Symbol.asyncDispose] = () => this.close();

  /** Kills the busy workers synchronously, so that it can be called from a signal handler. */
  killWorkers(): void {
    this.#currentRun?.killWorkers();
  }

  /** Compiles a submission, in a sandbox if it is untrusted. `replacedLayers` get their substitutes. */
  async compile(
    chapter: string,
    overlay: Overlay,
    replacedLayers?: readonly string[],
  ): Promise<CompiledSubmission> {
    return this.#pool.isSandboxed
      ? await compileConfined(chapter, overlay, { onIncident: this.#onIncident, replacedLayers })
      : compile(chapter, overlay, undefined, replacedLayers, (path) => this.#toOriginalPath(path));
  }

  #toOriginalPath(path: string): string {
    const copy = this.#copyFolder && `${displayPath(this.#copyFolder)}/`;
    return copy && path.startsWith(copy) ? displayPath(join(this.root, path.slice(copy.length))) : path;
  }

  /**
   * Compiles a submission, runs the chapter's suites on it, and scores the results against the rubric.
   *
   * @throws UsageError if the machine keeps killing the processes, so that there is no verdict, or if a student has
   * edited lib/ or a protocol.
   */
  async grade(options: GradeOptions): Promise<ChapterVerdict> {
    assertHandoutIsUnedited(this.root, options.chapter);
    const verdict = await this.#gradeAndRetry(options);
    // These options are for callers that only ask whether something fails.
    if (options.stopAtFirstFailure || options.onlyTest !== undefined) return verdict;
    const parts: PartVerdict[] = [];
    for (const part of verdict.parts) parts.push(await this.#attributeExceptions(part, options));
    return { ...verdict, parts };
  }

  #attributeExceptions(part: PartVerdict, options: GradeOptions): Promise<PartVerdict> {
    const { chapter, seed = defaultSeed, runs = defaultRuns, seedKey, cache, signal } = options;
    const solution = solutionPath(this.root, chapter);
    const request = { chapter, overlay: [solution], seed, runs, seedKey, cache, signal };
    const runOnSolution = async (onlyTest: string) =>
      existsSync(solution) ? this.tryPart(part.rubric.part, { ...request, onlyTest }) : undefined;
    const findLine = async (frames: number[][]) =>
      getSuiteMode(this.root, chapter) === "open" ? findSuiteLine(this.root, chapter, frames) : undefined;
    return attributeExceptions(part, runOnSolution, findLine);
  }

  async #gradeAndRetry(options: GradeOptions): Promise<ChapterVerdict> {
    const verdict = await this.#gradeOnce(options);
    if (!this.#pool.isSandboxed) return verdict;
    const { overlay: _overlay, compiled: _compiled, onUsedExports: _onUsedExports, ...withStubs } = options;
    return await attributeErrors(verdict, (parts, subject) =>
      this.#gradeOnce({ ...(subject === "stubs" ? withStubs : options), parts }),
    );
  }

  /** Grades one part as an experiment of a diagnosis. */
  async tryPart(part: string, options: GradeOptions): Promise<PartVerdict> {
    const verdict = await this.#gradeOnce({ ...options, parts: [part] });
    return verdict.parts[0] as PartVerdict;
  }

  async #gradeOnce(options: GradeOptions): Promise<ChapterVerdict> {
    const pool = this.#pool;
    const { chapter, overlay = [exercisePath(this.root, chapter)] } = options;
    const { seed = defaultSeed, runs = defaultRuns, stopAtFirstFailure = false } = options;
    const { limits = getDefaultLimits(runs, pool.isSandboxed) } = options;
    const rubric = await loadRubricWithTodos(this.root, chapter);
    const parts = options.parts?.map((name) => findPart(rubric, name)) ?? rubric.parts;
    const memory = pool.isSandboxed ? undefined : options.memory;
    const suites = parts.map(
      ({ part }) =>
        new SuiteRun(part, memory?.getOrInsert(part, { knownOutcomes: new Map(), usedExports: new Set() })),
    );
    const submission = options.compiled ?? (await this.compile(chapter, overlay));
    return await this.#withRunFolder(async (folder) => {
      const checking =
        options.typeChecking ?? (options.types ? typeCheck(this.root, overlay, folder) : Promise.resolve([]));
      const typeChecking = checking.then((diagnostics) =>
        groupTypeErrors(rubric, parts, submission, diagnostics),
      );
      // It is awaited only after the tests, and a rejection until then would end the process.
      typeChecking.catch(() => {});
      const settings = {
        seed,
        seedKey: options.seedKey,
        runs,
        stopAtFirstFailure,
        onlyTest: options.onlyTest,
        stepEnds: options.stepEnds,
        assumedPasses: options.assumedPasses,
      };
      const { signal, onResults } = options;
      const onJournal = onResults && createJournalListener(parts, suites, submission, onResults);
      await this.#runUncached(
        { pool, submission, suites, folder, settings, limits, signal, onJournal },
        options,
      );
      for (const suite of suites) {
        if (suite.machineFailure) throw new UsageError(suite.machineFailure);
        for (const message of suite.listIncidents()) this.#onIncident(message);
      }
      for (const { name, usedExports } of suites) if (usedExports) options.onUsedExports?.(name, usedExports);
      const { byPart, others } = await typeChecking;
      const { todos, layers } = submission;
      const verdicts = parts.map((part, i) =>
        scorePart(part, {
          ...(suites[i] as SuiteRun).getResults(),
          typeErrors: byPart[i] ?? [],
          todos,
          layers,
          invalidTextFiles: submission.files.filter((file) => file.hasInvalidText).map(({ file }) => file),
        }),
      );
      return scoreChapter(rubric, verdicts, others);
    });
  }

  /** Restores the suites that the cache has, runs the others, and saves their results. */
  async #runUncached(run: ChapterRunOptions, { cache, onStart }: GradeOptions): Promise<void> {
    const { pool, submission, suites } = run;
    const { seed, seedKey, runs, onlyTest, stopAtFirstFailure, stepEnds } = run.settings;
    // A seed key means that a class's marks are at stake.
    if (!cache || seedKey !== undefined || run.settings.assumedPasses) {
      await onStart?.();
      return await this.#run(run);
    }
    const hashCourse = () => hashEnvironment(this.root, submission.slug, pool.programs);
    const environment = await hashCourse();
    const whole = { submission, environment, settings: { seed, runs } };
    const subset = { ...whole, settings: { seed, runs, onlyTest, stopAtFirstFailure, stepEnds } };
    const inputs = onlyTest !== undefined || stopAtFirstFailure || stepEnds ? subset : whole;
    for (const suite of suites) {
      const saved =
        cache.find<SavedSuite>(suite.name, whole) ??
        (inputs === subset && cache.find<SavedSuite>(suite.name, subset));
      if (saved) suite.restore(saved);
    }
    if (!suites.some(({ isUnfinished }) => isUnfinished)) return;
    await onStart?.();
    await this.#run(run);
    // An author may have edited a suite in the meantime.
    if (environment !== (await hashCourse())) return;
    for (const suite of suites) {
      const saved = suite.save();
      const isComplete = saved?.outcomes.every(([, { status }]) => status !== "pending");
      if (saved) cache.save(suite.name, isComplete ? whole : inputs, saved, suite.usedExports);
    }
  }

  /**
   * Runs a task in a worker that has loaded the submission, and returns one result per input.
   *
   * Each call is supervised like a test. If one hangs or crashes the worker, its result says so, and a new worker
   * continues with the remaining inputs.
   */
  async runTask<Input, Output>(
    task: TaskReference<Input, Output>,
    {
      chapter,
      overlay,
      replacedLayers,
      inputs,
      limits,
      tracksLines,
      cache,
      cacheName,
      signal,
    }: RunTaskOptions<NoInfer<Input>>,
  ): Promise<TaskResult<Output>[]> {
    const suite = new SuiteRun(basename(task.file, ".ts"));
    const lineTracking = tracksLines ? { stubs: readPristineStubs(this.root, chapter) } : undefined;
    const pool = this.#pool;
    const submission = pool.isSandboxed
      ? await compileConfined(chapter, overlay, { lineTracking, replacedLayers })
      : compile(chapter, overlay, lineTracking, replacedLayers);
    const bundle = await bundleTask(task.file);
    const environment = cache ? await hashEnvironment(this.root, chapter, [pool.programs, bundle]) : "";
    const name = cacheName ?? suite.name;
    const key = { submission, environment, settings: inputs };
    const saved = cache?.find<TaskResult<Output>[]>(name, key);
    if (saved) return saved;
    const results = await this.#withRunFolder(async (folder) => {
      await this.#run({
        pool,
        submission,
        suites: [suite],
        signal,
        task: { bundle, inputs, outputFolder: folder },
        folder,
        settings: { seed: defaultSeed, runs: defaultRuns },
        limits: limits ?? getDefaultLimits(defaultRuns, pool.isSandboxed),
      });
      const { outcomes, missing } = suite.getResults();
      const notRun = { status: "failed", message: missing?.message ?? "Not run." } as const;
      return inputs.map((_, index) => {
        const outcome = outcomes.get(String(index)) ?? notRun;
        const output = readTaskOutput(folder, index) as Output | undefined;
        return { output, failure: outcome.status === "passed" ? undefined : outcome };
      });
    });
    if (results.every(({ failure }) => !failure)) cache?.save(name, key, results);
    return results;
  }

  /** Type-checks a submission without running it. */
  async typeCheck(overlay: Overlay): Promise<TypeDiagnostic[]> {
    return await this.#withRunFolder((folder) => typeCheck(this.root, overlay, folder));
  }

  async #run(options: ChapterRunOptions): Promise<void> {
    this.#currentRun = new ChapterRun(options);
    await this.#currentRun.run();
  }

  async #withRunFolder<T>(use: (folder: string) => Promise<T>): Promise<T> {
    const parent = statePath(this.root, "runs");
    let folder: string;
    try {
      mkdirSync(parent, { recursive: true });
      // The pid in the name lets a later grader recognize the folder as stale if this process is killed.
      folder = mkdtempSync(join(parent, `${process.pid}-`));
    } catch (error) {
      if (isFullDisk(error) || isAccessDenied(error)) throw error;
      throw new UsageError(
        `${displayPath(parent)} can't be written to (${(error as NodeJS.ErrnoException).code}). ` +
          "If a file or a broken link is in the way of that folder, move it.",
      );
    }
    return await use(folder).finally(() => tryRemovePath(folder));
  }
}

function createJournalListener(
  parts: readonly PartRubric[],
  suites: readonly SuiteRun[],
  { todos, layers }: CompiledSubmission,
  onResults: ResultsListener,
): (journal: WorkerJournal) => void {
  return (journal) => {
    const part = parts.find(({ part }) => part === journal.suite);
    const results = suites.find(({ name }) => name === journal.suite)?.getResults(journal);
    if (part && results) onResults(part, { ...results, typeErrors: [], todos, layers }, journal.running);
  };
}

/** Returns the type errors of each graded part, and those in files that belong to no part. */
export function groupTypeErrors(
  rubric: Rubric,
  parts: readonly PartRubric[],
  { files }: CompiledSubmission,
  diagnostics: readonly TypeDiagnostic[],
): { byPart: string[][]; others: string[] } {
  // In a file that the compiler rejected, type errors are mostly consequences of the same mistake.
  const rejected = files.filter(({ error }) => error !== undefined).map(({ file }) => file);
  const listErrors = (includes: (file: string) => boolean) =>
    diagnostics
      .filter(({ file }) => includes(file) && !rejected.includes(file))
      .map(({ message }) => message);
  const partFiles = new Set(rubric.parts.flatMap(listPartFiles));
  return {
    byPart: parts.map((part) => listErrors((file) => listPartFiles(part).includes(file))),
    others: listErrors((file) => !partFiles.has(file)),
  };
}
