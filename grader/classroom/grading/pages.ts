import { escapeHtml } from "../../course/escape-html.ts";
import type { PartReport } from "../../report/json.ts";
import { formatCap } from "../../runner/score.ts";
import { describeLatePenalties } from "./export-formats.ts";
import type { AdjustedRecord } from "./policy.ts";

/** The source text of the reference solutions that learners may see, by chapter slug and file name. */
export interface ReleasedSolutions {
  readonly [chapter: string]: { readonly [file: string]: string };
}

const style = `<style>
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
body { max-width: 60rem; margin: 2rem auto; padding: 0 1rem }
table { border-collapse: collapse; width: 100% } th, td { text-align: left; padding: .3rem .6rem; border-bottom: 1px solid #8884 }
td.number, th.number { text-align: right; font-variant-numeric: tabular-nums }
.bar { display: flex; height: 1.1rem; min-width: 14rem } .bar i { border-right: 1px solid Canvas; font: .8rem/1.1rem system-ui; text-align: center }
.full { background: #2a7f62; color: #fff } .some { background: #d9a441; color: #000 }
.none { background: #b5483a; color: #fff } .blank { background: #8886 }
pre { white-space: pre-wrap; overflow-wrap: anywhere } summary { cursor: pointer }
</style>`;

/** Wraps lines of HTML in a self-contained document. The caller must escape `title` and `body`. */
export function renderPage(title: string, body: readonly string[]): string {
  // Messages contain text from submissions, so forbid scripts and network requests as a second line of defense.
  const csp = `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`;
  const head = `<meta charset="utf-8">${csp}<meta name="viewport" content="width=device-width"><title>${title}</title>`;
  return `<!doctype html>\n<html lang="en"><head>${head}${style}</head><body>\n${body.join("\n")}\n</body></html>\n`;
}

/**
 * Renders the feedback page for one learner, including the reference solution of any chapter that has been released.
 */
export function renderLearnerPage(record: AdjustedRecord, solutions: ReleasedSolutions = {}): string {
  const { name, report, ungradedReason } = record;
  const title = escapeHtml(name);
  if (!report)
    return renderPage(title, [
      `<h1>${title}</h1>`,
      "<p>Not graded yet.</p>",
      `<p>${escapeHtml(ungradedReason ?? "")}</p>`,
    ]);
  const chapters = report.chapters.flatMap(({ chapter, points, maxPoints, parts }) => [
    `<h2>${escapeHtml(chapter)}: ${points} of ${maxPoints} points</h2>`,
    ...parts.map(renderPart),
    ...Object.entries(solutions[chapter] ?? {}).map(
      ([file, text]) =>
        `<details><summary>Reference solution: ${escapeHtml(file)}</summary><pre>${escapeHtml(text)}</pre></details>`,
    ),
  ]);
  return renderPage(title, [
    `<h1>${title}</h1>`,
    `<p>${report.points} of ${report.maxPoints} points</p>`,
    ...describeLatePenalties(record).map((message) => `<p>${escapeHtml(message)}</p>`),
    ...chapters,
  ]);
}

function renderPart({ part, title, points, maxPoints, stretch, status, tests, ...rest }: PartReport): string {
  const failed = tests.filter((test) => test.status !== "passed");
  const head = `${part} ${escapeHtml(title)}: ${points} of ${maxPoints}${stretch ? " (stretch)" : ""}`;
  if (failed.length === 0) return `<p>✓ ${head}</p>`;
  if (status === "not-started") return `<p>○ ${head}, not started</p>`;
  const items = failed.map(({ name, message, trace = [] }) => {
    const traceHtml = trace.length === 0 ? "" : `<pre>${escapeHtml(trace.join("\n"))}</pre>`;
    return `<li><strong>${escapeHtml(name)}</strong><br>${escapeHtml(message).replaceAll("\n", "<br>")}${traceHtml}</li>`;
  });
  const cap = formatCap(rest);
  return `<details open><summary>✗ ${head}</summary>${cap ? `<p>${cap}</p>` : ""}<ul>${items.join("")}</ul></details>`;
}
