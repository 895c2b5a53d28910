/*
 * Names the code that is saved when a step or a part passes, in the terminal and in the book. Such a backup has all the files
 * that the part needs. A step has one, which becomes an ordinary one when other code passes it. A part has one for each design.
 */

/** A part that has passed or, with `step`, one that has passed up to that step. */
export interface CodePass {
  readonly part: string;
  readonly step?: number | undefined;
  /** That of the code which passed the whole part. Releases up to 2.4 kept only the latest, without this. */
  readonly fingerprint?: number | undefined;
}

/** Returns the pass in a verdict, if it has one. Steps that had passed before don't count, or every failure would be one. */
export function findCodePass(
  {
    part,
    status,
    passedSteps = 0,
    code,
  }: {
    readonly part: string;
    readonly status: string;
    readonly passedSteps?: number | undefined;
    readonly code?: { readonly fingerprint: number } | undefined;
  },
  stepsBefore = 0,
): CodePass | undefined {
  if (status === "passed") return { part, fingerprint: code?.fingerprint };
  return passedSteps > stepsBefore ? { part, step: passedSteps } : undefined;
}

/** Returns the name under which a pass is stored, such as "passed-04.2_1234" or "passed-04.2-step-3". */
export function formatPassName({ part, step, fingerprint }: CodePass): string {
  if (step !== undefined) return `passed-${part}-step-${step}`;
  return fingerprint === undefined ? `passed-${part}` : `passed-${part}_${fingerprint}`;
}

/** Reads a name from `formatPassName`. Returns undefined for any other string. */
export function parsePassName(name: string): CodePass | undefined {
  const [, part, ...numbers] = /^passed-(\d\d\.\d+)(?:-step-(\d+)|_(-?\d+))?$/.exec(name) ?? [];
  const [step, fingerprint] = numbers.map((digits) => (digits ? Number(digits) : undefined));
  return part === undefined ? undefined : { part, step, fingerprint };
}

/**
 * Lists the backups, by name, that a browser can do without once this pass is saved: those of a finished part's steps. The last
 * step's stays, because the code that finished the part may be ours.
 */
export function listSuperseded(pass: CodePass, names: readonly string[]): string[] {
  const getStep = (name: string) => parsePassName(name)?.step ?? 0;
  const steps = names.filter(
    (name) => pass.step === undefined && name.startsWith(`passed-${pass.part}-step-`),
  );
  return steps.sort((a, b) => getStep(a) - getStep(b)).slice(0, -1);
}

/** Returns the reason for a pass's backup, such as "passed step 3 of 04.2". */
export function describeCodePass({ part, step }: CodePass): string {
  return `passed ${step === undefined ? "" : `step ${step} of `}${part}`;
}
