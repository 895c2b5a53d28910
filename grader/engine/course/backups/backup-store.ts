/*
 * The backups of a learner's files, in .workbook/backups/. Each has a folder named after its time, with the files under their
 * own paths. Nothing ever deletes one. The code that passed is there too, in the folders that passed-code.ts names.
 * Paths in this module are relative to the workbook, with forward slashes.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { hashString } from "#lib/random";
import { decodeText } from "#support/decode-text.ts";
import { isFolder, writeFileAtomic } from "#support/files.ts";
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

/** Returns a file's backups, in no particular order. */
export function readBackups(root: string, path: string): FileBackup[] {
  const parent = join(root, backupsFolder);
  return (isFolder(parent) ? readdirSync(parent) : []).flatMap((name): FileBackup | [] => {
    const time = Date.parse(name.replace(/T(\d\d)-(\d\d)-(\d\d)-/, "T$1:$2:$3."));
    const bytes = readBytes(join(parent, name, path));
    if (!bytes) return [];
    const content = { text: decodeText(bytes), checksum: hashBytes(bytes) };
    const pass = parsePassName(name);
    if (pass)
      return { ...content, time: statSync(join(parent, name, path)).mtimeMs, reason: describeCodePass(pass) };
    const reason =
      readBytes(join(parent, name, reasonFile))
        ?.toString()
        .trim() ?? "";
    return Number.isNaN(time) ? [] : { ...content, time, reason };
  });
}

/** Returns the exact bytes of the newest backup of a file that matches. */
export function findBackup(
  root: string,
  path: string,
  isMatch: (text: string, checksum: number) => boolean,
): Buffer | undefined {
  const parent = join(root, backupsFolder);
  // The folders that are named after a time come last, and so are preferred.
  return (isFolder(parent) ? readdirSync(parent) : [])
    .sort((a, b) => Number(/^\d/.test(a)) - Number(/^\d/.test(b)) || a.localeCompare(b))
    .flatMap((name) => readBytes(join(parent, name, path)) ?? [])
    .findLast((bytes) => isMatch(decodeText(bytes), hashBytes(bytes)));
}
