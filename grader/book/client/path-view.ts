/* Shows the reader's path: their progress, their place on it, and the links that follow it. */

import {
  formatPartRange,
  getChapterNumber,
  type LearningPath,
  type PathReading,
} from "#engine/course/learning-path.ts";
import { findPlaceOnPath, findResumeStep } from "#engine/progress/part-state.ts";
import { allParts, type BookPart, formatReading, getPartUrl, getReadingUrl } from "./course-path.ts";
import { showPathInPages } from "./path-pages.ts";
import { readProgress, readScore } from "./progress-store.ts";
import { type BookmarkTarget, hasBookmark, keepBookmark, requestBookmark } from "./reading/bookmark.ts";
import {
  getReadingId,
  hasBegunReading,
  hasReadCore,
  isDue,
  type Readable,
  skipReading,
} from "./reading/reading-progress.ts";

type BookPath = LearningPath<BookPart>;

const selectAll = <E extends Element = HTMLElement>(selector: string) => [
  ...document.querySelectorAll<E>(selector),
];

const button = document.querySelector<HTMLAnchorElement>("#begin");
const skipButton = document.querySelector<HTMLElement>("#skip-reading");
/** The link beside Continue, which starts as an invitation to the first part. */
const exerciseLink = document.querySelector<HTMLAnchorElement>("#exercise");
const invitation = { text: exerciseLink?.textContent ?? "", href: exerciseLink?.getAttribute("href") ?? "" };

/** The first reading or lesson that is due, if any, and the address to which Continue leads. */
let offer: (BookmarkTarget & { readonly reading: Readable | undefined }) | undefined;

/** Returns whether the path has reached the section with this ID. */
export const isOffered = (id: string) => offer?.reading !== undefined && getReadingId(offer.reading) === id;

/** Updates everything on the page that depends on the path. `isStarted` says whether the reader has worked on any part. */
export function showPath(path: BookPath, isStarted: boolean): void {
  const latest = findPlaceOnPath(readProgress(), path);
  const next = path.findNext(latest);
  const due = path.findFirstDue(isDue);
  const target = due ?? next;
  const current = getChapterNumber(target?.chapter ?? "");
  showPathInPages(path);
  const wayBack = findWayBack(path, latest);
  for (const link of selectAll<HTMLAnchorElement>(".way-back")) link.href = wayBack;
  for (const input of selectAll<HTMLInputElement>(".path-choice input")) {
    input.checked = input.value === path.kind;
    if (input.value === "custom") input.parentElement?.toggleAttribute("hidden", !input.checked);
  }
  for (const element of selectAll(".course-total")) {
    element.textContent = isStarted || !element.closest(".hero") ? path.formatCount() : "";
    element.style.setProperty(
      "--full",
      `${(100 * path.listCounted().length) / Math.max(1, path.parts.length)}%`,
    );
  }
  for (const list of selectAll(".path-stops"))
    list.replaceChildren(...(isStarted || !list.closest(".hero") ? createStops(path, current) : []));
  const hasTyped = readProgress().places[latest ?? ""]?.editedStep !== undefined;
  const part = target && "anchor" in target ? target : undefined;
  const url = part ? getResumeUrl(part) : target ? getReadingUrl(target) : "";
  const hasBegun = isStarted || hasTyped || hasBookmark(url) || hasBegunReading();
  offer = { reading: due, url, isOneStep: readProgress().places[part?.part ?? ""] !== undefined };
  skipButton?.toggleAttribute("hidden", !hasBegun || !due);
  showExercise(next === target ? undefined : next, hasBegun);
  if (!button) return;
  if (target) {
    const name = part ? `${part.part} ${part.title}` : formatReading(target);
    button.textContent = `${hasBegun ? "Continue" : "Start"} with ${name}`;
    button.href = url;
  } else if (!path.ending) {
    button.textContent = "All done. Review with the quizzes";
    button.href = `./${allParts[0]?.chapter}.html#quiz`;
  } else {
    button.textContent = path.isShortCourse
      ? "The short course is complete. See what comes next"
      : "All done. Read the summary";
    button.href = `./${path.ending}.html`;
  }
}

/** Offers an unfinished part beside Continue. */
function showExercise(next: BookPart | undefined, hasBegun: boolean): void {
  exerciseLink?.toggleAttribute("hidden", !next);
  if (!exerciseLink || !next) return;
  // The invitation is to the first part of the book, where a path of the reader's own may not begin.
  const isInvited = !hasBegun && next === allParts[0] && invitation.text !== "";
  exerciseLink.textContent = isInvited ? invitation.text : `Work on ${next.part} ${next.title}`;
  exerciseLink.href = isInvited ? invitation.href : getResumeUrl(next).replace("#", "?editor#");
}

/** Returns the first reading that is due after the part that the reader has got to. */
function findNextReading(path: BookPath, latest: string | undefined): PathReading | undefined {
  const counted = path.listCounted();
  const start = path.parts.findIndex(({ part }) => part === latest);
  const onward = start < 0 ? [] : path.parts.slice(start);
  const gap = onward.findIndex((part) => !counted.includes(part));
  const lastPassed = (gap < 0 ? onward : onward.slice(0, gap)).at(-1);
  return path.listReadings(lastPassed?.part ?? latest).find(isDue);
}

/** Connects the cover's buttons, and keeps the bookmark. Call it before paging starts. */
export function enableContinue(): void {
  skipButton?.addEventListener("click", () => {
    if (offer?.reading) skipReading(offer.reading);
    button?.focus();
  });
  button?.addEventListener("click", () => requestBookmark(offer?.url));
  keepBookmark(() => offer);
}

/** Returns the address at which the path goes on, even if the reader has since worked on something else. */
function findWayBack(path: BookPath, latest: string | undefined): string {
  const place = latest !== undefined && path.includes(latest) ? latest : undefined;
  const reading = findNextReading(path, place);
  const next = path.findNext(place);
  if (reading) return getReadingUrl(reading);
  return next ? getResumeUrl(next) : `./${path.ending ?? "index"}.html`;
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
    const isDone = parts.length > 0 ? passed === parts.length : hasReadCore(path, chapter);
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
