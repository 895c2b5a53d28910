import type { TrapWarning } from "#engine/compiler/traps/warning.ts";
import type { Rubric } from "#engine/course/rubric.ts";
import { formatStepCount, isStillRunning } from "#engine/report/step-progress.ts";
import {
  type ChapterVerdict,
  hasPendingTests,
  type PartVerdict,
  scoreChapter,
} from "#engine/runner/score.ts";

/** What is known about a part while its tests run. Each piece arrives separately. */
export interface EarlyFindings {
  readonly part?: PartVerdict | undefined;
  readonly typeErrors?: readonly string[];
  readonly warnings?: readonly TrapWarning[];
}

/** Formats a verdict, up to where the diagnosis of `pendingPart` would change it. */
type VerdictFormatter = (verdict: ChapterVerdict, pendingPart?: string) => string[];

/** Prints a chapter's verdict in installments, each as soon as it is known. */
export class VerdictPrinter {
  readonly #rubric: Rubric;
  readonly #format: VerdictFormatter;
  readonly #print: (lines: readonly string[]) => void;
  #printed: readonly string[] = [];
  #findings: EarlyFindings = {};

  constructor(rubric: Rubric, format: VerdictFormatter, print: (lines: readonly string[]) => void) {
    this.#rubric = rubric;
    this.#format = format;
    this.#print = print;
  }

  /** Whether anything has been printed. */
  get hasPrinted(): boolean {
    return this.#printed.length > 0;
  }

  /** Prints the lines of a verdict from the first one that differs from what has been printed. */
  printUpTo(verdict: ChapterVerdict, pendingPart?: string): void {
    const lines = this.#format(verdict, pendingPart);
    const start = lines.findIndex((line, i) => line !== this.#printed[i]);
    const gap = start < this.#printed.length && lines[start] ? [""] : [];
    if (start >= 0) this.#print([...gap, ...lines.slice(start)]);
    this.#printed = lines;
  }

  /** Prints a lesson's failing step while the later tests still run, once everything above it in the verdict is known. */
  addFindings(findings: EarlyFindings): void {
    this.#findings = { ...this.#findings, ...findings };
    const { part, typeErrors, warnings } = this.#findings;
    if (this.hasPrinted || !part || !typeErrors || !warnings || !hasFailingStep(part)) return;
    this.printUpTo({ ...scoreChapter(this.#rubric, [part], typeErrors), warnings }, part.rubric.part);
  }
}

function hasFailingStep(part: PartVerdict): boolean {
  // On layers, a substitute may yet pass the step.
  if (part.status !== "failed" || part.layers || !hasPendingTests(part)) return false;
  return formatStepCount(part) !== undefined && !isStillRunning(part);
}
