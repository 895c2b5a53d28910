import { recapHeading } from "#engine/course/core.ts";
import type { AnyLearningPath, PathReading } from "#engine/course/learning-path.ts";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import { type BookPart, buildPath } from "../course-path.ts";
import { onPageTurn } from "../paging.ts";
import { readProgress, updateProgress } from "../progress-store.ts";
import { readStoredJson, writeStored } from "../storage.ts";
import { updateHistoryState } from "./reading-place.ts";

/** The heading of the section with which a chapter's opening ends. */
export const objectivesId = "what-youll-build";

const listReadSections = (chapter: string) =>
  Object.entries(readProgress().reading).filter(([id]) => id.startsWith(`${chapter}/`));

/** A reading, or the lesson of a part. */
export type Readable = PathReading | BookPart;

/** Returns the ID under which a reading is recorded. A chapter's opening ends with the page of its objectives. */
export function getReadingId(reading: Readable): string {
  if ("anchor" in reading) return `${reading.chapter}/${reading.anchor}`;
  return `${reading.chapter}/${reading.heading ? slugifyHeading(reading.heading) : objectivesId}`;
}

/** Returns whether the reader has reached the end of a reading. */
export const hasRead = (reading: Readable) => getReadingId(reading) in readProgress().reading;

/** The record has a skip among the sections, under another chapter's name so that it isn't counted as read. */
const getSkipId = (reading: Readable) => getReadingId(reading).replace("/", "-skipped/");

/** Like a skip, a chapter's first page isn't one of its sections. */
const getFirstPageId = (chapter: string) => `${chapter}-opening/first-page`;

/** Returns whether the reader has read the page with which a chapter starts. */
export const hasReadFirstPage = (chapter: string) => getFirstPageId(chapter) in readProgress().reading;

/** Returns whether the reader has read or skipped anything, or has answered a Predict box. */
export const hasBegunReading = () =>
  Object.keys({ ...readProgress().reading, ...readProgress().predictions }).length > 0;

/** Returns whether a reading is still to do, as it is until the reader has read it or has chosen to skip it. */
export const isDue = (reading: Readable) =>
  !hasRead(reading) && !(getSkipId(reading) in readProgress().reading);

/** Records the reader's choice to go on without a reading. */
export function skipReading(reading: Readable): void {
  updateProgress({ type: "section-read", id: getSkipId(reading), sectionCount: 1 });
}

/** Returns whether the reader has reached the end of all of a path's readings in a chapter, and of its recap. */
export function hasReadCore(path: AnyLearningPath, number: string): boolean {
  const core = path.findCore(number);
  if (!core) return false;
  const headings = path.listHeadings(number);
  return [...headings, recapHeading].every((heading) => hasRead({ chapter: core.chapter, heading }));
}

const tickMs = 500;
/** A section's end must stay visible this long to count as read, so that scrolling past it doesn't. */
const minVisibleMs = 1000;
/** A section must also be in sight for as long as skimming it takes. */
const skim = { msPerWord: 50, minMs: 10_000 };

/** Notes that the reader is only looking something up, which counts for nothing until they follow a link or go back. */
export const noteLookup = () => updateHistoryState({ isLookup: true });

/** Returns whether the reader came here by searching. */
export const isLookingUp = (): boolean => history.state?.isLookup === true;

/** Holds the time spent so far on the sections that Continue offers, by ID, so that a break doesn't lose it. */
const timesKey = "reading-times";

/** Marks each section of the chapter as read when the reader reaches its end. `isOffered` tells whether Continue leads to one. */
export function trackReading(chapter: string, isOffered: (id: string) => boolean): void {
  const headings = [...document.querySelectorAll("article > h2[id]")];
  const openingId = getReadingId({ chapter });
  const starts = [
    { id: getFirstPageId(chapter), start: document.querySelector("article > *") as Element },
    ...headings.map((start) => ({ id: `${chapter}/${start.id}`, start })),
  ];
  const times = readStoredJson<{ readonly [id: string]: number }>(timesKey) ?? {};
  const sections = starts.map((each) => ({
    ...each,
    shownMs: times[each.id] ?? 0,
    endShownMs: 0,
    isRead: false,
  }));
  const isDueNow = (id: string) => isOffered(id === getFirstPageId(chapter) ? openingId : id);
  onPageTurn(() => {
    // Several glances at something else don't add up to a reading.
    for (const section of sections) if (!isShown(section.start) && !isDueNow(section.id)) section.shownMs = 0;
  });
  setInterval(() => {
    if (document.hidden || isLookingUp()) return;
    for (const section of sections.filter(({ id }) => !(id in readProgress().reading))) {
      const { id, start } = section;
      const blocks = isShown(start) ? listSectionBlocks(start) : [];
      if (blocks.some(isInSight)) {
        section.shownMs += tickMs;
        const due = sections.filter((each) => isDueNow(each.id)).map((each) => [each.id, each.shownMs]);
        if (isDueNow(id)) writeStored(timesKey, Object.fromEntries(due));
      }
      section.endShownMs = isInSight(findSectionEnd(blocks)) ? section.endShownMs + tickMs : 0;
      section.isRead ||= section.endShownMs > minVisibleMs && section.shownMs >= estimateSkimMs(blocks);
      // The objectives stand for the whole opening.
      if (section.isRead && (id !== openingId || hasReadFirstPage(chapter)))
        updateProgress({ type: "section-read", id, sectionCount: headings.length });
    }
  }, tickMs);
}

/** A figure's labels and script aren't read, and a chapter's heading has a figure inside it. */
function countWords(node: Node): number {
  if (node instanceof Text) return node.data.match(/\S+/g)?.length ?? 0;
  if (node instanceof Element && node.matches("figure, svg, script, .link-list")) return 0;
  return [...node.childNodes].reduce((sum, child) => sum + countWords(child), 0);
}

function estimateSkimMs(blocks: readonly Element[]): number {
  const wordCount = blocks.reduce((sum, block) => sum + countWords(block), 0);
  return Math.max(skim.minMs, skim.msPerWord * wordCount);
}

function isInSight(block: Element | undefined): boolean {
  if (!block?.checkVisibility({ visibilityProperty: true })) return false;
  const { top, bottom } = block.getBoundingClientRect();
  return bottom > 0 && top < innerHeight;
}

/** Returns the page of an element, and the second page if it starts a long lesson. */
export function listLessonPages(element: Element): Element[] {
  const page = element.closest(".page");
  const next = page?.nextElementSibling;
  return [page ?? [], next?.matches("[data-continues]") ? next : []].flat();
}

const isShown = (heading: Element) => listLessonPages(heading).some((page) => !page.matches("[hidden]"));

const isInWording = (block: Element) =>
  block.matches("[data-other-passage]") || getComputedStyle(block).display !== "none";

/** Lists the blocks of the section that starts at this heading, apart from those that the reader's path hides. */
function listSectionBlocks(heading: Element): Element[] {
  const blocks = [heading];
  // An opening includes the sections that share the page of its objectives.
  const end = heading.id === objectivesId ? ".quiz" : "h2, .quiz, .opening ~ h3:has(+ .page-list)";
  for (let next = heading.nextElementSibling; next && !next.matches(end); next = next.nextElementSibling)
    if (isInWording(next)) blocks.push(next);
  const [, second] = listLessonPages(heading);
  return [...blocks, ...[...(second?.children ?? [])].filter(isInWording)];
}

/** An experiment doesn't end at its Predict box, although the page does while the rest is folded. */
function findSectionEnd(blocks: readonly Element[]): Element | undefined {
  const continuation = blocks.findLast((block) => block.matches(".continuation"));
  return [...(continuation?.children ?? [])].findLast(isInWording) ?? blocks.at(-1);
}

/** Shows how much of each chapter has been read, on the cover. */
export function showReadingProgress(): void {
  const path = buildPath();
  for (const element of document.querySelectorAll<HTMLElement>(".read[data-chapter]")) {
    const { chapter = "" } = element.dataset;
    const read = listReadSections(chapter);
    const of = Math.min(...read.map(([, sectionCount]) => sectionCount));
    if (read.length === 0) continue;
    const isPastCore = path.kind !== "whole" && hasReadCore(path, chapter.slice(0, 2));
    const extent = isPastCore ? "read up to the recap" : `${read.length} of ${of} sections read`;
    element.textContent = read.length >= of ? "read" : extent;
  }
}
