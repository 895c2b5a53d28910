import { pluralize } from "#lib/trace";
import { escapeHtml } from "../../course/escape-html.ts";
import type { PartReport } from "../../report/json.ts";
import type { Variant } from "../../variants/variants.ts";
import { findClosestWrongAnswer } from "./match-known-mistake.ts";
import { renderPage } from "./pages.ts";
import type { AdjustedRecord } from "./policy.ts";

/** The class at a glance: who has what, how each part went, where most are stuck, and which known mistakes that looks like. */
export function renderSummaryPage(records: readonly AdjustedRecord[], wrong: readonly Variant[]): string {
  const graded = records.filter(({ report }) => report);
  const parts = byPart(graded);
  const rows = records.map(({ name, id, report, ungradedReason: why }) => {
    const marks = report ? `${report.points} of ${report.maxPoints}` : `ungraded: ${escapeHtml(why ?? "")}`;
    return `<tr><td><a href="learners/${id}/index.html">${escapeHtml(name)}</a></td><td class="number">${marks}</td></tr>`;
  });
  return renderPage("The class", [
    "<h1>The class</h1>",
    `<p>${graded.length} of ${pluralize(records.length, "submission")} are graded.</p>`,
    "<h2>Points by part</h2>",
    `<p>Each bar is the whole class: ${kinds.map(({ kind, says }) => `<i class="${kind}">&emsp;</i> ${says}`).join(", ")}.</p>`,
    '<table><tr><th>Part</th><th>Submissions</th><th class="number">Points</th></tr>',
    ...parts.map(partRow),
    "</table>",
    "<h2>Where the class is stuck</h2>",
    '<table><tr><th>Test</th><th class="number">Submissions that lose it</th></tr>',
    ...topRows(parts.flatMap((part) => part.flatMap(lostTests))),
    "</table>",
    "<h2>What the mistakes look like</h2>",
    "<p>Each failing part, beside the wrong answer in <code>grader/suites/NN-slug/wrong/</code> that gets the most similar message.</p>",
    '<table><tr><th>Wrong answer</th><th class="number">Submissions like it</th></tr>',
    ...topRows(parts.flatMap((part) => part.flatMap((one) => likeliest(one, wrong)))),
    "</table>",
    "<h2>Submissions</h2>",
    '<table><tr><th>Submission</th><th class="number">Points</th></tr>',
    ...rows,
    "</table>",
  ]);
}

/** What the class has of each part, in the order of the parts. */
function byPart(records: readonly AdjustedRecord[]): PartReport[][] {
  const all = records.flatMap(({ report }) => report?.chapters.flatMap(({ parts }) => parts) ?? []);
  const names = [...new Set(all.map(({ part }) => part))].sort();
  return names.map((name) => all.filter(({ part }) => part === name));
}

interface Kind {
  readonly kind: string;
  readonly says: string;
  has(part: PartReport): boolean;
}

const kinds: readonly Kind[] = [
  { kind: "full", says: "full marks", has: ({ status }) => status === "passed" },
  { kind: "some", says: "some points", has: ({ status, points }) => status === "failed" && points > 0 },
  { kind: "none", says: "no points", has: ({ status, points }) => status === "failed" && points === 0 },
  { kind: "blank", says: "not started", has: ({ status }) => status === "not-started" },
];

function partRow(part: readonly PartReport[]): string {
  const [{ part: name, title }] = part as readonly [PartReport];
  const bars = kinds.map((kind) => {
    const count = part.filter(kind.has).length;
    return count === 0
      ? ""
      : `<i class="${kind.kind}" style="flex: ${count}" title="${kind.says}">${count}</i>`;
  });
  const [points, most] = [({ points }: PartReport) => points, ({ maxPoints }: PartReport) => maxPoints].map(
    (of) => part.reduce((sum, one) => sum + of(one), 0),
  ) as [number, number];
  const percent = Math.floor((100 * points) / most);
  return `<tr><td>${name} ${escapeHtml(title)}</td><td><div class="bar">${bars.join("")}</div></td><td class="number">${percent} %</td></tr>`;
}

/** Only of parts that were begun: what is not started says nothing about what is hard. */
function lostTests({ part, status, tests }: PartReport): string[] {
  if (status === "not-started") return [];
  return tests.filter((test) => test.status !== "passed").map(({ name }) => `${part}: ${name}`);
}

function likeliest({ part, tests }: PartReport, wrong: readonly Variant[]): string[] {
  const own = wrong.filter(({ expect }) => expect?.part === part);
  const name = findClosestWrongAnswer(tests, own);
  return name === undefined ? [] : [`${part}: ${name}`];
}

/** The names that come most often, and how often. */
function topRows(names: readonly string[]): string[] {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts]
    .sort(([, a], [, b]) => b - a)
    .slice(0, 15)
    .map(([name, count]) => `<tr><td>${escapeHtml(name)}</td><td class="number">${count}</td></tr>`);
}
