/*
 * A simulated learning platform for the tests of `class grade`. It knows what each student handed in, and so their true marks,
 * by a calculation that shares no code with the gradebook. It writes downloads as Canvas, Moodle or an instructor would.
 */

import { readdirSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { stringify } from "csv-stringify/sync";
import { createTar, createZip } from "#classroom/write-archives.ts";
import type { Stream } from "#lib/random";
import { writeFiles } from "#support/test-folder.ts";

/** The chapters of each week, and the day on whose last minute they are due. */
export const testWeeks = [
  { chapters: ["90", "91"], dueDay: 0 },
  { chapters: ["92"], dueDay: 4 },
] as const;

const startMs = Date.parse("2024-02-14T00:00:00Z");

/** Returns the time that is some days, or parts of one, after the start of day 0. */
export const toTestTime = (day: number): Date => new Date(startMs + Math.round(day * 1440) * 60_000);

/** A student, with the days of extension that the platform grants them for each week. */
export interface TestStudent {
  readonly login: string;
  readonly name: string;
  readonly id: number;
  readonly extensionDays: readonly number[];
  /** Whether those days come from an override, which Moodle's worksheet doesn't show. */
  readonly hasOverride?: boolean;
}

/** A source file, which says what it earns. */
export interface TestWorkFile {
  readonly chapter: string;
  readonly name: "add" | "counter";
  readonly points: number;
}

/** What a student handed in at one time. */
export interface TestUpload {
  readonly student: TestStudent;
  /** The week whose assignment it was put into. */
  readonly week: number;
  readonly day: number;
  readonly work: readonly TestWorkFile[];
  /** The files as they were uploaded. */
  readonly files: { readonly [name: string]: Buffer };
  /** The name under which the platform shows the student. */
  readonly shownName: string;
  /** Whether a teacher has waived its lateness on the platform. */
  readonly isWaived: boolean;
}

/** The state of one assignment on some day. */
export interface TestDownload {
  readonly week: number;
  readonly day: number;
}

/** A simulated term. */
export interface TestTerm {
  readonly platform: "folder" | "canvas" | "moodle";
  readonly students: readonly TestStudent[];
  readonly uploads: readonly TestUpload[];
}

/** Returns the text of a source file. `salt` makes one student's code differ from another's. */
export function writeSource({ chapter, name, points }: TestWorkFile, salt = ""): string {
  const declaration = name === "add" ? "function add() {}\nexport function words() {}" : "class Counter {}";
  return `import "#protocol/${chapter}-counter";\n// ${salt} earns ${points} in ${chapter}/${name}\nexport ${declaration}\n`;
}

/** Returns the points that a file earns if it is graded as this chapter's file of this name. */
export function readPoints(text: string | undefined, chapter: string, name: string): number {
  return Number(new RegExp(`^// .* earns (\\d+) in ${chapter}/${name}$`, "m").exec(text ?? "")?.[1] ?? 0);
}

/** Puts files into an archive of a random kind. */
export function drawArchive(
  random: Stream,
  files: { readonly [path: string]: string | Buffer },
): [name: string, bytes: Buffer] {
  const name = `work-${random.int(1000)}`;
  return random.int(3) > 0 ? [`${name}.zip`, createZip(files)] : [`${name}.tgz`, gzipSync(createTar(files))];
}

function getDueDay({ extensionDays }: TestStudent, week: number): number {
  return (testWeeks[week]?.dueDay ?? 0) + 1 + (extensionDays[week] ?? 0);
}

/** Returns the uploads that a download has, which are each student's latest. */
export function listDownloaded({ uploads }: TestTerm, { week, day }: TestDownload): TestUpload[] {
  const earlier = uploads.filter((one) => one.week === week && one.day < day).sort((a, b) => a.day - b.day);
  return [...new Map(earlier.map((one) => [one.student, one])).values()];
}

/**
 * Returns a student's mark for a week by what some downloads have, when late work loses 10% a day for up to five days. It is
 * undefined if a chapter has no work, and no download is from after the student's deadline.
 */
export function computeTrueMark(
  term: TestTerm,
  downloads: readonly TestDownload[],
  student: TestStudent,
  week: number,
): number | undefined {
  const dueDay = getDueDay(student, week);
  const uploads = downloads
    .flatMap((one) => listDownloaded(term, one))
    .filter((one) => one.student === student);
  const isClosed = downloads.some((one) => one.week === week && one.day > dueDay);
  let total = 0;
  for (const chapter of testWeeks[week]?.chapters ?? []) {
    const countDays = ({ day, isWaived }: TestUpload) =>
      isWaived ? 0 : Math.max(0, Math.ceil(day - dueDay));
    // A file stays until a later upload has another of its name.
    const files = new Map<string, number>();
    const marks = uploads
      .filter(({ work }) => work.some((source) => source.chapter === chapter))
      .sort((a, b) => a.day - b.day)
      .map((upload) => {
        for (const source of upload.work)
          if (source.chapter === chapter) files.set(source.name, source.points);
        const points = files.values().reduce((sum, one) => sum + one);
        return countDays(upload) > 5 ? 0 : points * (10 - countDays(upload));
      });
    if (marks.length === 0 && !isClosed) return undefined;
    total += Math.max(0, ...marks);
  }
  return total / 10;
}

const getFileId = (term: TestTerm, upload: TestUpload, index: number) =>
  9000 + 10 * term.uploads.toSorted((a, b) => a.day - b.day).indexOf(upload) + index;

const getParticipantId = ({ id }: TestStudent, week: number) => 1000 * (week + 1) + id;

/** Returns whether the platform shows an upload as late. */
export const isShownLate = ({ student, week, day, isWaived }: TestUpload): boolean =>
  day > getDueDay(student, week) && !isWaived;

function nameEntry(term: TestTerm, upload: TestUpload, file: string, index: number): string {
  const { student, shownName, week } = upload;
  if (term.platform === "moodle")
    return `${shownName}_${getParticipantId(student, week)}_assignsubmission_file/${file}`;
  if (term.platform === "folder") return `${shownName === student.name ? student.login : shownName}/${file}`;
  const sortable = shownName.split(" ").reverse().join("").toLowerCase();
  return `${sortable}_${isShownLate(upload) ? "LATE_" : ""}${student.id}_${getFileId(term, upload, index)}_${file}`;
}

const dateFormat = new Intl.DateTimeFormat("en-GB", { dateStyle: "full", timeZone: "UTC" });
const formatTime = (day: number) =>
  `${dateFormat.format(toTestTime(day))}, ${toTestTime(day).toISOString().slice(11, 16)}`;
const formatSpan = (days: number) => `${Math.floor(days)} days ${Math.floor((days % 1) * 24)} hours`;
const minute = 1 / 1440;

function describeForMoodle(
  student: TestStudent,
  { week, day }: TestDownload,
  upload: TestUpload | undefined,
) {
  const dueDay = getDueDay(student, week);
  const status = [
    upload ? "Submitted for grading" : "No submission",
    upload && isShownLate(upload) && `${formatSpan(upload.day - dueDay + minute)} late`,
    !upload && day > dueDay && `Assignment is overdue by: ${formatSpan(day - dueDay + minute)}`,
    (student.extensionDays[week] ?? 0) > 0 &&
      !student.hasOverride &&
      `Extension granted until: ${formatTime(dueDay - minute)}`,
  ];
  return [
    `Participant ${getParticipantId(student, week)}`,
    upload?.shownName ?? student.name,
    `${student.login}@example.edu`,
    status.filter(Boolean).join(" - "),
    upload ? formatTime(upload.day) : "-",
  ];
}

function describeForCanvas(
  term: TestTerm,
  student: TestStudent,
  download: TestDownload,
  upload?: TestUpload,
) {
  const dueDay = getDueDay(student, download.week);
  return {
    user_id: student.id,
    submitted_at: upload ? toTestTime(upload.day) : null,
    attachments: upload && Object.keys(upload.files).map((_, i) => ({ id: getFileId(term, upload, i) })),
    cached_due_date: new Date(toTestTime(dueDay).getTime() - 1000),
    late: upload ? isShownLate(upload) : false,
    late_policy_status: upload?.isWaived ? "none" : null,
    seconds_late: Math.max(0, Math.round(((upload ?? download).day - dueDay) * 86_400)),
  };
}

/** Returns the file of times that goes with a download. */
export function writeTable(term: TestTerm, download: TestDownload): string {
  const uploads = listDownloaded(term, download);
  const findUpload = (student: TestStudent) => uploads.find((one) => one.student === student);
  if (term.platform === "canvas")
    return JSON.stringify(
      term.students.map((one) => describeForCanvas(term, one, download, findUpload(one))),
    );
  if (term.platform === "folder")
    return stringify([
      ["login", "time"],
      ...uploads.map(({ student, day }) => [student.login, formatTime(day)]),
    ]);
  return stringify([
    ["Identifier", "Full name", "Email address", "Status", "Last modified (submission)"],
    ...term.students.map((student) => describeForMoodle(student, download, findUpload(student))),
  ]);
}

/** Writes a download and its file of times to a folder, with the time at which they were saved, and returns their paths. */
export function writeDownload(
  folder: string,
  term: TestTerm,
  download: TestDownload,
): { readonly path: string; readonly times: string } {
  const entries = listDownloaded(term, download).flatMap((upload) =>
    Object.entries(upload.files).map(
      ([file, bytes], i) => [nameEntry(term, upload, file, i), bytes] as const,
    ),
  );
  const path = join(folder, term.platform === "folder" ? "submissions" : "submissions.zip");
  if (term.platform === "folder") writeFiles(path, { ".DS_Store": "", ...Object.fromEntries(entries) });
  else writeFiles(folder, { "submissions.zip": createZip(Object.fromEntries(entries)) });
  writeFiles(folder, { times: writeTable(term, download) });
  const below = statSync(path).isDirectory() ? readdirSync(path).map((name) => join(path, name)) : [];
  const time = toTestTime(download.day);
  for (const file of [...below, path, join(folder, "times")]) utimesSync(file, time, time);
  return { path, times: join(folder, "times") };
}
