/* The backups that the browser keeps: all of a hosted book's, and those that `npm start` couldn't take. */

import { listSkips } from "#book/client/progress-store.ts";
import {
  crowdedLength,
  isUnstored,
  listStoredKeys,
  measureStorage,
  readStored,
  readStoredJson,
  removeStored,
  writeStored,
} from "#book/client/storage.ts";
import type { FileBackup, PassBackup } from "#engine/course/backups/backup-store.ts";
import { editReasons } from "#engine/course/backups/edit-reasons.ts";
import {
  type CodePass,
  describeCodePass,
  formatPassName,
  listSuperseded,
  parsePassName,
} from "#engine/course/backups/passed-code.ts";
import { hashString } from "#lib/random";

/** The number of a file's latest backups that the browser keeps even if its storage is crowded. */
const minBackupsPerFile = 20;

/** These backups are the most numerous, and hold what the reader has moved on from. */
const isExpendable = (reason = "") => reason === editReasons.undoneTyping || reason.startsWith("passed ");

/** Returns what a backup has passed, as in "passed step 3 of 04.2", if anything. */
export const findPass = ({ reason, passed }: FileBackup) => (reason.startsWith("passed ") ? reason : passed);

const listKeys = (slug: string, file: string) => {
  const prefix = `backup/${slug}/${file}/`;
  // An imported folder could have the same name as the file.
  return listStoredKeys(prefix).filter((key) => !key.includes("/", prefix.length));
};

const getPassPrefix = (slug: string, file: string) => `passed/${slug}/${file}/`;

/** Returns a file's backups, newest first. */
export function listBackups(slug: string, file: string): FileBackup[] {
  return [...listKeys(slug, file), ...listStoredKeys(getPassPrefix(slug, file))]
    .flatMap((key) => readStoredJson<FileBackup>(key) ?? [])
    .sort((a, b) => b.time - a.time);
}

/** Groups the keys that start with a prefix by the name of their pass. */
const groupPassKeys = (prefix: string) =>
  Map.groupBy(listStoredKeys(prefix), (key) => key.replace(/.*\//, ""));

/** Returns the passes of a chapter, in no particular order. */
export function listPasses(slug: string): PassBackup[] {
  return [...groupPassKeys(`passed/${slug}/`)].flatMap(([name, keys]) => {
    const pass = parsePassName(name);
    const files = keys.map((key) => [key.split("/")[2], readStoredJson<FileBackup>(key)]);
    return pass && files.every(([, backup]) => backup) ? { ...pass, files: Object.fromEntries(files) } : [];
  });
}

/** Stores all the files of a pass, or none of them. Returns whether the backup will outlive the page. */
export function addPass(slug: string, texts: { readonly [file: string]: string }, pass: CodePass): boolean {
  const files = Object.entries(texts).map(([file, text]) => {
    const prefix = getPassPrefix(slug, file);
    const key = prefix + formatPassName(pass);
    const old = readStoredJson<FileBackup>(key);
    if (old && old.text !== text) addBackup(slug, file, old.text, old.reason);
    return { prefix, key, text, old };
  });
  makeRoom();
  const details = { time: Date.now(), reason: describeCodePass(pass) };
  const results = files.map(({ key, text }) => writeStored(key, { text, ...details } satisfies FileBackup));
  if (results.includes(false)) {
    // A pass that is only in memory is whole, for as long as it lasts.
    if (!results.includes(true)) return false;
    for (const { key } of files) removeStored(key);
    for (const { key, old } of files) if (old) writeStored(key, old);
    return false;
  }
  for (const { prefix } of files) {
    const names = listStoredKeys(prefix).map((key) => key.slice(prefix.length));
    for (const name of listSuperseded(pass, names)) removeStored(prefix + name);
  }
  return true;
}

/** Adds a backup, in place of any with the same text. Returns whether it will outlive the page. */
export function addBackup(slug: string, file: string, text: string, reason: string): boolean {
  const keys = listKeys(slug, file);
  const duplicates = keys.filter((key) => readStoredJson<FileBackup>(key)?.text === text);
  const isStored = duplicates.some((key) => !isUnstored(key));
  if (isStored && isExpendable(reason)) return true;
  const passed = listBackups(slug, file).flatMap((each) => (each.text === text && findPass(each)) || [])[0];
  makeRoom();
  const time = Math.max(Date.now(), getTime(keys.at(-1) ?? "") + 1);
  // Each backup has its own key, so that tabs can't overwrite each other's.
  const isAdded = writeStored(`backup/${slug}/${file}/${time}`, {
    text,
    time,
    reason,
    passed,
  } satisfies FileBackup);
  for (const key of duplicates) if (isAdded || isUnstored(key)) removeStored(key);
  return isAdded || duplicates.some((key) => readStored(key) !== undefined);
}

const getTime = (key: string) => Number(/\d*$/.exec(key)?.[0]);

/** Lists the keys of each pass that a later one of its part has followed, oldest first. */
function listEarlierPasses(): string[][] {
  const passes = [...groupPassKeys("passed/").values()]
    .filter((keys) => !keys.some(isUnstored))
    .map((keys) => ({ keys, ...readStoredJson<FileBackup>(keys[0] ?? "") }))
    .sort((a, b) => (a.time ?? 0) - (b.time ?? 0));
  return passes
    .filter(({ reason }, i) => passes.slice(i + 1).some((later) => later.reason === reason))
    .map(({ keys }) => keys);
}

/**
 * Deletes backups for as long as storage is crowded: first the expendable ones, then old ones of files that have many, and
 * then earlier passes, each with all of its files.
 */
function makeRoom(): void {
  let excess = measureStorage() - crowdedLength;
  if (excess <= 0) return;
  // Undoing a skip needs its backup, however old that is.
  const needed = listSkips().flatMap(({ replaced }) => Object.values(replaced));
  const backups = listStoredKeys("backup/")
    .sort((a, b) => getTime(a) - getTime(b))
    .map((key) => ({ key, folder: key.replace(/\d*$/, ""), ...readStoredJson<FileBackup>(key) }));
  const lasting = backups.filter(({ reason }) => !isExpendable(reason));
  const old = lasting.filter(
    ({ folder }, i) =>
      lasting.slice(i + 1).filter((later) => later.folder === folder).length >= minBackupsPerFile,
  );
  for (const { key, text = "" } of [...backups.filter(({ reason }) => isExpendable(reason)), ...old]) {
    if (excess <= 0 || needed.includes(hashString(text))) continue;
    removeStored(key);
    excess -= text.length;
  }
  for (const keys of listEarlierPasses()) if (measureStorage() > crowdedLength) keys.forEach(removeStored);
}
