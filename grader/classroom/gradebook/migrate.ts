/*
 * Migrates a folder from release 2.4 or earlier, whose store ../store reads as today's downloads. Those releases didn't keep all that a
 * mark needs today, so this presumes that the numbers which they exported are right, and records what that took.
 */

import { join } from "node:path";
import { sum } from "#engine/runner/score.ts";
import { markClass } from "../marking/mark-class.ts";
import { toSettledKey } from "../marking/marks.ts";
import { classFiles, movePrintedWork } from "../settings/class-files.ts";
import { getColumnKey } from "../settings/columns.ts";
import { isAssigned } from "../settings/policy.ts";
import { isSameName, normalizeName, readPlace } from "../settings/roster.ts";
import type { ExportRecord } from "../store/export-record.ts";
import { convertOldEncoding } from "../store/old-encoding.ts";
import { GradebookStore } from "../store/store.ts";
import { countDaysLate } from "../tables/class-time.ts";
import { type ClassFolder, readClassFolder } from "../work/class-folder.ts";
import { collectClassWork } from "../work/class-work.ts";
import { listCollectedColumns } from "../work/filed-downloads.ts";
import { type ExportHistory, readOldExports } from "./export-history.ts";
import type { HistoryEntry } from "./history.ts";

/** A column's mark that an earlier release computed. */
type OldMark = HistoryEntry & { readonly column: string };

/** Returns a folder as it is once it has been migrated. This writes nothing. */
export async function migrateFolder(old: ClassFolder): Promise<ClassFolder> {
  const store = new GradebookStore(old.path);
  if (!store.isOld() || old.log.exported) return old;
  const marks = [...listCollectedColumns(old.downloads)]
    .flatMap((column) => store.readHistory<HistoryEntry>(column).map((entry) => ({ column, ...entry })))
    .filter(({ revisions }) => revisions.at(-1)?.points !== undefined);
  const { settled: earlier = [], missed = {} } = old.log.migration ?? {};
  const log = { ...old.log, exported: recordOldExports(old, marks) };
  const lastPassedAt = log.downloads
    .map(({ passedAt }) => passedAt)
    .sort()
    .at(-1);
  const migration = {
    settled: [...earlier],
    missed: { ...missed },
    renamed: listRenamedDoubts(old),
    lastPassedAt,
  };
  const folder = readClassFolder(old.path, old.root, { log: { ...log, migration } });
  const presumable = new Set<string>();
  for (const { column, login, revisions, basis } of marks) {
    const { work } = collectClassWork(folder).get(column)?.get(normalizeName(basis.submitter)) ?? {};
    const counted = work?.submissions.find(({ id }) => id === basis.counted);
    // The penalty for late work that came with another assignment also stands for a missed deadline.
    const isPenalized = counted?.isForOtherColumn && countDaysLate(counted.submittedAt, basis) > 0;
    if (basis.due && (revisions.at(-1)?.status === "missing" || isPenalized))
      migration.missed[`${column}/${normalizeName(basis.submitter)}`] = basis.due;
    // A number doesn't stand if the work behind it is lost, or if its deadline has moved since.
    if ((counted || basis.counted === undefined) && work?.due === basis.due)
      presumable.add(toSettledKey(column, { login }));
  }
  // Settling some doubts can leave others that hold a mark only together.
  while (true) {
    const migrated = { ...folder };
    const keys = (await markClass(migrated, new Date())).marks.flatMap(({ student, assignments }) =>
      assignments
        .flatMap(({ columns }) => columns)
        .filter(({ mark }) => presumable.has(toSettledKey(mark.column, student)))
        .flatMap(({ mark }) => mark.holds ?? [])
        // With free late days, the doubt may be about another column than the one that it holds.
        .flatMap(({ name, column }) =>
          name && column && presumable.has(toSettledKey(column, student))
            ? toSettledKey(column, student, name)
            : [],
        ),
    );
    if (keys.every((key) => migration.settled.includes(key))) return migrated;
    migration.settled.push(...new Set(keys));
  }
}

/** Finds the doubts that class.json has answered under a name which covered several. */
function listRenamedDoubts(folder: ClassFolder): Record<string, string[]> {
  const { accept = [], setAside = [] } = folder.policy;
  const renamed: Record<string, string[]> = {};
  for (const { doubts } of collectClassWork(folder)
    .values()
    .flatMap((all) => all.values()))
    for (const { name = "", formerName = "" } of doubts)
      if ([...accept, ...setAside].includes(formerName))
        renamed[formerName] = [...(renamed[formerName] ?? []), name];
  return renamed;
}

/** The teams and the rubrics come from the old marks, and the sections and the time zone from today's settings, which are all we have. */
function recordOldExports(folder: ClassFolder, marks: readonly OldMark[]): ExportRecord {
  const { policy, roster, log } = folder;
  const store = new GradebookStore(folder.path);
  const byColumn = Map.groupBy(marks, ({ column }) => column);
  const columns = [...byColumn].map(([column, [first]]) => {
    const entry = policy.chapters[getColumnKey(column)] ?? {};
    const rubric = (collectClassWork(folder).get(column) ?? new Map<string, never>())
      .values()
      .flatMap(({ work }) => work.submissions)
      .map(({ version }) => (version && store.readResult(version)?.parts) ?? [])
      .map((parts) =>
        parts.map(({ report: { part, maxPoints, stretch } }) => ({ part, points: maxPoints, stretch })),
      )
      .find((parts) => {
        const points = sum(parts.map((part) => (isAssigned(entry, part) ? part.points : 0)));
        return parts[0] && (entry.points ?? points) === first?.basis.maxPoints;
      });
    return [getColumnKey(column), { timeZone: policy.timeZone, rubric }];
  });
  const { cells } = store.readExportHistory<ExportHistory>() ?? readOldExports(folder);
  const groups = log.downloads.flatMap(({ table }) =>
    [...table.moodle, ...table.canvas].map(({ group }) => group),
  );
  const students = [...roster.students, ...roster.dropped].map((student) => {
    const isOwn = ({ login }: { login: string }) => isSameName(login, student.login);
    const places = [...byColumn].map(([column, all]) => {
      const { submitter } = all.find(isOwn)?.basis ?? {};
      const team =
        submitter && !isOwn({ login: submitter }) && !groups.includes(submitter) ? submitter : undefined;
      return [getColumnKey(column), { ...readPlace(student, column), ...(submitter && { team }) }];
    });
    const standing = cells
      .filter((cell) => isOwn(cell) && typeof cell.mark?.points === "number")
      .map(({ file, mark }) => [file, { points: mark?.points, since: "" }]);
    return {
      student: { ...student, places: Object.fromEntries(places) },
      marks: Object.fromEntries(standing),
    };
  });
  return { columns: Object.fromEntries(columns), students };
}

/**
 * Stores a folder's log, and returns the paths of the originals of any files that had to be converted to UTF-8 first. A migration that is
 * interrupted simply starts again.
 */
export function saveLog({ path, log }: ClassFolder): string[] {
  const store = new GradebookStore(path);
  const names = store.hasOldEncoding() ? [classFiles.policy, classFiles.roster, classFiles.scores] : [];
  const originals = names.flatMap((name) => convertOldEncoding(join(path, name)) ?? []);
  movePrintedWork(path);
  store.writeLog(log);
  return originals;
}
