import { setTimeout } from "node:timers/promises";
import { compile } from "#engine/compiler/compile-folder.ts";
import type { Overlay } from "#engine/compiler/overlay.ts";
import type { ChapterCode } from "#engine/compiler/part-code.ts";
import { readPristineStubs } from "#engine/course/chapters.ts";
import { formatBrief } from "#engine/report/failures.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { findPrimaryFailure, type PartVerdict } from "#engine/runner/score.ts";
import type { GradingSession, GradingSessionOptions } from "#engine/session/grading-session.ts";
import { createSession, type ProcessWorkerOptions } from "#engine/session/process-workers.ts";
import type { RecheckResult } from "#engine/session/recheck-step.ts";
import { formatViolation } from "#lib/trace";
import { green } from "#support/style.ts";
import { toTerminalData } from "#support/terminal-text.ts";
import { wrap, wrapHanging } from "#support/wrap.ts";
import { attachViewer } from "#viewer/viewer-files.ts";

/** Creates a session that writes trace viewer pages, and explains the wait while a layer runs its own tests. */
export function createTerminalSession(
  grader: Grader,
  options: ProcessWorkerOptions & GradingSessionOptions & { printNotice?(text: string): void },
): GradingSession {
  const { printNotice = console.error } = options;
  const announced = new Set<string>();
  return createSession(grader, {
    ...options,
    attachRun: (part, diagnosis) => attachViewer(grader.root, part, diagnosis),
    async onLayerCheck(layerPart, verdict, part) {
      // The failure needs to be shown only before the first wait.
      if (announced.size === 0) await options.onLayerCheck?.(layerPart, verdict, part);
      const number = layerPart.slice(0, 2);
      if (!announced.has(number))
        printNotice(`Checking whether your chapter ${number} is at fault. If so, the verdict will say so …`);
      announced.add(number);
    },
  });
}

/** Says how the step or the test that held up a part last time has ended now. */
export function formatRecheck({ part, passedStep, text, isFixed }: RecheckResult): string[] {
  const formatSuccess = (sentence: string) => ["", ...wrapHanging("✓ ", sentence).map(green)];
  if (passedStep !== undefined)
    return formatSuccess(`The tests that held you up now pass. Continuing with ${part} …`);
  if (text === undefined) return [];
  return isFixed ? formatSuccess(text) : ["", ...wrap(text, 0)];
}

/** Formats a part's first failure without its example or a score, which a substitute for a broken layer may yet change. */
export function formatProvisionalFailure(part: PartVerdict): string[] {
  const failure = findPrimaryFailure(part);
  if (!failure) return [];
  const { anomaly } = failure.outcome;
  return [
    "",
    `${part.rubric.part} has no verdict yet, because an earlier chapter may have caused this:`,
    ...formatBrief(toTerminalData(formatViolation(anomaly?.name || "A test failed", anomaly?.rule)), 5),
  ];
}

/** Fills the caches that a diagnosis and the record of progress use, while this process is only waiting for the tests. */
export async function prepareWhileWaiting(
  root: string,
  slug: string,
  overlay: Overlay,
  code?: ChapterCode,
): Promise<void> {
  // The worker must get its request first.
  await setTimeout(20, undefined, { ref: false });
  try {
    compile(slug, overlay, { stubs: readPristineStubs(root, slug) });
    // A failing step has usually been explained by then, and would otherwise wait for this.
    await setTimeout(1500, undefined, { ref: false });
    void code?.graph;
  } catch {
    // Whatever needs the result will meet the same error, and report it.
  }
}
