/*
 * Runs in every fork before a part's tests: writes each test's beginning and end into the journal, where they survive
 * whatever becomes of the fork, and sees to it that a `todo` or a runaway loop which was caught still counts.
 */

import { afterAll, afterEach, beforeEach, expect, inject } from "vitest";
import { NotImplemented, RunawayLoop, resetStepBudget } from "#lib/exercise";
import { countOmittedLines, setOutputListener } from "./console.ts";
import type { SerializedError } from "./explain-error.ts";
import { startHeartbeat } from "./heartbeat.ts";
import { JournalWriter } from "./journal.ts";
import { setLoadingListener } from "./module-loader.ts";
import { setProgressListener } from "./progress.ts";
import { type RunSettings, setSettings } from "./settings.ts";
import { beginTest, endTest } from "./test-outcome.ts";

declare module "vitest" {
  interface ProvidedContext {
    workbook: RunSettings;
    /** The names of the suites, by their files. */
    suites: { readonly [file: string]: string };
  }
}

const settings = inject("workbook");
setSettings(settings);
resetStepBudget();

const {
  journalFolder: folder,
  finishedTests: finished = {},
  stopAtFirstFailure: stopAtFirstLoss = false,
} = settings;
const suite = inject("suites")[expect.getState().testPath ?? ""] ?? "";

if (folder !== undefined) {
  const journal = new JournalWriter(folder);
  journal.write({ event: "worker", pid: process.pid, suite });
  startHeartbeat(folder);
  setOutputListener((line) => journal.write({ event: "output", line }));

  setProgressListener((soFar) => journal.write({ event: "progress", progress: soFar }));
  setLoadingListener((file) => journal.write({ event: "loading", file }));

  const alreadyKnown = new Set(finished[suite]);
  let isLost = false;
  let running: string | undefined;

  beforeEach(({ task, skip }) => {
    if (alreadyKnown.has(task.name) || (stopAtFirstLoss && isLost)) skip();
    running = task.name;
    journal.write({ event: "start", test: task.name });
    beginTest();
  });

  afterEach(({ task }) => {
    // vitest comes here for tests that were skipped, too: those have nothing to report.
    if (running !== task.name) return;
    running = undefined;
    const errors = (task.result?.errors ?? []) as SerializedError[];
    const { outcome, todo, runaway } = endTest(errors);
    if (outcome.status !== "passed") isLost = true;
    journal.write({ event: "end", test: task.name, outcome });
    if (errors.length > 0) return;
    // vitest's own count must agree: work that caught the error does not pass.
    if (todo !== undefined) throw new NotImplemented(todo);
    if (runaway !== undefined) throw new RunawayLoop(runaway);
  });

  afterAll(() => {
    const count = countOmittedLines();
    if (count > 0) journal.write({ event: "more-output", count });
    journal.write({ event: "done" });
  });
}
