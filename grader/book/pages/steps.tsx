/* Marks up the lessons of a rendered chapter. client/steps.ts makes the ticks and the buttons work. */
import { getStepNumber } from "#engine/course/rubric.ts";
import { escapeHtml } from "#support/escape-html.ts";
import { readHeading } from "./split-pages.tsx";

/** Sets each part's line of facts as a subtitle, and gives each of its steps a tick, an Edit button and a Grade button. */
export function formatLessons(html: string): string {
  const sections = html.split(/(?=<h2 id=")/).map((section) => {
    const [part] = /^\d\d\.\d+(?= )/.exec(readHeading(section).text) ?? [];
    if (!part) return section;
    return section
      .replace(/^(<h2 .*\n)<p><em>([^<]* points\b[^<]*)<\/em><\/p>/, '$1<p class="part-facts">$2</p>')
      .split(/(?=<h3 id=")/)
      .map((passage) => formatStep(passage, part))
      .join("");
  });
  return sections.join("");
}

function formatStep(html: string, part: string): string {
  const number = getStepNumber(readHeading(html).text);
  if (number === undefined) return html;
  const tick = '<span class="step-tick" role="img" aria-label="Not reached"></span>';
  const edit = `<button type="button" class="edit-step" aria-label="Edit the code of step ${number}">Edit</button>`;
  // The link is what book-wording.ts makes of "run `npm run grade 05.2`".
  const link = `<a [^>]*data-editor="${part}">([Gg]rade) [^<]*</a>`;
  const request = new RegExp(`(?:${link}|<code>npm run grade ${part}</code>)([.,:;]?)`, "g");
  const renderButton = (_: string, verb = "Grade", punctuation = "") =>
    `<span class="unbroken"><button type="button" class="grade-step">${verb} step ${number}</button>${punctuation}</span>`;
  return html
    .replace(/^<h3 .*?<\/h3>/s, `<div class="lesson-step" data-step-of="${part}">${tick}$&${edit}</div>`)
    .replace(request, renderButton);
}

/** Renders the caption of a block of starter code, given the value of its `starter` attribute. */
export function renderStarterCaption(place: string): string {
  const name = `<code>${escapeHtml(place)}</code>`;
  let instruction = `Replace the <code>todo</code> in ${name} with this`;
  if (place.endsWith(".ts")) instruction = `Add this to ${name}`;
  else if (/^[A-Z]\w*$/.test(place)) instruction = `Add this to the class ${name}`;
  const button = '<button type="button" class="copy-code" aria-live="polite">Copy</button>';
  return `<figcaption class="starter"><span>${instruction}</span>${button}</figcaption>`;
}
