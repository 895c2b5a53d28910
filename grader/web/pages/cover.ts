import type { CourseChapter } from "./course.ts";
import type { Page } from "./markdown.ts";
import { frameHtml } from "./page.ts";

const before =
  "<p>Play this run. First a client reads <em>new</em>, and after that, another client still reads <em>old</em>. The code has no bug.</p>";
const title = "The Distributed Databases Workbook";

/**
 * The page that the book opens with: what it is, a run to play, and the chapters with what a reader has of each. `run` is that drawing, from
 * a chapter's page.
 */
export function coverHtml(opening: Page, run: string | undefined, course: readonly CourseChapter[]): string {
  const rows = course.map(({ name, title: chapter, builds, parts }) => {
    const [number = ""] = /^\d\d/.exec(name) ?? [];
    const scores =
      parts.length === 0
        ? ""
        : `<span class="score" data-chapter="${name}"></span><span class="scores" data-chapter="${name}"></span><span class="memory"><span class="read" data-chapter="${name}"></span><span class="foreseen" data-chapter="${name}"></span></span>`;
    return `<li><a href="./${name}.html"><span class="number">${number}</span><span class="about"><b>${chapter}</b>${builds}</span>${scores}</a></li>`;
  });
  const [first] = course;
  const [question = "", ...others] = opening.html.split(/(?<=<\/p>)\n/);
  const body = `<main id="text" tabindex="-1" class="cover">
<article><h1>${title}</h1>
${question}
${run ? `${before}\n${run}` : ""}
${others.join("\n")}
<p class="begin"><a id="begin" class="button" href="./${first?.name}.html">Begin with chapter ${first?.name.slice(0, 2)}</a></p>
<h2 id="chapters-here">Chapters</h2>
<ol class="contents">${rows.join("\n")}</ol>
</article>
</main>`;
  return frameHtml({ title, name: "index", course, body, data: { terms: opening.terms } });
}
