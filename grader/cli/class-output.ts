/* What `class grade`, `class undo` and `class merge` print. */

import { existsSync, mkdtempSync } from "node:fs";
import { cp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { updateGradebook } from "#classroom/gradebook/build-gradebook.ts";
import { recordPublication } from "#classroom/gradebook/export-history.ts";
import { countHeldMarks, describeHolds } from "#classroom/gradebook/format-holds.ts";
import {
  formatChange,
  formatGains,
  formatMarksTable,
  listAwaitedMarks,
  listProblems,
} from "#classroom/gradebook/format-marks.ts";
import type { Gradebook, MarkChange } from "#classroom/gradebook/gradebook.ts";
import { saveLog } from "#classroom/gradebook/migrate.ts";
import { listWarnings } from "#classroom/gradebook/warnings.ts";
import { type BatchProgress, describeOutdatedResults } from "#classroom/grading/batch.ts";
import { explainOmittedRows } from "#classroom/reports/csv-exports.ts";
import { replacedColumnsFile } from "#classroom/reports/replaced-columns.ts";
import { writeReports } from "#classroom/reports/write-reports.ts";
import { classFiles } from "#classroom/settings/class-files.ts";
import type { Submitter } from "#classroom/settings/roster.ts";
import type { ClassFolder } from "#classroom/work/class-folder.ts";
import { formatCommand } from "#engine/course/format-command.ts";
import { formatNumber, pluralize } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { removePath } from "#support/move-file.ts";
import { onTerminationSignal } from "#support/on-signal.ts";
import { toTerminalText } from "#support/terminal-text.ts";

/** Prints one line, parts of which can come from a submission. */
export function printLine(line: string): void {
  console.log(toTerminalText(line.replaceAll("\n", " ")));
}

/** Says that a download is being read, and returns a function that counts its submissions: in place, or every five seconds in a log. */
export function startIntakeProgress(): (done: number, total: number) => void {
  console.log("Reading the submissions…");
  let printedAtMs = performance.now();
  return (done, total) => {
    const text = `Read ${formatNumber(done)} of ${pluralize(total, "submission")}`;
    if (process.stdout.isTTY) process.stdout.write(`\r\u001b[K${done < total ? text : ""}`);
    else if (performance.now() - printedAtMs > 5000) {
      printedAtMs = performance.now();
      console.log(text);
    }
  };
}

/**
 * Returns a function that prints a line for each graded submission, and a progress bar if the output is a terminal. It
 * shows no points, since a submission's points aren't a mark until the policy has been applied.
 */
export function createProgressPrinter(): (progress: BatchProgress) => void {
  const startMs = performance.now();
  return ({ submitter, chapter, gradedParts, problem, done, total }) => {
    const minutes = Math.round((((performance.now() - startMs) / done) * (total - done)) / 60_000);
    const left = minutes === 0 ? "" : ` (about ${pluralize(minutes, "minute")} left)`;
    const graded = gradedParts.length > 0 ? `graded ${gradedParts.join(", ")}` : undefined;
    const result = [graded ?? [], problem ?? []].flat().join(". ") || "no part needed grading again";
    const line = `${done}/${total} ${submitter}, chapter ${chapter.slice(0, 2)}: ${result}`;
    const full = Math.floor((30 * done) / total);
    if (process.stdout.isTTY) process.stdout.write("\r\u001b[K");
    printLine(process.stdout.isTTY ? line : line + left);
    if (done === total) console.log();
    else if (process.stdout.isTTY) process.stdout.write(`${"█".repeat(full)}${"░".repeat(30 - full)}${left}`);
  };
}

/**
 * Records and prints the marks, writes the reports, and returns the exit status.
 *
 * @param chapters The chapters that were graded, whose notes and problems are shown.
 * @param includes Restricts the table and the problems to some submitters. Every changed or held mark is always listed.
 */
export async function publishMarks(
  folder: ClassFolder,
  chapters: readonly string[],
  includes: (submitter: Submitter) => boolean = () => true,
): Promise<number> {
  const { gradebook, changes: all, interrupted } = await updateGradebook(folder);
  // The table has the marks of a new column.
  const changes = all.filter(({ isFirstExport }) => !isFirstExport);
  const shown = {
    ...gradebook,
    rows: gradebook.rows.filter(
      ({ marks }) => marks.length === 0 || marks.some(({ submitter }) => includes(submitter)),
    ),
  };
  const problems = listProblems(shown, chapters);
  const warnings = listWarnings(gradebook);
  formatMarksTable(shown, chapters).forEach(printLine);
  printSection(`${pluralize(changes.length, "earlier mark")} changed:`, changes.map(formatChange));
  if (changes.length + interrupted.length === 0) console.log("\nNo earlier mark changed.");
  printInterrupted(interrupted);
  await printOutdatedResults(folder);
  printSection(
    "A course total with ≥ is only a lower bound, until these marks are in:",
    listAwaitedMarks(gradebook),
  );
  printSection("Warnings:", warnings);
  printSection(failedRegrades, problems);
  const { classPage, replacedColumns } = writeReports(gradebook);
  recordPublication(folder);
  if (replacedColumns.length > 0)
    printSection("Each assignment has one column, so these earlier columns are no longer exported:", [
      ...replacedColumns.map((title) => `  ${title}`),
      "If you imported them, remove them from Canvas or Moodle and import the new files, so that nothing counts twice.",
      "Don't delete an assignment that holds students' uploads. Clear its grades instead.",
      `Then delete ${displayPath(join(folder.path, classFiles.reports, replacedColumnsFile))} to end this reminder.`,
    ]);
  console.log(`\nClass page, feedback and exports: ${displayPath(classPage)}`);
  const heldCount = printHolds(gradebook, folder);
  printOmissions(gradebook);
  return heldCount + problems.length === 0 ? 0 : 2;
}

/**
 * Prints how `change` would alter the exported marks, and returns the exit status. It works on a temporary copy of the store, so
 * that a preview takes exactly the steps of a real run.
 */
export async function previewMarks(
  folder: ClassFolder,
  chapters: readonly string[],
  change: (copy: ClassFolder) => Promise<void> | void,
): Promise<number> {
  const copy = { ...folder, path: mkdtempSync(join(tmpdir(), "workbook-preview-")) };
  const removeCopy = () => removePath(copy.path);
  // This also runs if the command is interrupted.
  process.once("exit", removeCopy);
  const signals = onTerminationSignal(() => {});
  // In a folder from release 2.0 or 2.1, the files for Canvas are the only record of what was exported.
  for (const name of [classFiles.store, join(classFiles.reports, "canvas")])
    if (existsSync(join(folder.path, name)))
      // On Windows, `cpSync` of some releases of Node can end the process if a path isn't ASCII.
      await cp(join(folder.path, name), join(copy.path, name), {
        recursive: true,
        // The traces are most of the store, and affect no mark.
        filter: (path) => !path.endsWith("explanations.json.gz"),
      });
  try {
    await change(copy);
  } finally {
    signals.dispose();
  }
  const { gradebook, changes, interrupted } = await updateGradebook(copy);
  process.off("exit", removeCopy);
  removeCopy();
  const problems = listProblems(gradebook, chapters);
  if (changes.length > 0) console.log(`${pluralize(changes.length, "mark")} would change:`);
  else if (interrupted.length === 0) console.log("No mark would change.");
  formatGains(changes).forEach(printLine);
  printInterrupted(interrupted);
  printSection(failedRegrades, problems);
  const heldCount = printHolds(gradebook, folder);
  printOmissions(gradebook);
  console.log("\nNothing was stored. To go ahead, run the command without --dry-run.");
  return heldCount + problems.length === 0 ? 0 : 2;
}

const failedRegrades = "These couldn't be graded again, so their earlier results stand:";

/** Stores a folder's downloads, and says which of its files that converted. */
export function storeLog(folder: ClassFolder): void {
  for (const original of saveLog(folder))
    console.log(
      `Converted a file from Windows-1252 to UTF-8. Check its names. The original is ${displayPath(original)}.\n`,
    );
}

/** Prints the held marks of the whole class, since the exports have them all, and returns their number. */
function printHolds(gradebook: Gradebook, { path }: ClassFolder): number {
  const count = countHeldMarks(gradebook);
  if (count === 0) return 0;
  console.log(`\n${pluralize(count, "mark")} ${count === 1 ? "is" : "are"} held, and blank in the exports:`);
  for (const { marks, cause, steps } of describeHolds(gradebook)) {
    console.log();
    for (const line of marks) printLine(`  ${line}`);
    for (const line of [cause, ...steps]) printLine(`    ${line}`);
  }
  const command = formatCommand("class grade", [`--class=${displayPath(path) || "."}`]);
  console.log(`\nAfter an edit to class.json or roster.csv alone, run: ${command}`);
  return count;
}

function printOmissions(gradebook: Gradebook): void {
  printSection(
    "The files for Canvas and Moodle have no row for a student without a mark:",
    explainOmittedRows(gradebook, 10),
  );
}

function printInterrupted(changes: readonly MarkChange[]): void {
  printSection(
    "An earlier run was interrupted, so these changes may not have been exported before:",
    changes.map(formatChange),
  );
}

async function printOutdatedResults(folder: ClassFolder): Promise<void> {
  const outdated = await describeOutdatedResults(folder);
  if (outdated.length === 0) return;
  const regrade = formatCommand("class grade", [`--class=${displayPath(folder.path) || "."}`, "--regrade"]);
  printSection("Stored results were kept, and not regraded:", [
    ...outdated,
    "Whatever is graded now gets the current grader and runs, so equal code may have different marks until you regrade.",
    "A regrade can raise or lower marks. Add --dry-run to preview it, or --chapters to limit it:",
    `  ${regrade}`,
  ]);
}

function printSection(heading: string, lines: readonly string[]): void {
  if (lines.length > 0) console.log(`\n${heading}`);
  for (const line of lines) printLine(`  ${line}`);
}
