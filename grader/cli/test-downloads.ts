/* Writes a class's downloads and tables as platforms and spreadsheets do, for the tests of `class grade`. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "csv-stringify/sync";
import { nest } from "#classroom/intake/test-exports.ts";
import { createZip } from "#classroom/write-archives.ts";
import { removePath } from "#support/move-file.mjs";
import { type TestFiles, writeFiles } from "#support/test-folder.ts";
import type { DownloadFlags } from "./class-download.ts";

/** The places that a download can come from. */
export const testPlatforms = ["folder", "canvas", "moodle", "gradescope"] as const;

/** A student, as the platform knows them. */
export interface TestPerson {
  readonly login: string;
  readonly name: string;
  readonly id: number;
  readonly email: string;
}

/** One student's archive on the platform. */
export interface TestUpload {
  readonly person: TestPerson;
  readonly time: Date;
  readonly archive: Buffer;
  /** A number that no other upload has. */
  readonly number: number;
  /** The name of its file in an instructor's own folder. The default is the login with ".zip". */
  readonly name?: string;
  /** Whether the download lacks it, although the platform's table has it. */
  readonly isOmitted?: boolean;
  /** Whether the file of times lacks it. Canvas then marks it as late. */
  readonly isUntimed?: boolean;
}

/** The ways of saving a table that must make no difference. */
export const tableStyles = ["plain", "Windows-1252", "UTF-16 with tabs", "semicolons and a title"] as const;

/** Returns the bytes of a table, whose first row is its header. */
export function saveTable(
  rows: readonly (readonly (string | number)[])[],
  style: (typeof tableStyles)[number],
): Buffer {
  const [header = [], ...data] = rows;
  if (style === "UTF-16 with tabs")
    return Buffer.from(`\ufeff${stringify([...rows], { delimiter: "\t" })}`, "utf16le");
  if (style === "semicolons and a title") {
    const shouted = [...header.map((name) => String(name).toUpperCase()), "REMARKS"];
    return Buffer.from(
      stringify([["Databases, spring"], [], shouted, ...data.map((row) => [...row, ""])], { delimiter: ";" }),
    );
  }
  return Buffer.from(
    stringify([...rows], { record_delimiter: "windows" }),
    style === "plain" ? "utf8" : "latin1",
  );
}

/** Writes a download and its file of times below a folder, in place of any of that name, and returns how to pass them. */
export function writeDownload(
  folder: string,
  name: string,
  contents: {
    readonly platform: (typeof testPlatforms)[number];
    readonly uploads: readonly TestUpload[];
    readonly style: (typeof tableStyles)[number];
    readonly strays?: TestFiles;
  },
): { readonly path: string; readonly flags: DownloadFlags } {
  const { platform, uploads, style, strays } = contents;
  const present = uploads.filter(({ isOmitted }) => !isOmitted);
  const entries = present.map((upload) => [nameEntry(platform, upload), upload.archive] as const);
  const files = { ".DS_Store": "", ...strays, ...Object.fromEntries(entries) };
  const path = join(folder, platform === "folder" ? name : `${name}.zip`);
  removePath(path);
  if (platform === "folder") writeFiles(path, files);
  else if (platform !== "gradescope") writeFileSync(path, createZip(files));
  else {
    const all = { ...files, "submission_metadata.yml": present.map(describeForGradescope).join("") };
    writeFileSync(path, createZip(nest("assignment_1_export", all)));
    return { path, flags: {} };
  }
  const times = join(folder, `${name}-times`);
  const timed = uploads.filter(({ isUntimed }) => !isUntimed);
  if (platform === "canvas")
    writeFileSync(times, timed.map((upload) => JSON.stringify([describeForCanvas(upload)])).join("") || "[]");
  else if (platform === "moodle")
    writeFileSync(times, saveTable([worksheetHeader, ...uploads.map(describeForMoodle)], style));
  else
    writeFileSync(
      times,
      saveTable(
        [["login", "time"], ...timed.map(({ person, time }) => [person.login, formatTime(time)])],
        style,
      ),
    );
  return { path, flags: { times } };
}

function nameEntry(platform: string, { person, number, name, isUntimed }: TestUpload): string {
  const sortable = person.name.split(" ").reverse().join("").toLowerCase();
  if (platform === "canvas")
    return `${sortable}_${isUntimed ? "LATE_" : ""}${person.id}_${9000 + number}_work.zip`;
  if (platform === "moodle") return `${person.name}_${person.id}_assignsubmission_file/work.zip`;
  if (platform === "gradescope") return `submission_${number}/work.zip`;
  return name ?? `${person.login}.zip`;
}

const timeFormat = new Intl.DateTimeFormat("en-US", { dateStyle: "full", timeZone: "UTC" });
const formatTime = (time: Date) => `${timeFormat.format(time)}, ${time.toISOString().slice(11, 16)}`;

const worksheetHeader = ["Identifier", "Full name", "Email address", "Status", "Last modified (submission)"];

/** Work is always a year late here, so that Moodle's own deadline is never the kinder one. */
function describeForMoodle({ person, time }: TestUpload): string[] {
  return [
    `Participant ${person.id}`,
    person.name,
    person.email,
    "Submitted for grading - 1 year late",
    formatTime(time),
  ];
}

function describeForCanvas({ person, time, number }: TestUpload): object {
  return { user_id: person.id, submitted_at: time.toISOString(), attachments: [{ id: 9000 + number }] };
}

function describeForGradescope({ person, time, number }: TestUpload): string {
  const user = `  - :name: ${person.name}\n    :email: ${person.email}\n`;
  return `submission_${number}:\n  :submitters:\n${user}  :created_at: ${time.toISOString()}\n`;
}
