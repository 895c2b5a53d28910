import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { solutionPath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { listVariants } from "../../variants/variants.ts";
import { toGradescopeResult, toJUnitXml, toPrairieLearnResult } from "./export-formats.ts";
import { toCanvasCsv, toGradebookCsv, toMoodleCsv } from "./gradebooks.ts";
import { type ReleasedSolutions, renderLearnerPage } from "./pages.ts";
import { applyPolicy, type ClassPolicy, isSolutionReleased } from "./policy.ts";
import type { SubmissionRecord } from "./result-store.ts";
import { renderSummaryPage } from "./summary.ts";

/** Makes the pages and tables of a class anew from its results. */
export function publishResults(
  root: string,
  out: string,
  records: readonly SubmissionRecord[],
  policy?: ClassPolicy,
): void {
  const marked = records.map((record) => applyPolicy(record, policy));
  const chapters = [
    ...new Set(records.flatMap(({ report }) => report?.chapters.map(({ chapter }) => chapter) ?? [])),
  ];
  const released = chapters.filter((chapter) => isSolutionReleased(chapter, policy, new Date()));
  const solutions = Object.fromEntries(released.map((chapter) => [chapter, solutionOf(root, chapter)]));
  for (const record of marked) {
    const folder = join(out, "learners", record.id);
    writeFile(join(folder, "index.html"), renderLearnerPage(record, solutions));
    writeFile(join(folder, "gradescope.json"), json(toGradescopeResult(record)));
    writeFile(join(folder, "prairielearn.json"), json(toPrairieLearnResult(record)));
  }
  const wrong = chapters
    .flatMap((chapter) => listVariants(root, chapter))
    .filter(({ kind }) => kind === "wrong");
  writeFileAtomic(join(out, "index.html"), renderSummaryPage(marked, wrong));
  writeFileAtomic(join(out, "gradebook.csv"), toGradebookCsv(marked));
  writeFileAtomic(join(out, "canvas.csv"), toCanvasCsv(marked));
  writeFileAtomic(join(out, "moodle.csv"), toMoodleCsv(marked));
  writeFileAtomic(join(out, "junit.xml"), toJUnitXml(marked));
}

function solutionOf(root: string, chapter: string): ReleasedSolutions[string] {
  const folder = solutionPath(root, chapter);
  const files = existsSync(folder) ? readdirSync(folder).filter((file) => file !== "index.ts") : [];
  return Object.fromEntries(files.map((file) => [file, readFileSync(join(folder, file), "utf8")]));
}

const json = (value: object) => `${JSON.stringify(value, null, 2)}\n`;

function writeFile(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
