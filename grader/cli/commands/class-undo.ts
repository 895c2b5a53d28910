import { assertPointsPossible } from "#classroom/gradebook/check-settings.ts";
import { migrateFolder } from "#classroom/gradebook/migrate.ts";
import { assertCurrentPoints } from "#classroom/gradebook/points-rule.ts";
import { withdrawMarks } from "#classroom/gradebook/record-exports.ts";
import { assertSameTerm } from "#classroom/gradebook/term.ts";
import { formatTime } from "#classroom/reports/marks.ts";
import { classFlag, lockClassFolder } from "#classroom/settings/class-files.ts";
import { getColumnKey, listChapterColumns } from "#classroom/settings/columns.ts";
import { isInForce, type StoredDownload } from "#classroom/store/download.ts";
import { takeBackDownload } from "#classroom/store/download-log.ts";
import { type ClassFolder, readClassFolder } from "#classroom/work/class-folder.ts";
import { formatCommand } from "#engine/course/format-command.ts";
import { chaptersRoot } from "#engine/course/paths.ts";
import { pluralize } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { parseArguments } from "../args.ts";
import { previewMarks, printLine, publishMarks, storeLog } from "../class-output.ts";

const flags = {
  class: classFlag,
  "dry-run": { description: "change nothing, and print the marks that would change" },
} as const;

/** Takes back a download and publishes the marks without it, or lists the downloads if none is named. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("class undo", args, flags, 1);
  const [typed] = positionals;
  const unlocked = readClassFolder(values.class, chaptersRoot);
  if (typed === undefined) return listDownloads(unlocked);
  if (!values["dry-run"]) await lockClassFolder(unlocked.path);
  const stored = await migrateFolder(readClassFolder(unlocked.path, chaptersRoot));
  assertSameTerm(stored);
  assertCurrentPoints(stored);
  const download = stored.log.downloads.find(({ number }) => String(number) === typed);
  if (!download)
    throw new UsageError(`There is no download "${typed}". To list them, run: ${formatUndo(stored)}`);
  const chapters = download.uploads.flatMap(({ works }) => works.map(({ chapter }) => chapter));
  const columns = download.assignments.flat();
  const request = { columns: [...columns, ...listChapterColumns(stored.policy, [...new Set(chapters)])] };
  const log = isInForce(download)
    ? takeBackDownload(withdrawMarks(stored, request), download, new Date())
    : stored.log;
  // The download may have brought extensions and groups from the learning platform.
  const folder = readClassFolder(stored.path, stored.root, { log });
  await assertPointsPossible(folder);
  printLine(`Download ${describeDownload(stored, download)}`);
  if (!isInForce(download))
    console.log(
      "It has already been taken back. In case that was interrupted, the marks are computed again.",
    );
  if (values["dry-run"]) return await previewMarks(folder, columns, storeLog);
  storeLog(folder);
  console.log("It is taken back. To restore it, grade it again with the same options.\n");
  return await publishMarks(folder, columns);
}

const formatUndo = ({ path }: ClassFolder, ...args: string[]) =>
  formatCommand("class undo", [...args, `--class=${displayPath(path) || "."}`]);

function listDownloads(folder: ClassFolder): number {
  if (folder.log.downloads.length === 0)
    throw new UsageError("No download has been graded yet, so there is nothing to take back.");
  for (const download of folder.log.downloads) printLine(describeDownload(folder, download));
  console.log(
    `\nTo see what taking one back would change, run: ${formatUndo(folder, "NUMBER", "--dry-run")}`,
  );
  return 0;
}

function describeDownload({ policy }: ClassFolder, download: StoredDownload): string {
  const { number, receivedAt, source, assignments, uploads } = download;
  const count = new Set(uploads.map(({ entries }) => String(entries))).size;
  const contents = `${pluralize(count, "upload")} for ${assignments.flat().map(getColumnKey).sort()}`;
  const when = formatTime(receivedAt, { timeZone: policy.timeZone });
  return `${number}: ${source}, with ${contents}, on ${when}${isInForce(download) ? "" : " (taken back)"}`;
}
