import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { solutionPath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { listVariants } from "../../variants/variants.ts";
import { gradescope, junit, prairielearn } from "./export-formats.ts";
import { canvas, gradebook, moodle } from "./gradebooks.ts";
import { learnersPage, type Solutions } from "./pages.ts";
import { isReleased, mark, type Policy } from "./policy.ts";
import type { SubmissionRecord } from "./result-store.ts";
import { summaryPage } from "./summary.ts";

/** Makes the pages and tables of a class anew from its results. */
export function publish(
  root: string,
  out: string,
  records: readonly SubmissionRecord[],
  policy?: Policy,
): void {
  const marked = records.map((record) => mark(record, policy));
  const chapters = [
    ...new Set(records.flatMap(({ report }) => report?.chapters.map(({ chapter }) => chapter) ?? [])),
  ];
  const released = chapters.filter((chapter) => isReleased(chapter, policy, new Date()));
  const solutions = Object.fromEntries(released.map((chapter) => [chapter, solutionOf(root, chapter)]));
  for (const record of marked) {
    const folder = join(out, "learners", record.id);
    writeFile(join(folder, "index.html"), learnersPage(record, solutions));
    writeFile(join(folder, "gradescope.json"), json(gradescope(record)));
    writeFile(join(folder, "prairielearn.json"), json(prairielearn(record)));
  }
  const wrong = chapters
    .flatMap((chapter) => listVariants(root, chapter))
    .filter(({ kind }) => kind === "wrong");
  writeFileAtomic(join(out, "index.html"), summaryPage(marked, wrong));
  writeFileAtomic(join(out, "gradebook.csv"), gradebook(marked));
  writeFileAtomic(join(out, "canvas.csv"), canvas(marked));
  writeFileAtomic(join(out, "moodle.csv"), moodle(marked));
  writeFileAtomic(join(out, "junit.xml"), junit(marked));
}

function solutionOf(root: string, chapter: string): Solutions[string] {
  const folder = solutionPath(root, chapter);
  const files = existsSync(folder) ? readdirSync(folder).filter((file) => file !== "index.ts") : [];
  return Object.fromEntries(files.map((file) => [file, readFileSync(join(folder, file), "utf8")]));
}

const json = (value: object) => `${JSON.stringify(value, null, 2)}\n`;

function writeFile(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
