import { existsSync } from "node:fs";
import { join, posix, resolve } from "node:path";
import { findTarget } from "#engine/compiler/targets.ts";
import { readBytes } from "#engine/course/backups/backup-store.ts";
import { replaceFiles } from "#engine/course/backups/learner-files.ts";
import { changeWorkbook } from "#engine/course/backups/workbook-lock.ts";
import { listChapters, readPristineStubs } from "#engine/course/chapters.ts";
import { listFiles } from "#engine/course/list-files.ts";
import { chaptersRoot, folders } from "#engine/course/paths.ts";
import { describeNameClash, placeWork, readBroughtWork } from "#engine/course/work-archive.ts";
import { applyEvents } from "#engine/progress/events.ts";
import { findPassingFiles, listCheckedScores, readLearnerCode } from "#engine/progress/learner-progress.ts";
import { getPartState } from "#engine/progress/part-state.ts";
import {
  describePassingCode,
  type PassingCode,
  passingCodeAssurance,
} from "#engine/progress/passing-code.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { noProgressNote, planProgressImport } from "#engine/progress/transfer.ts";
import { joinWords, pluralize } from "#lib/text";
import { decodeLosslessly } from "#support/decode-text.ts";
import { displayPath, isFolder } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrapOutput } from "#support/wrap.ts";
import { parseArguments } from "../args.ts";
import { type AskLearner, askInTerminal, confirm } from "../ask.ts";
import { savePass } from "../grade/save-passed-code.ts";
import { isUntouchedStub, listBroughtFiles } from "../work-files.ts";

/** Adds the files and the progress of an archive, a folder or a single file to this workbook. */
export async function command(args: string[]): Promise<number> {
  const [source] = parseArguments("unpack", args, {}, 1).positionals;
  if (source === undefined)
    throw new UsageError(
      "Specify an archive, a folder or a file that has your work: npm run unpack work.zip",
    );
  const lines = await changeWorkbook(chaptersRoot, () =>
    unpackArchive(chaptersRoot, resolve(source), askInTerminal),
  );
  for (const line of wrapOutput(lines)) console.log(line);
  return 0;
}

/**
 * Writes the files of some work after backing up those that they replace, and returns the lines to print. It deletes nothing.
 *
 * @param ask Without it, code that passes is kept unless its replacement has passed too.
 */
export async function unpackArchive(root: string, location: string, ask?: AskLearner): Promise<string[]> {
  const name = displayPath(location) || ".";
  const { files, progress, skipped } = await readWork(root, location, name, ask);
  const read = (path: string) => readBytes(join(root, path));
  const changes = new Map(
    [...files]
      .filter(([path, bytes]) => !read(path)?.equals(bytes))
      .map(([path, bytes]) => [path, decodeLosslessly(bytes)] as const)
      .filter(([path, text]) => !isUntouchedStub(root, path, text)),
  );
  const selectChanged = () => new Map([...files].filter(([path]) => changes.has(path)));
  const kept = await findCodeToKeep(root, changes, selectChanged(), progress, ask);
  for (const path of kept.paths) changes.delete(path);
  const advice = ask ? "" : " To replace it anyway, repeat this command in a terminal, which asks you.";
  const keptLines =
    kept.paths.length > 0
      ? [`Kept ${joinWords(kept.paths)}. You have passed ${joinWords(kept.parts)}.${advice}`]
      : [];
  if (kept.paths.length > 0) {
    const question = `Keep that code, and unpack the other ${pluralize(changes.size, "changed file")}?`;
    // Without a terminal, nobody has declined anything, so the archive's progress is still wanted.
    const hasNothing = changes.size === 0 && (ask !== undefined || progress === undefined);
    if (hasNothing || (ask && !(await confirm(ask, question)))) return [...keptLines, "Nothing was changed."];
  }
  const replaced = [...changes.keys()].filter((path) => {
    const bytes = read(path);
    return bytes !== undefined && !isUntouchedStub(root, path, decodeLosslessly(bytes));
  });
  const { event, notes } = planProgressImport(progress ?? {}, readProgress(root), kept.parts);
  const backupFolder = replaceFiles(root, selectChanged(), "before the import") ?? "";
  await updateProgress(root, event);
  saveImportedPasses(root);
  return [
    `Unpacked ${pluralize(changes.size, "changed file")}${progress === undefined ? "" : " and the progress"} from ${name}.`,
    ...[...changes.keys()].map(
      (path) => `  ${path}${replaced.includes(path) ? " (replaces your version)" : ""}`,
    ),
    ...(replaced.length > 0
      ? [`Your files as they were are in ${displayPath(join(root, backupFolder))}.`]
      : []),
    ...keptLines,
    ...skipped,
    ...(progress === undefined ? [noProgressNote] : notes),
    ...(changes.size > 0
      ? ["The terminal runs this code with your privileges, so if it isn't yours, read it first."]
      : []),
  ];
}

/** An archive carries no backups, so each part that has its tick now gets one. */
function saveImportedPasses(root: string): void {
  for (const { part, status, change, code } of listCheckedScores(root)) {
    if (status !== "passed" || change || !code) continue;
    const slug = listChapters(root).find((each) => each.startsWith(part.slice(0, 2))) as string;
    savePass(root, slug, readLearnerCode(root, slug), { part, fingerprint: code.fingerprint }, code.files);
  }
}

/** Reads the work, and throws a `UsageError` if any of its files can't be written. */
async function readWork(root: string, location: string, name: string, ask: AskLearner | undefined) {
  if (!existsSync(location)) throw new UsageError(`There is no file or folder ${name}.`);
  const chapters = listChapters(root);
  const work = await readBroughtWork(name, listBroughtFiles(location), chapters);
  const loadStubs = async () => new Map(chapters.map((slug) => [slug, readPristineStubs(root, slug)]));
  const files = await placeWork(work, loadStubs, async (problem) => {
    const answer = await ask?.(`${problem} Type its number, or nothing to stop:`);
    if (answer) return findTarget(root, answer).slug;
    throw new UsageError(
      ask
        ? "Nothing was unpacked."
        : `Nothing was unpacked. ${problem} Repeat this command in a terminal, which asks you.`,
    );
  });
  const existing = listFiles(root, folders.exercises);
  for (const path of files.keys()) {
    assertWritable(root, path);
    const clash = describeNameClash(path, existing);
    if (clash) throw new UsageError(`Nothing was unpacked, because ${clash}`);
  }
  return { ...work, files };
}

/** Returns the code that has passed and must stay. That includes any edits which the learner has made to it since. */
async function findCodeToKeep(
  root: string,
  changes: ReadonlyMap<string, string>,
  contents: ReadonlyMap<string, Uint8Array>,
  archived: unknown,
  ask: AskLearner | undefined,
): Promise<PassingCode> {
  const own = readProgress(root);
  const scores = listCheckedScores(root, own);
  if (ask) {
    const passing = await findPassingFiles(root, changes, scores);
    const question = `${describePassingCode(passing)} ${passingCodeAssurance} Replace it?`;
    return passing.parts.length > 0 && (await confirm(ask, question)) ? { parts: [], paths: [] } : passing;
  }
  const merged = applyEvents(own, [planProgressImport(archived ?? {}, own).event], Date.now());
  const ticks = listCheckedScores(root, merged, contents).filter((score) => getPartState(score) === "passed");
  const losing = scores.filter(({ part }) => ticks.every((tick) => tick.part !== part));
  return await findPassingFiles(root, changes, losing);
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
