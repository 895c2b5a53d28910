/*
 * Uses a spare core on one suite. While a worker runs the tests in order, an assistant runs them backward from the last,
 * and the worker skips those that have already passed there. It never waits, and runs every other test itself, so it
 * reports the same outcomes and output however far the assistant gets.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { SuiteTest } from "../worker/chapter-modules.ts";
import { hasPrinted } from "../worker/console.ts";
import type { TestOutcome } from "../worker/journal.ts";
import { isStateless, runWithSharing } from "../worker/sharing.ts";
import { runTest } from "../worker/test-outcome.ts";

/** The CPU time that an assistant may save a suite, which is no more than any one test is allowed. */
const maxAssistedMs = 4000;

/** What the assistant leaves in the file of a test. The worker leaves it empty. */
interface AssistedPass {
  readonly outcome: TestOutcome;
  readonly usedExports: readonly string[];
}

/** The exchange between a worker and its assistant, which has a file in `folder` for each test that either has reached. */
export class PassExchange {
  readonly #folder: string;
  readonly #usedExports: Set<string>;

  /** `usedExports` is the set to which this process adds the exports that its tests access. */
  constructor(folder: string, usedExports: Set<string>) {
    this.#folder = folder;
    this.#usedExports = usedExports;
  }

  /** Runs the tests backward until it meets the worker, or one of them fails, prints or could depend on another. */
  async assist(tests: readonly SuiteTest[]): Promise<void> {
    const start = process.cpuUsage();
    for (const [index, { run }] of [...tests.entries()].reverse()) {
      // The folder is deleted once the worker has finished.
      if (!isStateless() || !existsSync(this.#folder) || existsSync(this.#getPath(index))) return;
      const outcome = await runWithSharing(() => runTest(run));
      if (outcome.status !== "passed" || hasPrinted() || !isStateless()) return;
      // The assistant has no watchdog, so it mustn't pass what the worker would have stopped.
      if (process.cpuUsage(start).user > 1000 * maxAssistedMs) return;
      this.#write(index, JSON.stringify({ outcome, usedExports: [...this.#usedExports] }));
    }
  }

  /** Returns a test's outcome if it has passed in the assistant. Otherwise, it tells the assistant not to start it. */
  take(index: number): TestOutcome | undefined {
    try {
      const { outcome, usedExports }: AssistedPass = JSON.parse(readFileSync(this.#getPath(index), "utf8"));
      if (!isStateless()) return undefined;
      for (const name of usedExports) this.#usedExports.add(name);
      return outcome;
    } catch {
      this.#write(index, "");
      return undefined;
    }
  }

  #getPath(index: number): string {
    return join(this.#folder, `${index}.pass`);
  }

  #write(index: number, text: string): void {
    try {
      writeFileSync(this.#getPath(index), text);
    } catch {
      // At worst, both processes run the test.
    }
  }
}
