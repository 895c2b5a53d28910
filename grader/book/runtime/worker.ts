/*
 * The Web Worker that compiles a submission and runs its tests: the browser's counterpart of engine/runner/worker/main.ts.
 * Each worker loads one submission and is then discarded.
 */

import { CompilerError, compileFiles, listLocations } from "#engine/compiler/compile-files.ts";
import type { CompiledFile, CompiledSubmission, SubmissionSource } from "#engine/compiler/submission.ts";
import type { MeasurementCall } from "#engine/replay/costs/measurements.ts";
import { diagnosePart } from "#engine/replay/diagnosis/diagnose-part.ts";
import type { Diagnosis, DiagnosisRequest } from "#engine/replay/diagnosis/request.ts";
import type { PassingRun, PassingRunRequest } from "#engine/replay/passing-run.ts";
import { resetOutput, setOutputListener } from "#engine/runner/worker/console.ts";
import type { JournalEntry } from "#engine/runner/worker/journal.ts";
import { setProgressListener } from "#engine/runner/worker/liveness/progress.ts";
import { loadForGrading } from "#engine/runner/worker/local-submission.ts";
import { setLoadingListener } from "#engine/runner/worker/module-loader.ts";
import { runSelectedTests, type TestSelection } from "#engine/runner/worker/run-tests.ts";
import { type RunSettings, setSettings } from "#engine/testkit/context/settings.ts";
import type { Recording } from "#lib/trace";
import type { PositionRequest, PositionResult } from "../editor/takeover/position.ts";
import type { TakeoverSession } from "../editor/takeover/session.ts";
import { instantiate } from "../figures/load-code.ts";
import { importScenarios, importTests } from "./chapter-modules.ts";
import { captureFailureOutput, type FailureToRerun } from "./failure-output.ts";
import type { LocationEvent } from "./last-location.ts";
import { getSubmission, setSubmission } from "./submission.ts";
import { loadSwc } from "./swc-shim.ts";

/** A request from the page. Only "precompile" may come before "load". */
export type BrowserWorkerRequest =
  | { readonly type: "precompile"; readonly source: SubmissionSource }
  | { readonly type: "load"; readonly source: SubmissionSource; readonly settings: RunSettings }
  | { readonly type: "grade"; readonly part: string; readonly selection: TestSelection }
  | { readonly type: "prepare-diagnosis"; readonly part: string }
  | { readonly type: "diagnose"; readonly request: DiagnosisRequest }
  | { readonly type: "find-passing-run"; readonly request: PassingRunRequest }
  | ({ readonly type: "measure" } & MeasurementCall)
  | { readonly type: "record-run"; readonly replay: string; readonly untilMs: number }
  | { readonly type: "take-over"; readonly request: PositionRequest }
  | { readonly type: "capture"; readonly failure: FailureToRerun };

/** A message to the page: either a journal entry like those that a Node worker writes, or a browser-specific event. */
export type BrowserWorkerEvent =
  | JournalEntry
  | { readonly event: "ready" }
  | ({ readonly event: "compiled" } & Pick<CompiledSubmission, "todos" | "layers">)
  | LocationEvent
  | { readonly event: "captured"; readonly lines: readonly string[] }
  | { readonly event: "loaded"; readonly ms: number; readonly locations: readonly string[] }
  | { readonly event: "diagnosis"; readonly diagnosis: Diagnosis }
  | { readonly event: "passing-run"; readonly run: PassingRun | undefined }
  | { readonly event: "measured"; readonly result: unknown }
  | { readonly event: "recorded"; readonly recording: Recording }
  | { readonly event: "move"; readonly index: number }
  | { readonly event: "position"; readonly result: PositionResult }
  | { readonly event: "diagnosed" };

const scope = globalThis as unknown as {
  onmessage: (event: { data: BrowserWorkerRequest }) => void;
  postMessage(event: BrowserWorkerEvent): void;
};
const post = (event: BrowserWorkerEvent) => scope.postMessage(event);
const postOutput = (line: string) => post({ event: "output", line });
const postProgress = (progress: string | undefined) => post({ event: "progress", progress });

const compiledFiles = new Map<string, CompiledFile>();
let slug = "";
let takeover: TakeoverSession | undefined;
let queue: Promise<unknown> = Promise.resolve();

scope.onmessage = ({ data }) => {
  // An error here is a bug in the grader. Rethrow it outside the promise so that the page's onerror sees it.
  queue = queue
    .then(() => handleRequest(data))
    .catch((error) =>
      setTimeout(() => {
        throw error;
      }),
    );
};
// A spare worker does this while the learner is still typing.
loadSwc();
post({ event: "ready" });

async function handleRequest(request: BrowserWorkerRequest): Promise<void> {
  if (request.type === "precompile") precompile(request.source);
  else if (request.type === "load") await load(request.source, request.settings);
  else if (request.type === "grade") await gradePart(request.part, request.selection);
  else if (request.type === "capture")
    post({ event: "captured", lines: await captureFailureOutput(request.failure, slug) });
  else if (request.type === "prepare-diagnosis") {
    const { findTest } = await import("#engine/replay/generated-run.ts");
    await findTest({ part: request.part, index: 0 }, slug);
  } else if (request.type === "find-passing-run") {
    const { findPassingRun } = await import("#engine/replay/passing-run.ts");
    post({ event: "passing-run", run: await findPassingRun(request.request) });
  } else if (request.type === "measure") {
    const { measure } = await import("#engine/replay/costs/measurements.ts");
    post({ event: "measured", result: await measure(request, await importScenarios(slug), getSubmission()) });
  } else if (request.type === "record-run") {
    const { recordReplay } = await import("#engine/replay/passing-run.ts");
    post({ event: "recorded", recording: await recordReplay(slug, request.replay, request.untilMs) });
  } else if (request.type === "take-over") {
    const { TakeoverSession } = await import("../editor/takeover/session.ts");
    takeover ??= new TakeoverSession(slug, getSubmission());
    const result = await takeover.getPosition(request.request, (index) => post({ event: "move", index }));
    post({ event: "position", result });
  } else {
    for await (const diagnosis of diagnosePart(request.request)) post({ event: "diagnosis", diagnosis });
    post({ event: "diagnosed" });
  }
}

/** Compiles an earlier version of the submission without running it, so that "load" has to compile only the edited files. */
function precompile(source: SubmissionSource): void {
  try {
    compileFiles(source, compiledFiles);
  } catch (error) {
    // If the file is still the same by then, "load" reports this.
    if (!(error instanceof CompilerError)) throw error;
  }
}

async function load(source: SubmissionSource, settings: RunSettings): Promise<void> {
  const start = performance.now();
  slug = source.slug;
  setSettings(settings);
  setOutputListener(postOutput);
  setProgressListener(postProgress);
  setLoadingListener((file) => post({ event: "loading", file }));
  const compiled = compileFiles(source, compiledFiles);
  post({ event: "compiled", todos: compiled.todos, ...(compiled.layers && { layers: compiled.layers }) });
  setSubmission(await instantiate(compiled, loadForGrading));
  post({ event: "loaded", ms: performance.now() - start, locations: listLocations(compiled) });
}

async function gradePart(part: string, selection: TestSelection): Promise<void> {
  await runSelectedTests(part, await importTests(slug, part, getSubmission()), selection, post);
  // The next part gets its own allowance of lines and time.
  setProgressListener(postProgress);
  resetOutput();
  setOutputListener(postOutput);
}
