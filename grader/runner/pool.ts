import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { CompiledSubmission } from "../compiler/compile-files.ts";
import { isAlive } from "./is-alive.ts";
import type { SerializedError } from "./worker/explain-error.ts";
import type { RunSettings } from "./worker/settings.ts";

/** A request to run suites on a submission. */
export interface PoolJob {
  readonly submission: CompiledSubmission;
  /** The names of the parts to run, such as "05.2", or the name of the task. */
  readonly suites: readonly string[];
  readonly settings: RunSettings;
  /** A task to run in place of the chapter's tests. Only `WorkerPool` supports this. */
  readonly task?: TaskJob | undefined;
}

/** A task and its inputs, in the form that is sent to a worker. */
export interface TaskJob {
  /** The path of the task's bundle. */
  readonly bundle: string;
  readonly inputs: readonly unknown[];
  /** The folder in which the worker saves the outputs. */
  readonly outputFolder: string;
}

/** What is said about one suite. */
export interface SuiteResult {
  readonly suite: string;
  /** Errors outside of tests: the suite could not be loaded, say. */
  readonly errors: readonly SerializedError[];
  readonly passed: ReadonlySet<string>;
  readonly skipped: ReadonlySet<string>;
  readonly testNames: readonly string[];
  /** The exports of the work that the suite has asked for, if the host can tell. */
  readonly usedExports?: readonly string[];
}

export interface PoolResult {
  readonly suites: readonly SuiteResult[];
  /** Errors that belong to no test, and the suite that ran when they came. */
  readonly uncaughtErrors: readonly (SerializedError & { readonly suite?: string | undefined })[];
  /** What the forks printed past every capture: Node's own last words, mostly. */
  readonly rawOutput: string;
}

/** Runs suites beside the learner's work, in other processes. */
export interface Pool {
  /** Whether the work runs in sandboxes: then everything may take longer. */
  readonly isSandboxed?: boolean;
  /** In this order, as far as it can. */
  run(job: PoolJob): Promise<PoolResult>;
  /** Begins no further suite. */
  cancel(): Promise<void>;
  close(): Promise<void>;
}

/**
 * A part is over before what V8 optimizes has paid for itself: with six times its budget a campaign of 200 runs takes a third less
 * processor time, most of which V8's own threads had. Later Nodes have another compiler in between, and no such flag.
 */
const laterTiers = process.versions.v8.startsWith("11.") ? ["--interrupt-budget=400000"] : [];

/** What each fork's Node is told. */
export const workerNodeFlags = ["--max-old-space-size=512", "--min-semi-space-size=16", ...laterTiers];

/** Removes a run's folder; what cannot be removed stays for the next time. */
export function removeFolder(folder: string): void {
  try {
    // A fork that was just ended may still be writing.
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  } catch {
    // As said: it stays.
  }
}

/** Removes the folders of graders that were killed and could not clean up. */
export function removeStaleRunFolders(runs: string): void {
  if (!existsSync(runs)) return;
  for (const name of readdirSync(runs)) {
    if (!isAlive(Number.parseInt(name, 10))) removeFolder(join(runs, name));
  }
}
