/* Reads the file behind `--times`. Neither Canvas's nor Moodle's export of files says when they were submitted. */
import { existsSync } from "node:fs";
import { listChapters } from "#engine/course/chapters.ts";
import { readUnicodeFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { getChapterSlug, isInstallment } from "../settings/columns.ts";
import { findSubmitter, isSameName, type Roster } from "../settings/roster.ts";
import {
  type DownloadTable,
  emptyTable,
  type MoodleParticipant,
  type TimeRecord,
  type TimeSpan,
} from "../store/download.ts";
import { isTimeZone } from "../tables/class-time.ts";
import { readTable, type TableFormat, type TableRow } from "../tables/read-table.ts";
import { createTimeReader } from "../tables/read-time.ts";
import { parseCanvasSubmissions } from "./canvas-submissions.ts";

/** What reading a file of times depends on. */
export interface TimesOptions {
  readonly root: string;
  readonly exports: readonly string[];
  readonly roster: Roster;
  /** The class's IANA time zone, in which the times of `timesFile` are by default. */
  readonly classTimeZone?: string | undefined;
  /** The value of `--times`: our own CSV format, Moodle's grading worksheet, or JSON from Canvas's Submissions API. */
  readonly timesFile?: string | undefined;
  /** The value of `--time-zone`. */
  readonly timeZone?: string | undefined;
}

const worksheetFormat: TableFormat = {
  required: ["identifier", "last modified (submission)"],
  optional: ["full name", "email address", "username", "group", "status", "maximum grade"],
  isFromPlatform: true,
};

const synonyms = { username: "login", timestamp: "time", "submitted at": "time", "submission time": "time" };

const formats: readonly TableFormat[] = [
  worksheetFormat,
  { required: ["login", "time"], optional: ["date", "chapter", "commit"], synonyms },
  { required: ["login", "date"], optional: ["time", "chapter", "commit"], synonyms },
  { required: ["repository", "commit", "time"], synonyms },
];

const formatAdvice =
  "It must have the columns login and time, and optionally chapter or commit; or else repository, commit and time. " +
  "Moodle's grading worksheet (in English) and JSON from Canvas's Submissions API work too.";

/** Reads and validates `timesFile`, if there is one. Throws a `UsageError` for any invalid time or unknown name. */
export function readTimes(options: TimesOptions, column: string): DownloadTable {
  const { timesFile: path, timeZone = options.classTimeZone, exports } = options;
  if (path === undefined && options.timeZone !== undefined)
    throw new UsageError("--time-zone applies only to a file of times. Pass that with --times=FILE.");
  if (path === undefined) return emptyTable;
  if (!existsSync(path)) throw new UsageError(`--times: ${path} doesn't exist.`);
  if (!isTimeZone(timeZone ?? "UTC"))
    throw new UsageError(
      `The time zone "${timeZone}" is unknown. Pass one such as --time-zone=Europe/Berlin.`,
    );
  // Canvas's API says a few kilobytes about each submission.
  const text = readUnicodeFile(path, 100);
  const table = /^\s*(\{|\[\s*[[\]{])/.test(text) ? undefined : readTable(text, path, formats, formatAdvice);
  const zone = table?.skipped.find(({ name }) => /zone|offset|^tz$/i.test(name));
  if (zone)
    throw new UsageError(
      `${path} has a column "${zone.name}", which wouldn't be read. Remove it, and pass --time-zone or give each time an offset.`,
    );
  const none = { ...emptyTable, timeZone: options.timeZone ? undefined : timeZone };
  if (table && table.format !== worksheetFormat)
    return { ...none, records: parseRecords(table.rows, path, column, { ...options, timeZone }) };
  if (exports.length > 1)
    throw new UsageError(`${path} describes one assignment, so pass only that assignment's export with it.`);
  if (table) return { ...none, moodle: parseWorksheet(table.rows, path, timeZone) };
  return { ...emptyTable, canvas: parseCanvasSubmissions(text, path) };
}

function parseRecords(
  rows: readonly TableRow[],
  path: string,
  column: string,
  { roster, root, timeZone }: TimesOptions,
): TimeRecord[] {
  // The date may have a column of its own, whether or not the time repeats it.
  const joinTime = ({ cells: { date = "", time = "" } }: TableRow) =>
    /\d{4}[/.-]|[/.-]\d{4}/.test(time) ? time : `${date} ${time}`.trim();
  const readTime = createTimeReader(rows.map(joinTime), { timeZone });
  const readWithoutZone = createTimeReader(rows.map(joinTime), { timeZone: undefined });
  const chapters = listChapters(root);
  const records: TimeRecord[] = [];
  const stated = new Map<string, number>();
  for (const row of rows) {
    const { login = "", repository, chapter, commit } = row.cells;
    const invalid = (problem: string) => new UsageError(`${path}:${row.line} ${problem}.`);
    const { login: dropped } = roster.dropped.find((student) => isSameName(student.login, login)) ?? {};
    const submitter = findSubmitter(roster, login, column)?.name ?? dropped;
    if (repository !== undefined && !commit) throw invalid("has a repository, but no commit");
    if (submitter === undefined && repository === undefined)
      throw invalid(`names ${JSON.stringify(login)}, who isn't on the roster`);
    // A list of the whole class has no time for those who handed in nothing.
    if (joinTime(row) === "" && !commit) continue;
    const reading = readTime(joinTime(row));
    if ("problem" in reading)
      throw invalid(`has the time ${JSON.stringify(joinTime(row))}, ${reading.problem}`);
    const timeMs = Date.parse(reading.time);
    if (commit && !/^[0-9a-f]{7,64}$/.test(commit))
      throw invalid(`has ${JSON.stringify(commit)} instead of a commit ID`);
    if (commit && chapter) throw invalid("has both a commit and a chapter. A push applies to every chapter");
    const slug = chapters.find(
      (slug) => slug === chapter || slug.startsWith(`${chapter?.padStart(2, "0")}-`),
    );
    if (chapter && isInstallment(chapter))
      throw invalid(
        `names the installment ${chapter}. Write ${getChapterSlug(chapter)}, and give each week's export its own file of times`,
      );
    if (chapter && !slug) throw invalid(`has the unknown chapter ${JSON.stringify(chapter)}`);
    if (!commit && stated.getOrInsert(`${submitter} ${slug}`, timeMs) !== timeMs)
      throw invalid(`has a second time for ${submitter}. Keep only one`);
    const hasOffset = "time" in readWithoutZone(joinTime(row));
    records.push({ login, repository, chapter: slug, commit, timeMs, hasOffset });
  }
  return records;
}

/** The columns and the date format are those of mod/assign/gradingtable.php, which prints the downloader's local time. */
function parseWorksheet(
  rows: readonly TableRow[],
  path: string,
  timeZone: string | undefined,
): MoodleParticipant[] {
  if (timeZone === undefined)
    throw new UsageError(
      `${path} has local times. Pass the time zone of the Moodle account that downloaded it, such as --time-zone=Europe/Berlin.`,
    );
  const texts = rows.map(({ cells }) => cells["last modified (submission)"] ?? "");
  const readLocalTime = createTimeReader(texts, { timeZone });
  // A spreadsheet may have added a row of totals, which has no participant's number.
  const participants = rows.filter(
    ({ cells }) => /\d/.test(cells.identifier ?? "") || cells["email address"],
  );
  return participants.map(({ cells: record, line }) => {
    const readTime = (text = "-") => {
      if (text === "-") return undefined;
      const reading = readLocalTime(text);
      if ("time" in reading) return reading.time;
      throw new UsageError(
        `${path}:${line} has the time ${JSON.stringify(text)}, ${reading.problem}. Or download the worksheet again, in English.`,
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
      status: statuses.find(([start]) => status.toLowerCase().startsWith(start.toLowerCase()))?.[1],
      extension: readTime(findRemark(/^Extension granted until:?\s*(.+)/i)),
      lateness: parseSpan(findRemark(/^(.+) late$/i)),
      overdue: parseSpan(findRemark(/overdue by:?\s*(.+)/i)),
      maxGrade: Number(record["maximum grade"]?.normalize("NFKC").replace(",", ".")) || undefined,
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
function parseSpan(text: string | undefined): TimeSpan | undefined {
  if (text === undefined) return undefined;
  const seconds = unitSeconds.map(
    ([unit, size]) => size * Number(new RegExp(`(\\d+) ${unit}`, "i").exec(text)?.[1] ?? 0),
  );
  const [, precision = 1] = unitSeconds[seconds.findIndex(Boolean) + 1] ?? [];
  const minMs = 1000 * seconds.reduce((total, part) => total + part);
  return { minMs, maxMs: minMs + 1000 * precision };
}
