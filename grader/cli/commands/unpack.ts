import { existsSync, readFileSync, statSync } from "node:fs";
import { join, posix, resolve } from "node:path";
import { replaceFiles } from "#engine/course/backups/backup-store.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { listFiles } from "#engine/course/list-files.ts";
import { chaptersRoot, folders } from "#engine/course/paths.ts";
import { describeNameClash, unpackWork } from "#engine/course/work-archive.ts";
import { listCheckedScores } from "#engine/progress/learner-progress.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { planProgressImport } from "#engine/progress/transfer.ts";
import { pluralize } from "#lib/text";
import { displayPath, isFolder } from "#support/files.ts";
import { readTextFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrapOutput } from "#support/wrap.ts";
import { parseArguments } from "../args.ts";
import { isUntouchedStub } from "../work-files.ts";

/** Adds the files and the progress of an archive to this workbook. */
export async function command(args: string[]): Promise<number> {
  const [archive] = parseArguments("unpack", args, {}, 1).positionals;
  if (archive === undefined)
    throw new UsageError(
      "Specify an archive from the book's export or from npm run pack: npm run unpack work.zip",
    );
  for (const line of wrapOutput(await unpackArchive(chaptersRoot, resolve(archive)))) console.log(line);
  return 0;
}

/** Writes an archive's files after backing up those that they replace, and returns the lines to print. It deletes nothing. */
export async function unpackArchive(root: string, archivePath: string): Promise<string[]> {
  const name = displayPath(archivePath);
  if (!statSync(archivePath, { throwIfNoEntry: false })?.isFile())
    throw new UsageError(
      `There is no file ${name}. Give the path of the .zip archive, without extracting it.`,
    );
  const { files, progress, skipped } = unpackWork(name, readFileSync(archivePath), listChapters(root));
  const existing = listFiles(root, folders.exercises);
  for (const path of files.keys()) {
    assertWritable(root, path);
    const clash = describeNameClash(path, existing);
    if (clash) throw new UsageError(`Nothing was unpacked, because ${clash}`);
  }
  const read = (path: string) => (existsSync(join(root, path)) ? readTextFile(join(root, path)) : undefined);
  const changes = new Map(
    [...files].filter(([path, text]) => text !== read(path) && !isUntouchedStub(root, path, text)),
  );
  const replaced = [...changes.keys()].filter((path) => {
    const text = read(path);
    return text !== undefined && !isUntouchedStub(root, path, text);
  });
  const backupFolder = replaceFiles(root, changes, "before the import") ?? "";
  const { event, notes } = planProgressImport(
    progress === undefined ? {} : progress,
    readProgress(root),
    listCheckedScores(root),
  );
  await updateProgress(root, event);
  return [
    `Unpacked ${pluralize(changes.size, "changed file")}${progress === undefined ? "" : " and the progress"} from ${name}.`,
    ...[...changes.keys()].map(
      (path) => `  ${path}${replaced.includes(path) ? " (replaces your version)" : ""}`,
    ),
    ...(replaced.length > 0
      ? [`Your files as they were are in ${displayPath(join(root, backupFolder))}.`]
      : []),
    ...skipped,
    ...notes,
    ...(changes.size > 0
      ? ["The terminal runs this code with your privileges, so if it isn't yours, read it first."]
      : []),
  ];
}

/** Throws if a file and a folder would need the same name, which would stop the unpacking halfway. */
function assertWritable(root: string, path: string): void {
  let clash = existsSync(join(root, path)) && isFolder(join(root, path)) ? path : undefined;
  for (let parent = posix.dirname(path); parent !== "."; parent = posix.dirname(parent))
    if (existsSync(join(root, parent)) && !isFolder(join(root, parent))) clash = parent;
  if (clash)
    throw new UsageError(
      `Nothing was unpacked, because ${clash} would be both a file and a folder. Rename one of them.`,
    );
}
