/*
 * Says how a path runs through a chapter's pages. The pages are rendered for the default path, and client/path-pages.ts
 * asks again for the path that the reader has chosen, so this does no I/O.
 */
import { goingFurtherHeading, recapHeading } from "#engine/course/core.ts";
import {
  type AnyLearningPath,
  formatPartRange,
  getChapterNumber,
  type LearningPath,
  listCorePartIds,
  type PathPart,
} from "#engine/course/learning-path.ts";
import { shortCourseEnding } from "#engine/course/short-course.ts";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import type { CoursePart } from "./course.ts";
import type { CoursePuzzle } from "./course-puzzles.ts";
import type { ChapterPage } from "./split-pages.tsx";

/** A page without its text. */
export type PageOutline = Omit<ChapterPage, "tokens">;

/** What it takes to lead a reader through one document of the book, such as a chapter. */
export interface DocumentOutline {
  readonly name: string;
  readonly pages: readonly PageOutline[];
  /** The name and title of every document, in the order of the book. */
  readonly book: readonly (readonly [name: string, title: string])[];
}

/** A link to the previous or the next page. */
export interface PagerLink {
  readonly href: string;
  readonly title: string;
  /** What the link is called. Only one that follows the path is "Next". */
  readonly label: "Previous" | "Next" | "Also optional";
}

/** Returns a page's title, preceded by the number of its part if it has one. */
export const formatPageTitle = ({ part, title }: PageOutline) => (part ? `${part} ${title}` : title);

/** Returns what a list of chapters says about one: that it is optional or only read, which parts are on the path, or "". */
export function formatChapterNote(path: AnyLearningPath, name: string, parts: readonly PathPart[]): string {
  const chapter = getChapterNumber(name);
  const included = path.list({ chapter });
  if (parts.length === 0 || path.kind === "whole") return "";
  if (!path.chapters.includes(chapter)) return "optional";
  if (included.length === 0) return "(reading)";
  return parts.every(({ part, isStretch }) => isStretch || path.includes(part))
    ? ""
    : `(${formatPartRange(included)})`;
}

/** Returns the titles of the parts that a path has in a chapter, if it lacks some of the core, which the chapter's summary describes. */
export function formatPartialSummary<Part extends CoursePart>(
  path: LearningPath<Part>,
  name: string,
): string | undefined {
  const chapter = getChapterNumber(name);
  const included = path.list({ chapter });
  if (included.length === 0 || listCorePartIds(path.findCore(chapter)).every((part) => path.includes(part)))
    return undefined;
  return included.map(({ title }) => title).join("; ");
}

/** Returns whether a path builds all that the cover describes. */
export function buildsEverything(path: AnyLearningPath): boolean {
  return path.kind === "main" || path.kind === "whole";
}

/** Returns whether a path has a puzzle, for a page that lacks the outline of the puzzle's chapter. */
export function includesPuzzle(
  path: AnyLearningPath,
  { id, between, isAfterCore }: Pick<CoursePuzzle, "id" | "between" | "isAfterCore">,
): boolean {
  const [before, after] = between.map((title): PageOutline => {
    const [part] = /^\d\d\.\d+/.exec(title) ?? [];
    return { id: "", label: "", title, isAfterCore, ...(part && { part }) };
  });
  const puzzle = { id, label: "Puzzle", title: "", isAfterCore };
  const pages = [before ?? puzzle, puzzle, after ?? puzzle];
  return !new PagePath(path, { name: id, pages, book: [] }).isOffPath(puzzle);
}

/** A path's way through the pages of one document. */
export class PagePath {
  readonly #path: AnyLearningPath;
  readonly #outline: DocumentOutline;
  readonly #chapter: string;

  constructor(path: AnyLearningPath, outline: DocumentOutline) {
    this.#path = path;
    this.#outline = outline;
    this.#chapter = getChapterNumber(outline.name);
  }

  /** Returns whether the path passes over a page. In a chapter that isn't on it at all, that is whatever follows the core. */
  isOptional(page: PageOutline): boolean {
    const path = this.#path;
    const { pages } = this.#outline;
    if (path.kind === "whole") return false;
    if (!path.chapters.includes(this.#chapter)) return page.isAfterCore ?? false;
    if (page.part) return !path.includes(page.part);
    // A puzzle belongs to the page before it, as does the second page of a long lesson. In a core, it may also introduce a part.
    if (page.label === "Puzzle" || page.continues) {
      const index = pages.indexOf(page);
      const leadsOn = !page.continues && !page.isAfterCore && path.includes(pages[index + 1]?.part ?? "");
      return !leadsOn && this.isOptional(pages[index - 1] as PageOutline);
    }
    return page.isAfterCore
      ? this.#endsWithCore(this.#chapter)
      : path.skipsReading(this.#chapter, page.title);
  }

  /** Returns whether the path leaves out a page, or its whole chapter. */
  isOffPath(page: PageOutline): boolean {
    const { kind, chapters } = this.#path;
    const isOtherChapter = /^\d\d$/.test(this.#chapter) && !chapters.includes(this.#chapter);
    return kind !== "whole" && (isOtherChapter || this.isOptional(page));
  }

  /** Returns whether a list of pages marks this one. If all that follows "Going further" is optional, one mark says so. */
  hasOptionalNote(page: PageOutline): boolean {
    const isCovered =
      page.isAfterCore && page.title !== goingFurtherHeading && this.#endsWithCore(this.#chapter);
    return this.isOptional(page) && !isCovered;
  }

  /** Says where a page is in its chapter. Only the path's parts in the core are numbered, so that the last reads as the last. */
  formatPlace(page: PageOutline): string {
    const { pages } = this.#outline;
    const lesson = pages.find(({ id }) => id === page.continues) ?? page;
    const parts = pages.filter((each) => each.part && !each.isAfterCore && !this.isOptional(each));
    const isNumbered = parts.length > 1 && parts.includes(lesson);
    return [
      isNumbered ? ` · Part ${parts.indexOf(lesson) + 1} of ${parts.length}` : "",
      lesson.part && lesson.isAfterCore ? ` · ${goingFurtherHeading}` : "",
      this.isOffPath(page) ? " · Optional" : "",
    ].join("");
  }

  /** Returns the link to the page before or after this one. From a page on the path, it skips whatever isn't. */
  findLink(page: PageOutline, step: -1 | 1): PagerLink | undefined {
    const { pages } = this.#outline;
    const index = pages.indexOf(page);
    const ahead = step > 0 ? pages.slice(index + 1) : pages.slice(0, index).reverse();
    // The short course sends its readers to the quiz, past the optional pages before it.
    const isStop = !this.isOptional(page) || (this.#path.isShortCourse && page.id === "quiz");
    const isOnPath = this.#path.chapters.includes(this.#chapter) && isStop;
    const target = isOnPath ? ahead.find((other) => !this.isOptional(other)) : ahead[0];
    const label = step < 0 ? "Previous" : target && this.isOffPath(target) ? "Also optional" : "Next";
    if (target) return { href: `#${target.id}`, title: formatPageTitle(target), label };
    return this.#linkToDocument(step, label);
  }

  /** Returns the link to the first page after this one that isn't optional, which may be in the next chapter. */
  findWayOn(page: PageOutline): PagerLink | undefined {
    const { pages } = this.#outline;
    const target = pages.slice(pages.indexOf(page) + 1).find((other) => !this.isOptional(other));
    return target
      ? { href: `#${target.id}`, title: formatPageTitle(target), label: "Next" }
      : this.#linkToDocument(1, "Next");
  }

  #linkToDocument(step: -1 | 1, label: PagerLink["label"]): PagerLink | undefined {
    const [name, title = ""] = this.#findDocument(step) ?? [];
    if (name === undefined) return undefined;
    const number = getChapterNumber(name);
    const isRecap = step < 0 && this.#path.chapters.includes(number) && this.#endsWithCore(number);
    return { href: `./${name}.html${isRecap ? `#${slugifyHeading(recapHeading)}` : ""}`, title, label };
  }

  /** Returns the name and title of the document before or after this one. An assignment has its own order of chapters. */
  #findDocument(step: -1 | 1): DocumentOutline["book"][number] | undefined {
    const { kind, chapters, ending } = this.#path;
    const { name } = this.#outline;
    const book = this.#outline.book.filter(([other]) => other !== shortCourseEnding || other === name);
    const find = (start: string | undefined) =>
      start === undefined ? undefined : this.#outline.book.find(([other]) => other.startsWith(start));
    const neighbor = book[book.findIndex(([other]) => other === name) + step];
    const introduction = book[book.findIndex(([other]) => /^\d\d-/.test(other)) - 1];
    const stop = chapters.indexOf(this.#chapter);
    if (kind === "whole") return neighbor;
    if (stop >= 0) return find(chapters[stop + step]) ?? (step > 0 ? find(ending) : introduction) ?? neighbor;
    if (step > 0 && /^\d\d$/.test(this.#chapter))
      return find(chapters.find((other) => other > this.#chapter)) ?? find(ending) ?? neighbor;
    if (step > 0 && name === introduction?.[0]) return find(chapters[0]) ?? neighbor;
    return step < 0 && name === ending ? (find(chapters.at(-1)) ?? neighbor) : neighbor;
  }

  /** Returns whether the path leaves a chapter after its recap. An assignment may go further. */
  #endsWithCore(chapter: string): boolean {
    const core = this.#path.findCore(chapter);
    if (!core || this.#path.kind === "whole") return false;
    return this.#path.list({ chapter }).every(({ part }) => listCorePartIds(core).includes(part));
  }
}
