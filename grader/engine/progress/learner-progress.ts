/* Joins the learner's latest verdicts with their current code and their chosen path, for the terminal and for `npm start`. */

import { readFileSync } from "node:fs";
import { attempt } from "#support/attempt.ts";
import { decodeLikeRelease23, decodeLosslessly, decodeText } from "#support/decode-text.ts";
import { writeFileAtomic } from "#support/files.ts";
import { tryParse } from "../compiler/ast.ts";
import { readFiles } from "../compiler/compile-folder.ts";
import { isSafeToParse } from "../compiler/parser-trial.ts";
import { ChapterCode, fingerprintPart } from "../compiler/part-code.ts";
import {
  listChapters,
  loadPartOutlines,
  type PartOutline,
  readPathDefinition,
  readPristineStubs,
} from "../course/chapters.ts";
import { getChapterImports, listLayerSlugs, toExercisePath, toLayerFiles } from "../course/layers.ts";
import { getChapterNumber, isOptionalPart, LearningPath, type PartState } from "../course/learning-path.ts";
import { exercisePath, statePath } from "../course/paths.ts";
import { checkResults } from "./check-code.ts";
import {
  type CheckedScore,
  type CodeCheck,
  findPlaceOnPath,
  getPartState,
  identifyResults,
  listPartResults,
  needsCheck,
  type ResultHistory,
  toScore,
} from "./part-state.ts";
import { findPassingCode, type PassingCode } from "./passing-code.ts";
import { readProgress } from "./progress-file.ts";
import type { ProgressRecord } from "./record.ts";

/** Returns a function that tells whether the learner's path leaves out a part. See `isOptionalPart`. */
export function createOptionalCheck(root: string): (part: string) => boolean {
  const definition = readPathDefinition(root);
  const { choice } = readProgress(root).general;
  return (part) => isOptionalPart(part, definition, choice);
}

/**
 * Reads a chapter's code as it is now in exercises/, with that of its layers.
 *
 * @param replacements Texts or bytes to take in place of some files, by a path such as "exercises/NN-slug/ring.ts".
 * @param decode The default suits comparing code, but not showing it.
 */
export function readLearnerCode(
  root: string,
  slug: string,
  replacements: ReadonlyMap<string, string | Uint8Array> = new Map(),
  decode = decodeLosslessly,
): ChapterCode {
  const read = (chapter: string) => {
    const folder = toExercisePath(chapter, "");
    const saved = readFiles([exercisePath(root, chapter)], decode).map(
      ({ file, text }) => [file, text] as const,
    );
    const replaced = [...replacements]
      .filter(([path]) => path.startsWith(folder) && /^[\w-]+\.ts$/.test(path.slice(folder.length)))
      .map(
        ([path, content]) =>
          [path.slice(folder.length), typeof content === "string" ? content : decode(content)] as const,
      );
    // A file that would crash the parser counts as one with a syntax error.
    return Object.fromEntries(
      [...saved, ...replaced].map(([file, text]) => [file, isSafeToParse(text) ? text : "("]),
    );
  };
  const layers = listLayerSlugs(slug).map((layer) => toLayerFiles(layer, read(layer)));
  return new ChapterCode(Object.assign(read(slug), ...layers), readPristineStubs(root, slug), slug);
}

/**
 * Returns the score of each part, after comparing the code in exercises/ with the code that earned its results.
 *
 * @param replacements See `readLearnerCode`.
 */
export function listCheckedScores(
  root: string,
  progress = readProgress(root),
  replacements?: ReadonlyMap<string, Uint8Array>,
): CheckedScore[] {
  const checks = checkAllParts(root, progress, replacements);
  return listPartResults(progress).flatMap((results) => {
    const check = checks[results.part];
    return check ? toScore(results, check) : [];
  });
}

/** Checks the code of each part that has a result, in the chapters that this workbook has. */
export function checkAllParts(
  root: string,
  progress: ProgressRecord,
  replacements?: ReadonlyMap<string, Uint8Array>,
): CodeChecks {
  const graded = listPartResults(progress);
  const known: CodeChecks = { ...attempt(() => JSON.parse(readFileSync(getChecksFile(root), "utf8"))) };
  const checks: CodeChecks = {};
  const checked = listChapters(root).flatMap((slug) => {
    let code: ChapterCode | undefined;
    return graded
      .filter(({ part }) => slug.startsWith(getChapterNumber(part)))
      .map((results) => {
        const resultsId = identifyResults(results);
        if (!needsCheck(results)) return [results.part, { resultsId }];
        code ??= readLearnerCode(root, slug, replacements);
        const tested = getChapterImports(slug).testedExports?.[results.part];
        const key = JSON.stringify([results.part, resultsId, code.textHash, tested]);
        const reread = (decode: typeof decodeText) => readLearnerCode(root, slug, replacements, decode);
        checks[key] = known[key] ?? { ...checkEveryReading(code, results, reread), resultsId };
        return [results.part, checks[key]];
      });
  });
  try {
    if (Object.keys(checks).some((key) => !(key in known)))
      writeFileAtomic(getChecksFile(root), JSON.stringify(checks));
  } catch {
    // The file only saves time, and the book must open even if the disk is full.
  }
  return Object.fromEntries(checked);
}

/** Like `checkResults`, but also knows how releases 2.4 and 2.3 read a file that isn't valid text, unless it no longer loads. */
function checkEveryReading(
  code: ChapterCode,
  results: ResultHistory,
  reread: (decode: typeof decodeText) => ChapterCode,
): CodeCheck {
  const check = checkResults(code, results);
  if (check.change !== "changed") return check;
  const loaded = reread(decodeText);
  const invalid = Object.entries(loaded.files).filter(([file, text]) => text !== code.files[file]);
  if (invalid.length === 0 || invalid.some(([, text]) => !tryParse(text))) return check;
  const oldChecks = [loaded, reread(decodeLikeRelease23)].map((old) => checkResults(old, results));
  return oldChecks.find(({ change }) => !change) ?? check;
}

/** Finds the code that passes among some files in exercises/, given their new texts. See `findPassingCode`. */
export function findPassingFiles(
  root: string,
  changes: ReadonlyMap<string, string>,
  scores: readonly CheckedScore[],
): Promise<PassingCode> {
  return findPassingCode(changes, scores, listChapters(root), async (slug, replacements, parts) => {
    const code = readLearnerCode(root, slug, replacements);
    return parts.map(
      ({ part, files, unwritten }) => fingerprintPart(code, part, files, unwritten).fingerprint,
    );
  });
}

type CodeChecks = { [key: string]: CodeCheck };

/** This file has the last checks, by all that they depend on. They spare each grading from parsing finished chapters. */
const getChecksFile = (root: string) => statePath(root, "code-checks.json");

/** Where a learner is in the course. */
export interface LearnerProgress {
  readonly path: LearningPath<PartOutline>;
  /** The part to continue with, unless the path is finished. */
  readonly next: PartOutline | undefined;
  /** The ID of the part that they last worked on, unless they have since chosen a path without it. */
  readonly latest: string | undefined;
  getPartState(part: string): PartState;
}

/** Loads the learner's progress along the path that they have chosen. */
export async function loadLearnerProgress(root: string): Promise<LearnerProgress> {
  const progress = readProgress(root);
  const { choice } = progress.general;
  const scores = listCheckedScores(root);
  const findPartState = (id: string) => getPartState(scores.find(({ part }) => part === id));
  const course = await loadPartOutlines(root);
  const path = new LearningPath(course, readPathDefinition(root), choice, ({ part }) => findPartState(part));
  const latest = findPlaceOnPath(progress, path);
  return { path, next: path.findNext(latest), latest, getPartState: findPartState };
}
