import { readFileSync } from "node:fs";
import { writeFileAtomic } from "#support/files.ts";
import type { GradedCode } from "../compiler/part-code.ts";
import {
  countHintsLeft,
  type HintedFailure,
  listHints,
  type OfferedHint,
  type StepChoice,
} from "../course/hints.ts";
import { statePath } from "../course/paths.ts";
import type { PartRubric } from "../course/rubric.ts";
import { findNextSection } from "../course/step-hints.ts";
import { findBlockingPart } from "../runner/layer-findings.ts";
import type { PartVerdict } from "../runner/score.ts";
import { type PartSummary, toHintedFailure } from "./part-summary.ts";

interface SavedPart extends Partial<PartSummary> {
  /** The keys of the hints that the learner has seen. */
  readonly revealed?: readonly string[];
  /** Whether `passedSteps` comes from a verdict before the latest, which said nothing about steps. */
  readonly hasOldSteps?: boolean;
  /** The step to which a skip, an undo or a reset has taken the learner since their steps were last counted. */
  readonly movedTo?: StepChoice | undefined;
  /** Orders the verdicts: a later grading has a higher number. */
  readonly grading?: number;
  /** The offer to continue from our code that they saw last. */
  readonly offer?: string | undefined;
}

/** Returns the path of the store's file, whose name dates from when it held only hints. */
export const getProgressPath = (root: string) => statePath(root, "hints.json");

/** Tracks the latest verdict on each part of the learner's own code, and the hints that they have seen. */
export class ProgressStore {
  readonly #path: string;
  readonly #parts: { [part: string]: SavedPart | undefined };

  constructor(root: string) {
    this.#path = getProgressPath(root);
    this.#parts = readState(this.#path);
  }

  /** Returns the status that a part had when it was last graded. */
  getStatus(part: string): PartVerdict["status"] | undefined {
    return this.#parts[part]?.status;
  }

  /**
   * Returns the part that was graded last, among those that are started and don't pass. Within one grading, that is the
   * first to fail a test, or else the first in progress.
   */
  findLastFailure(): string | undefined {
    const open = (["failed", "in-progress"] as const).flatMap((status) =>
      Object.keys(this.#parts)
        .filter((part) => this.getStatus(part) === status)
        .sort(),
    );
    return open.sort((a, b) => (this.#parts[b]?.grading ?? 0) - (this.#parts[a]?.grading ?? 0))[0];
  }

  /** Returns the number of a part's steps that passed when it was last graded, unless it passed before they were counted. */
  getPassedSteps(part: string): number | undefined {
    return this.#parts[part]?.passedSteps ?? (this.getStatus(part) === "passed" ? undefined : 0);
  }

  /** Returns the part of an earlier chapter that was in the way when a part was last graded. */
  findBlockingPart(part: string): string | undefined {
    return this.getStatus(part) === "passed" ? undefined : findBlockingPart(this.#parts[part] ?? {});
  }

  /** Returns what identifies the code on which a part was last graded. */
  getGradedCode(part: string): GradedCode | undefined {
    const code = this.#parts[part]?.code;
    return Array.isArray(code?.files) ? code : undefined;
  }

  /** Lists a part's hints, given its latest failure. */
  list(part: PartRubric): OfferedHint[] {
    const { lead, passedSteps = 0, movedTo = passedSteps + 1 } = this.#parts[part.part] ?? {};
    // Code that doesn't load fails step 1, wherever the learner is, but leaves the count alone.
    const step = findNextSection(part, movedTo === "whole" ? Infinity : movedTo - 1);
    return listHints(part, { ...lead, step }, this.#getRevealed(part.part));
  }

  /** Makes a part's hints about another step, because its code has been replaced. */
  moveToStep(part: string, step: StepChoice): void {
    this.#parts[part] = { ...this.#parts[part], lead: {}, movedTo: step, offer: undefined };
    this.#save();
  }

  /** Returns whether a part's code has been replaced since its latest verdict. */
  hasMoved(part: string): boolean {
    return this.#parts[part]?.movedTo !== undefined;
  }

  /** Remembers an offer to continue from our code, and returns whether it is the one that the learner saw last. */
  noteOffer(part: string, offer: string): boolean {
    if (this.#parts[part]?.offer === offer) return true;
    this.#parts[part] = { ...this.#parts[part], offer };
    this.#save();
    return false;
  }

  /** Returns the number of hints that the learner hasn't seen for a verdict, which need not have been recorded yet. */
  countUnseen(verdict: PartVerdict): number {
    const { rubric } = verdict;
    return countHintsLeft(listHints(rubric, toHintedFailure(verdict), this.#getRevealed(rubric.part)));
  }

  /** Returns the status, the points and the passed steps of every part that has been graded. */
  listScores(): {
    part: string;
    status: SavedPart["status"];
    points: number | undefined;
    passedSteps: number | undefined;
    hasOldSteps: boolean | undefined;
  }[] {
    return Object.entries(this.#parts).map(([part, state]) => ({
      part,
      status: state?.status,
      points: state?.points,
      passedSteps: state?.passedSteps,
      hasOldSteps: state?.hasOldSteps,
    }));
  }

  /** Remembers the parts' scores, and their failures, so that a later `npm run hint` can address them. */
  record(summaries: readonly PartSummary[]): void {
    const grading = Math.max(0, ...Object.values(this.#parts).map((saved) => saved?.grading ?? 0)) + 1;
    for (const { isInconclusive: _inconclusive, isRecheck: _recheck, ...summary } of summaries) {
      // A verdict must never inherit the code or the points of an earlier one.
      const { code: _code, points: _points, ...earlier } = this.#parts[summary.part] ?? {};
      if (summary.passedSteps !== undefined || summary.status === "passed") earlier.movedTo = undefined;
      this.#parts[summary.part] = {
        ...earlier,
        ...summary,
        grading,
        hasOldSteps: summary.passedSteps === undefined,
      };
    }
    this.#save();
  }

  /** Forgets a part's verdict and hints. */
  forget(part: string): void {
    delete this.#parts[part];
    this.#save();
  }

  /** Adds the suspects that a part's latest verdict left unranked. */
  setSuspects(part: string, suspects: HintedFailure["suspects"]): void {
    const lead = { ...this.#parts[part]?.lead, suspects, isUnranked: undefined };
    this.#parts[part] = { ...this.#parts[part], lead };
    this.#save();
  }

  /** Marks the next hint as seen and returns it, or returns undefined if none is left. */
  revealNext(part: PartRubric): OfferedHint | undefined {
    const next = this.list(part).find(({ isRevealed }) => !isRevealed);
    if (!next) return undefined;
    const revealed = [...this.#getRevealed(part.part), next.key];
    this.#parts[part.part] = { ...this.#parts[part.part], revealed };
    this.#save();
    return next;
  }

  #getRevealed(part: string): readonly string[] {
    const revealed = this.#parts[part]?.revealed;
    return Array.isArray(revealed) ? revealed : [];
  }

  #save(): void {
    writeFileAtomic(this.#path, `${JSON.stringify(this.#parts, null, 2)}\n`);
  }
}

/** Treats a missing or unreadable file as empty. At worst, the learner has to ask for a hint again. */
function readState(path: string): { [part: string]: SavedPart } {
  try {
    return { ...JSON.parse(readFileSync(path, "utf8")) };
  } catch {
    return {};
  }
}
