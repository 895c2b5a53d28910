import { closeSync, existsSync, openSync, readdirSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";

/** How one test ended, in words. */
export interface TestOutcome {
  /** `error`: the grader could not judge it, and the work is not to blame. */
  readonly status: "passed" | "failed" | "not-started" | "skipped" | "error";
  /** What was promised and what happened instead. */
  readonly message: string;
  /** The kind of failure: the name of what was thrown. */
  readonly kind?: string;
  readonly invariant?: string;
  /** What had to go wrong for it, a sentence each, if the run was made as short as it can be. */
  readonly faults?: readonly string[];
  readonly trace?: readonly string[];
  /** What the nodes knew in the end. */
  readonly finalStates?: readonly string[];
  /** "file:line" in the learner's work. */
  readonly where?: string;
  readonly replay?: string;
  /** The page that shows the run. */
  readonly viewer?: string;
}

/** One line of a fork's journal. */
export type JournalEntry =
  | { readonly event: "worker"; readonly pid: number; readonly suite: string }
  | { readonly event: "loading"; readonly file: string | undefined }
  | { readonly event: "start"; readonly test: string }
  | { readonly event: "progress"; readonly progress: string }
  | { readonly event: "end"; readonly test: string; readonly outcome: TestOutcome }
  | { readonly event: "output"; readonly line: string }
  | { readonly event: "more-output"; readonly count: number }
  | { readonly event: "done" };

let begun = 0;

/** From here on, what this process writes is the journal of another part. */
export function beginJournal(): void {
  begun++;
}

/** Writes at once, past every buffer: what was written survives the death of the fork. */
export class JournalWriter {
  readonly #file: number;
  constructor(folder: string) {
    this.#file = openSync(join(folder, `${process.pid}-${begun}.jsonl`), "a");
  }
  write(entry: JournalEntry): void {
    writeSync(this.#file, `${JSON.stringify(entry)}\n`);
  }
  close(): void {
    closeSync(this.#file);
  }
}

/** What one fork wrote so far. */
export interface WorkerJournal {
  readonly pid: number;
  readonly suite: string;
  readonly outcomes: ReadonlyMap<string, TestOutcome>;
  /** The test that has begun and not ended. */
  readonly running: string | undefined;
  /** How far that test is, as it has said last. */
  readonly progress: string | undefined;
  /** The file of the work that is being loaded: "hash.ts". */
  readonly loading: string | undefined;
  readonly output: readonly string[];
  readonly omittedLines: number;
  readonly done: boolean;
}

/** Reads the journals of all forks of a run. */
export function readJournals(folder: string): WorkerJournal[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder)
    .filter((name) => name.endsWith(".jsonl"))
    .flatMap((name) => readJournal(readFileSync(join(folder, name), "utf8")) ?? []);
}

function readJournal(text: string): WorkerJournal | undefined {
  const outcomes = new Map<string, TestOutcome>();
  const output: string[] = [];
  let [pid, suite, moreOutput, done] = [0, "", 0, false];
  let running: string | undefined;
  let soFar: string | undefined;
  let loading: string | undefined;
  for (const line of text.split("\n")) {
    // A fork may have been killed in the middle of its last line.
    if (!line.endsWith("}")) continue;
    const entry = parseEntry(line);
    if (entry?.event === "worker") [pid, suite] = [entry.pid, entry.suite];
    else if (entry?.event === "loading") loading = entry.file;
    else if (entry?.event === "start") [running, soFar] = [entry.test, undefined];
    else if (entry?.event === "progress") soFar = entry.progress;
    else if (entry?.event === "end") {
      outcomes.set(entry.test, entry.outcome);
      running = undefined;
    } else if (entry?.event === "output") output.push(entry.line);
    else if (entry?.event === "more-output") moreOutput += entry.count;
    else if (entry?.event === "done") done = true;
  }
  if (pid === 0) return undefined;
  return {
    pid,
    suite,
    outcomes,
    running,
    progress: soFar,
    loading,
    output,
    omittedLines: moreOutput,

    done,
  };
}

function parseEntry(line: string): JournalEntry | undefined {
  try {
    return JSON.parse(line) as JournalEntry;
  } catch {
    return undefined;
  }
}
