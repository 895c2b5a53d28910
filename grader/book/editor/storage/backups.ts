import { listStoredKeys, readStoredJson, removeStored, writeStored } from "#book/client/storage.ts";

/** A version of a file that was replaced by something other than typing, and that the reader can restore. */
export interface FileBackup {
  readonly text: string;
  /** The time of the backup, in milliseconds since the epoch. */
  readonly time: number;
  /** A phrase such as "before the reset". */
  readonly reason: string;
}

const maxBackupsPerFile = 5;

const listKeys = (slug: string, file: string) => listStoredKeys(`backup/${slug}/${file}/`);

/** Returns a file's backups, newest first. */
export function listBackups(slug: string, file: string): FileBackup[] {
  return listKeys(slug, file)
    .flatMap((key) => readStoredJson<FileBackup>(key) ?? [])
    .reverse();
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
  for (const key of listKeys(slug, file).slice(0, -maxBackupsPerFile)) removeStored(key);
  return true;
}
