import type { Mismatch } from "#engine/testkit/assert.ts";
import type { TradeoffPlot } from "#engine/testkit/context/tradeoff-plot.ts";
import type { Anomaly, SourceLine } from "#lib/sim";

/** The outcome of one test, worded for the learner. */
export interface TestOutcome {
  /**
   * A test is "pending" if it hasn't ended, because grading is still under way or was asked to leave it out. The status
   * "error" means that the grader couldn't reach a result, through no fault of the submission.
   */
  readonly status: "passed" | "failed" | "not-started" | "pending" | "error";
  /** The failure message or, for a test that passed, its notes. */
  readonly message: string;
  /** What a test that passed has left unchecked, as sentences. */
  readonly caveat?: string;
  /** The message without the name of the anomaly, for a page that shows that as a heading. */
  readonly description?: string | undefined;
  /** The name of the error that was thrown, or "Died" if a worker hung or crashed, which may depend on the machine. */
  readonly kind?: string;
  /** The rule that a failed test violated, and how. Points and hints depend on this, and never on the message. */
  readonly anomaly?: Anomaly;
  /** The part whose `todo` the test reached, such as "05.2", if its status is "not-started". */
  readonly todo?: string;
  /** The values that `message` compares, if it compares two. */
  readonly mismatch?: Mismatch | undefined;
  /** The lines of the failure trace. */
  readonly trace?: readonly string[];
  /** The line that caused the failure, if the run shows it. It is stated as a fact. */
  readonly cause?: FailureCause;
  /** Up to three places to look, best first. They are guesses, unless the first is a confirmed `cause`. */
  readonly suspects?: readonly Suspect[];
  /** Marks a failure whose suspects are left to be ranked when a hint asks for them. */
  readonly isUnranked?: true;
  /** The "file:line" in the submission where the error occurred. */
  readonly where?: string;
  /** The "file:line" in the submission that called the function at `where`. */
  readonly caller?: string;
  /** An exception from outside the submission, with the [line, column] of each of its frames in the suites' bundle. */
  readonly suiteException?: { readonly text: string; readonly frames: number[][] } | undefined;
  /** The lines at `where` and `caller`, once the failure has been rerun. */
  readonly thrownAt?: readonly QuotedLine[];
  /** Whether that rerun involved a node, as opposed to functions alone. */
  readonly hasNodes?: boolean;
  /** The types of the messages in the failing run, and "crash" if a node crashed. */
  readonly occurrences?: readonly string[];
  /** The replay string that reproduces the failing run. */
  readonly replay?: string;
  /** The seeds of the generated run that failed. Scoring turns them into a replay string. */
  readonly seeds?: { readonly base: number; readonly run: number; readonly series?: string };
  /** The decisions of the generated run that `trace` shows. */
  readonly recording?: RunRecording;
  /** The path of the run's trace viewer page. */
  readonly viewer?: string;
  /** The costs that the test measured, next to those of the reference designs. */
  readonly plot?: TradeoffPlot;
  /** How close a test that is over budget came, from 0 up to but excluding 1. */
  readonly budgetCredit?: number;
}

/** A line of the submission at which the bug may be. */
export interface Suspect extends SourceLine {
  /** The function that contains the line, such as "#commit". */
  readonly function: string;
  /** The evidence, in full sentences. */
  readonly reason: string;
}

/** A line of the submission, with its text and the name of the function that contains it. */
export interface QuotedLine extends SourceLine {
  readonly function: string;
  readonly code: string;
}

/** A line that is known to have played a part in a failure. */
export interface FailureCause extends Suspect, QuotedLine {
  /** Whether a change here was confirmed on the part's tests. Otherwise, the mistake may be elsewhere. */
  readonly isConfirmed: boolean;
  /** The line that called it, if it is in a helper. */
  readonly caller?: QuotedLine;
  /** A few words to show next to the line in an editor. */
  readonly label: string;
  /** The number of the event at which the harm was done, if the failure has a trace. */
  readonly event?: number;
}

/** The decisions of a shrunk generated run, with which it can be repeated without shrinking it again. */
export interface RunRecording {
  /** The position of the run's check among those of its test. */
  readonly check: number;
  /** The decisions, as recorded by the testkit's `Choices`. */
  readonly choices: readonly unknown[];
}

/** One entry of the journal in which a worker logs a suite's progress. A process writes it to a file, and a Web Worker posts it. */
export type JournalEntry =
  | { readonly event: "worker"; readonly pid: number; readonly suite: string }
  | { readonly event: "loading"; readonly file: string | undefined }
  | { readonly event: "start"; readonly test: string }
  | { readonly event: "progress"; readonly progress: string | undefined }
  | { readonly event: "end"; readonly test: string; readonly outcome: TestOutcome }
  | { readonly event: "independent"; readonly test: string }
  | { readonly event: "output"; readonly line: string }
  | { readonly event: "more-output"; readonly count: number }
  | { readonly event: "done" };

/** The state of one suite, reconstructed from its journal. */
export class WorkerJournal {
  readonly suite: string;
  /** The ID of the worker's process, or 0 for a Web Worker. */
  readonly pid: number;
  readonly outcomes = new Map<string, TestOutcome>();
  /** The tests that printed nothing, and can neither have depended on another test nor affect one. */
  readonly independentTests: string[] = [];
  /** The test that has started but not finished. */
  running: string | undefined;
  /** The latest progress report of the running test. */
  progress: string | undefined;
  /** The number of progress reports in the suite so far, including those without a text. */
  progressCount = 0;
  /** The submission file that is being loaded, such as "hash.ts". */
  loading: string | undefined;
  readonly output: string[] = [];
  omittedLines = 0;
  done = false;

  constructor(suite: string, pid = 0) {
    this.suite = suite;
    this.pid = pid;
  }

  add(entry: JournalEntry): void {
    if (entry.event === "loading") this.loading = entry.file;
    else if (entry.event === "start") {
      this.running = entry.test;
      this.progress = undefined;
    } else if (entry.event === "progress") {
      this.progress = entry.progress ?? this.progress;
      this.progressCount++;
    } else if (entry.event === "end") {
      this.outcomes.set(entry.test, entry.outcome);
      this.running = undefined;
    } else if (entry.event === "independent") this.independentTests.push(entry.test);
    else if (entry.event === "output") this.output.push(entry.line);
    else if (entry.event === "more-output") this.omittedLines += entry.count;
    else if (entry.event === "done") this.done = true;
  }
}
