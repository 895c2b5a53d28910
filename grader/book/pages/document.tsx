import { createHash } from "node:crypto";
import { escapeHtml } from "#support/escape-html.ts";
import { formatPagePolicy, frameScript } from "../isolation/policies.ts";
import { type CourseChapter, groupIntoSections } from "./course.ts";
import { buildDefaultPath, renderChapterNote, renderPathChoice } from "./path.tsx";

/** The name of the book. */
export const bookTitle = "The Distributed Databases Workbook";

/** A server, which is the book's logo. client/icon.svg has the same shape. */
export const serverIcon = renderIcon(
  '<path class="solid" d="M2 10v5c0 4 16 4 16 0v-5c0 4-16 4-16 0z"/>' +
    '<path d="M2 4.5v6M18 4.5v6"/><ellipse cx="10" cy="4.5" rx="8" ry="3"/>',
);
const searchIcon = renderIcon('<circle cx="8.5" cy="8.5" r="6"/><path d="M13 13l5 5"/>');
const themeIcon = renderIcon(
  '<circle cx="10" cy="10" r="7.5"/><path class="solid" d="M10 2.5a7.5 7.5 0 0 1 0 15z"/>',
);

const searchDialog =
  '<dialog id="search-dialog" aria-label="Search">' +
  '<input type="search" placeholder="Search all chapters" aria-label="Search all chapters">' +
  '<ol></ol><p role="status"></p></dialog>';

const themeScript =
  'try{const t=localStorage.getItem("theme");if(t)document.documentElement.dataset.theme=t}catch{}';
const policy = formatPagePolicy(
  [themeScript, frameScript].map((script) => createHash("sha256").update(script).digest("base64")),
);

interface DocumentOptions {
  readonly title: string;
  /** One or two sentences of plain text for search engines and link previews. */
  readonly description: string;
  /** The document's name, such as "05-partitioning" or "index". */
  readonly name: string;
  readonly course: readonly CourseChapter[];
  /** The HTML that follows the top bar. */
  readonly body: string;
  /** The links to the document's pages, as HTML for the top bar and for the table of contents. */
  readonly tabs?: string;
  readonly pageList?: string;
  /** Data to embed as JSON script elements, keyed by element ID. */
  readonly data?: { readonly [id: string]: unknown };
}

/** Renders the layout that all documents share: the head, the top bar, the table of contents and the search dialog. */
export function renderDocument(options: DocumentOptions): string {
  const { title, description, name, course, body, tabs = "", data = {} } = options;
  const parts = Object.fromEntries(course.map((chapter) => [chapter.name, chapter.parts]));
  const scripts = Object.entries({ course: parts, "path-definition": course[0]?.path ?? null, ...data }).map(
    ([id, value]) => `<script type="application/json" id="${id}">${toScriptJson(value)}</script>`,
  );
  const isGraded = course.some((chapter) => chapter.name === name && chapter.parts.length > 0);
  const editorButton =
    `<button type="button" id="write" data-chapter="${name}" title="Open the editor (e)" aria-keyshortcuts="e">` +
    "Editor</button>";
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${escapeHtml(title)}</title>
<meta name="description" content="${escapeHtml(description)}">
<meta property="og:type" content="website">
<meta property="og:site_name" content="${bookTitle}">
<meta property="og:title" content="${escapeHtml(title)}">
<meta property="og:description" content="${escapeHtml(description)}">
<link rel="icon" href="./client/icon.svg">
<link rel="stylesheet" href="./client/style.css">
<script>${themeScript}</script>
<script type="module" src="./client/main.ts"></script>
</head>
<body>
<a class="skip" href="#text">Skip to content</a>
<header class="top-bar">
  <a class="home" href="./index.html" aria-label="${bookTitle}">${serverIcon}<span>${bookTitle}</span></a>
  ${tabs}
  <button type="button" popovertarget="contents">Contents</button>
  <button type="button" id="search" aria-label="Search" title="Search (/)" aria-keyshortcuts="/">${searchIcon}</button>
  <button type="button" id="theme" aria-label="Toggle dark mode">${themeIcon}</button>
  ${isGraded ? editorButton : ""}
</header>
${renderContents(options)}
${body}
${searchDialog}
${scripts.join("\n")}
</body>
</html>
`;
}

function renderContents({ name, course, pageList }: DocumentOptions): string {
  const path = buildDefaultPath(course);
  const renderLink = (chapter: CourseChapter) =>
    `<a href="./${chapter.name}.html"${chapter.name === name ? ' aria-current="page"' : ""}>` +
    `${renderNumber(chapter)}<span>${chapter.title}${renderChapterNote(path, chapter)}</span>` +
    `<span class="score" data-chapter="${chapter.name}"></span></a>`;
  const others = {
    title: "Guides and reference",
    chapters: course.filter(({ parts }) => parts.length === 0),
  };
  const sections = [...groupIntoSections(course), others].map(
    ({ title, chapters }) =>
      `<div><p class="eyebrow">${title}</p>${renderLinkList(chapters.map(renderLink))}</div>`,
  );
  const summary = `<p class="course-total"></p><div class="path-stops"></div>${renderPathChoice(path, "path")}`;
  return `<nav id="contents" popover aria-label="Contents">${pageList ? `<div>${pageList}</div>` : ""}
<div><div class="path-summary">${summary}</div><div class="book-map">${sections.join("\n")}</div><p id="offline"></p></div></nav>`;
}

/** Renders links, which are given as HTML, as a list for navigation. */
export function renderLinkList(links: readonly string[], className = ""): string {
  return `<ol class="${`link-list ${className}`.trim()}">${links.map((link) => `<li>${link}</li>`).join("")}</ol>`;
}

/** Renders a chapter's number for a list of links, or nothing if it has none. */
export function renderNumber({ name }: CourseChapter): string {
  return /^\d\d/.test(name) ? `<span class="number">${name.slice(0, 2)}</span>` : "";
}

/** Returns a chapter's title, preceded by its number if it has one. */
export function formatChapterTitle({ name, title }: CourseChapter): string {
  return /^\d\d/.test(name) ? `${name.slice(0, 2)} ${title}` : title;
}

function renderIcon(shapes: string): string {
  return `<svg viewBox="0 0 20 20" aria-hidden="true">${shapes}</svg>`;
}

function toScriptJson(value: unknown): string {
  return JSON.stringify(value).replaceAll("<", "\\u003c");
}
