/*
 * An exam's files, in exams/NAME/ of the class folder: a paper for each version, any answer sheet, the key, and
 * exam.json, which records the questions' fingerprints and templates for later exams.
 */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { partNumbering } from "#engine/course/releases/part-numbering.ts";
import { displayPath, writeFileAtomic } from "#support/files.ts";
import { removePath } from "#support/move-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { type Exam, toLetter } from "./build-exam.ts";
import { getExamCode, hasAnswerSheet, renderAnswerSheet, renderKey, renderPaper } from "./pages.tsx";
import type { ExamHistory } from "./plan-exam.ts";

interface ExamRecord {
  readonly partNumbering?: number;
  readonly drawVersion?: number;
  readonly code: string;
  readonly fingerprints: readonly string[];
  readonly templates: readonly string[];
}

const recordFile = "exam.json";

/** Raise this in a release that draws other questions from the same secret. The records of release 2.0 have none. */
const drawVersion = 4;

/**
 * Returns what some exams that were written to `examsFolder` earlier have asked.
 *
 * @throws UsageError if one is missing, or if its record is too old to say.
 */
export function readExamHistory(examsFolder: string, names: readonly string[]): ExamHistory {
  const records = names.map((name) => {
    const record = readRecord(join(examsFolder, name));
    if (record?.partNumbering === partNumbering) return record;
    if (record)
      throw new UsageError(
        `The exam "${name}" has the part numbers of release 1.3 or earlier, ` +
          "so remove it from --avoid and compare the papers yourself.",
      );
    throw new UsageError(
      `There is no exam "${name}" in ${displayPath(examsFolder)}. If you deleted it, rerun the command that created it, ` +
        "in the release of the course that you used then.",
    );
  });
  return {
    fingerprints: records.flatMap(({ fingerprints }) => fingerprints),
    templates: records.flatMap(({ templates }) => templates),
  };
}

/** Counts the questions that an exam shares with each of the other exams in the folder, leaving out those with none. */
export function countRepeats(examsFolder: string, exam: Exam): Map<string, number> {
  const repeats = new Map<string, number>();
  const own = new Set(exam.versions.flat().map(({ fingerprint }) => fingerprint));
  for (const name of readdirSync(examsFolder).sort()) {
    const used = new Set(name === exam.name ? [] : readRecord(join(examsFolder, name))?.fingerprints);
    const shared = own.intersection(used);
    if (shared.size > 0) repeats.set(name, shared.size);
  }
  return repeats;
}

/**
 * Writes an exam's files, and returns the paths of the pages to print.
 *
 * @throws UsageError if that would overwrite the key of a different exam, unless `mayReplace` is set. An exam from a
 * release that drew differently is kept even then, since this one couldn't write its key again.
 */
export function writeExam(
  examsFolder: string,
  exam: Exam,
  { classTitle, mayReplace }: { readonly classTitle: string; readonly mayReplace: boolean },
): string[] {
  const folder = join(examsFolder, exam.name);
  const code = getExamCode(exam);
  const record = readRecord(folder);
  if (record && record.code !== code && record.drawVersion !== drawVersion)
    throw new UsageError(
      `${displayPath(folder)} has the exam with the code ${record.code}, from another release of the course. ` +
        "This release draws other questions, so it can't rewrite or change that exam, and has left it alone. " +
        "If it has been printed, mark it with the key.html in that folder. " +
        "For a new exam, choose another --name, or move the folder elsewhere.",
    );
  if (record && record.code !== code && !mayReplace)
    throw new UsageError(
      `${displayPath(folder)} has a different exam, because the options or the course have changed since it was written. ` +
        "If it has been printed, you need its key, so choose another --name. Otherwise, add --replace.",
    );
  const pages = new Map(
    exam.versions.map((_, i) => [`version-${toLetter(i)}.html`, renderPaper(exam, i, classTitle)]),
  );
  if (hasAnswerSheet(exam)) pages.set("answer-sheet.html", renderAnswerSheet(exam, classTitle));
  pages.set("key.html", renderKey(exam, classTitle));
  for (const [file, html] of pages) writeFileAtomic(join(folder, file), html);
  for (const file of readdirSync(folder))
    if (/^(version-[A-Z]|answer-sheet)\.html$/.test(file) && !pages.has(file)) removePath(join(folder, file));
  const fingerprints = exam.versions.flat().map(({ fingerprint }) => fingerprint);
  const templates = (exam.versions[0] ?? []).flatMap(({ template }) => template ?? []);
  writeFileAtomic(
    join(folder, recordFile),
    `${JSON.stringify({ partNumbering, drawVersion, code, fingerprints, templates } satisfies ExamRecord)}\n`,
  );
  return [...pages.keys()].map((file) => join(folder, file));
}

function readRecord(folder: string): ExamRecord | undefined {
  const path = join(folder, recordFile);
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : undefined;
}
