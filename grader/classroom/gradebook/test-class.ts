/* A small class for the gradebook's tests. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { projectRoot } from "#engine/course/paths.ts";
import { writeFiles } from "#support/test-folder.ts";
import { sampleInputs, samplePart, sampleSecret } from "../reports/sample-gradebook.ts";
import { getChapterSlug } from "../settings/columns.ts";
import {
  type DownloadContents,
  emptyTable,
  type StoredUpload,
  type SubmittedFiles,
} from "../store/download.ts";
import { addDownload } from "../store/download-log.ts";
import { hashJson, identifyFiles, mapFiles } from "../store/hash.ts";
import type { StoredResult } from "../store/results.ts";
import { GradebookStore } from "../store/store.ts";
import { readClassFolder } from "../work/class-folder.ts";
import { updateGradebook } from "./build-gradebook.ts";
import { describeHolds } from "./format-holds.ts";
import type { Gradebook } from "./gradebook.ts";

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

/** What someone hands in on the tests' platform. */
export interface TestSubmission {
  readonly owner: string;
  /** The name of its entry in a download, which is the owner's by default. */
  readonly entry?: string | undefined;
  readonly time?: Date | undefined;
  /** Its work on the chapter of each column, and the parts of that work's result. */
  readonly files?: SubmittedFiles | ((chapter: string) => SubmittedFiles);
  readonly parts?: StoredResult["parts"];
  /** The reason why it can't be read. */
  readonly failure?: string;
  /** Whether it is a commit in a checkout. */
  readonly isCommit?: boolean;
}

/** Stores an upload's files and results, and returns its record. */
function storeUpload(
  store: GradebookStore,
  columns: readonly string[],
  upload: TestSubmission,
): StoredUpload {
  const { owner, entry = owner, time, files, parts, failure, isCommit } = upload;
  const timeMs = time?.getTime() ?? 0;
  const blobs: string[] = [];
  const versions: { [folder: string]: SubmittedFiles<number> } = {};
  const works = (files ? columns : []).map(getChapterSlug).map((chapter) => {
    const texts = typeof files === "function" ? files(chapter) : (files ?? {});
    const identity = identifyFiles(mapFiles(texts, (text) => Buffer.from(text)));
    versions[identity.folder] = mapFiles(
      texts,
      (text) => blobs.push(Buffer.from(text).toString("latin1")) - 1,
    );
    return { ...identity, chapter, entries: [0], ...(isCommit && { commit: identity.code, timeMs }) };
  });
  store.writePack({ blobs, versions });
  const sources = hashJson({ blobs, versions });
  if (parts) for (const work of works) store.writeResult({ ...work, sources }, { filesHash: "", parts });
  return {
    entries: [entry],
    kind: isCommit ? "checkout" : entry.endsWith(".zip") ? "file" : "folder",
    hash: hashJson([blobs, failure]),
    textHash: sources,
    sources,
    works,
    notes: failure ? [{ entry: 0, text: failure, isFailure: true }] : [],
    ...(isCommit && { checkout: { newestMs: timeMs, hasPushes: false } }),
  };
}

/**
 * Stores a download of an assignment in a class's folder, which needn't have its settings yet. Like a platform's, it has the new upload,
 * and everyone else's latest. It was taken and graded at `time`, with `--on-time` and a file of times.
 */
export function addTestDownload(
  path: string,
  columns: readonly string[],
  time: Date,
  upload?: TestSubmission,
  fields: Partial<DownloadContents> = {},
): void {
  const store = new GradebookStore(path);
  const log = store.readLog();
  const last = log.downloads.findLast(({ assignments }) => String(assignments) === String(columns));
  const { owner = "", entry = owner, isCommit } = upload ?? {};
  const isReplaced = (name = "") => name.split("_")[0] === entry.split("_")[0];
  const record = upload?.time && !isCommit ? [{ login: owner, timeMs: upload.time.getTime() }] : [];
  const records = [...(last?.table.records.filter(({ login }) => login !== owner) ?? []), ...record];
  const contents = {
    assignments: [columns],
    columnCount: columns.length,
    uploads: [
      ...(last?.uploads.filter(({ entries }) => !isReplaced(entries[0])) ?? []),
      ...(upload ? [storeUpload(store, columns, upload)] : []),
    ],
    skipped: [],
    table: { ...emptyTable, ...last?.table, records },
    takenMs: time.getTime(),
    isOnTime: true,
    form: "folder" as const,
    ...fields,
  };
  store.writeLog(addDownload(log, contents, "download", time));
}

/** Downloads every assignment again that has been downloaded before, which shows who has handed in nothing. */
export function repeatTestDownloads(path: string, time: Date): void {
  const { downloads } = new GradebookStore(path).readLog();
  for (const { assignments, columnCount } of new Map(
    downloads.map((one) => [String(one.assignments), one]),
  ).values())
    addTestDownload(path, assignments.flat(), time, undefined, { assignments, columnCount });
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
    entry = submitter,
  ): void {
    const report = { ...samplePart("01.1", [""]), points };
    addTestDownload(path, [chapter], afterDue(collectedDays), {
      owner: submitter,
      entry,
      time: afterDue(days),
      files: { "a.ts": `${points}` },
      parts: [{ report, inputs: sampleInputs, usedExports: [], codeHash: "" }],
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
    repeatTestDownloads(path, afterDue(30));
    return await updateGradebook(readClassFolder(path, projectRoot), afterDue(30));
  }

  const readReport = (file: string) => readFileSync(join(path, "reports", file), "utf8");
  const readColumn = (file: string, index: number) => parse(readReport(file)).map((row) => row.at(index));
  return { submit, update, readReport, readColumn };
}
