import { replaceLayers } from "#engine/compiler/add-layers.ts";
import type { SubmissionSource } from "#engine/compiler/submission.ts";
import type { PartRubric } from "#engine/course/rubric.ts";
import { isLayerBlamed, listReplacedLayers } from "#engine/runner/layer-findings.ts";
import { recheckBlockingTest } from "#engine/runner/recheck.ts";
import {
  type ChapterVerdict,
  type PartResults,
  type PartVerdict,
  scoreChapter,
  scoreCurrentStep,
  scorePart,
} from "#engine/runner/score.ts";
import { type LayerExperiments, substituteFailingLayers } from "#engine/runner/substitute-layers.ts";
import type { TestOutcome } from "#engine/runner/worker/journal.ts";
import { defaultRuns } from "#engine/testkit/context/settings.ts";
import { recordRunningTests } from "./crash-marker.ts";
import { explainVerdict, type GradingResult } from "./explain-verdict.ts";
import { createLayerExperiments } from "./layer-experiments.ts";
import type { GradingRequest } from "./request.ts";
import { formatTimeout, testTimeoutsMs, WorkerClient, WorkerFailure } from "./worker-client.ts";

/** Starts a worker that has loaded the given code, for use outside grading. The caller must terminate it. */
export function startReplayWorker(source: SubmissionSource): WorkerClient {
  const worker = new WorkerClient();
  worker.send({ type: "load", source, settings: { seed: 0, runs: defaultRuns, unloadableFiles: {} } });
  return worker;
}

/** A worker started in advance, so that grading doesn't have to wait for one to load. */
let spareWorker: WorkerClient | undefined;

/** Starts a spare worker if there isn't one. `source` is the code that it will probably get an edited version of. */
export function warmUp(source?: SubmissionSource): void {
  if (!spareWorker || spareWorker.hasFailed) spareWorker = new WorkerClient();
  if (source) spareWorker.send({ type: "precompile", source });
}

let currentSession: GradingSession | undefined;

/**
 * Grades a submission in Web Workers, canceling any grading in progress. Resolves to undefined if it is canceled in
 * turn, or if a worker fails before there is a verdict.
 */
export async function grade(request: GradingRequest): Promise<GradingResult | undefined> {
  currentSession?.terminate();
  const session = new GradingSession(request);
  currentSession = session;
  const result = await session.run().finally(() => session.terminate());
  warmUp(request.source);
  return result;
}

/**
 * Grades a single part without explaining its failures. Resolves to undefined if another grading is in progress, or starts.
 *
 * @throws WorkerFailure if a worker fails.
 */
export async function gradeInBackground(
  request: Pick<GradingRequest, "source" | "layerSources" | "rubric" | "parts">,
): Promise<PartVerdict | undefined> {
  if (currentSession?.isActive) return undefined;
  const session = new GradingSession({
    ...request,
    lineTracking: undefined,
    isBackground: true,
    onFailure() {},
  });
  currentSession = session;
  return await session.scoreOnlyPart().finally(() => session.terminate());
}

/** Cancels the grading in progress, if any. */
export function stopGrading(): void {
  currentSession?.terminate();
  warmUp();
}

interface PartState {
  readonly rubric: PartRubric;
  readonly outcomes: Map<string, TestOutcome>;
  /** The outcomes of the recheck. Early verdicts use each one until its test has run again. */
  rechecked?: ReadonlyMap<string, TestOutcome>;
  readonly output: string[];
  omittedLines: number;
  running: string | undefined;
  missing?: NonNullable<PartResults["missing"]>;
  verdict?: PartVerdict | undefined;
}

function createPartState(rubric: PartRubric): PartState {
  return { rubric, outcomes: new Map(), output: [], omittedLines: 0, running: undefined };
}

class GradingSession {
  readonly #request: GradingRequest;
  readonly #workers = new Set<WorkerClient>();
  readonly #parts: PartState[];
  readonly #unloadableFiles: { [file: string]: string } = {};
  #experiment: GradingSession | undefined;
  #compiled: Pick<PartResults, "todos" | "layers"> = { todos: [] };
  #isTerminated = false;
  #onTerminated = () => {};
  #result: GradingResult | undefined;

  constructor(request: GradingRequest) {
    this.#request = request;
    this.#parts = request.parts.map(createPartState);
  }

  get isActive(): boolean {
    return !this.#isTerminated;
  }

  /** Resolves to the final verdict on the session's one part, or to undefined as soon as the session is terminated. */
  scoreOnlyPart(): Promise<PartVerdict | undefined> {
    const part = this.#parts[0] as PartState;
    return new Promise((resolve, reject) => {
      this.#onTerminated = () => resolve(undefined);
      this.#drainQueue([part])
        .then(() => substituteFailingLayers(this.#score(part), this.#createExperiments()))
        .then(resolve, reject);
    });
  }

  terminate(): void {
    this.#isTerminated = true;
    this.#onTerminated();
    this.#experiment?.terminate();
    recordRunningTests([]);
    for (const worker of this.#workers) worker.terminate();
  }

  async run(): Promise<GradingResult | undefined> {
    const isCurrent = ({ rubric }: PartState) => Number(rubric === this.#request.current);
    const queue = this.#parts.toSorted((a, b) => isCurrent(b) - isCurrent(a));
    const workerCount = Math.min(2, navigator.hardwareConcurrency || 1, queue.length);
    const { rubric, onFailure } = this.#request;
    try {
      await this.#recheck();
      await Promise.all(Array.from({ length: workerCount }, () => this.#drainQueue(queue)));
      const experiments = this.#createExperiments();
      const parts: PartVerdict[] = [];
      for (const part of this.#parts)
        parts.push(await substituteFailingLayers(this.#score(part), experiments));
      if (this.#isTerminated) return undefined;
      const verdict = scoreChapter(rubric, parts, []);
      this.#publish({ verdict, reports: {}, printed: {} });
      await this.#explainFailures(verdict, experiments);
    } catch (error) {
      if (!(error instanceof WorkerFailure)) throw error;
      const outcome = this.#result
        ? "couldn't shrink the failing runs"
        : "didn't finish, so your points are unchanged";
      onFailure(`The grader ${outcome}. ${error.message}`);
    }
    return this.#isTerminated ? undefined : this.#result;
  }

  /** Runs what held up the last verdict. It gets a worker of its own, so that it can't affect this one. */
  async #recheck(): Promise<void> {
    const { blockingTest, onRecheck, onProgress } = this.#request;
    const part = this.#parts.find(({ rubric }) => rubric.part === blockingTest?.part);
    if (!blockingTest || !part) return;
    const worker = this.#startWorker("", undefined, blockingTest.replacedLayers);
    const trial = createPartState(part.rubric);
    const result = await recheckBlockingTest(part.rubric, blockingTest, async (title) => {
      await this.#runPart(worker, trial, Math.min(...testTimeoutsMs), title);
      // Any earlier, the next worker's downloads would delay those of this one's suite.
      warmUp();
      return trial.outcomes.get(title);
    });
    worker.terminate();
    part.rechecked = result.outcomes;
    this.#updateEarlyVerdict(part);
    // A failure that is on display needs no sentence about it.
    const isShown = part.verdict && result.outcomes.get(blockingTest.test)?.status !== "passed";
    onRecheck?.(isShown ? { ...result, text: undefined } : result);
    onProgress?.(this.#parts);
  }

  #updateEarlyVerdict(part: PartState): void {
    const outcomes = new Map([...(part.rechecked ?? []), ...part.outcomes]);
    part.verdict = scoreCurrentStep(part.rubric, { ...this.#getResults(part), outcomes }) ?? part.verdict;
  }

  #getResults(part: PartState): PartResults {
    return { ...part, typeErrors: [], todos: this.#compiled.todos, layers: this.#compiled.layers };
  }

  readonly #score = (part: PartState): PartVerdict => scorePart(part.rubric, this.#getResults(part));

  #startWorker(
    name = "",
    lineTracking?: SubmissionSource["lineTracking"],
    replacedLayers?: readonly string[],
  ): WorkerClient {
    const worker = name === "" && spareWorker?.hasFailed === false ? spareWorker : new WorkerClient(name);
    if (worker === spareWorker) spareWorker = undefined;
    this.#workers.add(worker);
    const { source, seed = 0, runs = defaultRuns } = this.#request;
    worker.send({
      type: "load",
      source: { ...(replacedLayers ? replaceLayers(source, replacedLayers) : source), lineTracking },
      settings: { seed, runs, unloadableFiles: { ...this.#unloadableFiles } },
    });
    return worker;
  }

  /** Grades parts from the queue one at a time, replacing the worker whenever it hangs. */
  async #drainQueue(queue: PartState[]): Promise<void> {
    let worker = this.#startWorker();
    for (let part = queue.shift(); part && !this.#isTerminated; part = queue.shift()) {
      for (let hangs = 0; !(await this.#runPart(worker, part, testTimeoutsMs[hangs] ?? 0)); ) {
        worker.terminate();
        // Running out of memory ends the process that all the workers share, which looks like a hang from here.
        spareWorker?.terminate();
        spareWorker = undefined;
        const test = part.running;
        if (test !== undefined) {
          await this.#locateHang(part, test, testTimeoutsMs[hangs] ?? 0);
          if (part.outcomes.get(test)?.status !== "passed") hangs++;
        }
        if (this.#isTerminated) return;
        worker = this.#startWorker();
        if (hangs < testTimeoutsMs.length) continue;
        part.missing = { message: "Not run, because earlier tests timed out.", isGraderError: false };
        break;
      }
      part.verdict = this.#score(part);
      this.#request.onProgress?.(this.#parts);
    }
    worker.stopTimer();
  }

  /** Runs the part's remaining tests. Resolves to false if the worker hangs. */
  #runPart(
    worker: WorkerClient,
    part: PartState,
    timeoutMs: number,
    onlyTest = this.#request.onlyTest,
  ): Promise<boolean> {
    return worker.waitFor((resolve) => {
      let loading: string | undefined;
      worker.onTimeout = () => {
        if (loading !== undefined)
          this.#unloadableFiles[loading] = formatTimeout(`Loading ${loading}`, timeoutMs);
        // No submission code is running, so the delay isn't its fault. The suite may still be downloading.
        else if (part.running === undefined) return;
        resolve(false);
      };
      worker.onEvent = (event) => {
        if (event.event === "compiled") this.#compiled = event;
        else if (event.event === "loading") loading = event.file;
        else if (event.event === "start") part.running = event.test;
        else if (event.event === "end") {
          part.outcomes.set(event.test, event.outcome);
          part.running = undefined;
          this.#updateEarlyVerdict(part);
        } else if (event.event === "output") part.output.push(event.line);
        else if (event.event === "more-output") part.omittedLines += event.count;
        if ((event.event === "start" || event.event === "end") && !this.#request.isBackground) {
          recordRunningTests([...new Set([part, ...this.#parts])].flatMap(({ running }) => running ?? []));
          this.#request.onProgress?.(this.#parts);
        }
        if (event.event === "done") resolve(true);
      };
      worker.timeoutMs = timeoutMs;
      const skipped = part.rubric.tests.filter((name) => name !== (onlyTest ?? name));
      worker.send({ type: "grade", part: part.rubric.part, finished: [...part.outcomes.keys(), ...skipped] });
    });
  }

  /**
   * Reruns a test that timed out, to find where it hangs (see runtime/last-location.ts). If the test finishes this
   * time, the machine was merely busy, and its outcome counts.
   */
  async #locateHang(part: PartState, test: string, timeoutMs: number): Promise<void> {
    const finished = part.rubric.tests.filter((name) => name !== test);
    let locations: readonly string[] = [];
    let last = { index: -1, count: 0 };
    for (const name of ["trace", "trace:"]) {
      const worker = this.#startWorker(name === "trace" ? name : name + last.count);
      const outcome = await worker.waitFor<TestOutcome | undefined>((resolve) => {
        let isRunning = false;
        worker.timeoutMs = Math.min(...testTimeoutsMs);
        worker.onTimeout = () => isRunning && resolve(undefined);
        worker.onEvent = (event) => {
          if (event.event === "location") last = event;
          else if (event.event === "loaded") locations = event.locations;
          else if (event.event === "start") isRunning = true;
          else if (event.event === "end") resolve(event.outcome);
        };
        worker.send({ type: "grade", part: part.rubric.part, finished });
      });
      worker.terminate();
      if (this.#isTerminated) return;
      if (outcome) {
        part.outcomes.set(test, outcome);
        part.running = undefined;
        return;
      }
    }
    const location = locations[last.index];
    const detail = location === undefined ? "" : ` The last line that ran was ${location}.`;
    part.outcomes.set(test, {
      status: "failed",
      kind: "Died",
      message: formatTimeout("The test", timeoutMs) + detail,
    });
    part.running = undefined;
  }

  #createExperiments(): LayerExperiments {
    return createLayerExperiments(this.#request, async (part, changes) => {
      if (this.#isTerminated) return undefined;
      const session = new GradingSession({ ...this.#request, ...changes, parts: [part], onProgress() {} });
      this.#experiment = session;
      await session.#drainQueue([...session.#parts]).finally(() => session.terminate());
      return this.#isTerminated ? undefined : session.#parts[0]?.verdict;
    });
  }

  /** Explains the failures in a worker of their own, since tracking lines would slow down the tests. */
  async #explainFailures(verdict: ChapterVerdict, experiments: LayerExperiments): Promise<void> {
    const workers = new Map<string, WorkerClient>();
    const getWorker = (part: PartVerdict) => {
      const tracksLines = !isLayerBlamed(part);
      const replaced = listReplacedLayers(part);
      const key = `${tracksLines} ${replaced}`;
      let worker = workers.get(key);
      if (!worker || worker.hasFailed)
        worker = this.#startWorker("", tracksLines ? this.#request.lineTracking : undefined, replaced);
      workers.set(key, worker);
      return worker;
    };
    for await (const result of explainVerdict(verdict, this.#request.seed ?? 0, getWorker, experiments)) {
      if (this.#isTerminated) return;
      this.#publish(result);
    }
  }

  #publish(result: GradingResult): void {
    this.#result = result;
    this.#request.onResult?.(result);
  }
}
