/* The records of the steps at which a learner continued from our code. A list of them is in the order in which they happened. */
import { hashString } from "#lib/random";
import type { FileBackup } from "../course/backups/backup-store.ts";
import type { StepChoice } from "../course/hints.ts";
import type { StepTexts } from "./chapter-steps.ts";

/** One skip. */
export interface SkippedStep {
  readonly part: string;
  readonly step: StepChoice;
  /** The hash of each replaced file's text, by which an undo finds its backup, or null if the file held no work. */
  readonly replaced: { readonly [file: string]: number | null };
}

type StepName = Pick<SkippedStep, "part" | "step">;

/** Formats a phrase such as "step 3 of 04.2", or "04.2" for the whole part. */
export function formatStep({ part, step }: StepName): string {
  return step === "whole" ? part : `step ${step} of ${part}`;
}

/** Creates the record of a skip that is about to replace some of `theirs`, which are the texts from `decodeLosslessly`. */
export function createSkip(
  { part, step }: StepName,
  files: Iterable<string>,
  theirs: StepTexts,
  stubs: StepTexts,
): SkippedStep {
  const identify = (file: string, text = theirs[file]) =>
    text === undefined || text === stubs[file] ? null : hashString(text);
  return { part, step, replaced: Object.fromEntries([...files].map((file) => [file, identify(file)])) };
}

/** Returns the well-formed records in a JSON value. */
export function parseSkips(value: unknown): SkippedStep[] {
  return (Array.isArray(value) ? value : []).flatMap((item) => {
    const { part, step, replaced } = item ?? {};
    const files = Object.entries(replaced ?? {});
    const isValid =
      typeof part === "string" &&
      /^\d\d\.\d+$/.test(part) &&
      (step === "whole" || (Number.isInteger(step) && step > 0)) &&
      files.length > 0 &&
      files.every(([file, hash]) => /^[\w-]+\.ts$/.test(file) && (hash === null || typeof hash === "number"));
    return isValid ? { part, step, replaced } : [];
  });
}

/** Returns the skips that equal none of the `others`. */
export function omitSkips(
  skips: readonly SkippedStep[] = [],
  others: readonly SkippedStep[] = [],
): SkippedStep[] {
  const known = new Set(others.map((skip) => JSON.stringify(skip)));
  return skips.filter((skip) => !known.has(JSON.stringify(skip)));
}

/** Finds a later skip that replaced some of the same files. It must be undone first, or two designs would be mixed. */
export function findLaterSkip(skips: readonly SkippedStep[], skip: SkippedStep): SkippedStep | undefined {
  return skips
    .slice(skips.indexOf(skip) + 1)
    .findLast(
      ({ part, replaced }) =>
        part.startsWith(skip.part.slice(0, 3)) && Object.keys(replaced).some((file) => file in skip.replaced),
    );
}

/** Returns the label of a skip's backup. */
export const formatSkipReason = (skip: StepName): string => `before skipping ${formatStep(skip)}`;

/** Finds the version of a file that a skip replaced. Other backups may have its text with other bytes, so the skip's own is best. */
export function findSkipBackup(
  skip: SkippedStep,
  file: string,
  backups: readonly FileBackup[],
): FileBackup | undefined {
  const matches = backups
    .filter(({ text, exactText = text, release23Text = text }) =>
      [text, exactText, release23Text].some((each) => hashString(each) === skip.replaced[file]),
    )
    .sort((a, b) => b.time - a.time);
  return matches.find(({ reason }) => reason === formatSkipReason(skip)) ?? matches[0];
}

/** Says why an undo can't restore a file. */
export function formatMissingBackup(skip: SkippedStep, file: string): string {
  return (
    `Nothing was changed, because the backup of ${file} from before ${formatStep(skip)} isn't here. ` +
    "An archive carries no backups, so undo it in the workbook or the browser where you skipped it."
  );
}
