import { describeNotRun, SuiteAttempts, type WorkerKill } from "./attempts.ts";
import type { ResourceLimits } from "./limits.ts";
import type { PoolResult, SuiteResult } from "./pool.ts";
import { isRepeatableOutcome, type PartResults } from "./score.ts";
import { describeSuiteException, explainError } from "./worker/explain-error.ts";
import type { TestOutcome, WorkerJournal } from "./worker/journal.ts";
import { readHeartbeat } from "./worker/liveness/heartbeat-file.ts";
import { maxKilledAttempts } from "./worker/liveness/process-death.ts";

/** The evidence from one attempt. A worker may have died, so the pool's result alone isn't enough. */
export interface AttemptRecord {
  /** The folder that holds the attempt's heartbeat files. */
  readonly folder: string;
  readonly result: PoolResult;
  readonly journals: readonly WorkerJournal[];
  /** The workers that the watchdog killed, by suite. */
  readonly kills: ReadonlyMap<string, WorkerKill>;
  /** Whether the chapter's time ran out, which can also happen between two suites. */
  readonly isPastDeadline: boolean;
  readonly limits: ResourceLimits;
  readonly isSandboxed: boolean;
  /** The "file:line" of each loop and function in the submission. Heartbeats hold indexes into this list. */
  readonly locations: readonly string[];
}

/** The results of a finished suite, as JSON data. */
export interface SavedSuite extends Pick<PartResults, "output" | "omittedLines"> {
  readonly outcomes: readonly (readonly [test: string, outcome: TestOutcome])[];
  readonly usedExports: readonly string[];
}

/** What the runs of a suite have found about one version of the code, with one set of seeds. */
export interface SuiteMemory {
  readonly knownOutcomes: Map<string, TestOutcome>;
  /** The exports that those tests used, on which a result that includes their outcomes depends too. */
  readonly usedExports: Set<string>;
}

/** The attempts at a suite in a pool, whose processes the machine may kill, and whose results are cross-checked and cached. */
export class SuiteRun extends SuiteAttempts {
  /** The exports of the submission that the suite accessed. They are known only if its first attempt finished. */
  usedExports: readonly string[] | undefined;
  /** Whether the last attempt was discarded, because its worker may have died through no fault of the submission. */
  needsRerun = false;
  /** The reason why the suite can't be run on this machine. The submission must not be scored then. */
  machineFailure: string | undefined;
  #isReused = false;
  #attempts = 0;
  #killCount = 0;
  #crashCount = 0;
  readonly #earlierExports: Set<string>;

  constructor(name: string, memory?: SuiteMemory) {
    super(name, memory?.knownOutcomes);
    this.#earlierExports = memory?.usedExports ?? new Set();
  }

  /** Describes the deaths that a rerun has shown not to be the submission's fault. */
  listIncidents(): string[] {
    const subject = `A process that was running ${this.name}`;
    const killed = `${subject} was killed from outside or couldn't start, as happens when the machine is short of memory.`;
    const crashed = `${subject} crashed, but not when it was run again.`;
    return [...(this.#killCount > 0 ? [killed] : []), ...(this.#crashCount === 1 ? [crashed] : [])];
  }

  override getResults(current?: WorkerJournal): Omit<PartResults, "typeErrors" | "todos"> {
    return { ...super.getResults(current), ...(this.#isReused && { isReused: true }) };
  }

  /** Returns the results for the cache, unless they came from it, or the clock, the machine or the grader had a part in them. */
  save(): SavedSuite | undefined {
    const outcomes = [...this.outcomes];
    const isRepeatable = outcomes.every(([, outcome]) => isRepeatableOutcome(outcome));
    if (this.#isReused || !this.usedExports || this.missing || !isRepeatable) return undefined;
    return { outcomes, ...this.printed, usedExports: this.usedExports };
  }

  /** Finishes the suite with the results of an earlier run. */
  restore({ outcomes, output, omittedLines, usedExports }: SavedSuite): void {
    for (const [test, outcome] of outcomes) this.outcomes.set(test, outcome);
    this.printed = { output, omittedLines };
    this.usedExports = usedExports;
    this.#isReused = true;
    this.isUnfinished = false;
  }

  /** Adds the results of an attempt, and decides whether the suite needs another. */
  recordAttempt(attempt: AttemptRecord): void {
    this.unloadableFile = undefined;
    this.hasHung = false;
    const journal = attempt.journals.find(({ suite }) => suite === this.name);
    const result = attempt.result.suites.find(({ suite }) => suite === this.name);
    const kill = attempt.kills.get(this.name);
    this.needsRerun = false;
    if (!kill && !attempt.isPastDeadline && this.#discardIfUnexplained(attempt, journal)) return;
    for (const name of result?.usedExports ?? []) this.#earlierExports.add(name);
    this.usedExports = ++this.#attempts === 1 && result ? [...this.#earlierExports] : undefined;
    if (!journal) {
      const isOutOfTime =
        attempt.isPastDeadline ||
        [...attempt.kills.values()].some(({ reason }) => reason === "chapter-timeout");
      if (kill ?? isOutOfTime) this.giveUp(describeNotRun(attempt.limits, "chapter-timeout"));
      else this.giveUp(`The suite could not be started: ${describeStartFailure(attempt, result)}`, true);
      return;
    }
    this.addJournal(journal);
    if (journal.done) this.#onCompleted(attempt, result);
    else this.#onWorkerDied(attempt, journal, kill, result);
    // A worker that died hasn't said which exports it used, and an uncaught error can't be traced to one test.
    if (!result || attempt.result.uncaughtErrors.length > 0) this.knownOutcomes.clear();
  }

  /**
   * Returns whether to discard an attempt because its worker died without exceeding a limit. The rerun starts where this
   * attempt did, and not at the test that died, so that code which leaks memory from test to test gains nothing.
   */
  #discardIfUnexplained(attempt: AttemptRecord, journal: WorkerJournal | undefined): boolean {
    const death = attempt.result.deaths.get(this.name);
    if (death === "crashed") {
      // An allocation also fails if the machine has no memory left, so a crash costs a student points only if it recurs.
      this.needsRerun = attempt.isSandboxed && ++this.#crashCount === 1;
      return this.needsRerun;
    }
    if (death === undefined) return false;
    this.needsRerun = ++this.#killCount < maxKilledAttempts;
    if (this.needsRerun) return true;
    const { residentBytes = 0 } = readHeartbeat(attempt.folder, journal?.pid ?? 0) ?? {};
    const usage = residentBytes > 0 ? `, and last used ${Math.round(residentBytes / 1e6)} MB of memory` : "";
    const advice = attempt.isSandboxed ? "Run `npm run class doctor`, free some memory" : "Free some memory";
    this.machineFailure =
      `The process that runs ${this.name} was killed from outside ` +
      `or couldn't start ${maxKilledAttempts} times${usage}. ${advice}, and try again.`;
    this.giveUp(this.machineFailure, true);
    return true;
  }

  /** A pass in the journal stands only if the pool's result agrees and no uncaught error occurred. */
  #onCompleted({ result: { uncaughtErrors } }: AttemptRecord, result: SuiteResult | undefined): void {
    const [error] = result?.errors ?? [];
    if (error)
      this.giveUp(
        `The suite of ${this.name} failed outside of its tests: ${error.message}`,
        true,
        describeSuiteException(error),
      );
    const uncaught = uncaughtErrors.find((error) => error.suite === this.name);
    for (const [name, outcome] of this.outcomes) {
      if (outcome.status !== "passed") continue;
      if (uncaught) this.outcomes.set(name, explainError(uncaught));
      else if (result?.testNames.includes(name) && !result.passed.includes(name) && !result.errors.length)
        this.#onResultMismatch(name, result);
    }
  }

  #onResultMismatch(name: string, result: SuiteResult): void {
    // A test that passed in an earlier attempt is skipped in this one, which is no contradiction.
    if (result.skipped.includes(name)) return;
    this.outcomes.set(name, { status: "failed", message: "The test reported two different results." });
  }

  #onWorkerDied(
    attempt: AttemptRecord,
    journal: WorkerJournal,
    kill: WorkerKill | undefined,
    result: SuiteResult | undefined,
  ): void {
    const { location = -1, hotLocation = -1 } = readHeartbeat(attempt.folder, journal.pid) ?? {};
    const where = { last: attempt.locations[location], hot: attempt.locations[hotLocation] };
    const [error] = result?.errors ?? [];
    if (error && !kill && journal.running === undefined && this.outcomes.size === 0) {
      this.giveUp(
        `The suite of ${this.name} cannot be loaded: ${error.message}`,
        true,
        describeSuiteException(error),
      );
      return;
    }
    this.recordDeath(journal, { kill, where, limits: attempt.limits });
  }
}

function describeStartFailure({ result: pool }: AttemptRecord, result: SuiteResult | undefined): string {
  const error = result?.errors[0]?.message ?? pool.uncaughtErrors[0]?.message;
  return error ?? (pool.rawOutput.slice(0, 300) || "the reason is unknown");
}
