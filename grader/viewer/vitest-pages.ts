/* Runs before each test file under plain `npx vitest`, and writes a viewer page for each failure of `#lib/testing`. */

import { createHash } from "node:crypto";
import { afterEach, type RunnerTestCase, type TestError } from "vitest";
import { projectRoot, statePath } from "#engine/course/paths.ts";
import type { ClusterFailure } from "#lib/testing";
import { displayPath, writeFileAtomic } from "#support/files.ts";

afterEach(async ({ task }) => {
  const errors = task.result?.errors ?? [];
  for (const [i, error] of errors.entries()) {
    if (error.name === "ClusterFailure") errors[i] = await attachPage(task, error);
  }
});

/** Replaces the run that an error carries with the path of its page. A test's page replaces its previous one. */
async function attachPage(task: RunnerTestCase, error: TestError): Promise<TestError> {
  const { events, recording } = error.details as ClusterFailure["details"];
  const hash = createHash("sha256").update(task.id).digest("hex").slice(0, 6);
  const path = statePath(projectRoot, "traces", `own-${hash}.html`);
  // The page would offer it to `npm run replay`, which knows only the chapters' scenarios.
  const { replay: _, ...shown } = recording;
  let note = `Step through it: ${displayPath(path)}`;
  try {
    // Most test files never need the viewer, which takes a while to load.
    const { renderTraceHtml } = await import("./trace-html.tsx");
    const data = { part: "Your protocol", test: task.name, recording: shown, keyEvents: events };
    writeFileAtomic(path, await renderTraceHtml(data));
  } catch (problem) {
    note = `The viewer's page couldn't be written: ${problem}`;
  }
  const { message, stack = "", cause } = error;
  return { name: "ClusterFailure", message: `${message}\n\n${note}`, stack, ...(cause && { cause }) };
}
