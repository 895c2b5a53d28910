/* Shows the reader's path: their progress, their place on it, and the links that follow it. */

import { formatPartRange, getChapterNumber, type LearningPath } from "#engine/course/learning-path.ts";
import { findResumeStep } from "#engine/progress/part-state.ts";
import { allParts, type BookPart, formatReading, getPartUrl, getReadingUrl } from "./course-path.ts";
import { readProgress, readScore } from "./progress-store.ts";
import { hasRead, hasReadCore } from "./reading-progress.ts";

type BookPath = LearningPath<BookPart>;

const selectAll = <E extends Element = HTMLElement>(selector: string) => [
  ...document.querySelectorAll<E>(selector),
];

/** Updates everything on the page that depends on the path. `isStarted` says whether the reader has worked on any part. */
export function showPath(path: BookPath, isStarted: boolean): void {
  const { latest } = readProgress().general;
  const next = path.findNext(latest);
  // A reading that the reader has skipped for a later one doesn't hold them back.
  const readings = path.listReadings(latest);
  const reading = readings[readings.findLastIndex(hasRead) + 1];
  const current = getChapterNumber((reading ?? next)?.chapter ?? "");
  // The style sheet shows the notes about optional pages, which the pages have for the default path, only on that path.
  document.documentElement.dataset.path = path.kind;
  for (const input of selectAll<HTMLInputElement>(".path-choice input"))
    input.checked = input.value === path.kind;
  for (const element of selectAll(".course-total")) {
    element.textContent = isStarted || !element.closest(".hero") ? path.formatCount() : "";
    element.style.setProperty(
      "--full",
      `${(100 * path.listCounted().length) / Math.max(1, path.parts.length)}%`,
    );
  }
  for (const list of selectAll(".path-stops"))
    list.replaceChildren(...(isStarted || !list.closest(".hero") ? createStops(path, current) : []));
  const button = document.querySelector<HTMLAnchorElement>("#begin");
  const hasTyped = readProgress().places[latest ?? ""]?.editedStep !== undefined;
  if (!button || !(isStarted || hasTyped)) return;
  if (reading) {
    button.textContent = `Continue with ${formatReading(reading)}`;
    button.href = getReadingUrl(reading);
  } else if (next) {
    button.textContent = `Continue with ${next.part} ${next.title}`;
    button.href = getResumeUrl(next);
  } else if (path.kind === "assignment") {
    button.textContent = "All done. Review with the quizzes";
    button.href = `./${allParts[0]?.chapter}.html#quiz`;
  } else {
    button.textContent = "All done. Read the summary";
    button.href = "./summary.html";
  }
}

/** Returns the address of the step that the reader was on. */
function getResumeUrl(next: BookPart): string {
  const { chapter, part, stepCount = 0 } = next;
  const step = Math.min(stepCount, findResumeStep(readProgress(), part));
  return step > 1 && readScore(part)?.change !== "reset"
    ? `./${chapter}.html#${part}-step-${step}`
    : getPartUrl(next);
}

/** Creates a link to each chapter of the path, which says how many of its parts have passed, or whether it has been read. */
function createStops(path: BookPath, current: string): HTMLElement[] {
  return path.chapters.map((chapter) => {
    const parts = path.list({ chapter });
    const core = path.findCore(chapter);
    const passed = path.listCounted(chapter).length;
    const isDone = parts.length > 0 ? passed === parts.length : hasReadCore(core);
    const status = parts.length > 0 ? `${passed} of ${parts.length} passed` : isDone ? "read" : "to read";
    const link = document.createElement("a");
    link.href = `./${(core ?? parts[0])?.chapter}.html`;
    link.textContent = chapter;
    link.title = `${formatPartRange(parts) || "A core without code"}: ${status}`;
    link.ariaLabel = `Chapter ${chapter}: ${status}`;
    link.classList.toggle("passed", isDone);
    if (chapter === current) link.ariaCurrent = "step";
    return link;
  });
}
