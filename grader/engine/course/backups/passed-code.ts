/*
 * Decides which code is saved when a step or a part passes, in the terminal and in the book. Each step and each part has
 * one such backup, which becomes an ordinary one when other code passes it.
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
  }: { readonly part: string; readonly status: string; readonly passedSteps?: number | undefined },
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

/**
 * Lists the backups, by name, that a browser can do without once this pass is saved: those of a finished part's steps. The last
 * step's stays, because the code that finished the part may be ours.
 */
export function listSuperseded(pass: CodePass, names: readonly string[]): string[] {
  const getStep = (name: string) => parsePassName(name)?.step ?? 0;
  const steps = names.filter(
    (name) => pass.step === undefined && name.startsWith(`${formatPassName(pass)}-step-`),
  );
  return steps.sort((a, b) => getStep(a) - getStep(b)).slice(0, -1);
}

/** Returns the reason for a pass's backup, such as "passed step 3 of 04.2". */
export function describeCodePass({ part, step }: CodePass): string {
  return `passed ${step === undefined ? "" : `step ${step} of `}${part}`;
}
