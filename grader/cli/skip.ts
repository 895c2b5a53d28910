/* The last hint in the terminal: our edit, the offer to continue from our code, and its undo. Each function returns lines to print. */

import { join } from "node:path";
import { readFiles } from "#engine/compiler/compile-folder.ts";
import { findTarget } from "#engine/compiler/targets.ts";
import { findBackup, readBackups } from "#engine/course/backups/backup-store.ts";
import { replaceFiles } from "#engine/course/backups/learner-files.ts";
import { loadRubric, readPristineStubs } from "#engine/course/chapters.ts";
import { type HintedEdit, type StepChoice, withheldEdit } from "#engine/course/hints.ts";
import { toExercisePath } from "#engine/course/layers.ts";
import { isCounted } from "#engine/course/learning-path.ts";
import { exercisePath, solutionPath } from "#engine/course/paths.ts";
import type { PartRubric } from "#engine/course/rubric.ts";
import { listCheckedScores } from "#engine/progress/learner-progress.ts";
import { getPartState, listSavedHints } from "#engine/progress/part-state.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { planSkip } from "#engine/skip/plan-skip.ts";
import { readChapterSteps } from "#engine/skip/read-steps.ts";
import {
  createSkip,
  findLaterSkip,
  findSkipBackup,
  formatMissingBackup,
  formatSkipReason,
  formatStep,
} from "#engine/skip/skipped-steps.ts";
import { describeEdit, type EditLine } from "#engine/skip/step-edit.ts";
import { joinWords } from "#lib/text";
import { decodeLosslessly } from "#support/decode-text.ts";
import { displayPath, isFolder } from "#support/files.ts";
import { cyan, green, red } from "#support/style.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrap } from "#support/wrap.ts";
import { askInTerminal, confirmReplacing } from "./ask.ts";

/** Plans a skip on the files in exercises/, unless the workbook lacks our code. */
async function prepareSkip(root: string, part: string, step: StepChoice) {
  if (!isFolder(solutionPath(root))) return undefined;
  const { slug } = findTarget(root, part);
  const steps = readChapterSteps(root, await loadRubric(root, slug));
  if (!steps) return undefined;
  const theirs = Object.fromEntries(
    readFiles([exercisePath(root, slug)], decodeLosslessly).map(({ file, text }) => [file, text]),
  );
  const score = listCheckedScores(root).find((each) => each.part === part);
  const isFailing = getPartState(score) === "started" && !score?.change;
  const hasPassed = isCounted(getPartState(score)) && readProgress(root).places[part]?.movedTo === undefined;
  const plan = planSkip(steps, { part, step, theirs, isFailing });
  return { slug, steps, theirs, hasPassed, ...plan };
}

/** Formats our edit and the offer, and remembers that the learner has seen the offer. Returns undefined without our code. */
export async function showEdit(
  root: string,
  rubric: PartRubric,
  edit: HintedEdit,
): Promise<string[] | undefined> {
  const { part } = rubric;
  const skip = await prepareSkip(root, part, edit.skipped);
  if (!skip) return undefined;
  const { note, excerpts } = describeEdit(skip.steps, rubric, edit, skip.theirs);
  const diff = [
    ...(note ? [...wrap(note, 4), ""] : []),
    ...excerpts.flatMap(({ place, lines }) => [`    ${cyan(place)}`, ...lines.map(formatLine), ""]),
  ];
  if (skip.hasPassed) return diff;
  await updateProgress(root, { type: "skip-offered", part, offer: skip.offer.join(" ") });
  const command =
    skip.texts.size > 0 ? `To do so: npm run hint ${part} -- --skip` : `Next: npm run grade ${part}`;
  return [...diff, ...wrap(skip.offer.join(" "), 4), `    ${command}`, ""];
}

function formatLine({ sign, text }: EditLine): string {
  const color = { "+": green, "-": red, " ": String }[sign];
  return color(`    ${sign} ${text}`.trimEnd());
}

/**
 * Continues from our code after the current step. If the learner hasn't seen this very offer, it only shows the offer.
 *
 * @throws UsageError if the workbook lacks our code, or there is nothing to skip.
 */
export async function skipStep(root: string, rubric: PartRubric): Promise<string[]> {
  const { part } = rubric;
  const step = listSavedHints(readProgress(root), rubric).at(-1)?.edit?.skipped ?? "whole";
  const skip = await prepareSkip(root, part, step);
  if (!skip) throw new UsageError(withheldEdit.text);
  const { slug, texts, theirs, steps } = skip;
  const offer = skip.offer.join(" ");
  if (skip.hasPassed || texts.size === 0) {
    const reason = skip.hasPassed ? `${part} has passed, so there is nothing to skip.` : offer;
    throw new UsageError(`${reason} To grade it: npm run grade ${part}`);
  }
  if (readProgress(root).places[part]?.offer !== offer) {
    await updateProgress(root, { type: "skip-offered", part, offer });
    return [
      ...wrap(offer, 0),
      "",
      `Nothing has changed yet. To go ahead, repeat: npm run hint ${part} -- --skip`,
    ];
  }
  const name = formatStep({ part, step });
  const paths = new Map([...texts].map(([file, text]) => [toExercisePath(slug, file), text]));
  const warning = await confirmReplacing(root, paths, askInTerminal);
  const folder = replaceFiles(root, paths, formatSkipReason({ part, step }));
  await updateProgress(root, {
    type: "skipped",
    skip: createSkip({ part, step }, texts.keys(), theirs, steps.stubs),
  });
  return [
    ...warning.flatMap((line) => wrap(line, 0)),
    ...wrap(`Replaced ${joinWords([...texts.keys()])} with our code as it is after ${name}.`, 0),
    ...formatBackup(root, folder),
    `To undo this: npm run hint ${part} -- --undo`,
    `Next: npm run grade ${part}`,
  ];
}

/**
 * Restores the files that a part's latest skip replaced, after backing them up as they are now.
 *
 * @throws UsageError if there is no skip, a later one builds on it, or its backup is missing. Nothing then changes.
 */
export async function undoSkip(root: string, part: string): Promise<string[]> {
  const { skips = [] } = readProgress(root).general;
  const skip = skips.findLast((each) => each.part === part);
  if (!skip) throw new UsageError(`You haven't skipped a step of ${part}, so there is nothing to undo.`);
  const later = findLaterSkip(skips, skip);
  if (later)
    throw new UsageError(
      `You have since skipped ${formatStep(later)}, in the same code. Undo that first: npm run hint ${later.part} -- --undo`,
    );
  const { slug } = findTarget(root, part);
  const contents = Object.entries(skip.replaced).map(([file, hash]) => {
    const path = toExercisePath(slug, file);
    const content =
      hash === null
        ? readPristineStubs(root, slug)[file]
        : findBackup(root, path, findSkipBackup(skip, file, readBackups(root, path))?.checksum);
    if (content === undefined) throw new UsageError(formatMissingBackup(skip, file));
    return [path, content] as const;
  });
  const texts = contents.map(([path, content]) => [path, decodeLosslessly(Buffer.from(content))] as const);
  const warning = await confirmReplacing(root, new Map(texts), askInTerminal);
  const folder = replaceFiles(root, new Map(contents), "before the undo");
  await updateProgress(root, { type: "skip-undone", skip });
  return [
    ...warning.flatMap((line) => wrap(line, 0)),
    ...wrap(
      `Restored ${joinWords(Object.keys(skip.replaced))} to what you had before you skipped ${formatStep(skip)}.`,
      0,
    ),
    ...formatBackup(root, folder),
    `Next: npm run grade ${part}`,
  ];
}

function formatBackup(root: string, folder: string | undefined): string[] {
  return folder ? ["The code that you had until now is in:", `  ${displayPath(join(root, folder))}`] : [];
}
