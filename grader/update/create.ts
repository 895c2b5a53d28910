/* Makes a new workbook from the package that npx has installed. */

import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { bookArchiveFile } from "#engine/course/book-archive.ts";
import { handoutManifestFile } from "#engine/course/chapters.ts";
import { describeFileProblem } from "#support/file-problem.ts";
import { isFolder } from "#support/files.ts";
import { quoteWord } from "#support/terminal-text.ts";
import { UsageError } from "#support/usage-error.ts";
import { type CourseRelease, readUnpackedRelease } from "./read-folder.ts";
import { formatRecord, recordFile } from "./record.ts";

/** Finder and Explorer leave these hidden files in a folder that looks empty. */
const hiddenFiles = [".DS_Store", "desktop.ini", "Thumbs.db"];

const listVisible = (folder: string): string[] =>
  readdirSync(folder).filter((name) => !hiddenFiles.includes(name));

/** Runs `npx PACKAGE FOLDER` for the package in `packageFolder`, and returns the exit status. */
export function runCreate(packageFolder: string, args: readonly string[]): number {
  try {
    const [name = ""] = args;
    if (args.length !== 1 || /^(-|$)/.test(name))
      throw new UsageError(
        "End the command with one name, that of a new or empty folder for your workbook, such as my-workbook. " +
          "If it has spaces, put it in double quotes.",
      );
    const folder = resolve(name);
    if (folder.split(sep).includes("node_modules"))
      throw new UsageError(
        "Node won't run TypeScript below a folder named node_modules, so name a folder elsewhere.",
      );
    const release = readUnpackedRelease(packageFolder, "the package");
    const record = formatRecord(release.files, findGitUrl(packageFolder));
    const isEmpty = !existsSync(folder) || (isFolder(folder) && listVisible(folder).length === 0);
    if (!isEmpty && !wasInterrupted(folder, record, release))
      throw new UsageError(
        `Nothing was changed, because ${name} exists and isn't an empty folder. ` +
          (["grader/cli.mjs", "package.json"].every((path) => existsSync(join(folder, path)))
            ? "It is a workbook already. To get a new release, run `npm run update` there."
            : "Name a new folder, or an empty one."),
      );
    writeWorkbook(folder, record, release);
    const hasBook = !release.files.has(handoutManifestFile) || release.files.has(bookArchiveFile);
    console.log("Your workbook is ready. To begin, type:");
    if (relative("", folder) !== "") console.log(`  cd ${quoteWord(name)}`);
    console.log(hasBook ? "  npm start" : "  npm run grade");
    return 0;
  } catch (error) {
    const message = error instanceof UsageError ? error.message : describeCreateProblem(error);
    if (message === undefined) throw error;
    console.error(message);
    return 2;
  }
}

function describeCreateProblem(error: unknown): string | undefined {
  const { syscall, message } = error as NodeJS.ErrnoException;
  // Examples are a file where the path needs a folder, and a name that Windows doesn't allow.
  const fallback = syscall && `The workbook can't be made there (${message}). Name another folder.`;
  return describeFileProblem(error) ?? fallback;
}

/** Returns whether a file has the start of `content` and nothing else, as a write that was stopped leaves it. */
function hasPrefix(path: string, content: Buffer): boolean {
  const found = existsSync(path) ? readFileSync(path) : undefined;
  return found?.equals(content.subarray(0, found.length)) ?? false;
}

/** The record is written first, and package.json last, since npm won't start a workbook without it. */
function wasInterrupted(folder: string, record: Buffer, { files }: CourseRelease): boolean {
  if (!hasPrefix(join(folder, recordFile), record)) return false;
  const path = join(folder, "package.json");
  return !existsSync(path) || hasPrefix(path, files.get("package.json")?.subarray(0, -1) ?? Buffer.of());
}

/** Writes the files that are missing or cut short, and leaves any that the learner has changed since an interruption. */
function writeWorkbook(folder: string, record: Buffer, { files, executables }: CourseRelease): void {
  const isLast = (path: string) => Number(path === "package.json");
  for (const [path, content] of [[recordFile, record] as const, ...files].sort(
    ([a], [b]) => isLast(a) - isLast(b),
  )) {
    const file = join(folder, path);
    if (existsSync(file) && !hasPrefix(file, content)) continue;
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, content, { mode: executables.has(path) ? 0o777 : 0o666 });
  }
}

/** Returns the git URL from which npx installed the package, if it did. It notes that beside node_modules. */
function findGitUrl(packageFolder: string): string | undefined {
  const path = join(packageFolder, "../../package.json");
  if (!existsSync(path)) return undefined;
  const { _npx, dependencies = {} } = JSON.parse(readFileSync(path, "utf8"));
  // Only newer versions of npx keep the address as it was typed. The other form doesn't tell https from ssh.
  const sources: string[] = [...(_npx?.packages ?? []), dependencies[basename(packageFolder)] ?? ""];
  return sources.find((source) => /^(git|git\+\w+|github|gitlab|bitbucket):/.test(source));
}
