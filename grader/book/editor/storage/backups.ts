/* The backups that the browser keeps: all of a hosted book's, and those that `npm start` couldn't take. */

import { listSkips } from "#book/client/progress-store.ts";
import {
  listStoredKeys,
  readStored,
  readStoredJson,
  removeStored,
  writeStored,
} from "#book/client/storage.ts";
import type { FileBackup } from "#engine/course/backups/backup-store.ts";
import {
  type CodePass,
  describeCodePass,
  formatPassName,
  listSuperseded,
} from "#engine/course/backups/passed-code.ts";
import { hashString } from "#lib/random";

/** The number of backups of one file that the browser keeps, and that the menu lists, apart from those that passed. */
export const maxBackupsPerFile = 20;

/**
 * The number of stored characters beyond which a pass replaces the previous one outright. Browsers allow about five
 * million, and the rest is for the reader's code and the latest passes.
 */
const maxUsedLength = 2_000_000;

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

/** Saves a file as it was when it passed. Returns whether the backup will outlive the page. */
export function addPassedFile(slug: string, file: string, text: string, pass: CodePass): boolean {
  const prefix = getPassPrefix(slug, file);
  const old = readStoredJson<FileBackup>(prefix + formatPassName(pass));
  const usedLength = listStoredKeys("").reduce((sum, key) => sum + (readStored(key)?.length ?? 0), 0);
  if (old && old.text !== text && usedLength < maxUsedLength) addBackup(slug, file, old.text, old.reason);
  const backup: FileBackup = { text, time: Date.now(), reason: describeCodePass(pass), isPass: true };
  if (!writeStored(prefix + formatPassName(pass), backup)) return false;
  const names = listStoredKeys(prefix).map((key) => key.slice(prefix.length));
  for (const name of listSuperseded(pass, names)) removeStored(prefix + name);
  return true;
}

/** Adds a backup, and deletes the oldest ones beyond the limit. Returns whether the backup will outlive the page. */
export function addBackup(slug: string, file: string, text: string, reason: string): boolean {
  const [newest] = listBackups(slug, file);
  const time = Math.max(Date.now(), (newest?.time ?? 0) + 1);
  const duplicates = listKeys(slug, file).filter((key) => readStoredJson<FileBackup>(key)?.text === text);
  // Each backup has its own key, so that tabs can't overwrite each other's.
  if (!writeStored(`backup/${slug}/${file}/${time}`, { text, time, reason } satisfies FileBackup))
    return false;
  for (const key of duplicates) removeStored(key);
  // An undo needs its backup however old that is.
  const needed = listSkips().map(({ replaced }) => replaced[file]);
  // Earlier passes go first, or regrading a finished part would push out the backup from before a reset.
  const keys = listKeys(slug, file);
  const isEarlierPass = (key: string) =>
    readStoredJson<FileBackup>(key)?.reason.startsWith("passed ") === true;
  const expendableFirst = [...keys.filter(isEarlierPass), ...keys.filter((key) => !isEarlierPass(key))];
  for (const key of expendableFirst.slice(0, -maxBackupsPerFile))
    if (!needed.includes(hashString(readStoredJson<FileBackup>(key)?.text ?? ""))) removeStored(key);
  return true;
}
