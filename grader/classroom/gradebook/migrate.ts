/*
 * Migrates a folder from release 2.3 or earlier. ../store/old-intakes.ts reads its store as downloads. Those releases didn't keep all
 * that a mark needs today, so this presumes that the numbers which they exported are right, and records what that took.
 */

import { join } from "node:path";
import { markClass } from "../marking/mark-class.ts";
import { toSettledKey } from "../marking/marks.ts";
import { classFiles } from "../settings/class-files.ts";
import { normalizeName } from "../settings/roster.ts";
import { convertOldEncoding } from "../store/old-encoding.ts";
import { GradebookStore } from "../store/store.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { collectClassWork } from "../work/class-work.ts";
import { listCollectedColumns } from "../work/filed-downloads.ts";
import type { HistoryEntry } from "./history.ts";

/** Returns a folder as it is once it has been migrated. This writes nothing. */
export async function migrateFolder(folder: ClassFolder): Promise<ClassFolder> {
  const store = new GradebookStore(folder.path);
  if (!store.isOld() || folder.log.migration) return folder;
  const exported = [...listCollectedColumns(folder.downloads)].flatMap((column) =>
    store
      .readHistory<HistoryEntry>(column)
      .filter(({ revisions }) => revisions.at(-1)?.points !== undefined)
      .map((entry) => ({ column, ...entry })),
  );
  const missed = exported.flatMap(({ column, revisions, basis: { submitter, due } }) =>
    due && revisions.at(-1)?.status === "missing" ? [[`${column}/${normalizeName(submitter)}`, due]] : [],
  );
  // A number doesn't stand if the work behind it is lost or has no result, or if its deadline has moved since.
  const presumable = new Set(
    exported.flatMap(({ column, login, basis }) => {
      const { work, doubts = [] } =
        collectClassWork(folder).get(column)?.get(normalizeName(basis.submitter)) ?? {};
      const isKept = basis.counted === undefined || work?.submissions.some(({ id }) => id === basis.counted);
      return isKept && work?.due === basis.due
        ? doubts.flatMap(({ name }) => (name ? toSettledKey(column, { login }, name) : []))
        : [];
    }),
  );
  const settled = new Set<string>();
  // Settling some doubts can leave others that hold a mark only together.
  while (true) {
    const migrated = {
      ...folder,
      log: { ...folder.log, migration: { settled: [...settled], missed: Object.fromEntries(missed) } },
    };
    const { size } = settled;
    for (const { student, assignments } of (await markClass(migrated, new Date())).marks)
      for (const { mark } of assignments.flatMap(({ columns }) => columns))
        for (const key of mark.holds?.map(({ name }) => toSettledKey(mark.column, student, name)) ?? [])
          if (presumable.has(key)) settled.add(key);
    if (settled.size === size) return migrated;
  }
}

/**
 * Stores a folder's log, and returns the paths of the originals of any files that had to be converted to UTF-8 first. Until the last
 * write, an old store is as it was, so a migration that is interrupted simply starts again.
 */
export function saveLog({ path, log }: ClassFolder): string[] {
  const store = new GradebookStore(path);
  const names = store.isOld() ? [classFiles.policy, classFiles.roster, classFiles.scores] : [];
  const originals = names.flatMap((name) => convertOldEncoding(join(path, name)) ?? []);
  store.writeLog(log);
  return originals;
}
