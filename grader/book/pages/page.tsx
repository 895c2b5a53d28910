import type { CourseChapter, CoursePart } from "./course.ts";
import { formatChapterTitle, LinkList, renderDocument } from "./document.tsx";
import { RawHtml } from "./html.ts";
import type { RenderedPage } from "./markdown.tsx";
import { buildDefaultPath, SideTripNote } from "./path.tsx";
import { type ChapterPage, readHeading, splitChapter, splitGlossary } from "./split-pages.tsx";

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
  /** The title of the document, which is also that of its first page. */
  readonly title: string;
}

/** Renders the complete HTML document for a chapter, with all of its pages. */
export function renderChapterPage(
  chapter: CourseChapter,
  { html, title, description, terms }: RenderedPage,
  course: readonly CourseChapter[],
): string {
  const pages = listPages(chapter, html);
  const body = (
    <>
      <main id="text" tabindex={-1}>
        {pages.map((page) => (
          <Article course={course} chapter={chapter} pages={pages} page={page} title={title} />
        ))}
      </main>
      <section id="workspace" aria-label="Exercises" hidden />
    </>
  );
  const tabs = (
    <nav id="page-tabs" aria-label="Pages of this chapter">
      {pages.filter(isListed).map(({ id, part, title, label }) => (
        <a href={`#${id}`} title={title}>
          {label}
          {part && <span class="part-title"> {title}</span>}
        </a>
      ))}
    </nav>
  );
  const pageList = (
    <>
      <p class="eyebrow">{formatChapterTitle(chapter)}</p>
      <PageList course={course} pages={pages} />
      {chapter.parts.length > 0 && (
        <LinkList>
          <a href={`./lectures.html?slides=${chapter.name}`}>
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
    ...(pages.length > 1 && { tabs, pageList }),
  });
}

function Article({ course, chapter, pages, page, title }: ArticleProps) {
  const index = pages.indexOf(page);
  const isFirst = index === 0;
  const part = chapter.parts.find((candidate) => candidate.part === page.part);
  const deadline = course[0]?.path?.deadlines?.[chapter.name.slice(0, 2)];
  return (
    <article
      class="page"
      tabindex={-1}
      // Unlike plain `hidden`, "until-found" lets the browser's Find command search the whole chapter.
      hidden={isFirst ? undefined : "until-found"}
      data-title={isFirst ? title : `${formatPageTitle(page)} · ${chapter.title}`}
      data-file={part?.file}
      data-continues={page.continues}
    >
      {/* The chapter's own <h1> is hidden with its first page. */}
      {!isFirst && (
        <p class="eyebrow" role="heading" aria-level={1}>
          {formatChapterTitle(chapter)}
          {part && ` · Part ${chapter.parts.indexOf(part) + 1} of ${chapter.parts.length}`}
          {isSideTrip(course, page) && <span class="path-note"> · Side trip</span>}
        </p>
      )}
      <RawHtml html={page.html} />
      {isFirst && chapter.parts.length > 0 && (
        <>
          {deadline && (
            <p>
              <strong>Due on {deadline.text}</strong>, unless you have an extension.
            </p>
          )}
          <h3>In this chapter</h3>
          <PageList course={course} pages={pages.slice(1)} />
        </>
      )}
      {part && <YourTurn {...part} />}
      <div class="pager">
        {listPagerLinks(course, chapter, pages, index, -1).map((link) => renderPagerLink(link, "prev"))}
        {listPagerLinks(course, chapter, pages, index, 1).map((link) => renderPagerLink(link, "next"))}
      </div>
    </article>
  );
}

/**
 * Returns the links from a page to the one before or after it. The default path skips side trips and has its own order of
 * chapters, so where it differs from the book's order, there is a link for each.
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
    const { part } = pages.slice(0, pages.indexOf(page) + 1).findLast((each) => !isSequel(each)) ?? page;
    return part === undefined || path.includes(part);
  };
  const ahead = step > 0 ? pages.slice(index + 1) : pages.slice(0, index).reverse();
  const onPath = link(
    isOnPath(pages[index] as ChapterPage) ? ahead.find(isOnPath) : ahead[0],
    course.find(({ name }) => name.slice(0, 2) === path.chapters[stop + step]) ?? neighbor,
  );
  if (!onPath || !inOrder || onPath.href === inOrder.href) return inOrder ? [inOrder] : [];
  return [
    { ...onPath, audience: "path-only" },
    { ...inOrder, audience: "whole-only" },
  ];
}

function listPages({ name, title, parts, hasQuiz }: CourseChapter, html: string): ChapterPage[] {
  if (name === "glossary") return splitGlossary(html);
  return parts.length > 0
    ? splitChapter(name, html, hasQuiz)
    : [{ id: readHeading(html).id, label: title, title, html }];
}

function formatPageTitle({ part, title }: ChapterPage): string {
  return part ? `${part} ${title}` : title;
}

function isListed({ continues }: ChapterPage): boolean {
  return !continues;
}

function isSideTrip(course: readonly CourseChapter[], { part }: ChapterPage): boolean {
  const path = buildDefaultPath(course);
  return part !== undefined && path.kind !== "whole" && !path.includes(part);
}

function PageList({ course, pages }: Pick<ArticleProps, "course" | "pages">) {
  const links = pages.filter(isListed).map((page) => (
    <a href={`#${page.id}`}>
      <span class="number">{page.part}</span>
      <span>
        {page.title}
        {isSideTrip(course, page) && <SideTripNote />}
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
