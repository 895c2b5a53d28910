/* Reads the file behind `--times`. Neither Canvas's nor Moodle's export of files says when they were submitted. */
import { existsSync } from "node:fs";
import { parse } from "csv-parse/sync";
import { listChapters } from "#engine/course/chapters.ts";
import { readTextFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { getChapterSlug, isInstallment } from "../gradebook/columns.ts";
import { answersTo, isSameName, type Submitter } from "../gradebook/roster.ts";
import type { IntakeOptions, MoodleParticipant } from "./types.ts";

/** A row of our own format. With a commit it records a push, and without a chapter it applies to all of them. */
export interface TimeRecord {
  /** A row names either a submitter, or the folder of a repository. */
  readonly submitter: string | undefined;
  readonly repository: string | undefined;
  readonly chapter: string | undefined;
  readonly commit: string | undefined;
  readonly timeMs: number;
}

/** A submission from Canvas's API: https://canvas.instructure.com/doc/api/submissions.html. */
export interface CanvasSubmission {
  readonly userId: string;
  readonly fileIds: readonly string[] | undefined;
  /** This is undefined if the student hasn't submitted. */
  readonly timeMs: number | undefined;
  /** The student's own due date in ISO 8601, if Canvas has one. */
  readonly due: string | undefined;
  readonly isExcused: boolean;
}

/** The contents of a times file. At most one of the lists isn't empty. */
export interface SubmissionTimes {
  readonly records: readonly TimeRecord[];
  readonly moodle: readonly MoodleParticipant[];
  readonly canvas: readonly CanvasSubmission[];
}

type CsvRow = {
  readonly record: { readonly [column: string]: string | undefined };
  readonly info: { lines: number };
};

/** Reads and validates `timesFile`, if there is one. Throws a `UsageError` for any invalid time or unknown name. */
export function readTimes(
  options: Omit<IntakeOptions, "getDeadline">,
  submitters: readonly Submitter[],
): SubmissionTimes {
  const { timesFile: path, timeZone, exports } = options;
  if (path !== undefined && !existsSync(path)) throw new UsageError(`--times: ${path} doesn't exist.`);
  const none = { records: [], moodle: [], canvas: [] };
  const text = path === undefined ? "" : readTextFile(path);
  const isCanvas = text.trimStart().startsWith("[");
  const isMoodle = /^.*Last modified \(submission\)/.test(text);
  if (timeZone !== undefined && !isMoodle)
    throw new UsageError(
      "--time-zone applies only to Moodle's grading worksheet. Pass that with --times=FILE.",
    );
  if (path === undefined) return none;
  if ((isCanvas || isMoodle) && exports.length > 1)
    throw new UsageError(`${path} describes one assignment, so pass only that assignment's export with it.`);
  if (isCanvas) return { ...none, canvas: parseCanvasSubmissions(text, path) };
  const rows = parseCsv(text, path);
  if (isMoodle) return { ...none, moodle: parseWorksheet(rows, path, timeZone) };
  return { ...none, records: parseRecords(rows, path, submitters, options) };
}

/** Returns the records that apply to an entry. */
export function listTimeRecords(
  { records }: SubmissionTimes,
  entry: { readonly name: string; readonly submitter: Submitter },
): TimeRecord[] {
  return records.filter(
    ({ submitter, repository }) => submitter === entry.submitter.name || repository === entry.name,
  );
}

function parseCsv(text: string, path: string): CsvRow[] {
  const [delimiter = ","] = /[,;\t]/.exec(text) ?? [];
  const columns = (names: string[]) => names.map((name) => name.toLowerCase());
  try {
    return parse(text, {
      columns,
      delimiter,
      trim: true,
      skip_records_with_empty_values: true,
      skip_empty_lines: true,
      info: true,
    }) as never;
  } catch (error) {
    throw new UsageError(`${path} isn't valid CSV: ${(error as Error).message}.`);
  }
}

/** Parses a time in ISO 8601 or in Ruby's YAML format. Returns undefined if it is impossible or has no offset. */
export function parseTime(text: string): number | undefined {
  const pattern = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d)?)(\.\d+)? ?(Z|[+-]\d\d:?\d\d)$/;
  const [, date, clock, fraction = "", offset] = pattern.exec(text) ?? [];
  const timeMs = Date.parse(`${date}T${clock}${fraction}${offset}`);
  // JavaScript turns February 30 into March 2.
  return Number.isNaN(timeMs) || !new Date(`${date}T00:00Z`).toISOString().startsWith(`${date}`)
    ? undefined
    : timeMs;
}

function parseRecords(
  rows: readonly CsvRow[],
  path: string,
  submitters: readonly Submitter[],
  { roster, root }: Pick<IntakeOptions, "roster" | "root">,
): TimeRecord[] {
  const records: TimeRecord[] = [];
  for (const { record, info } of rows) {
    const { login = "", repository, time, chapter, commit, ...others } = record;
    if ("login" in record === "repository" in record || time === undefined || Object.keys(others).length > 0)
      throw new UsageError(
        `${path} must have the columns login and time, ` +
          "and optionally chapter or commit; or else repository, commit and time. " +
          "Moodle's grading worksheet (in English) and JSON from Canvas's Submissions API work too.",
      );
    const invalid = (problem: string) => new UsageError(`${path}:${info.lines} ${problem}.`);
    if (roster.dropped.some((student) => isSameName(student.login, login))) continue;
    const submitter = submitters.find((candidate) => answersTo(candidate, login))?.name;
    if (repository !== undefined && !commit) throw invalid("has a repository, but no commit");
    if (submitter === undefined && repository === undefined)
      throw invalid(`names ${JSON.stringify(login)}, who isn't on the roster`);
    const timeMs = parseTime(time);
    if (timeMs === undefined)
      throw invalid(
        `has the time ${JSON.stringify(time)}. Write a real date with an offset, such as 2027-02-01T23:59:00+01:00`,
      );
    if (commit && !/^[0-9a-f]{7,64}$/.test(commit))
      throw invalid(`has ${JSON.stringify(commit)} instead of a commit ID`);
    if (commit && chapter) throw invalid("has both a commit and a chapter. A push applies to every chapter");
    const slug = listChapters(root).find(
      (slug) => slug === chapter || slug.startsWith(`${chapter?.padStart(2, "0")}-`),
    );
    if (chapter && isInstallment(chapter))
      throw invalid(
        `names the installment ${chapter}. Write ${getChapterSlug(chapter)}, and give each week's export its own file of times`,
      );
    if (chapter && !slug) throw invalid(`has the unknown chapter ${JSON.stringify(chapter)}`);
    const conflicts = (other: TimeRecord) =>
      other.submitter === submitter && other.chapter === slug && !other.commit && other.timeMs !== timeMs;
    if (!commit && records.some(conflicts))
      throw invalid(`has a second time for ${submitter}. Keep only one`);
    records.push({ submitter, repository, chapter: slug, commit: commit || undefined, timeMs });
  }
  return records;
}

function parseCanvasSubmissions(text: string, path: string): CanvasSubmission[] {
  type Fields = {
    user_id: number;
    submitted_at: string | null;
    attachments?: { id: number }[];
    cached_due_date?: string | null;
    excused?: boolean | null;
  };
  try {
    // The API returns one array per page, so the file may hold several in a row.
    const submissions: Fields[] = JSON.parse(
      `[${text.replace(/\]\s*(?=\[\s*(\{\s*"|\]\s*$))/g, "],")}]`,
    ).flat();
    return submissions.map(({ user_id, submitted_at, attachments, cached_due_date, excused }) => {
      const timeMs = parseTime(String(submitted_at));
      if ((timeMs === undefined && submitted_at !== null) || user_id === undefined)
        throw new Error("each needs user_id and submitted_at");
      const fileIds = attachments?.map(({ id }) => String(id));
      return {
        userId: String(user_id),
        fileIds,
        timeMs,
        due: cached_due_date ?? undefined,
        isExcused: excused === true,
      };
    });
  } catch (error) {
    throw new UsageError(
      `${path} isn't a list of submissions from Canvas's API (${(error as Error).message}).`,
    );
  }
}

/** The columns and the date format are those of mod/assign/gradingtable.php, which prints the downloader's local time. */
function parseWorksheet(
  rows: readonly CsvRow[],
  path: string,
  timeZone: string | undefined,
): MoodleParticipant[] {
  let format: Intl.DateTimeFormat;
  try {
    format = new Intl.DateTimeFormat("en-US", { timeZone: timeZone ?? "", timeZoneName: "longOffset" });
  } catch {
    throw new UsageError(
      `${path} has local times. Pass the time zone of the Moodle account that downloaded it, such as --time-zone=Europe/Berlin.`,
    );
  }
  return rows.map(({ record, info }) => {
    const readTime = (text = "") => {
      const time = parseLocalTime(text, format);
      if (time !== undefined || text === "-" || text === "") return time;
      throw new UsageError(
        `${path}:${info.lines} has the time ${JSON.stringify(text)}. ` +
          "Download the worksheet in English, and don't save it from a spreadsheet.",
      );
    };
    const { identifier = "", username: login = "", group = "", status = "" } = record;
    const { "full name": name = "", "email address": email = "" } = record;
    const modified = readTime(record["last modified (submission)"]);
    // The status is a list such as "Submitted for grading - 1 day 6 hours late - Extension granted until: TIME - ".
    const remarks = status.split(/\s-(?=\s|$)/).map((remark) => remark.trim());
    const findRemark = (pattern: RegExp) => remarks.map((remark) => pattern.exec(remark)?.[1]).find(Boolean);
    return {
      id: identifier.replace(/\D/g, ""),
      name,
      email,
      login,
      group,
      timeMs: modified === undefined ? undefined : Date.parse(modified),
      status: statuses.find(([start]) => status.startsWith(start))?.[1],
      extension: readTime(findRemark(/^Extension granted until:?\s*(.+)/)),
      lateness: parseLateness(findRemark(/^(.+) late$/)),
      maxGrade: Number(record["maximum grade"]?.replace(",", ".")) || undefined,
    };
  });
}

const statuses = [
  ["Submitted", "submitted"],
  ["Draft", "draft"],
  ["Reopened", "draft"],
  ["No submission", "none"],
] as const;

const unitSeconds = Object.entries({ year: 31_536_000, day: 86_400, hour: 3600, min: 60, sec: 1 });

/** Moodle's `format_time` prints the largest unit that isn't zero and the one after it, and drops the rest. */
function parseLateness(text: string | undefined): MoodleParticipant["lateness"] {
  if (text === undefined) return undefined;
  const seconds = unitSeconds.map(
    ([unit, size]) => size * Number(new RegExp(`(\\d+) ${unit}`).exec(text)?.[1] ?? 0),
  );
  const [, precision = 1] = unitSeconds[seconds.findIndex(Boolean) + 1] ?? [];
  const minMs = 1000 * seconds.reduce((total, part) => total + part);
  return { text, minMs, maxMs: minMs + 1000 * precision };
}

const months = "January February March April May June July August September October November December".split(
  " ",
);

/** Parses "Monday, 1 February 2027, 11:59 PM", or the same with "February 1, 2027" or a 24-hour clock, into ISO 8601. */
function parseLocalTime(text: string, format: Intl.DateTimeFormat): string | undefined {
  const pattern = /^\w+, (?:(\d+) (\w+)|(\w+) (\d+),) (\d{4}),\s+(\d+):(\d\d)(?:\s([AP])M)?$/i;
  const [, day, month, usMonth, usDay, year, hour, minute, half] = pattern.exec(text) ?? [];
  const hours = half ? (Number(hour) % 12) + (half.toUpperCase() === "P" ? 12 : 0) : hour;
  const pad = (value: unknown) => String(value).padStart(2, "0");
  const local = `${year}-${pad(months.indexOf(month ?? usMonth ?? "") + 1)}-${pad(day ?? usDay)}T${pad(hours)}:${minute}`;
  let time = `${local}:00Z`;
  // The offset depends on the instant, so a second pass corrects a first guess that crossed a change of the clocks.
  for (let pass = 0; pass < 2; pass++) {
    const timeMs = parseTime(time);
    if (timeMs === undefined) return undefined;
    time = `${local}:00${/[+-]\d\d:\d\d$/.exec(format.format(timeMs))?.[0] ?? "Z"}`;
  }
  return time;
}
