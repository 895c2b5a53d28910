import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { listLocations } from "../compiler/compile-files.ts";
import type { CompiledSubmission } from "../compiler/submission.ts";
import type { RunSettings } from "../testkit/context/settings.ts";
import { runAttempts } from "./attempts.ts";
import type { ResourceLimits } from "./limits.ts";
import type { TaskJob } from "./pool.ts";
import type { SuiteRun } from "./suite-run.ts";
import { Watchdog } from "./watchdog.ts";
import type { WorkerJournal } from "./worker/journal.ts";
import { readJournals } from "./worker/journal-file.ts";
import type { WorkerPool } from "./worker-pool.ts";

/** The options of a `ChapterRun`. */
export interface ChapterRunOptions {
  readonly pool: WorkerPool;
  readonly submission: CompiledSubmission;
  /** The suites to run. Their results accumulate in these objects. */
  readonly suites: readonly SuiteRun[];
  /** A task to run in place of the chapter's tests. */
  readonly task?: TaskJob;
  /** An empty folder for the journals and heartbeats of this run. */
  readonly folder: string;
  readonly limits: ResourceLimits;
  readonly settings: RunSettings;
  /** Stops the run, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Receives the journals of the running suites several times a second. */
  readonly onJournal?: ((journal: WorkerJournal) => void) | undefined;
}

const pollMs = 50;

/**
 * Runs the suites of one chapter on one submission, under a watchdog. When a worker dies or is killed, another
 * attempt runs the tests that it didn't reach. If the machine may be to blame, the attempt is repeated instead.
 */
export class ChapterRun {
  readonly #options: ChapterRunOptions;
  #remainingMs: number;
  /** The time charged to each suite in the attempts so far. */
  readonly #usedMs = new Map<string, number>();
  #watchdog: Watchdog | undefined;

  constructor(options: ChapterRunOptions) {
    this.#options = options;
    this.#remainingMs = options.limits.chapterMs;
  }

  /** Makes attempts until every suite has finished or a limit is reached. */
  async run(): Promise<void> {
    const { suites, limits, settings } = this.#options;
    await runAttempts(suites, limits.testMs, settings, async (unfinished, testMs, attemptSettings) => {
      if (this.#remainingMs <= 0) return;
      for (let due = unfinished; due.length > 0; due = due.filter((suite) => suite.needsRerun))
        await this.#runAttempt(due, testMs, attemptSettings);
    });
  }

  /** Kills the busy workers immediately. */
  killWorkers(): void {
    this.#watchdog?.killAll("chapter-timeout");
  }

  async #runAttempt(
    suites: readonly SuiteRun[],
    testMs: number,
    attemptSettings: RunSettings,
  ): Promise<void> {
    const { pool, submission, task, limits, signal, onJournal } = this.#options;
    signal?.throwIfAborted();
    const folder = mkdtempSync(join(this.#options.folder, "attempt-"));
    const watchdog = new Watchdog({
      folder,
      limits,
      testMs,
      chapterMs: this.#remainingMs,
      usedMs: this.#usedMs,
      onDeadline: () => pool.cancel(),
    });
    this.#watchdog = watchdog;
    watchdog.start();
    const settings = {
      ...attemptSettings,
      journalFolder: folder,
      finishedTests: Object.fromEntries(suites.map((suite) => [suite.name, suite.finishedTests])),
      knownOutcomes: Object.fromEntries(suites.map((suite) => [suite.name, [...suite.knownOutcomes]])),
    };
    // Later parts have longer fuzz runs. Starting them first keeps both cores busy until the end.
    const names = suites.map(({ name }) => name).reverse();
    const job = { submission, suites: names, settings, task };
    // Killing once wouldn't be enough, since a worker that is still starting has no journal yet.
    const poll = setInterval(() => {
      if (signal?.aborted) {
        pool.cancel();
        this.killWorkers();
      } else if (onJournal) readJournals(folder).forEach(onJournal);
    }, pollMs);
    const result = await pool.run(job).finally(() => {
      clearInterval(poll);
      watchdog.stop();
    });
    signal?.throwIfAborted();
    const journals = readJournals(folder);
    const locations = listLocations(submission);
    const { kills, isPastDeadline } = watchdog;
    const { isSandboxed } = pool;
    const record = { folder, result, journals, kills, isPastDeadline, limits, locations, isSandboxed };
    for (const suite of suites) suite.recordAttempt(record);
    // The time of an attempt that was discarded must not bring the submission any closer to a limit.
    const discarded = suites.flatMap(({ name, needsRerun }) => (needsRerun ? [name] : []));
    if (discarded.length === 0) this.#remainingMs -= watchdog.spentMs;
    for (const [name, ms] of watchdog.usedMs())
      if (!discarded.includes(name)) this.#usedMs.set(name, (this.#usedMs.get(name) ?? 0) + ms);
  }
}
