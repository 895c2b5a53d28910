/* Marks up the lessons of a rendered chapter. client/steps.ts makes the ticks and the buttons work. */

import type { MarkdownIt } from "markdown-it";
import { renderToString } from "preact-render-to-string";
import { explanationTags, explanationTitle } from "#engine/course/lessons.ts";
import { getStepNumber } from "#engine/course/rubric.ts";
import { RawHtml } from "./html.ts";
import { readHeading } from "./split-pages.tsx";

/** Adds a markdown-it rule for the tags around a step's folded explanation. Any other HTML in the text is still escaped. */
export function foldExplanations(md: MarkdownIt): void {
  md.core.ruler.push("explanations", (state) => {
    const { tokens } = state;
    for (let i = tokens.length - 2; i > 0; i--) {
      const { type, level, content = "" } = tokens[i] ?? {};
      if (type !== "inline" || level !== 1 || !Object.values(explanationTags).includes(content)) continue;
      const heading = tokens.slice(0, i).findLast((token) => token.type === "heading_open");
      const id = md.utils.escapeHtml(`${heading?.attrGet("id")}-explained`);
      const opening = `<details id="${id}" class="our-answer"><summary>${explanationTitle}</summary>`;
      const block = new state.Token("html_block", "", 0);
      block.content = `${content === explanationTags.open ? opening : content}\n`;
      tokens.splice(i - 1, 3, block);
    }
  });
}

/** Sets the line of facts of each part and reading as a subtitle, and gives each step a tick, an Edit button and a link that grades it. */
export function formatLessons(html: string): string {
  const sections = html.split(/(?=<h2 id=")/).map((section) => {
    const [part] = /^\d\d\.\d+(?= )/.exec(readHeading(section).text) ?? [];
    const subtitled = section.replace(
      /^(<h2 .*\n)<p><em>([^<]*\d points\b[^<]*|(?:Reading|Experiment) · \d+ minutes)<\/em><\/p>/,
      (_, heading, facts) =>
        heading + renderToString(<p class="part-facts" dangerouslySetInnerHTML={{ __html: facts }} />),
    );
    if (!part) return subtitled;
    return subtitled
      .split(/(?=<h3 id=")/)
      .map((passage) => formatStep(passage, part))
      .join("");
  });
  return sections.join("");
}

function formatStep(html: string, part: string): string {
  const number = getStepNumber(readHeading(html).text);
  if (number === undefined) return html;
  const renderHeading = (heading: string) =>
    renderToString(
      <div class="lesson-step" data-step-of={part} id={`${part}-step-${number}`}>
        <span class="step-tick" role="img" aria-label="Not reached" />
        <RawHtml html={heading} />
        <button type="button" class="edit-step" aria-label={`Edit the code of step ${number}`}>
          Edit
        </button>
      </div>,
    );
  // The link is what book-wording.ts makes of "run `npm run grade 05.2`".
  const link = `<a [^>]*data-editor="${part}">([Gg]rade) [^<]*</a>`;
  const request = new RegExp(`(?:${link}|<code>npm run grade ${part}</code>)`, "g");
  // A request in the first step is often about all of them, as in "after each step".
  const subject = number === 1 ? "your code" : `step ${number}`;
  const renderLink = (_: string, verb = "Grade") =>
    renderToString(
      <a href="#workspace" data-editor={part} class="grade-step">
        {verb} {subject}
      </a>,
    );
  // Most lessons say only once how to run the grader, but the book offers the link at every step.
  const asksToGrade = html.match(request) || html.includes("<em>Grade</em>");
  const linked = asksToGrade
    ? html.replace(request, renderLink)
    : html.replace(
        /<p><strong>Your turn\.<\/strong>.*?(?:(?<!:)(?=<\/p>)|<\/(?:ol|ul|figure)>)/s,
        (task) =>
          task + (/<\/(ol|ul|figure)>$/.test(task) ? `<p>${renderLink("")}.</p>` : ` ${renderLink("")}.`),
      );
  return linked.replace(/^<h3 .*?<\/h3>/s, renderHeading);
}
