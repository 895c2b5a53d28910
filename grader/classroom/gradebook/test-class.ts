/* A small class for the gradebook's tests. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { projectRoot } from "#engine/course/paths.ts";
import { writeFiles } from "#support/test-folder.ts";
import type { Candidate } from "../intake/types.ts";
import { sampleInputs, samplePart, sampleSecret } from "../reports/sample-gradebook.ts";
import { updateGradebook } from "./build-gradebook.ts";
import { readClassFolder } from "./class-folder.ts";
import { describeHolds } from "./evidence/format-holds.ts";
import type { Gradebook } from "./gradebook.ts";
import type { NewIntake } from "./intake-record.ts";
import { GradebookStore } from "./store.ts";

/** The deadline of both chapters. */
export const due = "2027-02-01T23:59:00Z";
/** Returns the time that is some days after the deadline. */
export const afterDue = (days: number) => new Date(Date.parse(due) + days * 86_400_000);
/** The chapter that is worth 20 points. */
export const first = "01-first-node";
/** The chapter that is worth 60 points. */
export const second = "05-partitioning";
/** The contents of the class's class.json. */
export const policy = {
  partNumbering: 2,
  chapters: { "01": { due, points: 20 }, "05": { due, points: 60 } },
  late: { percentPerDay: 10, maxPercent: 30, maxDays: 7 },
  components: {
    programming: { weight: 40 },
    written: { weight: 20, points: 10, count: 3, dropLowest: 1 },
    exam: { weight: 40, points: 50, supervised: true },
  },
};

/** Records an intake in a class's folder, which needn't have its settings yet. By default, it found nothing. */
export function addTestIntake(
  path: string,
  columns: readonly string[],
  fields: Partial<NewIntake> = {},
): void {
  const empty = { time: afterDue(-30).toISOString(), source: "", uploads: [], rows: [], platformFacts: {} };
  new GradebookStore(path).addIntake({ ...empty, columns, ...fields });
}

/** Returns a line for each cause of held marks, such as "Assignment 01: ada: A submission is waiting to be graded." */
export function listHolds(gradebook: Gradebook): string[] {
  return describeHolds(gradebook).map(({ marks, cause }) => `${marks.join(", ")}: ${cause}`);
}

/** Returns the functions that fill a class's folder and read its reports. */
export function openTestClass(path: string) {
  /** Stores work that earns `points` out of 10, and that was submitted and collected some days after the deadline. */
  function submit(
    submitter: string,
    chapter: string,
    points: number,
    days: number,
    collectedDays = days,
    origin: Candidate["origin"] = { platform: "folder", entries: [submitter] },
  ): void {
    const submittedAt = afterDue(days).toISOString();
    const candidate = { submitter, chapter, origin, submittedAt, files: { "a.ts": `${points}` } };
    const store = new GradebookStore(path);
    const stored = store.addSubmission(candidate);
    const report = { ...samplePart("01.1", [""]), points };
    store.writeResult(stored, {
      filesHash: "",
      parts: [{ report, inputs: sampleInputs, usedExports: [], codeHash: "" }],
    });
    const receipts = { [chapter]: { due, submissionIds: [stored.id], rejections: [] } };
    addTestIntake(path, [chapter], {
      time: afterDue(collectedDays).toISOString(),
      uploads: [{ submitter, receipts }],
    });
  }

  async function update(
    changes: object = {},
    scores = "login",
    roster = "login,name\nada,Ada\nbob,Bob\ncy,Cy",
  ) {
    const settings = JSON.stringify({ ...policy, ...changes });
    writeFiles(path, {
      "class.json": settings,
      "roster.csv": roster,
      "scores.csv": scores,
      "secret.txt": sampleSecret,
    });
    return await updateGradebook(readClassFolder(path, projectRoot), afterDue(30));
  }

  const readReport = (file: string) => readFileSync(join(path, "reports", file), "utf8");
  const readColumn = (file: string, index: number) => parse(readReport(file)).map((row) => row.at(index));
  return { submit, update, readReport, readColumn };
}
