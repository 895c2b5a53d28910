import { assertTeamsUnchanged } from "#classroom/gradebook/build-gradebook.ts";
import {
  type ClassFolder,
  classFlag,
  lockClassFolder,
  readClassFolder,
} from "#classroom/gradebook/class-folder.ts";
import { getColumnKey } from "#classroom/gradebook/columns.ts";
import type { StoredIntake } from "#classroom/gradebook/intake-record.ts";
import { assertCurrentPoints } from "#classroom/gradebook/points-rule.ts";
import { GradebookStore } from "#classroom/gradebook/store.ts";
import { assertSameTerm } from "#classroom/gradebook/term.ts";
import { formatTime } from "#classroom/reports/marks.ts";
import { formatCommand } from "#engine/course/format-command.ts";
import { chaptersRoot } from "#engine/course/paths.ts";
import { pluralize } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { parseArguments } from "../args.ts";
import { previewMarks, printLine, publishMarks } from "../class-output.ts";

const flags = {
  class: classFlag,
  "dry-run": { description: "change nothing, and print the marks that would change" },
} as const;

/** Takes back an intake and publishes the marks without it, or lists the intakes if none is named. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("class undo", args, flags, 1);
  const [typed] = positionals;
  const stored = readClassFolder(values.class, chaptersRoot);
  if (typed === undefined) return listIntakes(stored);
  assertSameTerm(stored);
  if (!values["dry-run"]) await lockClassFolder(stored.path);
  assertCurrentPoints(stored);
  assertTeamsUnchanged(stored);
  const intake = findIntake(stored, typed);
  // The intake may have brought extensions and groups from the learning platform.
  const folder = readClassFolder(stored.path, stored.root, { withoutIntake: intake.number });
  const takeBack = ({ path }: ClassFolder) =>
    new GradebookStore(path).takeBackIntake(intake.number, new Date());
  printLine(`Intake ${describeIntake(stored, intake)}`);
  if (values["dry-run"]) return await previewMarks(folder, intake.columns, takeBack);
  takeBack(folder);
  console.log("It is taken back. To make its work count again, grade the download again.\n");
  return await publishMarks(folder, intake.columns);
}

function listIntakes(folder: ClassFolder): number {
  const intakes = new GradebookStore(folder.path).listAllIntakes();
  if (intakes.length === 0)
    throw new UsageError("No download has been graded yet, so there is nothing to take back.");
  for (const intake of intakes) printLine(describeIntake(folder, intake));
  const example = formatCommand("class undo", [
    "NUMBER",
    `--class=${displayPath(folder.path) || "."}`,
    "--dry-run",
  ]);
  console.log(`\nTo see what taking one back would change, run: ${example}`);
  return 0;
}

function findIntake(folder: ClassFolder, typed: string): StoredIntake {
  const intake = new GradebookStore(folder.path)
    .listAllIntakes()
    .find(({ number }) => String(number) === typed);
  const withClass = (name: string) => formatCommand(name, [`--class=${displayPath(folder.path) || "."}`]);
  if (!intake)
    throw new UsageError(`There is no intake "${typed}". To list them, run: ${withClass("class undo")}`);
  if (!intake.takenBackAt) return intake;
  throw new UsageError(
    `Intake ${typed} has already been taken back. If that was interrupted, update the reports with: ${withClass("class grade")}`,
  );
}

function describeIntake(
  { policy }: ClassFolder,
  { number, time, source, columns, uploads, takenBackAt }: StoredIntake,
): string {
  const when = formatTime(time, { timeZone: policy.timeZone });
  const contents = `${pluralize(uploads.length, "upload")} for ${columns.map(getColumnKey).join(",")}`;
  return `${number}: ${source}, with ${contents}, on ${when}${takenBackAt ? " (taken back)" : ""}`;
}
