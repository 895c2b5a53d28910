/*
 * Implements `npm run replay`. Trusted code runs in the caller's process, with no watchdog, so that a debugger can pause
 * it indefinitely. The step counter still stops infinite loops. Other code runs in a sandbox, as when it is graded.
 */

import { formatViolation } from "#lib/trace";
import { toTerminalData } from "#support/terminal-text.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrap } from "#support/wrap.ts";
import { readSubmissionSource } from "../compiler/compile-folder.ts";
import { chooseLayers } from "../compiler/link-layers.ts";
import type { Overlay } from "../compiler/overlay.ts";
import { rejectUnparsable } from "../compiler/parser-trial.ts";
import type { Grader } from "../runner/grader.ts";
import { getDefaultLimits } from "../runner/limits.ts";
import { formatTestReplay } from "../runner/test-replay.ts";
import type { LoadedChapter } from "../runner/worker/load-chapter.ts";
import { setSettings } from "../testkit/context/settings.ts";
import { loadForDebugging, loadForSearch, toScriptUrl } from "./load-for-replay.ts";
import { PrintedOutput } from "./printed-output.ts";
import { loadExample, parseExampleName } from "./replay-example.ts";
import {
  type FailureSummary,
  observeTest,
  planReplay,
  type ReplayedRun,
  type ReplayTarget,
} from "./replay-run.ts";
import { replayTask } from "./replay-task.ts";

/** Identifies what to replay, and the submission to replay it on. */
export interface ReplayRequest extends ReplayTarget {
  readonly root: string;
  readonly overlay: Overlay;
  /** The slugs of the layers to replace with their substitutes. */
  readonly replacedLayers?: readonly string[] | undefined;
}

/** The result of a replay. */
export interface ReplayOutput {
  /** The events or calls with the submission's printed output, followed by the failure if there was one. */
  readonly lines: readonly string[];
  readonly hasFailed: boolean;
  /** See {@link ReplayedRun.isUnjudged}. */
  readonly isUnjudged?: true | undefined;
  /** The replay string that reproduces this on any machine. */
  readonly replay: string;
}

/** Executes one run of the submission exactly once, and returns its formatted trace. */
export async function replay(request: ReplayRequest): Promise<ReplayOutput> {
  const { root, slug, overlay, seed, runs } = request;
  const source = chooseLayers(rejectUnparsable(readSubmissionSource(slug, overlay, request.replacedLayers)));
  setSettings({ seed, runs });
  // This discards whatever is printed outside the run itself, which is captured separately.
  return await new PrintedOutput().capture(
    () => "",
    async () => {
      const { replay, execute } = await planInProcess(request, () => loadForSearch(root, source));
      const loading = new PrintedOutput();
      const chapter = await loading.capture(
        () => "",
        () => loadForDebugging(root, source),
      );
      const { lines, failure, isUnjudged } = await execute(chapter);
      const loadLines = loading.list().flatMap(([, printed]) => ["     while your files load", ...printed]);
      const restorePaths = (text: string) =>
        source.files.reduce(
          (result, { file, path }) =>
            result.replaceAll(toScriptUrl(path), path).replaceAll(`search:${file}.js`, path),
          text,
        );
      const verdict = failure ? formatFailure(failure, restorePaths) : [];
      return {
        lines: [...loadLines, ...lines, ...verdict],
        hasFailed: failure !== undefined,
        isUnjudged,
        replay,
      };
    },
  );
}

async function planInProcess(
  request: ReplayRequest,
  prepareSearch: () => Promise<void>,
): Promise<{ replay: string; execute(chapter: LoadedChapter): Promise<ReplayedRun> }> {
  const { root, slug, target } = request;
  const example = typeof target === "string" ? parseExampleName(target) : undefined;
  if (example === undefined) return await planReplay(request, prepareSearch);
  const runExample = await loadExample(root, slug, example);
  return {
    replay: target as string,
    execute: (chapter) => observeTest(() => runExample(chapter), request.filter),
  };
}

/** Replays a run like {@link replay}, but with the submission in the sandboxes of `grader`. */
export async function replayInSandbox(
  grader: Grader,
  { root: _, overlay, replacedLayers, ...request }: ReplayRequest,
): Promise<ReplayOutput> {
  const { slug, target, runs } = request;
  if (typeof target === "string" && parseExampleName(target) !== undefined)
    throw new UsageError("An example can't be replayed in a sandbox. If you trust the code, add --trust.");
  const options = { chapter: slug, overlay, replacedLayers, inputs: [request], tracksLines: true };
  const [result] = await grader.runTask(replayTask, { ...options, limits: getDefaultLimits(runs, true) });
  const { output, failure: taskFailure } = toTerminalData(
    result ?? { output: undefined, failure: undefined },
  );
  if (output && "misuse" in output) throw new UsageError(output.misuse);
  // If the submission hangs or crashes its sandbox, that is the failure.
  const { lines = [], failure = taskFailure, isUnjudged } = output ?? {};
  const replay =
    output?.replay ??
    (typeof target === "string" ? target : formatTestReplay({ ...target, base: request.seed }));
  const verdict = failure ? formatFailure(failure, (text) => text) : [];
  return { lines: [...lines, ...verdict], hasFailed: failure !== undefined, isUnjudged, replay };
}

function formatFailure(
  { anomaly, message, where }: FailureSummary,
  restorePaths: (text: string) => string,
): string[] {
  const paragraphs = formatViolation(restorePaths(message), anomaly?.rule).split("\n");
  const [first = "", ...rest] = paragraphs.flatMap((text) => wrap(text, 2));
  return [
    "",
    `✗ ${first.trimStart()}`,
    ...rest,
    ...(where === undefined ? [] : [`  where ${restorePaths(where)}`]),
  ];
}
