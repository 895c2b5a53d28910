import {
  describeWorkerError,
  maxSilenceMs,
  silenceMessage,
  WorkerWatchdog,
} from "#book/client/worker-watchdog.ts";
import { IsolatedWorker } from "#book/isolation/index.ts";
import type { FailureToRerun } from "#book/runtime/failure-output.ts";
import type { BrowserWorkerEvent, BrowserWorkerRequest } from "#book/runtime/worker.ts";
import type {
  MeasurementCall,
  MeasurementName,
  MeasurementResult,
} from "#engine/replay/costs/measurements.ts";
import type { Diagnosis, DiagnosisRequest } from "#engine/replay/diagnosis/request.ts";
import type { PassingRun, PassingRunRequest } from "#engine/replay/passing-run.ts";
import { describeDeath } from "#engine/runner/attempts.ts";
import { getDefaultLimits, getStallLimitMs } from "#engine/runner/limits.ts";
import { measureSlowdown } from "#engine/runner/machine-speed.ts";
import type { PartResults } from "#engine/runner/score.ts";
import type { JournalEntry, WorkerJournal } from "#engine/runner/worker/journal.ts";
import type { TestSelection } from "#engine/runner/worker/run-tests.ts";
import { defaultRuns } from "#engine/testkit/context/settings.ts";
import type { Recording } from "#lib/trace";
import type { PositionRequest, PositionResult } from "../takeover/position.ts";

/** A page enforces only the limits on a test and on loading a file, because a slow part holds up nobody else. */
export const limits = {
  ...getDefaultLimits(defaultRuns),
  // A page measures elapsed time, which a busy machine stretches, where the terminal measures CPU time.
  loadMs: 8_000,
};
const explainTimeoutMs = 60_000;
const timeoutMessage = "It took too long.";

/** Reports that a worker couldn't be loaded or has crashed. The submission's own errors are test outcomes instead. */
export class WorkerFailure extends Error {}

/** The page's handle on a grading worker, with a watchdog timer that restarts on every message. */
export class WorkerClient {
  readonly #worker: IsolatedWorker<BrowserWorkerEvent>;
  /** Whether the worker has loaded, which must not count toward a timeout. */
  #isReady = false;
  readonly #watchdog = new WorkerWatchdog();
  #timeoutMs = limits.testMs[0] as number;
  onEvent: (event: BrowserWorkerEvent) => void = () => {};
  /** Called when the worker has been silent for longer than the timeout. */
  onTimeout: () => void = () => {};
  readonly #silenceWatchdog = new WorkerWatchdog();
  #failure: WorkerFailure | undefined;
  #reject: (failure: WorkerFailure) => void = () => {};
  #locations: readonly string[] = [];
  /** What the compiler found in the submission. */
  compiled: Pick<PartResults, "todos" | "layers"> = { todos: [] };
  /** The last "file:line" that a tracing worker has posted, and the number of steps up to it. */
  traced: { readonly location?: string | undefined; readonly count: number } = { count: 0 };
  /** The title of the test that is running. */
  runningTest: string | undefined;

  constructor(name = "") {
    this.#worker = new IsolatedWorker(new URL("../../runtime/worker.ts", import.meta.url), name);
    this.#worker.onmessage = ({ data }) => {
      this.#isReady = true;
      if (data.event === "ready") return;
      this.#silenceWatchdog.expectMessage((reason) => this.abort(reason));
      if (data.event === "compiled") this.compiled = { todos: data.todos, layers: data.layers };
      else if (data.event === "loaded") this.#locations = data.locations;
      else this.onEvent(data);
      // A loop that is being traced posts locations for as long as it runs, which isn't progress.
      if (data.event === "location")
        this.traced = { location: this.#locations[data.index], count: data.count };
      else this.#restartTimer();
    };
    this.#worker.onerror = (event) => this.abort(describeWorkerError(event));
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Creates a promise that `start` resolves. It rejects with a `WorkerFailure` if the worker fails, or already has. */
  waitFor<Value>(start: (resolve: (value: Value) => void) => void): Promise<Value> {
    if (this.#failure) return Promise.reject(this.#failure);
    this.#silenceWatchdog.expectMessage((reason) => this.abort(reason));
    return new Promise<Value>((resolve, reject) => {
      this.#reject = reject;
      start(resolve);
    }).finally(() => this.#stopTimers());
  }

  /** Stops the worker, and rejects its current and future requests. */
  abort(reason: string): void {
    this.terminate();
    this.#failure = new WorkerFailure(reason);
    this.#reject(this.#failure);
  }

  /** Resolves a request that took too long, and stops the worker, whose late answer would be taken for the next request's. */
  #abandon(resolve: () => void): void {
    resolve();
    this.abort(silenceMessage);
  }

  send(request: BrowserWorkerRequest): void {
    this.#worker.postMessage(request);
    if (this.#isReady) this.#restartTimer();
  }

  #restartTimer(): void {
    this.#watchdog.restart(this.#timeoutMs, () => {
      const extraMs = (measureSlowdown(() => performance.now()) - 1) * this.#timeoutMs;
      // The timeout must come before the worker is given up as silent.
      this.#watchdog.restart(Math.min(extraMs, maxSilenceMs / 4), () => this.onTimeout());
    });
  }

  /**
   * Runs a suite's tests, and fills in its journal. If that isn't `done` afterward, the worker hung and has been stopped.
   *
   * @param onTest Called whenever a test starts or ends.
   */
  runSuite(
    journal: WorkerJournal,
    selection: TestSelection,
    testMs: number,
    onTest?: () => void,
  ): Promise<void> {
    return this.waitFor((resolve) => {
      this.onTimeout = () => {
        // While none of the submission's code runs, a delay isn't its fault. The suite may still be downloading.
        if (journal.running !== undefined || journal.loading !== undefined) this.#abandon(resolve);
      };
      this.onEvent = (event) => {
        // The journal ignores the events that aren't its entries.
        journal.add(event as JournalEntry);
        this.#timeoutMs = getStallLimitMs(journal, limits, testMs);
        if (journal.running !== this.runningTest) {
          this.runningTest = journal.running;
          onTest?.();
        }
        if (journal.done) resolve();
      };
      this.send({ type: "grade", part: journal.suite, selection });
    });
  }

  /** Diagnoses a failure. The timeout is generous, because its run is already known to terminate. */
  diagnose(
    request: DiagnosisRequest,
    onShrunk?: (diagnosis: Diagnosis) => void,
  ): Promise<Diagnosis | undefined> {
    return this.waitFor((resolve) => {
      this.#timeoutMs = explainTimeoutMs;
      // If a later phase takes too long, the shrunk run is still worth showing.
      let latest: Diagnosis | undefined;
      this.onTimeout = () => this.#abandon(() => resolve(latest));
      this.onEvent = (event) => {
        if (event.event === "diagnosis" && !latest) onShrunk?.(event.diagnosis);
        if (event.event === "diagnosis") latest = event.diagnosis;
        else if (event.event === "diagnosed") resolve(latest);
      };
      this.send({ type: "diagnose", request });
    });
  }

  /** Sends a request, and resolves to the event that answers it, or to undefined if that takes too long. */
  #ask<Name extends BrowserWorkerEvent["event"]>(request: BrowserWorkerRequest, name: Name) {
    type Answer = Extract<BrowserWorkerEvent, { event: Name }>;
    return this.waitFor<Answer | undefined>((resolve) => {
      this.#timeoutMs = explainTimeoutMs;
      this.onTimeout = () => this.#abandon(() => resolve(undefined));
      this.onEvent = (event) => event.event === name && resolve(event as Answer);
      this.send(request);
    });
  }

  /** Reruns a failure that is known to terminate, and returns what the submission printed. */
  async captureOutput(failure: FailureToRerun): Promise<readonly string[]> {
    return (await this.#ask({ type: "capture", failure }, "captured"))?.lines ?? [];
  }

  /** Records a run of a part that passes. Resolves to undefined if there is none, or if it takes too long. */
  async findPassingRun(request: PassingRunRequest): Promise<PassingRun | undefined> {
    return (await this.#ask({ type: "find-passing-run", request }, "passing-run"))?.run;
  }

  /** Takes a measurement of a part that passes. */
  async measure<Name extends MeasurementName>(call: MeasurementCall<Name>): Promise<MeasurementResult<Name>> {
    const answer = await this.#ask({ type: "measure", ...call }, "measured");
    return (answer?.result ?? { problem: timeoutMessage }) as MeasurementResult<Name>;
  }

  /** Records the run that a scenario's replay string names, up to a virtual time. */
  async recordRun(replay: string, untilMs: number): Promise<Recording> {
    const answer = await this.#ask({ type: "record-run", replay, untilMs }, "recorded");
    if (!answer) throw new WorkerFailure(timeoutMessage);
    return answer.recording;
  }

  /** Plays the moves of a takeover. The step counter stops loops, and this timeout stops whatever else runs forever. */
  getPosition(request: PositionRequest): Promise<PositionResult> {
    return this.waitFor<PositionResult>((resolve) => {
      let subject = "The start of the run";
      this.#timeoutMs = request.mode === "finish" ? explainTimeoutMs : (limits.testMs[0] as number);
      this.onTimeout = () => {
        const kill = { reason: "unresponsive", testMs: this.#timeoutMs } as const;
        this.#abandon(() => resolve({ refusal: describeDeath({ kill, where: {}, limits }, subject) }));
      };
      this.onEvent = (event) => {
        if (event.event === "position") resolve(event.result);
        else if (event.event === "move")
          subject =
            event.index < request.played.moves.length ? `Move ${event.index + 1}` : "The rest of the run";
      };
      this.send({ type: "take-over", request });
    });
  }

  #stopTimers(): void {
    this.#watchdog.stop();
    this.#silenceWatchdog.stop();
  }

  terminate(): void {
    this.#stopTimers();
    this.runningTest = undefined;
    this.#worker.terminate();
  }
}
