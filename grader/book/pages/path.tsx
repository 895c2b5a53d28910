/* Renders what a page says about the default path. The style sheet hides it from a reader who follows the whole course. */
import { formatPartRange, LearningPath } from "#engine/course/learning-path.ts";
import type { CourseChapter, CoursePart } from "./course.ts";

/** Returns the path that a reader follows unless they choose another. */
export function buildDefaultPath(course: readonly CourseChapter[]): LearningPath<CoursePart> {
  return new LearningPath(
    course.flatMap(({ parts }) => parts),
    course[0]?.path,
  );
}

/** Renders a note for a list of chapters: that this one is a side trip, or which parts are on the path if only some are. */
export function renderChapterNote(path: LearningPath<CoursePart>, { name, parts }: CourseChapter): string {
  const included = path.list({ chapter: name.slice(0, 2) });
  if (parts.length === 0 || path.kind === "whole") return "";
  if (included.length === 0) return sideTripNote;
  const isWhole = parts.every((part) => part.isStretch || included.includes(part));
  return isWhole ? "" : ` <small class="path-note">(${formatPartRange(included)})</small>`;
}

/** Marks a chapter or a part in a list of links. */
export const sideTripNote = ' <small class="path-note side-trip">side trip</small>';

/** Renders the choice between the main path and the whole course, which an assignment doesn't offer. */
export function renderPathChoice(path: LearningPath<CoursePart>, name: string): string {
  if (path.kind !== "main") return "";
  const renderOption = (value: string, label: string) =>
    `<label><input type="radio" name="${name}" value="${value}"${value === "main" ? " checked" : ""}>${label}</label>`;
  const options = renderOption("main", "The main path") + renderOption("whole", "The whole course");
  return `<div class="path-choice" role="radiogroup" aria-label="Your path">${options}</div>`;
}
