import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "#engine/course/paths.ts";
import { codeQuestionLegend } from "#engine/course/question.ts";
import { pluralize } from "#lib/text";
import { splitQuestionText } from "#quiz/question-recording.ts";
import { escapeHtml } from "#support/escape-html.ts";
import { type Exam, toLetter } from "./build-exam.ts";
import type { ExamQuestion } from "./question-pool.ts";

const gridRows = 34;
/** The number of lines of code that leave room on the page for the choices below them. */
const maxShortListing = 48;
/** The largest exam whose answer grid fits on one page. */
export const examLimits = { questions: 100, versions: 6 } as const;

const studentFields = '<p class="student"><span>Name</span><span>Student ID</span></p>';

const instructions = `<section class="instructions">
<p>Each question has exactly one correct answer. Fill in its circle on the answer sheet. The questions are independent of one
another. Unless a question shows code or says otherwise, nodes follow the chapter's protocol correctly, and there are no other faults.</p>
<p>A trace lists a run's events in order, and may omit routine messages and fields. A crash erases a node's memory and its
unsynced writes.</p>
<dl>
<dt>n1 → n2</dt><dd>A message from n1 reaches n2 at this time. What n2 does to its disk is noted next to it.</dd>
<dt>n1 ⇢ n2</dt><dd>n1 sends a message at this time, but it is lost or still in flight, as the note says.</dd>
<dt>n1's app</dt><dd>The application on n1's machine. Messages between the two are never lost.</dd>
<dt>✗</dt><dd>A fault.</dd>
</dl>
<p><b>Questions with code</b> take longer than the others. ${codeQuestionLegend}</p>
</section>`;

/**
 * Returns a checksum of the papers, which is printed on them and on the key so that the two can be matched. It depends
 * only on what the papers show, so it reveals neither answers nor seeds.
 */
export function getExamCode({ versions }: Exam): string {
  const printed = versions
    .flat()
    .map(({ setting, code, run, question, choices }) => [setting, code, run, question, choices]);
  return createHash("sha256").update(JSON.stringify(printed)).digest("hex").slice(0, 6).toUpperCase();
}

/** Renders the paper that students get for one version. */
export function renderPaper(exam: Exam, version: number, classTitle: string): string {
  const questions = exam.versions[version] ?? [];
  const label = `Version ${toLetter(version)}`;
  const body = `${renderHeader(exam, label, classTitle)}
${studentFields}
${instructions}
${questions.map((question, i) => renderQuestion(question, String(i + 1), false)).join("\n")}
<p class="end">End of the exam</p>`;
  return renderDocument(exam, label, body, `Name: ${"_".repeat(32)}`);
}

/** Renders the page on which students mark their answers. It serves for every version. */
export function renderAnswerSheet(exam: Exam, classTitle: string): string {
  const renderCircles = (items: readonly unknown[]) =>
    `<ol>${items.map((_, i) => `<li><b>${toLetter(i)}</b></li>`).join("")}</ol>`;
  const rows = (exam.versions[0] ?? []).map(
    ({ choices }, i) => `<tr><th>${i + 1}<td>${renderCircles(choices)}`,
  );
  const body = `${renderHeader(exam, "Answer sheet", classTitle)}
${studentFields}
<div class="sheet-version">The version of your paper: ${renderCircles(exam.versions)}</div>
<div class="grid sheet">${renderColumns("", rows, Math.ceil(rows.length / 3))}</div>`;
  return renderDocument(exam, "Answer sheet", body, "");
}

/** Renders the key: a page with the answers to all versions, followed by every question with its explanation. */
export function renderKey(exam: Exam, classTitle: string): string {
  const sections = exam.versions.map((questions, version) => {
    const letter = toLetter(version);
    const items = questions.map((question, i) => renderQuestion(question, `${letter}${i + 1}`, true));
    return `<section class="version"><h2>Version ${letter}</h2>\n${items.join("\n")}</section>`;
  });
  const body = [renderHeader(exam, "Answer key", classTitle), renderGrid(exam), ...sections].join("\n");
  return renderDocument(exam, "Answer key", body, "Not for students");
}

function renderDocument(exam: Exam, label: string, body: string, corner: string): string {
  const read = (path: string) => readFileSync(join(projectRoot, "grader", path), "utf8");
  const title = `${exam.name}: ${label}`;
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(title)}</title>
<style>
${read("drawing/tokens.css")}
${read("classroom/exams/exam.css")}
@page {
  @top-left { content: ${JSON.stringify(`${title} (${getExamCode(exam)})`)}; }
  @top-right { content: ${JSON.stringify(corner)}; }
}
</style>
${body}
</html>
`;
}

function renderHeader(exam: Exam, label: string, classTitle: string): string {
  const details = [
    classTitle,
    pluralize(exam.versions[0]?.length ?? 0, "question"),
    `Code ${getExamCode(exam)}`,
  ];
  return `<header>
<div><h1>${escapeHtml(exam.name)}</h1><p>${escapeHtml(details.join(" · "))}</p></div>
<strong>${label}</strong>
</header>`;
}

function renderGrid({ versions }: Exam): string {
  const head = `<tr><th>No.<th>Part${versions.map((_, i) => `<th>${toLetter(i)}`).join("")}`;
  const rows = (versions[0] ?? []).map(({ part }, i) => {
    const answers = versions.map((questions) => `<td><b>${toLetter(questions[i]?.answer ?? 0)}</b>`);
    return `<tr><th>${i + 1}<td>${part}${answers.join("")}`;
  });
  return `<p>Each lettered column has the answers to one version.</p>\n<div class="grid">${renderColumns(head, rows, gridRows)}</div>`;
}

/** Splits the rows among tables that go side by side. */
function renderColumns(head: string, rows: readonly string[], rowsPerTable: number): string {
  const tables: string[] = [];
  for (let i = 0; i < rows.length; i += rowsPerTable)
    tables.push(`<table>${head}\n${rows.slice(i, i + rowsPerTable).join("\n")}</table>`);
  return tables.join("\n");
}

function renderQuestion(question: ExamQuestion, label: string, isKey: boolean): string {
  const choices = question.choices.map((choice, i) => {
    const marker = isKey && i === question.answer ? ' class="correct"' : "";
    return `<li${marker}><b>${toLetter(i)}</b> <span>${escapeHtml(choice)}</span></li>`;
  });
  const render = question.kind ? renderSteps : renderRun;
  const explanation = `<div class="explanation">
<p><b>Answer ${toLetter(question.answer)}.</b> ${escapeHtml(question.explanation)} See section ${question.part}.</p>
${render(question.next)}</div>`;
  const topic = [`Chapter ${Number(question.part.slice(0, 2))}`, question.kind ?? []].flat().join(" · ");
  return `<article${question.kind ? ` data-kind="${question.kind}"` : ""}>
<h3>${label}</h3>
<div>
<p><span class="chapter">${topic}</span> ${escapeHtml(question.setting)}</p>
${question.code ? renderCode(question.code) : ""}
${render(question.run)}
<p class="question">${escapeHtml(question.question)}</p>
<ol>${choices.join("")}</ol>${isKey ? explanation : ""}
</div>
</article>`;
}

/** Renders a listing. An empty line becomes a small gap without a number, which leaves room for a larger font. */
function renderCode(lines: readonly string[]): string {
  const blocks = lines.join("\n").split(/\n *\d+\n/);
  const size = lines.length > maxShortListing ? "long" : "short";
  return `<div class="code ${size}">${blocks.map((block) => `<pre>${escapeHtml(block)}</pre>`).join("")}</div>`;
}

/** Renders the run of a question with code, in lines that can wrap in the narrow column next to it. */
function renderSteps(text: readonly string[]): string {
  const rows = text.map((line) => {
    const [, number = "", what = ""] = /^ *(?:(\d+) {2})?(.*)/.exec(line) ?? [];
    return `<tr${number ? "" : ' class="effect"'}><td>${number}<td>${escapeHtml(what)}`;
  });
  return rows.length > 0 ? `<table class="steps">${rows.join("\n")}</table>` : "";
}

/** Renders a trace as a table, whose cells can wrap, and any other text as it is laid out for the terminal. */
function renderRun(text: readonly string[]): string {
  const { lines, rest } = splitQuestionText(text);
  const rows = lines.map((line) => {
    if (!line) return '<tr><td colspan="4">…';
    const { number, ms, who, what, note } = line;
    const event = `${escapeHtml(what)} <i>${escapeHtml(note)}</i>`;
    return `<tr><td>${number}<td>${ms} ms<td>${escapeHtml(who)}<td>${event}`;
  });
  const table = rows.length > 0 ? `<table class="trace">${rows.join("\n")}</table>` : "";
  return rest.length > 0 ? `${table}<pre>${escapeHtml(rest.join("\n"))}</pre>` : table;
}
