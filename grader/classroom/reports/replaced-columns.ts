/*
 * An import adds a column to the platform, but never removes one. When a chapter's marks move to another column, as after
 * an update from release 2.0 or a change to its deadline, the old column would count them a second time.
 */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { removePath } from "#support/move-file.ts";
import type { Gradebook } from "../gradebook/gradebook.ts";
import type { OutputFolder } from "./output-folder.ts";

/** The file in the reports folder that lists those columns, one to a line, until the instructor deletes it. */
export const replacedColumnsFile = "columns-to-remove.txt";

/** Adds the columns of the last run that no longer exist to that file, and returns all of its titles. Call it before exporting. */
export function recordReplacedColumns(
  out: OutputFolder,
  reports: string,
  { assignments, folder }: Gradebook,
): string[] {
  const listed = out.keep(replacedColumnsFile)?.toString().match(/.+/g) ?? [];
  const recorded = Object.values(folder.log.exported?.columns ?? {}).flatMap((column) => column?.title ?? []);
  const titles = [...new Set([...listed, ...recorded, ...readExportedTitles(join(reports, "canvas"))])]
    .filter((title) => !assignments.some((assignment) => assignment.title === title))
    .sort();
  if (titles.length > 0) out.write(replacedColumnsFile, `${titles.join("\n")}\n`);
  else removePath(join(reports, replacedColumnsFile));
  return titles;
}

/** Every column has a file for Canvas, whichever platform the class uses. Only those of chapters start with a digit. */
function readExportedTitles(folder: string): string[] {
  const files = existsSync(folder) ? readdirSync(folder).filter((file) => /^\d.*\.csv$/.test(file)) : [];
  // A spreadsheet may have saved the file in a format of its own.
  const options = { toLine: 1, bom: true, relaxQuotes: true, skipRecordsWithError: true };
  return files.flatMap((file) => parse(readFileSync(join(folder, file)), options)[0]?.[5] ?? []);
}
