/*
 * Decides which code is saved when a step or a part passes, in the terminal and in the book. Each step and each part has
 * one such backup, which becomes an ordinary one when other code passes it. A part's backup replaces those of its steps,
 * because a browser's storage is too small for all of them.
 */
import { listPartFiles, type PartRubric, type Rubric } from "../rubric.ts";

/** A part that has passed or, with `step`, one that has passed up to that step. */
export interface CodePass {
  readonly part: string;
  readonly step?: number | undefined;
}

/** Returns the pass in a verdict, if it has one. Steps that had passed before don't count, or every failure would be one. */
export function findCodePass(
  {
    part,
    status,
    passedSteps = 0,
  }: { readonly part: string; readonly status: string; readonly passedSteps?: number },
  stepsBefore = 0,
): CodePass | undefined {
  if (status === "passed") return { part };
  return passedSteps > stepsBefore ? { part, step: passedSteps } : undefined;
}

/** Selects the files to save from a chapter's: the part's own, and the helpers that belong to no part. */
export function selectPassedFiles({ parts }: Rubric, part: PartRubric, files: readonly string[]): string[] {
  const foreign = parts
    .flatMap(listPartFiles)
    .filter((file) => !part.spreads && !listPartFiles(part).includes(file));
  return files.filter((file) => /^[\w-]+\.ts$/.test(file) && !foreign.includes(file));
}

/** Returns the name under which a pass is stored, such as "passed-04.2" or "passed-04.2-step-3". */
export function formatPassName({ part, step }: CodePass): string {
  return `passed-${part}${step === undefined ? "" : `-step-${step}`}`;
}

/** Reads a name from `formatPassName`. Returns undefined for any other string. */
export function parsePassName(name: string): CodePass | undefined {
  const [, part, step] = /^passed-(\d\d\.\d+)(?:-step-(\d+))?$/.exec(name) ?? [];
  return part === undefined ? undefined : { part, step: step === undefined ? undefined : Number(step) };
}

/** Returns whether the backup of a pass makes the one with the given name redundant. */
export function supersedes(pass: CodePass, name: string): boolean {
  return pass.step === undefined && name.startsWith(`${formatPassName(pass)}-step-`);
}

/** Returns the reason for a pass's backup, such as "passed step 3 of 04.2". */
export function describeCodePass({ part, step }: CodePass): string {
  return `passed ${step === undefined ? "" : `step ${step} of `}${part}`;
}
