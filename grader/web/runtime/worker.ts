/* Prepares, runs and judges a piece of work: what a fork is for Node. One worker serves one piece of work, and is ended. */

import { compileFiles, listLocations, type SubmissionSource } from "../../compiler/compile-files.ts";
import type { FailureReport } from "../../replay/failure-report.ts";
import { minimizeFailure } from "../../replay/minimize.ts";
import { countOmittedLines, setOutputListener } from "../../runner/worker/console.ts";
import type { SerializedError } from "../../runner/worker/explain-error.ts";
import type { JournalEntry } from "../../runner/worker/journal.ts";
import { loadSubmission, setLoadingListener } from "../../runner/worker/module-loader.ts";
import { setProgressListener } from "../../runner/worker/progress.ts";
import { type RunSettings, setSettings } from "../../runner/worker/settings.ts";
import { beginTest, endTest } from "../../runner/worker/test-outcome.ts";
import { loadSuite } from "./chapter-modules.ts";
import type { Heard } from "./last-location.ts";
import { setWork } from "./submission.ts";
import { takeTests } from "./vitest-shim.ts";

/** What the page asks for. */
export type Request =
  | { readonly ask: "work"; readonly written: SubmissionSource; readonly settings: RunSettings }
  | { readonly ask: "part"; readonly part: string; readonly finished: readonly string[] }
  | { readonly ask: "retell"; readonly replay: string };

/** What it hears: lines of a journal, as a fork writes them; and runs told anew. */
export type Answer =
  | JournalEntry
  | { readonly event: "ready" }
  | Heard
  | { readonly event: "prepared"; readonly ms: number; readonly sites: readonly string[] }
  | { readonly event: "retold"; readonly replay: string; readonly retold: FailureReport | undefined };

const scope = globalThis as unknown as {
  onmessage: (event: { data: Request }) => void;
  postMessage(answer: Answer): void;
};
const libraries = import.meta.glob(["../../../lib/*/index.ts", "../../../exercises/*/protocol.ts"]);
const say = (answer: Answer) => scope.postMessage(answer);

let slug = "";
let last: Promise<unknown> = Promise.resolve();

scope.onmessage = ({ data }) => {
  // An error here is the grader's own: it goes to the page's onerror.
  last = last
    .then(() => answer(data))
    .catch((error) =>
      setTimeout(() => {
        throw error;
      }),
    );
};
say({ event: "ready" });

async function answer(request: Request): Promise<void> {
  if (request.ask === "work") await take(request.written, request.settings);
  else if (request.ask === "part") await grade(request.part, new Set(request.finished));
  else {
    let retold: FailureReport | undefined;
    for await (const telling of minimizeFailure(request.replay, slug)) retold = telling;
    say({ event: "retold", replay: request.replay, retold });
  }
}

async function take(written: SubmissionSource, settings: RunSettings): Promise<void> {
  const start = performance.now();
  slug = written.slug;
  setSettings(settings);
  setOutputListener((line) => say({ event: "output", line }));
  setProgressListener((soFar) => say({ event: "progress", progress: soFar }));
  setLoadingListener((file) => say({ event: "loading", file }));
  const work = compileFiles(written);
  const needed: { [name: string]: unknown } = {};
  for (const name of work.libraries) needed[name] = await libraries[pathOf(name)]?.();
  setWork(await loadSubmission(work, needed));
  say({ event: "prepared", ms: performance.now() - start, sites: listLocations(work) });
}

/** "#lib/sim" is ../../../lib/sim/index.ts. */
function pathOf(name: string): string {
  const [, kind, rest] = /^#(\w+)\/(.*)$/.exec(name) ?? [];
  return kind === "lib" ? `../../../lib/${rest}/index.ts` : `../../../exercises/${rest}/protocol.ts`;
}

async function grade(part: string, finished: ReadonlySet<string>): Promise<void> {
  await loadSuite(slug, part);
  for (const { title, run } of takeTests()) {
    if (finished.has(title)) continue;
    say({ event: "start", test: title });
    beginTest();
    const errors: SerializedError[] = [];
    try {
      await run();
    } catch (error) {
      errors.push(error as SerializedError);
    }
    say({ event: "end", test: title, outcome: endTest(errors).outcome });
  }
  const count = countOmittedLines();
  if (count > 0) say({ event: "more-output", count });
  say({ event: "done" });
}
