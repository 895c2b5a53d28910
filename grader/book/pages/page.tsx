import { goingFurtherHeading, recapHeading } from "#engine/course/core.ts";
import { formatPartRange, listChapterDeadlines } from "#engine/course/learning-path.ts";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import type { CourseChapter, CoursePart } from "./course.ts";
import { formatChapterTitle, LinkList, renderDocument } from "./document.tsx";
import { getSlidesPage } from "./generated-pages.ts";
import { RawHtml } from "./html.ts";
import type { ParsedPage } from "./markdown.tsx";
import { buildDefaultPath, OptionalNote } from "./path.tsx";
import { type ChapterPage, hasSteps, splitChapter, splitGlossary, splitMarkedPages } from "./split-pages.tsx";

interface PagerLink {
  readonly href: string;
  readonly title: string;
  readonly isOtherChapter?: boolean;
  /** Restricts the link to readers who follow the default path, or to those who follow the whole course. */
  readonly audience?: "path-only" | "whole-only";
}

interface ArticleProps {
  readonly course: readonly CourseChapter[];
  readonly chapter: CourseChapter;
  /** All the pages of the chapter. */
  readonly pages: readonly ChapterPage[];
  readonly page: ChapterPage;
  readonly html: string;
  /** The title of the document, which is also that of its first page. */
  readonly title: string;
}

/** Renders the complete HTML document for a chapter, with all of its pages. */
export function renderChapterPage(
  chapter: CourseChapter,
  parsed: ParsedPage,
  course: readonly CourseChapter[],
): string {
  const { title, description, terms, render } = parsed;
  const pages = listPages(chapter, parsed);
  const body = (
    <>
      <main id="text" tabindex={-1}>
        {pages.map((page) => (
          <Article
            course={course}
            chapter={chapter}
            pages={pages}
            page={page}
            html={render(page.tokens)}
            title={title}
          />
        ))}
      </main>
      <section id="workspace" aria-label="Exercises" hidden />
    </>
  );
  const pageList = (
    <>
      <p class="eyebrow">{formatChapterTitle(chapter)}</p>
      <PageList course={course} chapter={chapter} pages={pages} />
      {chapter.topics && (
        <LinkList>
          <a href={`./${getSlidesPage(chapter.name)}.html`}>
            <span class="number" />
            <span>Slides</span>
          </a>
        </LinkList>
      )}
    </>
  );
  return renderDocument({
    title,
    description,
    name: chapter.name,
    course,
    body,
    data: { terms },
    ...(pages.length > 1 && { pageList }),
  });
}

function Article({ course, chapter, pages, page, html, title }: ArticleProps) {
  const index = pages.indexOf(page);
  const isFirst = index === 0;
  const following = pages[index + 1];
  const lessonPage = page.continues ? (pages[index - 1] as ChapterPage) : page;
  const lessonPart = chapter.parts.find((candidate) => candidate.part === lessonPage.part);
  const hasLastStep = page.continues ? hasSteps(page) : !(following?.continues && hasSteps(following));
  const isCoreEnd = following?.title === goingFurtherHeading && isOptional(course, chapter, following);
  const deadlines = listChapterDeadlines(course[0]?.path, chapter.name);
  return (
    <article
      class="page"
      tabindex={-1}
      // Unlike plain `hidden`, "until-found" lets the browser's Find command search the whole chapter.
      hidden={isFirst ? undefined : "until-found"}
      data-title={isFirst ? title : `${formatPageTitle(page)} · ${chapter.title}`}
      data-heading={isFirst ? undefined : formatPageTitle(page)}
      data-part={page.continues ? undefined : lessonPart?.part}
      data-continues={page.continues}
    >
      {/* The chapter's own <h1> is hidden with its first page. */}
      {!isFirst && (
        <p class="eyebrow" role="heading" aria-level={1}>
          {formatChapterTitle(chapter)}
          {formatPlace(pages, lessonPage)}
          {isOptional(course, chapter, page) && <span class="path-note"> · Optional</span>}
        </p>
      )}
      <RawHtml html={html} />
      {isFirst && chapter.parts.length > 0 && (
        <>
          {deadlines.map(({ parts, text }) => (
            <p>
              <strong>
                Hand in {formatPartRange(parts)} by {text}
              </strong>
              , unless you have an extension.
            </p>
          ))}
          <h3>In this chapter</h3>
          <PageList course={course} chapter={chapter} pages={pages.slice(1)} />
        </>
      )}
      {lessonPart && hasLastStep && <YourTurn {...lessonPart} />}
      <div class="pager">
        {listPagerLinks(course, chapter, pages, index, -1).map((link) => renderPagerLink(link, "prev"))}
        {listPagerLinks(course, chapter, pages, index, 1).map((link) => renderPagerLink(link, "next"))}
        {isCoreEnd && (
          <a class="further path-only" href={`#${following.id}`}>
            Or stay in this chapter: {goingFurtherHeading}
          </a>
        )}
      </div>
    </article>
  );
}

/** Says where a page is in its chapter. Only the core's parts are numbered, so that the last of them reads as the last. */
function formatPlace(pages: readonly ChapterPage[], page: ChapterPage): string {
  if (page.isAfterCore) return page.part ? ` · ${goingFurtherHeading}` : "";
  const parts = pages.filter(({ part, isAfterCore }) => part && !isAfterCore);
  return page.part && parts.length > 1 ? ` · Part ${parts.indexOf(page) + 1} of ${parts.length}` : "";
}

/**
 * Returns the links from a page to the one before or after it. The default path skips what is optional, and an
 * assignment has its own order of chapters, so where it differs from the book's order, there is a link for each.
 */
function listPagerLinks(
  course: readonly CourseChapter[],
  chapter: CourseChapter,
  pages: readonly ChapterPage[],
  index: number,
  step: -1 | 1,
): PagerLink[] {
  const path = buildDefaultPath(course);
  const link = (page: ChapterPage | undefined, other: CourseChapter | undefined): PagerLink | undefined => {
    if (page) return { href: `#${page.id}`, title: formatPageTitle(page) };
    return other && { href: `./${other.name}.html`, title: formatChapterTitle(other), isOtherChapter: true };
  };
  const neighbor = course[course.indexOf(chapter) + step];
  const inOrder = link(pages[index + step], neighbor);
  const stop = path.chapters.indexOf(chapter.name.slice(0, 2));
  if (stop < 0 || path.kind === "whole") return inOrder ? [inOrder] : [];
  // A puzzle belongs to the part before it, as does the second page of a long lesson.
  const isSequel = (page: ChapterPage) => page.label === "Puzzle" || page.continues !== undefined;
  const isOnPath = (page: ChapterPage) => {
    const owner = pages.slice(0, pages.indexOf(page) + 1).findLast((each) => !isSequel(each)) ?? page;
    return !isOptional(course, chapter, owner);
  };
  const ahead = step > 0 ? pages.slice(index + 1) : pages.slice(0, index).reverse();
  const target = isOnPath(pages[index] as ChapterPage) ? ahead.find(isOnPath) : ahead[0];
  const other = course.find(({ name }) => name.slice(0, 2) === path.chapters[stop + step]);
  const summary =
    step > 0 && path.kind === "main" ? course.find(({ name }) => name === "summary") : undefined;
  let onPath = link(target, other ?? summary ?? neighbor);
  if (onPath && !target && other && step < 0 && endsWithCore(course, other))
    onPath = { ...onPath, href: `${onPath.href}#${slugifyHeading(recapHeading)}` };
  if (!onPath || !inOrder || onPath.href === inOrder.href) return inOrder ? [inOrder] : [];
  return [
    { ...onPath, audience: "path-only" },
    { ...inOrder, audience: "whole-only" },
  ];
}

function listPages(
  { name, title, parts, hasQuiz }: CourseChapter,
  { tokens, render }: ParsedPage,
): ChapterPage[] {
  if (name === "glossary") return splitGlossary(tokens, render);
  return parts.length > 0 ? splitChapter(name, tokens, hasQuiz) : splitMarkedPages(title, tokens);
}

function formatPageTitle({ part, title }: ChapterPage): string {
  return part ? `${part} ${title}` : title;
}

/** Returns whether the default path leaves a chapter after its recap. An assignment may go further. */
function endsWithCore(course: readonly CourseChapter[], { name }: CourseChapter): boolean {
  const path = buildDefaultPath(course);
  const chapter = name.slice(0, 2);
  const ids = path.findCore(chapter)?.sections.flatMap((section) => ("part" in section ? section.part : []));
  return ids !== undefined && path.list({ chapter }).every(({ part }) => ids.includes(part));
}

function isOptional(
  course: readonly CourseChapter[],
  chapter: CourseChapter,
  { part, isAfterCore = false }: ChapterPage,
): boolean {
  const path = buildDefaultPath(course);
  if (path.kind === "whole") return false;
  return part === undefined ? isAfterCore && endsWithCore(course, chapter) : !path.includes(part);
}

function PageList({ course, chapter, pages }: Pick<ArticleProps, "course" | "chapter" | "pages">) {
  // If all that follows "Going further" is optional, one note says so.
  const isCovered = ({ title, isAfterCore }: ChapterPage) =>
    isAfterCore && title !== goingFurtherHeading && endsWithCore(course, chapter);
  const links = pages
    .filter((page) => !page.continues)
    .map((page) => (
      <a href={`#${page.id}`} class={isOptional(course, chapter, page) ? "optional" : undefined}>
        <span class="number">{page.part}</span>
        <span>
          {page.title}
          {isOptional(course, chapter, page) && !isCovered(page) && <OptionalNote />}
        </span>
      </a>
    ));
  return <LinkList kind="page-list">{links}</LinkList>;
}

function YourTurn({ part, file }: CoursePart) {
  return (
    <a class="your-turn" href="#workspace" data-editor={part}>
      <small>Your turn · {part}</small>Write and grade {file}
    </a>
  );
}

function renderPagerLink({ href, title, isOtherChapter, audience }: PagerLink, rel: "prev" | "next") {
  const [label, direction] = rel === "prev" ? ["Previous", "back"] : ["Next", "forward"];
  return (
    <a
      class={[direction, audience ?? []].flat().join(" ")}
      rel={isOtherChapter ? rel : undefined}
      href={href}
    >
      <small>{label}</small>
      {title}
    </a>
  );
}
