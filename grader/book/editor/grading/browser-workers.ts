import { replaceLayers } from "#engine/compiler/add-layers.ts";
import type { SubmissionSource } from "#engine/compiler/submission.ts";
import type { Rubric } from "#engine/course/rubric.ts";
import type { Diagnosis, DiagnosisRequest } from "#engine/replay/diagnosis/request.ts";
import { runAttempts, SuiteAttempts } from "#engine/runner/attempts.ts";
import { getStallLimitMs } from "#engine/runner/limits.ts";
import {
  type ChapterVerdict,
  type PartResults,
  type PartVerdict,
  type ResultsListener,
  scoreChapter,
  scorePart,
} from "#engine/runner/score.ts";
import { type TestOutcome, WorkerJournal } from "#engine/runner/worker/journal.ts";
import { type GradingWorkers, isAsGraded, type PartTrial } from "#engine/session/workers.ts";
import { defaultRuns, defaultSeed, type RunSettings } from "#engine/testkit/context/settings.ts";
import { fetchRubric, recallLayerPart, rememberLayerPart } from "./chapters.ts";
import type { BookSubmission } from "./request.ts";
import { limits, WorkerClient, WorkerFailure } from "./worker-client.ts";

/** The code that workers will probably get an edited version of. */
export type ExpectedCode = Pick<BookSubmission, "source" | "lineTracking">;

/** A grading needs one worker for the test that failed last time, one for all the tests, and one for rerunning a failure. */
const workerKinds = ["recheck", "tests", "reruns"] as const;

/** Workers started in advance, so that grading doesn't have to wait for them to load. */
const spareWorkers = new Map<(typeof workerKinds)[number], WorkerClient>();

/** Starts the spare workers that are missing. Without `code`, it starts only the one for the tests. */
export function warmUp(code?: ExpectedCode): void {
  for (const kind of workerKinds.filter((kind) => code || kind === "tests")) {
    if (spareWorkers.get(kind)?.hasFailed !== false) spareWorkers.set(kind, new WorkerClient());
    const lineTracking = kind === "reruns" ? code?.lineTracking : undefined;
    if (code) spareWorkers.get(kind)?.send({ type: "precompile", source: { ...code.source, lineTracking } });
  }
}

/** Returns the spare worker of a kind if it is ready, or else a new one. */
export function takeWorker(kind: (typeof workerKinds)[number]): WorkerClient {
  const spare = spareWorkers.get(kind);
  spareWorkers.delete(kind);
  return spare?.hasFailed === false ? spare : new WorkerClient();
}

/** Stops the spare workers, so that the next grading starts new ones. */
export function discardSpareWorkers(): void {
  for (const worker of spareWorkers.values()) worker.terminate();
  spareWorkers.clear();
}

/** What a worker loads. It is reused only for a job with the same `key`. */
interface WorkerJob {
  readonly key: unknown;
  readonly source: SubmissionSource;
  readonly settings: RunSettings;
  /** Whether its code and seeds are those of the grading itself, so that it can share the outcomes of independent tests. */
  readonly isAsGraded?: boolean;
}

/** A worker that is waiting for a job with this key. */
interface IdleWorker {
  readonly key: unknown;
  readonly worker: WorkerClient;
}

type RerunOptions = Pick<DiagnosisRequest, "replacedLayers" | "omitsLines">;

const defaultSettings = { seed: defaultSeed, runs: defaultRuns };
const shortTestMs = Math.min(...limits.testMs);

/** Serves a session from Web Workers. Its methods reject with a `WorkerFailure` if one fails, or after `terminate`. */
export class BrowserWorkers implements GradingWorkers {
  readonly #submission: BookSubmission;
  readonly #onRunning: ((tests: string[]) => void) | undefined;
  readonly #workers = new Set<WorkerClient>();
  #idle: IdleWorker | undefined;
  /** The worker for the first rerun, if it has been loaded in advance. */
  #prepared: IdleWorker | undefined;
  readonly #knownOutcomes = new Map<string, Map<string, TestOutcome>>();
  #hasRerun = false;
  isTerminated = false;

  /** `onRunning` receives the titles of the tests that are running, whenever they change. */
  constructor(submission: BookSubmission, onRunning?: (tests: string[]) => void) {
    this.#submission = submission;
    this.#onRunning = onRunning;
  }

  terminate(): void {
    this.isTerminated = true;
    this.#onRunning?.([]);
    for (const worker of this.#workers) worker.abort("It was stopped.");
  }

  grade(
    parts: readonly string[],
    onResults?: ResultsListener,
    stepEnds?: readonly string[],
  ): Promise<ChapterVerdict> {
    const { rubric, source } = this.#submission;
    const job = { key: undefined, source, settings: { ...defaultSettings, stepEnds }, isAsGraded: true };
    if (stepEnds && parts[0]) this.#prepareRerun(parts[0]);
    let shouldWarmUp = this.#hasRerun;
    return this.#runParts(rubric, parts, job, (...results) => {
      // The reader has an explanation, and may well grade again before these tests end.
      if (shouldWarmUp) warmUp(this.#submission);
      shouldWarmUp = false;
      onResults?.(...results);
    });
  }

  async runTrial(trial: PartTrial) {
    const { part, layer, replacedLayers, round = 0, onStart, ...selection } = trial;
    const { rubric, source } = layer ? await this.#fetchLayer(layer) : this.#submission;
    if (!rubric || !source) return undefined;
    await onStart?.();
    if (isAsGraded(trial)) this.#prepareRerun(part);
    const {
      parts: [verdict],
    } = await this.#runParts(rubric, [part], {
      // Single tests and steps decide no points, so they may share a worker.
      key:
        (selection.onlyTest ?? selection.assumedPasses) && `trial ${source.slug} ${replacedLayers} ${round}`,
      source: replaceLayers(source, replacedLayers),
      settings: { ...defaultSettings, ...selection, seed: defaultSeed + round },
      isAsGraded: isAsGraded(trial),
    });
    // Any earlier, the next worker's downloads would delay those of this one's suite.
    warmUp();
    if (layer && verdict) rememberLayerPart(source, verdict);
    return verdict;
  }

  recallStatus(layer: string, part: string): PartVerdict["status"] | undefined {
    const source = this.#submission.layerSources.get(layer);
    return source && recallLayerPart(source, part);
  }

  diagnose(request: DiagnosisRequest): Promise<Diagnosis | undefined> {
    return this.rerunFailure(request, (worker) =>
      worker.diagnose(request, ({ primary, report }) => {
        const test = request.tests.find(({ index }) => index === primary);
        // Without a ranking, the rest is quick, and the example can appear together with its run and its hints.
        if (request.postponesRanking) return;
        // If a cause is found, the model checker's path gives way to the simulated run that shows it.
        if (test && report && !report.viewerData?.simulatedRun && !this.isTerminated)
          this.#submission.onExample?.(test.id, report);
      }),
    );
  }

  /** Lends `use` a worker for rerunning failures. It tracks lines, which would slow down the tests themselves. */
  rerunFailure<Result>(
    options: RerunOptions,
    use: (worker: WorkerClient) => Promise<Result>,
  ): Promise<Result> {
    const job = this.#createRerunJob(options);
    if (this.#prepared?.key === job.key) {
      this.#idle?.worker.terminate();
      this.#idle = this.#prepared;
    } else this.#prepared?.worker.terminate();
    this.#prepared = undefined;
    this.#hasRerun = true;
    return this.#withWorker(job, use);
  }

  /** If a test fails, its explanation is next, so another core loads the code and the tests for that meanwhile. */
  #prepareRerun(part: string): void {
    if (this.#prepared || this.#hasRerun || this.isTerminated) return;
    if (!spareWorkers.has("reruns") || navigator.hardwareConcurrency < 2) return;
    const job = this.#createRerunJob({});
    this.#prepared = { key: job.key, worker: this.#load(takeWorker("reruns"), job) };
    this.#prepared.worker.send({ type: "prepare-diagnosis", part });
  }

  #createRerunJob({ replacedLayers = [], omitsLines = false }: RerunOptions): WorkerJob {
    const lineTracking = omitsLines ? undefined : this.#submission.lineTracking;
    const source = { ...replaceLayers(this.#submission.source, replacedLayers), lineTracking };
    return { key: `rerun ${replacedLayers} ${omitsLines}`, source, settings: defaultSettings };
  }

  async #fetchLayer(layer: string) {
    const rubric = await fetchRubric(layer).catch(() => {
      throw new WorkerFailure(`The tests of chapter ${layer.slice(0, 2)} couldn't be downloaded.`);
    });
    return { rubric, source: this.#submission.layerSources.get(layer) };
  }

  /** Starts the parts in the given order, on up to two workers. Without a key, the job gets workers of its own. */
  async #runParts(
    rubric: Rubric,
    names: readonly string[],
    job: WorkerJob,
    onResults?: ResultsListener,
  ): Promise<ChapterVerdict> {
    const known = job.isAsGraded ? this.#knownOutcomes : undefined;
    const suites = names.map((name) => new SuiteAttempts(name, known?.get(name)));
    for (const { name, knownOutcomes } of suites) known?.set(name, knownOutcomes);
    let compiled: WorkerClient["compiled"] = { todos: [] };
    const getResults = (suite: SuiteAttempts, journal?: WorkerJournal): PartResults => ({
      ...suite.getResults(journal),
      ...compiled,
      typeErrors: [],
    });
    const testLimitsMs = job.settings.onlyTest === undefined ? limits.testMs : [shortTestMs];
    await runAttempts(suites, testLimitsMs, job.settings, async (due, testMs, settings) => {
      const attempt = { ...job, key: job.key ?? Symbol(), settings };
      const queue = [...due];
      const runSuite = (suite: SuiteAttempts) =>
        this.#runSuite(suite, attempt, testMs, (worker, journal) => {
          compiled = worker.compiled;
          const part = rubric.parts.find(({ part }) => part === suite.name);
          if (part) onResults?.(part, getResults(suite, journal), journal.running);
        });
      const drainQueue = async () => {
        for (let suite = queue.shift(); suite; suite = queue.shift()) await runSuite(suite);
      };
      await Promise.all(Array.from({ length: Math.min(2, navigator.hardwareConcurrency || 1) }, drainQueue));
    });
    const verdicts = rubric.parts.flatMap((part) =>
      suites.filter(({ name }) => name === part.part).map((suite) => scorePart(part, getResults(suite))),
    );
    return scoreChapter(rubric, verdicts, []);
  }

  /** Makes one attempt at a suite's remaining tests. */
  async #runSuite(
    suite: SuiteAttempts,
    job: WorkerJob,
    testMs: number,
    onChange: (worker: WorkerClient, journal: WorkerJournal) => void,
  ): Promise<void> {
    const journal = new WorkerJournal(suite.name);
    const selection = {
      ...job.settings,
      finishedTests: { [suite.name]: suite.finishedTests },
      knownOutcomes: { [suite.name]: [...suite.knownOutcomes] },
    };
    await this.#withWorker(job, (worker) =>
      worker.runSuite(journal, selection, testMs, () => {
        this.#onRunning?.([...this.#workers].flatMap(({ runningTest }) => runningTest ?? []));
        onChange(worker, journal);
      }),
    );
    if (journal.done) return suite.addJournal(journal);
    // Running out of memory ends the process that all the workers share, which looks like a hang from here.
    for (const worker of [...spareWorkers.values(), this.#idle?.worker, this.#prepared?.worker])
      worker?.abort("Another worker hung.");
    const kill = { reason: "unresponsive", testMs: getStallLimitMs(journal, limits, testMs) } as const;
    const test = job.settings.onlyTest === undefined ? journal.running : undefined;
    const { outcome, last } = test === undefined ? {} : await this.#locateHang(job, suite.name, test);
    if (test !== undefined && outcome) journal.outcomes.set(test, outcome);
    suite.addJournal(journal);
    if (outcome?.status === "passed") await this.#runSuite(suite, job, testMs, onChange);
    else suite.recordDeath(journal, { kill, where: { last }, limits });
  }

  /**
   * Reruns a test that timed out, to find where it hangs (see runtime/last-location.ts). A page can't measure CPU time, so
   * if the test finishes this time, the machine was merely busy, and its outcome counts.
   */
  async #locateHang(job: WorkerJob, part: string, onlyTest: string) {
    const rerun = async (name: string) => {
      const worker = this.#load(new WorkerClient(name), job);
      const journal = new WorkerJournal(part);
      await worker.runSuite(journal, { onlyTest }, shortTestMs);
      worker.terminate();
      return { outcome: journal.outcomes.get(onlyTest), ...worker.traced };
    };
    const sampled = await rerun("trace");
    const exact = sampled.outcome ? sampled : await rerun(`trace:${sampled.count}`);
    return { outcome: exact.outcome, last: exact.location ?? sampled.location };
  }

  async #withWorker<Result>(job: WorkerJob, use: (worker: WorkerClient) => Promise<Result>): Promise<Result> {
    const worker = this.#acquire(job);
    const result = await use(worker);
    this.#idle?.worker.terminate();
    this.#idle = { key: job.key, worker };
    return result;
  }

  #acquire(job: WorkerJob): WorkerClient {
    if (this.isTerminated) throw new WorkerFailure("It was stopped.");
    const idle = this.#idle;
    if (idle && idle.key === job.key && !idle.worker.hasFailed) {
      this.#idle = undefined;
      return idle.worker;
    }
    const isRecheck = job.settings.onlyTest !== undefined && spareWorkers.has("recheck");
    const kind = job.source.lineTracking ? "reruns" : isRecheck ? "recheck" : "tests";
    return this.#load(takeWorker(kind), job);
  }

  #load(worker: WorkerClient, { source, settings }: WorkerJob): WorkerClient {
    this.#workers.add(worker);
    worker.send({ type: "load", source, settings });
    return worker;
  }
}
