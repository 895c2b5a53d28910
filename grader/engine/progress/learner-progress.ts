/* Joins the learner's latest verdicts with their current code and their chosen path, for the terminal and for `npm start`. */

import { readFileSync } from "node:fs";
import { writeFileAtomic } from "#support/files.ts";
import { readFiles } from "../compiler/compile-folder.ts";
import { isSafeToParse } from "../compiler/parser-trial.ts";
import { ChapterCode, type CodeChange, detectCodeChange } from "../compiler/part-code.ts";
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
import { type CheckedScore, findPlaceOnPath, getPartState } from "./part-state.ts";
import { readProgress } from "./progress-file.ts";

/** Returns a function that tells whether the learner's path leaves out a part. See `isOptionalPart`. */
export function createOptionalCheck(root: string): (part: string) => boolean {
  const definition = readPathDefinition(root);
  const { choice } = readProgress(root).general;
  return (part) => isOptionalPart(part, definition, choice);
}

/**
 * Reads a chapter's code as it is now in exercises/, with that of its layers.
 *
 * @param replacements Texts to take in place of some files, by a path such as "exercises/NN-slug/ring.ts".
 */
export function readLearnerCode(
  root: string,
  slug: string,
  replacements: ReadonlyMap<string, string> = new Map(),
): ChapterCode {
  const read = (chapter: string) =>
    Object.fromEntries(
      readFiles([exercisePath(root, chapter)]).map(({ file, text: current }) => {
        const text = replacements.get(toExercisePath(chapter, file)) ?? current;
        // A file that would crash the parser counts as one with a syntax error.
        return [file, isSafeToParse(text) ? text : "("];
      }),
    );
  const layers = listLayerSlugs(slug).map((layer) => toLayerFiles(layer, read(layer)));
  return new ChapterCode(Object.assign(read(slug), ...layers), readPristineStubs(root, slug), slug);
}

/** Returns the latest score of each part, after comparing the code that earned it with the code in exercises/. */
export function listCheckedScores(root: string, { results } = readProgress(root)): CheckedScore[] {
  const scores = Object.entries(results).map(([part, result]) => ({ ...result, part }));
  const known = readChecks(root);
  const checks: CodeChecks = {};
  const checked = listChapters(root).flatMap((slug) => {
    let code: ChapterCode | undefined;
    return scores
      .filter(({ part }) => slug.startsWith(getChapterNumber(part)))
      .map((score) => {
        if (score.status === "not-started") return score;
        code ??= readLearnerCode(root, slug);
        const graded = score.code;
        const tested = getChapterImports(slug).testedExports?.[score.part];
        const key = JSON.stringify([score.part, graded?.fingerprint, code.textHash, tested]);
        const change = key in known ? (known[key] ?? undefined) : detectCodeChange(code, score.part, graded);
        checks[key] = change ?? null;
        return { ...score, change };
      });
  });
  try {
    if (Object.keys(checks).some((key) => !(key in known)))
      writeFileAtomic(getChecksFile(root), JSON.stringify(checks));
  } catch {
    // The file only saves time, and the book must open even if the disk is full.
  }
  return checked;
}

/** The results of the last comparison, by all that they depend on. They spare each grading from parsing finished chapters. */
type CodeChecks = { [key: string]: CodeChange | null };

const getChecksFile = (root: string) => statePath(root, "code-checks.json");

function readChecks(root: string): CodeChecks {
  try {
    return { ...JSON.parse(readFileSync(getChecksFile(root), "utf8")) };
  } catch {
    return {};
  }
}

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
