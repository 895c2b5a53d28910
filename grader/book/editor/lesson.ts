/* Ties the workbench to the text. The lesson that is shown decides what is graded, and where the code opens. */

import { isCounted } from "#engine/course/learning-path.ts";
import { listPartFiles, listStepHeadings, type PartRubric, type Rubric } from "#engine/course/rubric.ts";
import { findResumeStep } from "#engine/progress/part-state.ts";
import type { EditorTarget } from "../client/editor-target.ts";
import { getOpenPassage, turnTo } from "../client/paging.ts";
import { findPagePart } from "../client/passages.ts";
import { countSteps, hasFullMarks, readPartState } from "../client/progress.ts";
import { readProgress, updateProgress } from "../client/progress-store.ts";
import { findStepAnchor, listStepMentions } from "../client/steps.ts";
import { readStoredJson, writeStored } from "../client/storage.ts";
import type { FileOffset } from "./language/service.ts";
import { findBlockInView, findPartHeading, openWorkbench } from "./layout.ts";
import type { EditorPlace } from "./navigation.ts";
import { findStepPlace } from "./step-place.ts";
import type { WorkspaceFiles } from "./storage/workspace-files.ts";
import { parseMoveLink } from "./takeover/export-moves.ts";

/** The part whose text is shown, and the number of the step, unless the text is past the steps or has none. */
export interface ShownLesson {
  readonly part: PartRubric;
  readonly step: number | undefined;
}

/** Returns the lesson that is shown, or undefined on a page without an exercise. */
export function findShownLesson(rubric: Rubric): ShownLesson | undefined {
  const passage = getOpenPassage();
  const part = rubric.parts.find((each) => each.part === findPagePart(passage?.page));
  return part && { part, step: passage?.step };
}

/** Notes where the reader is typing, so that Continue leads back there. Tidying a part that has passed doesn't count. */
export function recordEdit({ part: { part }, step = 1 }: ShownLesson): void {
  const { general, places } = readProgress();
  const isKnown = general.latest === part && places[part]?.editedStep === step;
  if (!isKnown && !isCounted(readPartState(part))) updateProgress({ type: "step-edited", part, step });
}

/** The cursor as it was when the reader last left a page, and the step that was open. */
interface SavedCursor extends FileOffset {
  readonly lesson: string;
}

const nameLesson = ({ part, step }: ShownLesson) => `${part.part}/${step}`;

/** Remembers the cursor, if the reader is leaving the step that they work on, and not one that they have looked at. */
export function saveCursor(lesson: ShownLesson, { file, offset }: FileOffset): void {
  const { part } = lesson.part;
  const progress = readProgress();
  if (progress.general.latest !== part || findResumeStep(progress, part) !== (lesson.step ?? 1)) return;
  writeStored("cursor", { lesson: nameLesson(lesson), file, offset } satisfies SavedCursor);
}

/** Returns where the cursor was, if the reader has come back to the step that they left. */
export function findSavedCursor(workspace: WorkspaceFiles, shown: ShownLesson): EditorPlace | undefined {
  const { lesson, file = "", offset = 0 } = readStoredJson<SavedCursor>("cursor") ?? {};
  return lesson === nameLesson(shown) && workspace.files.includes(file)
    ? { file, cursor: { offset }, isStepStart: true }
    : undefined;
}

/** Lists the files in which a part has work to do. */
export function listLessonFiles(part: PartRubric): string[] {
  return [...new Set([...listPartFiles(part), ...(part.todos ?? []).map(({ file }) => file)])];
}

/** Opens the workbench next to the passage that is being read or, failing that, the step that the reader has reached. */
export function openBesideLesson({ parts }: Rubric, target: EditorTarget): void {
  const origin = target.origin ?? findBlockInView() ?? getOpenPassage()?.blocks[0];
  const partInView = findPagePart(origin?.closest(".page"));
  // The link at the end of a page stands for its whole part.
  if (partInView && partInView === (target.part ?? partInView) && !origin?.matches(".your-turn")) {
    turnTo(origin);
    openWorkbench(origin);
    return;
  }
  const link = target.file ? undefined : parseMoveLink(location.hash);
  const linkedPart = link && "part" in link ? link.part : undefined;
  const named = parts.filter(
    (each) => each.part === (target.part ?? partInView ?? linkedPart) || each.file === target.file,
  );
  const candidates = named.length > 0 ? named : parts;
  const part = candidates.find((each) => !hasFullMarks(each.part)) ?? (candidates[0] as PartRubric);
  const stepCount = listStepHeadings(part).length;
  const step = Math.min(stepCount, countSteps(part.part, stepCount).reached + 1);
  const heading =
    step > 1 ? document.getElementById(findStepAnchor(part.part, step) ?? "") : findPartHeading(part.part);
  turnTo(heading);
  heading?.scrollIntoView();
  openWorkbench(heading ?? undefined);
}

/** Returns the place in the code that a step is about, or else the part's next `todo`, or else its first function. */
export function findLessonPlace(
  workspace: WorkspaceFiles,
  { part, step }: ShownLesson,
  onlyFile?: string,
): EditorPlace {
  const mentions = step ? listStepMentions(part.part, step) : { instructions: [], step: [], earlier: [] };
  // Many files have an `onMessage`, so that of another part counts only if the step edits its file, or the lesson names it.
  const edited = step && part.stepFiles ? (part.stepFiles[step] ?? [part.file]) : [];
  const named = workspace.files.filter((file) => [...mentions.step, ...mentions.earlier].includes(file));
  const files = onlyFile ? [onlyFile] : edited.length > 0 ? edited : [...listLessonFiles(part), ...named];
  const texts = new Map(files.map((file) => [file, workspace.text(file)]));
  const order = part.todos?.map((call) => call.function) ?? [];
  const {
    file = onlyFile ?? edited[0] ?? part.file,
    line,
    selects,
  } = findStepPlace(part.part, mentions, texts, order) ??
  findStepPlace(part.part, { ...mentions, instructions: order }, texts, order) ??
  {};
  return { file, cursor: line === undefined ? undefined : { line, selects }, isStepStart: true };
}
