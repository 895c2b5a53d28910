import { escapeHtml } from "#support/escape-html.ts";
import type { CourseChapter, CoursePart } from "./course.ts";
import { formatChapterTitle, renderDocument, renderLinkList } from "./document.tsx";
import type { RenderedPage } from "./markdown.tsx";
import { buildDefaultPath, sideTripNote } from "./path.tsx";
import { type ChapterPage, readHeading, splitChapter, splitGlossary } from "./split-pages.tsx";

interface PagerLink {
  readonly href: string;
  readonly title: string;
  readonly isOtherChapter?: boolean;
  /** Restricts the link to readers who follow the default path, or to those who follow the whole course. */
  readonly audience?: "path-only" | "whole-only";
}

/** Renders the complete HTML document for a chapter, with all of its pages. */
export function renderChapterPage(
  chapter: CourseChapter,
  { html, title, description, terms }: RenderedPage,
  course: readonly CourseChapter[],
): string {
  const pages = listPages(chapter, html);
  const listed = pages.filter(({ continues }) => !continues);
  const path = buildDefaultPath(course);
  const isSideTrip = ({ part }: ChapterPage) =>
    part !== undefined && path.kind !== "whole" && !path.includes(part);
  const renderPager = (index: number) =>
    ([-1, 1] as const).flatMap((step) =>
      listPagerLinks(course, chapter, pages, index, step).map((link) =>
        renderPagerLink(link, step < 0 ? "prev" : "next"),
      ),
    );
  const deadline = course[0]?.path?.deadlines?.[chapter.name.slice(0, 2)];
  const due = deadline
    ? `<p><strong>Due on ${deadline.text}</strong>, unless you have an extension.</p>`
    : "";
  const articles = pages.map((page, i) => {
    const part = chapter.parts.find((candidate) => candidate.part === page.part);
    const position = part ? ` · Part ${chapter.parts.indexOf(part) + 1} of ${chapter.parts.length}` : "";
    const note = isSideTrip(page) ? '<span class="path-note"> · Side trip</span>' : "";
    // The chapter's own <h1> is hidden with its first page.
    const eyebrow =
      i === 0
        ? ""
        : `<p class="eyebrow" role="heading" aria-level="1">${formatChapterTitle(chapter)}${position}${note}</p>`;
    const pageTitle = i === 0 ? escapeHtml(title) : `${formatPageTitle(page)} · ${chapter.title}`;
    const outline = i === 0 && chapter.parts.length > 0 ? due + renderOutline(listed, isSideTrip) : "";
    const file = part ? ` data-file="${part.file}"` : "";
    const tab = page.continues ? ` data-continues="${page.continues}"` : "";
    // Unlike plain `hidden`, "until-found" lets the browser's Find command search the whole chapter.
    const hidden = i === 0 ? "" : ' hidden="until-found"';
    return `<article class="page" tabindex="-1" data-title="${pageTitle}"${file}${tab}${hidden}>
${eyebrow}${page.html}${outline}${part ? renderYourTurn(part) : ""}
<div class="pager">${renderPager(i).join("")}</div>
</article>`;
  });
  const tabs = listed.map(
    ({ id, part, title, label }) =>
      `<a href="#${id}" title="${title}">${label}${part ? `<span class="part-title"> ${title}</span>` : ""}</a>`,
  );
  const slidesLink = `<a href="./lectures.html?slides=${chapter.name}"><span class="number"></span><span>Slides</span></a>`;
  const slides = chapter.parts.length > 0 ? renderLinkList([slidesLink]) : "";
  return renderDocument({
    title,
    description,
    name: chapter.name,
    course,
    body: `<main id="text" tabindex="-1">${articles.join("\n")}</main>
<section id="workspace" aria-label="Exercises" hidden></section>`,
    data: { terms },
    ...(pages.length > 1 && {
      tabs: `<nav id="page-tabs" aria-label="Pages of this chapter">${tabs.join("")}</nav>`,
      pageList: `<p class="eyebrow">${formatChapterTitle(chapter)}</p>${renderPageList(listed, isSideTrip)}${slides}`,
    }),
  });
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

function renderOutline(pages: readonly ChapterPage[], isSideTrip: (page: ChapterPage) => boolean): string {
  return `<h3>In this chapter</h3>${renderPageList(pages.slice(1), isSideTrip)}`;
}

function renderPageList(pages: readonly ChapterPage[], isSideTrip: (page: ChapterPage) => boolean): string {
  const links = pages.map((page) => {
    const { id, part = "", title } = page;
    return `<a href="#${id}"><span class="number">${part}</span><span>${title}${isSideTrip(page) ? sideTripNote : ""}</span></a>`;
  });
  return renderLinkList(links, "page-list");
}

function renderYourTurn({ part, file }: CoursePart): string {
  return `<a class="your-turn" href="#workspace" data-editor="${part}"><small>Your turn · ${part}</small>Write and grade ${file}</a>`;
}

function renderPagerLink(link: PagerLink, rel: "prev" | "next"): string {
  const [label, direction] = rel === "prev" ? ["Previous", "back"] : ["Next", "forward"];
  return (
    `<a class="${[direction, link.audience ?? []].flat().join(" ")}"${link.isOtherChapter ? ` rel="${rel}"` : ""} href="${link.href}">` +
    `<small>${label}</small>${link.title}</a>`
  );
}
