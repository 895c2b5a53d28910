/*
 * Keeps a chapter's last verdict across reloads. It is in sessionStorage, whose quota is separate from localStorage's,
 * so that a large trace can never take the room that the reader's code needs. Only the few bytes that repeat a part's
 * last failure are in localStorage, because the fix may come days later.
 */

import { type CodeClaim, judgeClaim } from "#book/client/code-claims.ts";
import { readProgress } from "#book/client/progress-store.ts";
import { bookPrefix, readStoredJson, removeStored, writeBounded } from "#book/client/storage.ts";
import type { PartRubric, Rubric } from "#engine/course/rubric.ts";
import type { SavedResult } from "#engine/progress/record.ts";
import { type BlockingTest, findBlockingTest } from "#engine/replay/blocking-test.ts";
import { describePastFailure, type PastFailure } from "#engine/replay/past-failure.ts";
import { summarizePart } from "#engine/report/part-summary.ts";
import { canRerun, findPrimaryFailure, isLoadError, type PartVerdict } from "#engine/runner/score.ts";
import { listVerdicts } from "../selection.ts";
import type { FileContents } from "../storage/file-storage.ts";
import type { WorkspaceFiles } from "../storage/workspace-files.ts";
import type { FinishedGrading, GradingResult, GradingState } from "./request.ts";

/** Returns the code that would be graded. */
export function snapshotCode(workspace: WorkspaceFiles): FileContents {
  const files = workspace.toSource().files.map(({ file, text }) => [file, text]);
  return { ...Object.fromEntries(files), "index.ts": workspace.text("index.ts") };
}

/** Returns whether the code in the editor differs at all from that of a claim. */
export function isStale({ texts }: Pick<CodeClaim, "texts">, workspace: WorkspaceFiles): boolean {
  return judgeClaim({ texts }, snapshotCode(workspace)) !== "same";
}

/** Returns whether a later grading, in the terminal or another tab, has had a different result than one that has ended. */
export function isSuperseded(state: GradingState): boolean {
  if (state.kind === "idle" || (state.kind === "running" && !state.isStopped)) return false;
  const describe = ({ status, points, passedSteps }: SavedResult) => [status, points, passedSteps].join();
  return listVerdicts(state).some((verdict) => {
    const saved = readProgress().results[verdict.rubric.part];
    const savedMs = saved?.timeMs ?? 0;
    const isLater = savedMs > state.timeMs && savedMs <= Date.now();
    return saved && isLater && describe(saved) !== describe(summarizePart(verdict));
  });
}

/** Saves a final verdict. If its runs don't all fit, it is saved with the first one, or with none. */
export function saveVerdict(state: GradingState): void {
  if (state.kind !== "done" || !state.isFinal) return;
  const entries = Object.entries(state.result.reports);
  const key = `${bookPrefix}verdict/${state.result.verdict.rubric.chapter}`;
  for (const [attempt, count] of [entries.length, 1, 0].entries()) {
    const reports = Object.fromEntries(entries.slice(0, count));
    try {
      sessionStorage.removeItem(key);
      const passingRuns = attempt === 2 ? {} : state.passingRuns;
      sessionStorage.setItem(
        key,
        JSON.stringify({ ...state, passingRuns, result: { ...state.result, reports } }),
      );
      return;
    } catch {
      // Storage is full or disabled. Grading again brings the verdict back.
    }
  }
}

/** Returns the saved verdict, unless there is none or it comes from an edition with another rubric. */
export function loadVerdict(rubric: Rubric): GradingState {
  try {
    const state: FinishedGrading = JSON.parse(
      sessionStorage.getItem(`${bookPrefix}verdict/${rubric.chapter}`) ?? "",
    );
    return JSON.stringify(state.result.verdict.rubric) === JSON.stringify(rubric) ? state : { kind: "idle" };
  } catch {
    return { kind: "idle" };
  }
}

/** Forgets the saved verdict. */
export function discardVerdict({ chapter }: Rubric): void {
  try {
    sessionStorage.removeItem(`${bookPrefix}verdict/${chapter}`);
  } catch {
    // Storage is disabled, so nothing was saved.
  }
}

/** Saves each part's leading failure. Code that doesn't load or that hangs has no run, so it leaves the previous one. */
export function rememberFailures({ verdict, reports }: GradingResult): void {
  for (const part of verdict.parts) {
    const test = findPrimaryFailure(part);
    const past = test && canRerun(test) && describePastFailure(test, reports[test.id]);
    if (past) writeBounded(`failure/${part.rubric.part}`, past);
  }
}

/** Returns the last failure that a part had in this browser. */
export function readPastFailure(part: string): PastFailure | undefined {
  const past = readStoredJson<PastFailure>(`failure/${part}`);
  return typeof past?.replay === "string" ? past : undefined;
}

/** Saves what the part's next grading runs first. Code that doesn't load leaves the previous entry. */
export function rememberBlockingTest(verdict: PartVerdict): void {
  if (verdict.tests.some(isLoadError)) return;
  const key = `lead/${verdict.rubric.part}`;
  const blockingTest = findBlockingTest(verdict);
  if (blockingTest) writeBounded(key, blockingTest);
  else removeStored(key);
}

/** Returns the saved blocking test of the first of these parts that has one. */
export function readBlockingTest(parts: readonly PartRubric[]): BlockingTest | undefined {
  return parts.flatMap(({ part, tests }) => {
    const blockingTest = readStoredJson<BlockingTest>(`lead/${part}`);
    const layers = blockingTest?.replacedLayers ?? [];
    const isValid = Array.isArray(layers) && layers.every((layer) => typeof layer === "string");
    return blockingTest && isValid && tests.includes(blockingTest.test) ? blockingTest : [];
  })[0];
}
