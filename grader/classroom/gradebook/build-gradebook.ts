import { markClass } from "../marking/mark-class.ts";
import type { ColumnMark } from "../marking/mark-types.ts";
import type { StudentMarks } from "../marking/marks.ts";
import type { GradingPolicy } from "../settings/policy.ts";
import { normalizeName } from "../settings/roster.ts";
import { GradebookStore } from "../store/store.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { computeCourseTotal } from "./course-total.ts";
import { type ExportChanges, reviseExportHistory } from "./export-history.ts";
import type { Gradebook, GradebookRow } from "./gradebook.ts";
import { describeBasis, type HistoryEntry, reviseEntry } from "./history.ts";
import { migrateFolder, saveLog } from "./migrate.ts";
import { assertCurrentPoints } from "./points-rule.ts";
import { recordExports } from "./record-exports.ts";

/** Applies the current policy to the stored results, without changing the store. */
export async function readGradebook(folder: ClassFolder, now = new Date()): Promise<Gradebook> {
  return (await buildGradebook(folder, now)).gradebook;
}

/** Applies the current policy to the stored results, and records the marks. */
export async function updateGradebook(
  folder: ClassFolder,
  now = new Date(),
): Promise<ExportChanges & { readonly gradebook: Gradebook }> {
  const { gradebook, changes, interrupted, history, columnHistories, exported } = await buildGradebook(
    folder,
    now,
  );
  const store = new GradebookStore(folder.path);
  const log = store.isCurrent() ? store.readLog() : gradebook.folder.log;
  if (!store.isCurrent() || JSON.stringify(log.exported) !== JSON.stringify(exported))
    saveLog({ ...folder, log: { ...log, exported } });
  // This comes first, because its reasons come from comparing the marks with the columns' histories as they were.
  store.writeExportHistory(history);
  for (const [column, entries] of columnHistories) store.writeHistory(column, [...entries.values()]);
  for (const column of gradebook.columns)
    if (column.isSolutionReleased) store.recordRelease(column.slug, now);
  return { gradebook, changes, interrupted };
}

/** The entries of each column's history.json, by normalized login. Those of students who have left stay in it. */
type ColumnHistories = ReadonlyMap<string, Map<string, HistoryEntry>>;

async function buildGradebook(stored: ClassFolder, now: Date) {
  assertCurrentPoints(stored);
  const store = new GradebookStore(stored.path);
  const time = now.toISOString();
  const { folder, assignments, marks: allMarks } = await markClass(await migrateFolder(stored), now);
  const columns = assignments
    .flatMap((assignment) => assignment.columns)
    .filter(({ isCollected }) => isCollected)
    .sort((a, b) => (a.slug < b.slug ? -1 : 1));
  const columnHistories: ColumnHistories = new Map(
    columns.map(({ slug }) => [
      slug,
      new Map(store.readHistory<HistoryEntry>(slug).map((entry) => [normalizeName(entry.login), entry])),
    ]),
  );
  const revised = new Set<ColumnMark>();
  const rows = allMarks.map((computed): GradebookRow => {
    const { student } = computed;
    const added = addToHistories(columnHistories, folder.policy, computed, time);
    for (const { mark, isRevised } of added) if (isRevised) revised.add(mark);
    const marks = added.map(({ mark }) => mark).sort((a, b) => (a.column < b.column ? -1 : 1));
    const assignmentMarks = assignments.flatMap(({ name }) =>
      computed.assignments.map(({ mark }) => mark).filter(({ assignment }) => assignment === name),
    );
    return {
      student,
      assignmentMarks,
      marks,
      course: computeCourseTotal(folder, student, assignmentMarks, marks),
    };
  });
  const current = { folder, time, columns, assignments, rows };
  const revision = reviseExportHistory(current, revised);
  const exported = recordExports(folder, assignments, allMarks, time);
  return {
    ...revision,
    gradebook: { ...current, changes: revision.history.changes },
    columnHistories,
    exported,
  };
}

/** Updates a student's entries in the columns' histories, and returns each of their marks with its history. */
function addToHistories(
  histories: ColumnHistories,
  policy: GradingPolicy,
  { student, assignments, lateDays, ungraded }: StudentMarks,
  time: string,
): { readonly mark: ColumnMark; readonly isRevised: boolean }[] {
  const login = normalizeName(student.login);
  return assignments
    .flatMap(({ columns }) => columns)
    .map((counted) => {
      const { mark } = counted;
      const entries = histories.get(mark.column);
      const previous = entries?.get(login);
      const revision = {
        time,
        status: mark.isExcused ? ("excused" as const) : mark.status,
        points: mark.points,
      };
      const isWaiting = mark.holds?.some((hold) => hold.isWaiting) && ungraded.length > 0;
      const entry = isWaiting
        ? previous
        : reviseEntry(previous, student.login, revision, describeBasis(counted, policy));
      if (entry) entries?.set(login, entry);
      const history = entry?.revisions ?? [];
      const isRevised = previous !== undefined && history.length > previous.revisions.length;
      return { mark: { ...mark, lateDays, history }, isRevised };
    });
}
