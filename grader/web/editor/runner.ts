import type { SubmissionSource } from "../../compiler/compile-files.ts";
import type { PartRubric, Rubric } from "../../course/rubric.ts";
import { listFailedRuns } from "../../replay/failed-runs.ts";
import type { FailureReport } from "../../replay/failure-report.ts";
import {
  type ChapterVerdict,
  type PartResults,
  type PartVerdict,
  scoreChapter,
  scorePart,
} from "../../runner/score.ts";
import type { TestOutcome } from "../../runner/worker/journal.ts";
import { noteRunning } from "./crash-marker.ts";
import { testMs, WorkerClient } from "./worker-client.ts";

/** What is known of a part while it runs. */
export interface Progress {
  readonly rubric: PartRubric;
  readonly outcomes: ReadonlyMap<string, TestOutcome>;
  readonly running: string | undefined;
  /** There as soon as the part has come to its end, while others still run. */
  readonly verdict?: PartVerdict;
}

export interface Graded {
  readonly verdict: ChapterVerdict;
  /** Failing runs, by the line that the verdict had first. */
  readonly retold: ReadonlyMap<string, FailureReport>;
}

export interface Order {
  /** Parts that the reader has not begun. */
  readonly untouched: ReadonlySet<string>;
  readonly written: SubmissionSource;
  readonly rubric: Rubric;
  readonly parts: readonly PartRubric[];
  readonly seed?: number;
  readonly seeds?: number;
  onProgress?(parts: readonly Progress[]): void;
  /** The verdict, before runs are told. */
  onVerdict?(verdict: ChapterVerdict): void;
}

const loadMs = 2000;

/** Makes a run again on some work, as short as it can be. */
export async function tell(written: SubmissionSource, replay: string): Promise<FailureReport | undefined> {
  const line = new WorkerClient();
  line.ask({ ask: "work", written, settings: { seed: 0, runs: 0, unloadableFiles: {} } });
  const told = await line.retell(replay);
  line.end();
  return told;
}

/** A worker that is there before it is needed, so that a verdict does not wait for it. */
let spare: WorkerClient | undefined;

/** Has a worker load what every verdict needs. */
export function warmUp(): void {
  spare ??= new WorkerClient();
}

let current: Run | undefined;

/** Grades, and ends what was being graded before. Gives back nothing if it was ended itself. */
export async function grade(order: Order): Promise<Graded | undefined> {
  current?.end();
  const run = new Run(order);
  current = run;
  const graded = await run.whole();
  run.end();
  warmUp();
  return graded;
}

function silent(subject: string, ms: number): string {
  return `${subject} did not come back within ${ms / 1000} s: is there a regular expression or a built-in that never ends?`;
}

interface Found {
  readonly rubric: PartRubric;
  readonly outcomes: Map<string, TestOutcome>;
  readonly output: string[];
  omittedLines: number;
  running: string | undefined;
  missing?: NonNullable<PartResults["missing"]>;
  verdict?: PartVerdict;
}

class Run {
  readonly #order: Order;
  readonly #lines = new Set<WorkerClient>();
  readonly #found: Found[];
  readonly #broken: { [file: string]: string } = {};
  #isOver = false;

  constructor(order: Order) {
    this.#order = order;
    this.#found = order.parts.map((rubric) => {
      return { rubric, outcomes: new Map(), output: [], omittedLines: 0, running: undefined };
    });
  }

  end(): void {
    this.#isOver = true;
    noteRunning([]);
    for (const line of this.#lines) line.end();
  }

  async whole(): Promise<Graded | undefined> {
    const waiting = [...this.#found];
    const lanes = Math.min(2, navigator.hardwareConcurrency || 1, waiting.length);
    await Promise.all(Array.from({ length: lanes }, () => this.#lane(waiting)));
    if (this.#isOver) return undefined;
    const { rubric, onVerdict } = this.#order;
    const verdict = scoreChapter(rubric, this.#found.map(this.#judged), []);
    onVerdict?.(verdict);
    return await this.#retell(verdict);
  }

  readonly #judged = (part: Found): PartVerdict => {
    const isUntouched = this.#order.untouched.has(part.rubric.part);
    return scorePart(part.rubric, { ...part, typeErrors: [], isNotStarted: isUntouched });
  };

  #open(name = ""): WorkerClient {
    const line = name === "" && spare ? spare : new WorkerClient(name);
    if (line === spare) spare = undefined;
    this.#lines.add(line);
    const { written, seed = 0, seeds = 200 } = this.#order;
    line.ask({ ask: "work", written, settings: { seed, runs: seeds, unloadableFiles: { ...this.#broken } } });
    return line;
  }

  /** Serves parts with one worker after another: a new one where the last did not come back. */
  async #lane(waiting: Found[]): Promise<void> {
    let line = this.#open();
    for (let part = waiting.shift(); part && !this.#isOver; part = waiting.shift()) {
      for (let hangs = 0; !(await this.#part(line, part, testMs[hangs] ?? 0)); ) {
        line.end();
        if (part.running !== undefined) await this.#locate(part, part.running, testMs[hangs++] ?? 0);
        if (this.#isOver) return;
        line = this.#open();
        if (hangs < testMs.length) continue;
        part.missing = { message: "Not run, because earlier tests never ended.", isGraderError: false };
        break;
      }
      part.verdict = this.#judged(part);
      this.#order.onProgress?.(this.#found);
    }
    line.rest();
  }

  /** Whether the part came to its end. */
  #part(line: WorkerClient, part: Found, limitMs: number): Promise<boolean> {
    return new Promise((done) => {
      let loading: string | undefined;
      line.onCrash = (message) => {
        part.missing = { message: `The suite could not be started: ${message}`, isGraderError: true };
        done(true);
      };
      line.onSilence = () => {
        if (loading !== undefined) this.#broken[loading] = silent(`Loading ${loading}`, loadMs);
        // What is not the work's is not blamed on it: a suite that is still on its way through the network, say.
        else if (part.running === undefined) return;
        done(false);
      };
      line.hear = (entry) => {
        if (entry.event === "loading") loading = entry.file;
        else if (entry.event === "start") part.running = entry.test;
        else if (entry.event === "end") {
          part.outcomes.set(entry.test, entry.outcome);
          part.running = undefined;
        } else if (entry.event === "output") part.output.push(entry.line);
        else if (entry.event === "more-output") part.omittedLines += entry.count;
        if (entry.event === "start" || entry.event === "end") {
          noteRunning(this.#found.flatMap(({ running }) => running ?? []));
          this.#order.onProgress?.(this.#found);
        }
        if (entry.event === "done") done(true);
      };
      line.limitMs = limitMs;
      line.ask({ ask: "part", part: part.rubric.part, finished: [...part.outcomes.keys()] });
    });
  }

  /** Runs a test that was silent again, twice, to hear where it stays; if it comes to its end now, the machine was busy. */
  async #locate(part: Found, test: string, limitMs: number): Promise<void> {
    const finished = part.rubric.tests.filter((name) => name !== test);
    let sites: readonly string[] = [];
    let last = { number: -1, count: 0 };
    for (const name of ["trace", "trace:"]) {
      const line = this.#open(name === "trace" ? name : name + last.count);
      const outcome = await new Promise<TestOutcome | undefined>((done) => {
        let isRunning = false;
        line.onSilence = () => isRunning && done(undefined);
        line.hear = (entry) => {
          if (entry.event === "site") last = entry;
          else if (entry.event === "prepared") sites = entry.sites;
          else if (entry.event === "start") isRunning = true;
          else if (entry.event === "end") done(entry.outcome);
        };
        line.ask({ ask: "part", part: part.rubric.part, finished });
      });
      line.end();
      if (this.#isOver) return;
      if (outcome) {
        part.outcomes.set(test, outcome);
        part.running = undefined;
        return;
      }
    }
    const place = sites[last.number];
    const heard = place === undefined ? "" : ` The last line that ran was ${place}.`;
    part.outcomes.set(test, {
      status: "failed",
      kind: "Died",
      message: silent("The test", limitMs) + heard,
    });
    part.running = undefined;
  }

  /** Has failing runs made short and told: in one worker, and in the order in which the command does it. */
  async #retell(verdict: ChapterVerdict): Promise<Graded | undefined> {
    const failed = listFailedRuns(verdict.parts);
    const retold = new Map<string, FailureReport>();
    const line = failed.length === 0 ? undefined : this.#open();
    for (const { replay } of failed) {
      const told = await line?.retell(replay);
      if (this.#isOver) return undefined;
      if (told) retold.set(replay, told);
    }
    const parts = verdict.parts.map((part) => ({
      ...part,
      tests: part.tests.map((test) => {
        const told = retold.get(test.outcome.replay ?? "");
        if (!told || test.status !== "failed") return test;
        const { picture: _, ...rest } = told;
        return { ...test, outcome: { ...test.outcome, ...rest } };
      }),
    }));
    return { verdict: { ...verdict, parts }, retold };
  }
}
