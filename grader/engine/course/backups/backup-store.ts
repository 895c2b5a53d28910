/*
 * The backups of a learner's files, in .workbook/backups/. Each has a folder named after its time, with the files under their
 * own paths. Nothing ever deletes one. The code that passed is there too, in the folders that passed-code.ts names.
 * Paths in this module are relative to the workbook, with forward slashes.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { hashString } from "#lib/random";
import { decodeLikeRelease23, decodeLosslessly, decodeText, isValidText } from "#support/decode-text.ts";
import { isFolder, writeFileAtomic } from "#support/files.ts";
import { toExercisePath } from "../layers.ts";
import { folders } from "../paths.ts";
import { encodeLike } from "./encode-like.ts";
import { type CodePass, describeCodePass, formatPassName, parsePassName } from "./passed-code.ts";

/** A version of a file that the learner can restore, because it passed, or was replaced by something other than typing. */
export interface FileBackup {
  readonly text: string;
  /** The time of the backup, in milliseconds since the epoch, or 0 if it is unknown. */
  readonly time: number;
  /** A phrase such as "before the reset". */
  readonly reason: string;
  /** In a browser, the reason of a backup of the same text that had passed, which may be gone by now. */
  readonly passed?: string | undefined;
  /** For a backup on disk, the hash by which `findBackup` knows its bytes. Files with the same text can differ in those. */
  readonly checksum?: number;
  /** If those bytes aren't valid text, what `decodeLosslessly` and `decodeLikeRelease23` make of them. */
  readonly exactText?: string;
  readonly release23Text?: string;
}

/** One version of all the files that a part needed when it passed. */
export interface PassBackup extends CodePass {
  readonly files: { readonly [file: string]: FileBackup };
}

/** The folder of all backups. */
export const backupsFolder = `${folders.state}/backups`;
const reasonFile = "reason.txt";

/** Returns a file's contents, or undefined if there is no such file. */
export const readBytes = (path: string): Buffer | undefined =>
  existsSync(path) ? readFileSync(path) : undefined;
const hashBytes = (bytes: Buffer) => hashString(bytes.toString("latin1"));

/** Writes the contents of some files to a new backup, and returns its folder. */
export function writeBackup(
  root: string,
  files: Iterable<readonly [path: string, content: string | Uint8Array]>,
  reason: string,
  now = new Date(),
): string {
  for (let time = now.getTime(); ; time++) {
    const folder = `${backupsFolder}/${new Date(time).toISOString().replace(/[:.]/g, "-")}`;
    const isNew = mkdirSync(join(root, folder), { recursive: true }) !== undefined;
    if (!isNew) continue;
    for (const [path, content] of files) writeFileAtomic(join(root, folder, path), content);
    writeFileAtomic(join(root, folder, reasonFile), `${reason}\n`);
    return folder;
  }
}

/** Saves a file as it was when it passed. */
export function writePassedFile(root: string, path: string, text: string, pass: CodePass): void {
  const target = join(root, backupsFolder, formatPassName(pass), path);
  const old = readBytes(target);
  const bytes = encodeLike(text, readBytes(join(root, path)));
  // The file's time says when this code first passed.
  if (old?.equals(bytes)) return;
  if (old) writeBackup(root, [[path, old]], describeCodePass(pass), statSync(target).mtime);
  writeFileAtomic(target, bytes);
}

function listBackupNames(root: string): string[] {
  return isFolder(join(root, backupsFolder)) ? readdirSync(join(root, backupsFolder)) : [];
}

function readBackup(root: string, name: string, path: string): FileBackup | undefined {
  const folder = join(root, backupsFolder, name);
  const bytes = readBytes(join(folder, path));
  if (!bytes) return undefined;
  const content = {
    text: decodeText(bytes),
    checksum: hashBytes(bytes),
    ...(!isValidText(bytes) && {
      exactText: decodeLosslessly(bytes),
      release23Text: decodeLikeRelease23(bytes),
    }),
  };
  const pass = parsePassName(name);
  if (pass) return { ...content, time: statSync(join(folder, path)).mtimeMs, reason: describeCodePass(pass) };
  const time = Date.parse(name.replace(/T(\d\d)-(\d\d)-(\d\d)-/, "T$1:$2:$3."));
  const reason = readBytes(join(folder, reasonFile))?.toString().trim() ?? "";
  return Number.isNaN(time) ? undefined : { ...content, time, reason };
}

/** Returns a file's backups, in no particular order. */
export function readBackups(root: string, path: string): FileBackup[] {
  return listBackupNames(root).flatMap((name) => readBackup(root, name, path) ?? []);
}

/** Returns the passes of a chapter, in no particular order. */
export function readPasses(root: string, slug: string): PassBackup[] {
  return listBackupNames(root).flatMap((name) => {
    const pass = parsePassName(name);
    const folder = join(root, backupsFolder, name, toExercisePath(slug, ""));
    if (!pass || !isFolder(folder)) return [];
    const files = readdirSync(folder)
      .filter((file) => file.endsWith(".ts"))
      .map((file) => [file, readBackup(root, name, toExercisePath(slug, file))]);
    return { ...pass, files: Object.fromEntries(files) };
  });
}

/** Returns the exact bytes of a file's backup. */
export function findBackup(root: string, path: string, checksum: number | undefined): Buffer | undefined {
  return listBackupNames(root)
    .flatMap((name) => readBytes(join(root, backupsFolder, name, path)) ?? [])
    .find((bytes) => hashBytes(bytes) === checksum);
}
