import type { PartRubric } from "../course/rubric.ts";
import { formatSeconds, type ResourceLimits } from "./limits.ts";
import type { PoolResult, SuiteResult } from "./pool.ts";
import type { PartResults } from "./score.ts";
import type { WorkerKill } from "./watchdog.ts";
import { explainError } from "./worker/explain-error.ts";
import { readHeartbeat } from "./worker/heartbeat-file.ts";
import type { TestOutcome, WorkerJournal } from "./worker/journal.ts";

/** What one attempt at a chapter left behind: a fork may have died, so no single source knows everything. */
export interface Attempt {
  readonly folder: string;
  readonly result: PoolResult;
  readonly journals: readonly WorkerJournal[];
  readonly kills: ReadonlyMap<string, WorkerKill>;
  readonly testMs: number;
  readonly limits: ResourceLimits;
  /** The places that the guards' numbers stand for. */
  readonly sites: readonly string[];
}

/** A part in the course of its run: attempts add to it. */
export class PartRun {
  readonly rubric: PartRubric;
  readonly #outcomes = new Map<string, TestOutcome>();
  #output: readonly string[] = [];
  #moreOutput = 0;
  #missing: PartResults["missing"];
  /** Whether another attempt can find out more. */
  isUnfinished = true;
  /** A file that the last attempt died of as it was loaded. */
  brokenFile: { readonly file: string; readonly sentence: string } | undefined;
  /** Whether the last attempt died in a test. */
  hasHung = false;

  constructor(rubric: PartRubric) {
    this.rubric = rubric;
  }

  /** What the forks know it by: "05.2". */
  get suite(): string {
    return this.rubric.part;
  }

  get finished(): string[] {
    return [...this.#outcomes.keys()];
  }

  findings(typeErrors: readonly string[] = [], isUntouched = false): PartResults {
    const missing = this.#missing;
    return {
      outcomes: this.#outcomes,
      output: this.#output,
      omittedLines: this.#moreOutput,
      typeErrors,
      isNotStarted: isUntouched,
      ...(missing ? { missing } : {}),
    };
  }

  /** Says why the tests that have no result have none, and ends the part. */
  giveUp(sentence: string, isOurs = false): void {
    this.#missing ??= { message: sentence, isGraderError: isOurs };
    this.isUnfinished = false;
  }

  learnFrom(attempt: Attempt): void {
    this.brokenFile = undefined;
    this.hasHung = false;
    const journal = attempt.journals.find(({ suite }) => suite === this.suite);
    const result = attempt.result.suites.find(({ suite }) => suite === this.suite);
    const killed = attempt.kills.get(this.suite);
    if (!journal) {
      if (killed ?? this.#isOver(attempt)) this.giveUp(notRun(attempt, "chapter"));
      else this.giveUp(`The suite could not be started: ${ourFault(attempt, result)}`, true);
      return;
    }
    for (const [name, outcome] of journal.outcomes)
      if (outcome.status !== "skipped") this.#outcomes.set(name, outcome);
    if (this.#output.length === 0) [this.#output, this.#moreOutput] = [journal.output, journal.omittedLines];
    if (journal.done) this.#settle(attempt, result);
    else this.#afterDeath(attempt, journal, killed, result);
  }

  #isOver({ kills }: Attempt): boolean {
    return [...kills.values()].some(({ reason }) => reason === "chapter");
  }

  /** The fork came to its end. Now vitest must agree with the journal. */
  #settle({ result: { uncaughtErrors: strays } }: Attempt, result: SuiteResult | undefined): void {
    this.isUnfinished = false;
    const [ours] = result?.errors ?? [];
    if (ours) this.giveUp(`The suite of ${this.suite} failed outside of its tests: ${ours.message}`, true);
    const stray = strays.find((error) => (error.suite ?? this.suite) === this.suite);
    for (const [name, outcome] of this.#outcomes) {
      if (outcome.status !== "passed") continue;
      if (stray) this.#outcomes.set(name, explainError(stray));
      else if (result?.testNames.includes(name) && !result.passed.has(name) && !result.errors.length)
        this.#doubt(name, result);
    }
  }

  #doubt(name: string, result: SuiteResult): void {
    // A test that an earlier attempt finished is skipped in this one: vitest has no opinion on it.
    if (result.skipped.has(name)) return;
    this.#outcomes.set(name, { status: "failed", message: "The test ended twice, with different results." });
  }

  #afterDeath(
    attempt: Attempt,
    journal: WorkerJournal,
    killed: WorkerKill | undefined,
    result: SuiteResult | undefined,
  ): void {
    const { location: site = -1, hotLocation: oftenAt = -1 } =
      readHeartbeat(attempt.folder, journal.pid) ?? {};
    const place = { last: attempt.sites[site], often: attempt.sites[oftenAt] };
    if (result?.errors.length && !killed && journal.running === undefined && this.#outcomes.size === 0) {
      this.giveUp(`The suite of ${this.suite} cannot be loaded: ${result.errors[0]?.message}`, true);
      return;
    }
    if (journal.running === undefined) {
      this.#afterDeathAtLoad(attempt, journal, killed, place);
      return;
    }
    this.hasHung = true;
    const sentence = causeOfDeath(attempt, killed, place, "The test", attempt.testMs, journal.progress);
    this.#outcomes.set(journal.running, { status: "failed", kind: "Died", message: sentence });
    if (killed?.reason === "part" || killed?.reason === "chapter")
      this.giveUp(notRun(attempt, killed.reason));
  }

  /** The next attempt does without the file: the others can still be graded. */
  #afterDeathAtLoad(
    attempt: Attempt,
    { loading }: WorkerJournal,
    killed: WorkerKill | undefined,
    place: Place,
  ): void {
    if (loading === undefined) {
      this.giveUp(causeOfDeath(attempt, killed, place, "The suite", attempt.testMs), true);
      return;
    }
    const sentence = causeOfDeath(attempt, killed, place, `Loading ${loading}`, attempt.limits.loadMs);
    this.brokenFile = { file: loading, sentence };
    if (killed?.reason === "part" || killed?.reason === "chapter") this.giveUp(sentence);
  }
}

/** Where the work was when it was ended: "ring.ts:12". */
interface Place {
  readonly last: string | undefined;
  /** Where it was seen most often, if it went from one line to another until the end. */
  readonly often: string | undefined;
}

function causeOfDeath(
  { limits }: Attempt,
  killed: WorkerKill | undefined,
  place: Place,
  subject: string,
  limitMs: number,
  soFar?: string,
): string {
  const far = soFar === undefined ? "" : `. By then, ${soFar}, and none had broken a promise`;
  const heard = place.last === undefined ? "" : ` The last line that ran was ${place.last}.`;
  switch (killed?.reason) {
    case "silent":
      if (killed && killed.residentBytes > 300e6) {
        const held = `${Math.round(killed.residentBytes / 1e6)} MB`;
        return `${subject} did not end within ${formatSeconds(limitMs)}, and used ${held} of memory by then: does a list or a map grow without end?${heard}`;
      }
      // No call hangs, so the last line is only the one that happened to run.
      if (place.often !== undefined)
        return `${subject} did not end within ${formatSeconds(limitMs)}, and your code kept running: does each message, timer or call lead to the next one without end? Of the lines that ran again and again, ${place.often} was seen most often.`;
      return `${subject} did not end within ${formatSeconds(limitMs)}: does a regular expression or a built-in function run forever?${heard}`;
    case "part":
      return `${subject} was still running after the ${formatSeconds(limits.partMs)} that a part may take${far}. What takes so long?${heard}`;
    case "chapter":
      return `${subject} was still running after the ${formatSeconds(limits.chapterMs)} that a chapter may take${far}.${heard}`;
    case "memory":
      return `${subject} was stopped when it used more than 1.2 GB of memory: does a list or a map grow without end?${heard}`;
    default:
      // Node's own last words are not always heard, and nothing else ends a fork from within.
      return `${subject} ran out of memory (512 MB): does a list or a map grow without end?${heard}`;
  }
}

function notRun({ limits }: Attempt, over: "part" | "chapter"): string {
  const ms = over === "part" ? limits.partMs : limits.chapterMs;
  return `Not run, because the ${formatSeconds(ms)} that a ${over} may take were over.`;
}

function ourFault(
  { result: { uncaughtErrors: strays, rawOutput: lastWords } }: Attempt,
  result: SuiteResult | undefined,
): string {
  return (
    result?.errors[0]?.message ?? strays[0]?.message ?? (lastWords.slice(0, 300) || "no reason is known")
  );
}
