/*
 * Decides what happens when a worker hangs or dies: the test fails, and another attempt runs those that it didn't reach.
 * The terminal and the book share this, so it uses no Node APIs.
 */
import type { RunSettings } from "../testkit/context/settings.ts";
import { formatSeconds, type ResourceLimits } from "./limits.ts";
import { isRepeatableOutcome, type PartResults } from "./score.ts";
import type { TestOutcome, WorkerJournal } from "./worker/journal.ts";

/**
 * The limit that a worker exceeded. "unresponsive" means that a test or a file's top-level code made no progress in
 * time.
 */
export type KillReason = "unresponsive" | "memory" | "part-timeout" | "chapter-timeout";

/** A record of the watchdog killing a worker. */
export interface WorkerKill {
  readonly reason: KillReason;
  /** The worker's resident memory when it was killed. A browser can't tell. */
  readonly residentBytes?: number;
  /** The time for which it was allowed to make no progress. */
  readonly testMs: number;
}

/** What is known about a worker that didn't finish its suite. */
export interface DeathRecord {
  /** It is undefined if the worker crashed by itself. */
  readonly kill: WorkerKill | undefined;
  /** The position of the submission, as "file:line". */
  readonly where: {
    /** The last loop or function that ran. */
    readonly last?: string | undefined;
    /** The most frequently sampled location. It is undefined if the submission was stuck in a single call. */
    readonly hot?: string | undefined;
  };
  readonly limits: ResourceLimits;
}

const maxAttempts = 5;

/**
 * Makes attempts until every suite has finished, or there has been a hang under each of `testLimitsMs`.
 *
 * @param attempt Runs the suites that are due with a time limit per test, and records their results in them.
 */
export async function runAttempts<Suite extends SuiteAttempts>(
  suites: readonly Suite[],
  testLimitsMs: ResourceLimits["testMs"],
  settings: RunSettings,
  attempt: (due: readonly Suite[], testMs: number, settings: RunSettings) => Promise<void>,
): Promise<void> {
  const unloadableFiles: { [file: string]: string } = {};
  let hangs = 0;
  for (let count = 0; count < maxAttempts; count++) {
    const due = suites.filter((suite) => suite.isUnfinished);
    const testMs = testLimitsMs[hangs];
    if (due.length === 0 || testMs === undefined) break;
    // After a hang, the suite runs to its end, because starting over would mean waiting for that hang again.
    const stepEnds = count === 0 ? settings.stepEnds : undefined;
    await attempt(due, testMs, { ...settings, stepEnds, unloadableFiles });
    for (const { unloadableFile } of due)
      if (unloadableFile) unloadableFiles[unloadableFile.file] = unloadableFile.message;
    if (due.some((suite) => suite.hasHung)) hangs++;
    if ((settings.stopAtFirstFailure || settings.assumedPasses) && hangs > 0) break;
  }
  for (const suite of suites.filter(({ isUnfinished }) => isUnfinished))
    suite.giveUp(suite.unloadableFile?.message ?? "Not run, because earlier tests timed out.");
}

/** Accumulates the results of one suite over its attempts. */
export class SuiteAttempts {
  /** The name of a part, such as "05.2", or of a task. */
  readonly name: string;
  protected readonly outcomes = new Map<string, TestOutcome>();
  protected printed: Pick<PartResults, "output" | "omittedLines"> = { output: [], omittedLines: 0 };
  protected missing: PartResults["missing"];
  /** Whether another attempt could produce more results. */
  isUnfinished = true;
  /** The submission file that was loading when the worker died in the last attempt. */
  unloadableFile: { readonly file: string; readonly message: string } | undefined;
  /** Whether the worker died or was killed during a test in the last attempt. */
  hasHung = false;

  /** The outcomes of its independent tests, which a later run of the same code with the same seeds needn't repeat. */
  readonly knownOutcomes: Map<string, TestOutcome>;

  constructor(name: string, knownOutcomes = new Map<string, TestOutcome>()) {
    this.name = name;
    this.knownOutcomes = knownOutcomes;
  }

  get finishedTests(): string[] {
    return [...this.outcomes.keys()];
  }

  /** Returns the outcomes and the console output so far, including those in the journal of an attempt that is under way. */
  getResults(current?: WorkerJournal): Omit<PartResults, "typeErrors" | "todos"> {
    const { output, omittedLines } = current && this.printed.output.length === 0 ? current : this.printed;
    const outcomes = new Map([...this.outcomes, ...(current?.outcomes ?? [])]);
    return { outcomes, output, omittedLines, ...(this.missing && { missing: this.missing }) };
  }

  /** Marks the suite as finished. Tests that still have no outcome will be reported with `message`. */
  giveUp(message: string, isGraderError = false, suiteException?: TestOutcome["suiteException"]): void {
    this.missing ??= { message, isGraderError, suiteException };
    this.isUnfinished = false;
  }

  /** Adds the results of an attempt that has ended. */
  addJournal({ outcomes, independentTests, output, omittedLines, done }: WorkerJournal): void {
    this.unloadableFile = undefined;
    this.hasHung = false;
    for (const [name, outcome] of outcomes) {
      this.outcomes.set(name, outcome);
      if (independentTests.includes(name) && isRepeatableOutcome(outcome))
        this.knownOutcomes.set(name, outcome);
    }
    if (this.printed.output.length === 0) this.printed = { output, omittedLines };
    if (done) this.isUnfinished = false;
  }

  /** Fails the test that was running, or else notes the file that was loading, so that the next attempt can skip it. */
  recordDeath({ running, loading, progress, outcomes }: WorkerJournal, death: DeathRecord): void {
    const reason = death.kill?.reason;
    const isOutOfTime = reason === "part-timeout" || reason === "chapter-timeout";
    if (running !== undefined) {
      this.hasHung = true;
      const message = describeDeath(death, "The test", progress);
      // A browser reruns the test, and may have learned more.
      this.outcomes.set(running, outcomes.get(running) ?? { status: "failed", kind: "Died", message });
      if (isOutOfTime) this.giveUp(describeNotRun(death.limits, reason));
    } else if (loading !== undefined) {
      const message = describeDeath(death, `Loading ${loading}`);
      this.unloadableFile = { file: loading, message };
      if (isOutOfTime) this.giveUp(message);
    } else {
      // Only submitted code can use up the time of a whole part or chapter.
      this.giveUp(describeDeath(death, "The suite"), !isOutOfTime);
    }
  }
}

const growthHint = "is an array or a map growing without bound?";

/** Explains why a worker ended while `subject`, such as "The test", was running. */
export function describeDeath(
  { kill, where, limits }: DeathRecord,
  subject: string,
  progress?: string,
): string {
  const soFar = progress === undefined ? "" : `. By then, ${progress}, and none had violated an invariant`;
  const lastLine = where.last === undefined ? "" : ` The last line that ran was ${where.last}.`;
  switch (kill?.reason) {
    case "unresponsive": {
      const timedOut = `${subject} did not finish within ${formatSeconds(kill.testMs)}`;
      if (kill.residentBytes === undefined)
        return `${timedOut}: does a regular expression run forever, or ${growthHint}${lastLine}`;
      if (kill.residentBytes > 300e6)
        return `${timedOut}, and was using ${Math.round(kill.residentBytes / 1e6)} MB of memory by then: ${growthHint}${lastLine}`;
      // The code was still moving between lines, so the last one is arbitrary and the hottest is the better clue.
      if (where.hot !== undefined)
        return (
          `${timedOut}, and your code kept running: does a loop never reach its exit condition? ` +
          `The line that ran most often was ${where.hot}.`
        );
      return `${timedOut}: does a regular expression or a built-in function run forever?${lastLine}`;
    }
    case "part-timeout":
      return (
        `${subject} was still running when the time limit of ${formatSeconds(limits.partMs)} ` +
        `per part expired${soFar}. Look for code that is unusually slow.${lastLine}`
      );
    case "chapter-timeout":
      return (
        `${subject} was still running ` +
        `when the time limit of ${formatSeconds(limits.chapterMs)} per chapter expired${soFar}.${lastLine}`
      );
    case "memory":
      return `${subject} was stopped because it used more than 1.2 GB of memory: ${growthHint}${lastLine}`;
    default:
      // Nobody killed the worker, so it hit the heap limit. Node's message about that is sometimes lost.
      return `${subject} ran out of memory (512 MB): ${growthHint}${lastLine}`;
  }
}

/** Explains why the remaining tests weren't started. */
export function describeNotRun(limits: ResourceLimits, reason: "part-timeout" | "chapter-timeout"): string {
  const [scope, ms] = reason === "part-timeout" ? ["part", limits.partMs] : ["chapter", limits.chapterMs];
  return `Not run, because the time limit of ${formatSeconds(ms)} per ${scope} had expired.`;
}
