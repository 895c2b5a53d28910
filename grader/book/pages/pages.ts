import { readdirSync } from "node:fs";
import { listChapterFiles, readChapterText, readPage } from "#engine/course/chapter-text.ts";
import { chapterPath } from "#engine/course/paths.ts";
import { shortCourseEnding } from "#engine/course/short-course.ts";
import { UsageError } from "#support/usage-error.ts";
import { renderStill } from "../stills/still-file.tsx";
import { lintPredictions } from "../text/predictions.ts";
import { type CourseChapter, loadCourse } from "./course.ts";
import { renderCover } from "./cover.tsx";
import { linkDatabaseMap } from "./diagrams.tsx";
import { getSlidesPage, listGeneratedPages, listLectures } from "./generated-pages.ts";
import { linkDefiningSections, parseGlossary } from "./glossary.tsx";
import { renderLectureList } from "./lecture-list.tsx";
import { createParser, type ParsedPage } from "./markdown.tsx";
import { renderChapterPage } from "./page.tsx";
import { renderPuzzleList } from "./puzzle-list.tsx";
import { listSearchEntries } from "./search-index.ts";
import { getNotes, readFence } from "./tokens.ts";

/** A page of optional material is shown within its chapter. */
const chapterFile = /^(?!further-)[a-z0-9-]+\.md$/;

/** The reading order. "NN" stands for the numbered chapters, and for any page that isn't listed. */
const pageOrder = [
  "preface",
  "guide",
  "typescript",
  "how-a-node-works",
  "NN",
  "summary",
  shortCourseEnding,
  "debugging",
  "testing",
  "cluster",
  "reference",
  "bibliography",
  "glossary",
];
const rank = (name: string) => pageOrder.indexOf(pageOrder.includes(name) ? name : "NN");

/** Renders the book's pages lazily from Markdown, and parses each at most once. */
export class BookPages {
  readonly #root: string;
  readonly #cache = new Map<string, ParsedPage>();
  #course: readonly CourseChapter[] | undefined;
  #parser: ReturnType<typeof createParser> | undefined;

  /** `course` is the result of `loadCourse`, if that is known already. */
  constructor(root: string, course?: readonly CourseChapter[]) {
    this.#root = root;
    this.#course = course;
  }

  /** Returns the page names in reading order, after the generated ones. It leaves out the slides. */
  listNames(): string[] {
    return [...listGeneratedPages([]), ...this.#listChapters()];
  }

  /** Renders the page with this name as a complete HTML document. */
  async renderHtml(name: string): Promise<string> {
    const course = await this.loadCourse();
    if (name === "lectures") return renderLectureList(course);
    if (name === "puzzles") return renderPuzzleList(course);
    const presented = course.find((candidate) => getSlidesPage(candidate.name) === name);
    const lecture = listLectures(course).find(({ page }) => page === name);
    // Most readers never open the slides, and shouldn't wait for their library to load.
    const loadSlides = () => import("../lectures/render-slides.tsx");
    if (presented) return (await loadSlides()).renderSlidesPage(this.#root, presented, course);
    if (lecture) return (await loadSlides()).renderLecturePage(this.#root, lecture, course);
    const chapter = course.find((candidate) => candidate.name === name);
    if (chapter) {
      const page = this.#parsePage(name);
      return renderChapterPage(chapter, { ...page, tokens: linkDatabaseMap(page.tokens, course) }, course);
    }
    const graded = course.filter(({ parts }) => parts.length > 0);
    const featured = graded.find(({ manifest }) => manifest.coverPuzzle) ?? graded[0];
    const slug = featured?.name ?? "preface";
    const puzzle = featured?.manifest.coverPuzzle;
    const { tokens, render } = this.#parsePage(slug);
    const figure = tokens.find((token) =>
      readFence(token)
        .attributes.get("live")
        ?.endsWith(puzzle ? `/${puzzle}` : ""),
    );
    if (puzzle && !figure)
      throw new UsageError(
        `The rubric of ${slug} puts ${puzzle} on the cover, but the chapter has no such puzzle.`,
      );
    const road = this.#parsePage("preface").tokens.find((token) => getNotes(token).figure === "road");
    return renderCover(course, figure ? render([figure]).trimEnd() : "", road?.content.trimEnd() ?? "");
  }

  /** Returns the search index as JSON, with one entry per section. */
  buildSearchIndex(names = this.#listChapters()): string {
    return JSON.stringify(names.flatMap((name) => listSearchEntries(name, this.#parsePage(name))));
  }

  #listChapters(): string[] {
    return readdirSync(chapterPath(this.#root))
      .filter((name) => chapterFile.test(name))
      .map((name) => name.slice(0, -".md".length))
      .sort((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1));
  }

  /** Returns the table of contents. */
  async loadCourse(): Promise<readonly CourseChapter[]> {
    this.#course ??= await loadCourse(this.#root, this.#listChapters());
    return this.#course;
  }

  #parsePage(name: string): ParsedPage {
    this.#parser ??= createParser(parseGlossary(readChapterText(this.#root, "glossary")));
    if (!this.#cache.has(name)) this.#assertPredictionsAnswered(name);
    const page =
      this.#cache.get(name) ??
      this.#parser(this.#readText(name), {
        isGlossary: name === "glossary",
        renderStill: (figure) => renderStill(this.#root, name, figure),
      });
    this.#cache.set(name, page);
    return page;
  }

  /** An instructor's own chapter isn't linted, and a box without its answer would call every choice wrong. */
  #assertPredictionsAnswered(name: string): void {
    const problems = listChapterFiles(this.#root, name).flatMap((file) =>
      lintPredictions(readPage(this.#root, file)).map((problem) => `chapters/${file}${problem}.`),
    );
    if (problems.length > 0) throw new UsageError(problems.join("\n"));
  }

  #readText(name: string): string {
    const text = readChapterText(this.#root, name);
    if (name !== "glossary") return text;
    const slugs = this.#listChapters().filter((slug) => /^\d\d-/.test(slug));
    return linkDefiningSections(text, new Map(slugs.map((slug) => [slug, this.#readText(slug)])));
  }
}
