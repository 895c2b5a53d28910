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

/** Writes the summary page, the learners' pages and all export files to `out`, replacing earlier versions. */
export function publishResults(
  root: string,
  out: string,
  records: readonly SubmissionRecord[],
  policy?: ClassPolicy,
): void {
  const adjusted = records.map((record) => applyPolicy(record, policy));
  const chapters = [
    ...new Set(records.flatMap(({ report }) => report?.chapters.map(({ chapter }) => chapter) ?? [])),
  ];
  const released = chapters.filter((chapter) => isSolutionReleased(chapter, policy, new Date()));
  const solutions = Object.fromEntries(released.map((chapter) => [chapter, readSolution(root, chapter)]));
  for (const record of adjusted) {
    const folder = join(out, "learners", record.id);
    writeFile(join(folder, "index.html"), renderLearnerPage(record, solutions));
    writeFile(join(folder, "gradescope.json"), formatJson(toGradescopeResult(record)));
    writeFile(join(folder, "prairielearn.json"), formatJson(toPrairieLearnResult(record)));
  }
  const wrong = chapters
    .flatMap((chapter) => listVariants(root, chapter))
    .filter(({ kind }) => kind === "wrong");
  writeFileAtomic(join(out, "index.html"), renderSummaryPage(adjusted, wrong));
  writeFileAtomic(join(out, "gradebook.csv"), toGradebookCsv(adjusted));
  writeFileAtomic(join(out, "canvas.csv"), toCanvasCsv(adjusted));
  writeFileAtomic(join(out, "moodle.csv"), toMoodleCsv(adjusted));
  writeFileAtomic(join(out, "junit.xml"), toJUnitXml(adjusted));
}

function readSolution(root: string, chapter: string): ReleasedSolutions[string] {
  const folder = solutionPath(root, chapter);
  const files = existsSync(folder) ? readdirSync(folder).filter((file) => file !== "index.ts") : [];
  return Object.fromEntries(files.map((file) => [file, readFileSync(join(folder, file), "utf8")]));
}

const formatJson = (value: object) => `${JSON.stringify(value, null, 2)}\n`;

function writeFile(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
