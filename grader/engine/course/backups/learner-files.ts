/*
 * Writes the files in exercises/, for the commands and for the book's editor. Nothing replaces a text until it has a backup,
 * except for typing over what the book itself saved.
 *
 * Another program can overwrite a file at any time, even while the book is closed. So the book's last save has a copy, which
 * becomes a backup once the file turns out to differ. So does any version that this process has read.
 * Paths are relative to the workbook, with forward slashes.
 */
import { existsSync, mkdirSync, readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { decodeLikeRelease23, decodeLosslessly, decodeText, isValidText } from "#support/decode-text.ts";
import { writeFileAtomic } from "#support/files.ts";
import { moveFile, removePath } from "#support/move-file.ts";
import { toExercisePath } from "../layers.ts";
import { folders } from "../paths.ts";
import { backupsFolder, readBytes, writeBackup } from "./backup-store.ts";
import { editReasons, isEditReason } from "./edit-reasons.ts";
import { encodeLike } from "./encode-like.ts";

/** Locates the book's last save, and the record that another program has replaced such a save. */
function locateCopies(root: string, path: string) {
  const locate = (folder: string) => join(root, backupsFolder, folder, path);
  return { lastSave: locate("last-saved-in-the-book"), conflict: locate("conflicts") };
}

const decode = (bytes: Buffer | undefined) => bytes && decodeText(bytes);

/** The version of each file that this process has read last, unless it has written one since, by absolute path. */
const lastRead = new Map<string, { readonly bytes: Buffer; readonly time: Date }>();

/** Returns a file's bytes. If another program has changed them, it backs up the version before. */
function readAndCompare(root: string, path: string): Buffer | undefined {
  const { lastSave } = locateCopies(root, path);
  const location = join(root, path);
  const bytes = readBytes(location);
  const ours = readBytes(lastSave);
  const known = lastRead.get(location);
  // Release 2.3 kept its copy as UTF-8, without the file's line endings and byte order mark.
  const readings = bytes ? [decodeLosslessly(bytes), decodeLikeRelease23(bytes)] : [];
  if (ours && !readings.includes(decodeLosslessly(ours))) {
    writeBackup(root, [[path, ours]], "before another program changed it", statSync(lastSave).mtime);
    writeConflict(root, path, JSON.stringify({ text: decodeLosslessly(ours) }));
    removePath(lastSave);
  } else if (known && !bytes?.equals(known.bytes))
    writeBackup(root, [[path, known.bytes]], "before a save from elsewhere", known.time);
  if (bytes) lastRead.set(location, { bytes, time: statSync(location).mtime });
  else lastRead.delete(location);
  return bytes;
}

/** Returns a file's text, or undefined if there is no such file. */
export function readExercise(root: string, path: string): string | undefined {
  return decode(readAndCompare(root, path));
}

/** Returns the book's saves that were replaced from elsewhere, by the name of a chapter's file. `FileSaver` parses them. */
export function readConflicts(root: string, slug: string): { [file: string]: string | undefined } {
  const list = (folder: string) =>
    (existsSync(folder) ? readdirSync(folder) : []).filter((name) => name.endsWith(".ts"));
  const { lastSave, conflict } = locateCopies(root, toExercisePath(slug, ""));
  // This also notices a file that has been deleted.
  for (const name of list(lastSave)) readAndCompare(root, toExercisePath(slug, name));
  return Object.fromEntries(list(conflict).map((name) => [name, decode(readBytes(join(conflict, name)))]));
}

/** Records a version that was replaced from elsewhere, which must have a backup. Without a text, it removes the record. */
export function writeConflict(root: string, path: string, text: string | undefined): void {
  const { conflict } = locateCopies(root, path);
  if (text === undefined) removePath(conflict);
  else writeFileAtomic(conflict, text);
}

/**
 * Saves a text from the book, unless another program has changed the file since the page read `expected`. Returns the text
 * that the file has afterward. Typing never changes a file that isn't valid text, whose bytes it would destroy.
 *
 * @param reason Labels the backup of the old text. It is absent if the learner has typed over their own typing.
 */
export function saveFromBook(
  root: string,
  path: string,
  text: string,
  expected: string,
  reason?: string,
): string {
  const copies = locateCopies(root, path);
  const old = readAndCompare(root, path);
  const current = decode(old) ?? expected;
  if (current !== expected || (old && !isValidText(old) && isEditReason(reason))) return current;
  const isOwn = existsSync(copies.lastSave);
  if (old && (reason || !isOwn)) writeBackup(root, [[path, old]], reason ?? editReasons.typing);
  const bytes = encodeLike(text, old);
  writeExercise(root, path, bytes);
  writeFileAtomic(copies.lastSave, bytes);
  return text;
}

/**
 * Backs up the files that exist, and then replaces them. A string is encoded like the file that it replaces. Returns the
 * backup's folder, unless none existed.
 */
export function replaceFiles(
  root: string,
  contents: ReadonlyMap<string, string | Uint8Array>,
  reason: string,
  now = new Date(),
): string | undefined {
  const old = new Map<string, Buffer>();
  for (const path of contents.keys()) {
    const bytes = readAndCompare(root, path);
    if (bytes) old.set(path, bytes);
  }
  const folder = old.size > 0 ? writeBackup(root, old, reason, now) : undefined;
  for (const [path, content] of contents) {
    // An editor may have saved the file while the backup was being written.
    const latest = readBytes(join(root, path));
    if (latest && !old.get(path)?.equals(latest)) writeBackup(root, [[path, latest]], reason, now);
    // The learner has asked for this change, so it is no conflict.
    removePath(locateCopies(root, path).lastSave);
    writeExercise(root, path, typeof content === "string" ? encodeLike(content, latest) : content);
  }
  return folder;
}

/** Replaces a file atomically. The temporary file is outside exercises/, so that a kill leaves nothing there. */
function writeExercise(root: string, path: string, bytes: Uint8Array): void {
  lastRead.delete(join(root, path));
  // A link to a file elsewhere must remain a link.
  const target = existsSync(join(root, path)) ? realpathSync(join(root, path)) : join(root, path);
  const staged = join(root, folders.state, `changing/${process.pid}`);
  mkdirSync(dirname(target), { recursive: true });
  writeFileAtomic(staged, bytes);
  try {
    moveFile(staged, target);
  } catch (error) {
    removePath(staged);
    if ((error as NodeJS.ErrnoException).code !== "EXDEV") throw error;
    writeFileAtomic(target, bytes);
  }
}
