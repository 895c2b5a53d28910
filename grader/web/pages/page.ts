import { escapeHtml } from "../../course/escape-html.ts";
import type { CourseChapter } from "./course.ts";
import type { Page } from "./markdown.ts";

interface Frame {
  readonly title: string;
  /** The page's name, as in the list of chapters. */
  readonly name: string;
  readonly course: readonly CourseChapter[];
  /** What stands between the list of chapters and the end of the page. */
  readonly body: string;
  /** Data for scripts, by the element's id. */
  readonly data?: { readonly [id: string]: unknown };
}

/** A whole page around a chapter's text. */
export function pageHtml(name: string, page: Page, course: readonly CourseChapter[]): string {
  const at = course.findIndex((it) => it.name === name);
  const link = (chapter: CourseChapter | undefined, rel: string, word: string) =>
    chapter
      ? `<a rel="${rel}" href="./${chapter.name}.html"><small>${word}</small>${titleOf(chapter)}</a>`
      : "<span></span>";
  const sections = page.sections
    .filter((it) => it.level === 2)
    .map((it) => `<li><a href="#${it.id}">${escapeHtml(it.title.replaceAll("`", ""))}</a></li>`)
    .join("");
  const isAsked = (course[at]?.parts.length ?? 0) > 0;
  const body = `<main id="text" tabindex="-1">
<article>${page.html}
${isAsked ? `<section class="ask" data-chapter="${name}"><h2 id="ask">What comes next?</h2><p>Can you foresee what happens? Each question comes back after a few days.</p></section>` : ""}</article>
<nav class="around" aria-label="Before and after">${link(course[at - 1], "prev", "Before")}${link(course[at + 1], "next", "Next")}</nav>
</main>
<aside id="bench" aria-label="Exercises" hidden></aside>
<nav id="sections" aria-label="On this page"><ol>${sections}</ol></nav>`;
  return frameHtml({ title: page.title, name, course, body, data: { terms: page.terms } });
}

/** What every page has: its head, the bar at the top, the chapters, and the search. */
export function frameHtml({ title, name, course, body, data = {} }: Frame): string {
  const list = course
    .map((it) => {
      const [, number = ""] = /^(\d\d)/.exec(it.name) ?? [];
      const current = it.name === name ? ' aria-current="page"' : "";
      return `<li><a href="./${it.name}.html"${current}><span class="number">${number}</span><span>${it.title}</span><span class="score" data-chapter="${it.name}"></span></a></li>`;
    })
    .join("\n");
  const parts = Object.fromEntries(course.map((it) => [it.name, it.parts]));
  const scripts = Object.entries({ course: parts, ...data }).map(
    ([id, value]) => `<script type="application/json" id="${id}">${safeJson(value)}</script>`,
  );
  const isGraded = course.some((it) => it.name === name && it.parts.length > 0);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${title}</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="./client/style.css">
<script>{const t=localStorage.getItem("theme");if(t)document.documentElement.dataset.theme=t}</script>
<script type="module" src="./client/main.ts"></script>
</head>
<body${name === "index" ? ' class="front"' : ""}>
<a class="skip" href="#text">Skip to the text</a>
<header>
  <button type="button" id="menu" aria-expanded="false" aria-controls="chapters">Chapters</button>
  <a class="home" href="./index.html">The Distributed Databases Workbook</a>
  ${isGraded ? `<button type="button" id="write" data-chapter="${name}" aria-keyshortcuts="e">Write <kbd>e</kbd></button>` : ""}
  <button type="button" id="search" aria-keyshortcuts="/">Search <kbd>/</kbd></button>
  <button type="button" id="theme" aria-label="Light or dark"><svg viewBox="0 0 16 16" aria-hidden="true"><circle cx="8" cy="8" r="6"/><path d="M8 2a6 6 0 0 1 0 12z"/></svg></button>
</header>
<nav id="chapters" aria-label="Chapters"><ol>${list}</ol></nav>
${body}
<dialog id="finder" aria-label="Search"><input type="search" placeholder="Search all chapters" aria-label="Search all chapters"><ol></ol><p role="status"></p></dialog>
${scripts.join("\n")}
</body>
</html>
`;
}

export function titleOf({ name, title }: CourseChapter): string {
  return /^\d\d/.test(name) ? `${name.slice(0, 2)} ${title}` : title;
}

function safeJson(value: unknown): string {
  return JSON.stringify(value).replaceAll("<", "\\u003c");
}
