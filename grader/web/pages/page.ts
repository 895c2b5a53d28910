import { escapeHtml } from "../../course/escape-html.ts";
import type { CourseChapter } from "./course.ts";
import type { RenderedPage } from "./markdown.ts";

interface DocumentOptions {
  readonly title: string;
  /** The page name, such as "05-partitioning" or "index". */
  readonly name: string;
  readonly course: readonly CourseChapter[];
  /** The HTML that follows the header and the chapter list. */
  readonly body: string;
  /** Data to embed as JSON script elements, keyed by element ID. */
  readonly data?: { readonly [id: string]: unknown };
}

/** Renders the complete HTML document for a chapter. */
export function renderChapterPage(
  name: string,
  page: RenderedPage,
  course: readonly CourseChapter[],
): string {
  const index = course.findIndex((chapter) => chapter.name === name);
  const link = (chapter: CourseChapter | undefined, rel: string, label: string) =>
    chapter
      ? `<a rel="${rel}" href="./${chapter.name}.html"><small>${label}</small>${formatChapterTitle(chapter)}</a>`
      : "<span></span>";
  const sections = page.sections
    .filter((section) => section.level === 2)
    .map(
      (section) => `<li><a href="#${section.id}">${escapeHtml(section.title.replaceAll("`", ""))}</a></li>`,
    )
    .join("");
  const hasQuiz = (course[index]?.parts.length ?? 0) > 0;
  const body = `<main id="text" tabindex="-1">
<article>${page.html}
${hasQuiz ? `<section class="quiz" data-chapter="${name}"><h2 id="quiz">What comes next?</h2><p>Predict what happens next in each run. Questions come back for review after a few days.</p></section>` : ""}</article>
<nav class="pager" aria-label="Previous and next chapter">${link(course[index - 1], "prev", "Previous")}${link(course[index + 1], "next", "Next")}</nav>
</main>
<aside id="workspace" aria-label="Exercises" hidden></aside>
<nav id="sections" aria-label="On this page"><ol>${sections}</ol></nav>`;
  return renderDocument({ title: page.title, name, course, body, data: { terms: page.terms } });
}

/** Renders the layout that all pages share: the head, the top bar, the chapter list and the search dialog. */
export function renderDocument({ title, name, course, body, data = {} }: DocumentOptions): string {
  const list = course
    .map((chapter) => {
      const [, number = ""] = /^(\d\d)/.exec(chapter.name) ?? [];
      const current = chapter.name === name ? ' aria-current="page"' : "";
      return `<li><a href="./${chapter.name}.html"${current}><span class="number">${number}</span><span>${chapter.title}</span><span class="score" data-chapter="${chapter.name}"></span></a></li>`;
    })
    .join("\n");
  const parts = Object.fromEntries(course.map((chapter) => [chapter.name, chapter.parts]));
  const scripts = Object.entries({ course: parts, ...data }).map(
    ([id, value]) => `<script type="application/json" id="${id}">${toScriptJson(value)}</script>`,
  );
  const isGraded = course.some((chapter) => chapter.name === name && chapter.parts.length > 0);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${title}</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="./client/style.css">
<script>try{const t=localStorage.getItem("theme");if(t)document.documentElement.dataset.theme=t}catch{}</script>
<script type="module" src="./client/main.ts"></script>
</head>
<body${name === "index" ? ' class="cover-page"' : ""}>
<a class="skip" href="#text">Skip to content</a>
<header>
  <button type="button" id="menu" aria-expanded="false" aria-controls="chapters">Chapters</button>
  <a class="home" href="./index.html">The Distributed Databases Workbook</a>
  ${isGraded ? `<button type="button" id="write" data-chapter="${name}" aria-keyshortcuts="e">Editor <kbd>e</kbd></button>` : ""}
  <button type="button" id="search" aria-keyshortcuts="/">Search <kbd>/</kbd></button>
  <button type="button" id="theme" aria-label="Toggle dark mode"><svg viewBox="0 0 16 16" aria-hidden="true"><circle cx="8" cy="8" r="6"/><path d="M8 2a6 6 0 0 1 0 12z"/></svg></button>
</header>
<nav id="chapters" aria-label="Chapters"><ol>${list}</ol></nav>
${body}
<dialog id="search-dialog" aria-label="Search"><input type="search" placeholder="Search all chapters" aria-label="Search all chapters"><ol></ol><p role="status"></p></dialog>
${scripts.join("\n")}
</body>
</html>
`;
}

function formatChapterTitle({ name, title }: CourseChapter): string {
  return /^\d\d/.test(name) ? `${name.slice(0, 2)} ${title}` : title;
}

function toScriptJson(value: unknown): string {
  return JSON.stringify(value).replaceAll("<", "\\u003c");
}
