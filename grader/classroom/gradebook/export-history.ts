/*
 * Finds the changes to the exported numbers by comparing each with the one that was recorded last, so that no cause can be
 * overlooked. Only the explanations depend on knowing causes. Those that lie in a column come from history.ts.
 */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { parse } from "csv-parse/sync";
import { selectMarks } from "../marking/assignments.ts";
import type { ColumnMark, MarkRevision } from "../marking/mark-types.ts";
import { classFiles } from "../settings/class-files.ts";
import { getColumnKey } from "../settings/columns.ts";
import { formatAdjustment } from "../settings/policy.ts";
import { normalizeName } from "../settings/roster.ts";
import { readOldFacts } from "../store/old-intakes.ts";
import { GradebookStore } from "../store/store.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { type ExportedCell, type ExportedColumn, isMarked, listExportedColumns } from "./exported-columns.ts";
import type { ExportedMark, Gradebook, MarkChange } from "./gradebook.ts";

/** The contents of exports.json. */
export interface ExportHistory {
  /** Every cell of the latest export. */
  readonly cells: readonly RecordedCell[];
  /** Every change so far, oldest first. */
  readonly changes: readonly MarkChange[];
  /** The changes that may not have reached the files yet, because the history is written before them. */
  readonly unpublished?: readonly MarkChange[];
}

interface RecordedCell {
  readonly file: string;
  readonly login: string;
  readonly mark: ExportedMark | undefined;
  /** The settings that act on an assignment's mark besides its columns' marks, each with the words that announce it. */
  readonly settings?: { readonly [subject: string]: string };
}

/** How the exports differ from the last record. */
export interface ExportChanges {
  readonly changes: readonly MarkChange[];
  /** The changes of earlier runs that never got as far as {@link recordPublication}. */
  readonly interrupted: readonly MarkChange[];
}

/**
 * Returns the history with the gradebook's current numbers, and the changes that this adds to it.
 *
 * @param revised The columns' marks that have changed since the history was last recorded.
 */
export function reviseExportHistory(
  gradebook: Omit<Gradebook, "changes">,
  revised: ReadonlySet<ColumnMark>,
): ExportChanges & { readonly history: ExportHistory } {
  const { folder, time } = gradebook;
  const columns = listExportedColumns(gradebook);
  const recorded = new GradebookStore(folder.path).readExportHistory<ExportHistory>();
  const previous = recorded ?? readOldExports(folder, columns);
  // If an old folder has lost its reports, only the columns' histories show that a mark is a revision.
  const hasNoRecord = !recorded && previous.cells.length === 0;
  const getId = ({ file, login }: RecordedCell) => `${file}/${normalizeName(login)}`;
  const unmatched = new Map(previous.cells.map((cell) => [getId(cell), cell]));
  const cells: RecordedCell[] = [];
  const changes: MarkChange[] = [];
  for (const column of columns) {
    const wasExported = [...previous.cells, ...previous.changes].some(({ file }) => file === column.file);
    for (const cell of column.cells) {
      const current = recordCell(column, cell);
      const old = unmatched.get(getId(current));
      unmatched.delete(getId(current));
      cells.push(current);
      if (isSameMark(old?.mark, current.mark)) continue;
      const { file, login, mark: after } = current;
      const marks = column.assignment ? selectMarks(column.assignment, cell.row.marks) : [];
      const isFirstExport = hasNoRecord ? !marks.some((mark) => revised.has(mark)) : !wasExported;
      const reasons = [...explainColumns(marks, revised), ...compareSettings(old, current)];
      if (reasons.length === 0) reasons.push(describeOtherCause(column, old?.mark, after));
      changes.push({ time, file, login, before: old?.mark, after, reasons, isFirstExport });
    }
  }
  for (const { file, login, mark: before } of unmatched.values()) {
    if (!before) continue;
    const reasons = explainRemoval(gradebook, file, login, revised);
    changes.push({ time, file, login, before, after: undefined, reasons, isFirstExport: false });
  }
  const lasting = changes.filter(({ isFirstExport }) => !isFirstExport);
  const interrupted = previous.unpublished ?? [];
  const history = {
    cells,
    changes: [...previous.changes, ...lasting],
    unpublished: [...interrupted, ...lasting],
  };
  return { history, changes, interrupted };
}

/** Notes that the files now have every recorded change. */
export function recordPublication({ path }: ClassFolder): void {
  const store = new GradebookStore(path);
  const history = store.readExportHistory<ExportHistory>();
  if (history?.unpublished?.length) store.writeExportHistory({ ...history, unpublished: [] });
}

function isSameMark(a: ExportedMark | undefined, b: ExportedMark | undefined): boolean {
  return a?.points === b?.points && a?.maxPoints === b?.maxPoints && a?.moodleMaximum === b?.moodleMaximum;
}

function recordCell(
  { file, assignment, maxPoints, moodleMaximum }: ExportedColumn,
  cell: ExportedCell,
): RecordedCell {
  const { login } = cell.row.student;
  const mark = isMarked(cell)
    ? { points: cell.points ?? ("excused" as const), maxPoints, moodleMaximum }
    : undefined;
  const {
    breakdown = [],
    override,
    adjustments = [],
  } = cell.row.assignmentMarks.find((one) => one.assignment === assignment?.name) ?? {};
  const settings: { [subject: string]: string } = {};
  for (const { key, weight } of breakdown)
    if (weight !== undefined) settings[`weight of ${key}`] = `weight of ${key} is now ${weight}`;
  if (moodleMaximum !== undefined)
    settings["scaling for Moodle"] = `Moodle's maximum is now ${moodleMaximum}`;
  if (override) settings.override = `override: ${override.reason}`;
  if (adjustments.length > 0)
    settings.adjustment = `adjusted by ${adjustments.map(formatAdjustment).join(" and ")}`;
  return { file, login, mark, settings };
}

function compareSettings(old: RecordedCell | undefined, { settings: after = {} }: RecordedCell): string[] {
  // Without a record of the weights, nobody can say that they have changed.
  const { override, adjustment, ...assumedUnchanged } = after;
  const before = old?.settings ?? assumedUnchanged;
  return Object.keys({ ...before, ...after })
    .filter((subject) => before[subject] !== after[subject])
    .map((subject) => after[subject] ?? `${subject} removed`);
}

/** Says why an assignment's columns changed. If it has several, each reason names its column and that column's own marks. */
function explainColumns(marks: readonly ColumnMark[], revised: ReadonlySet<ColumnMark>): string[] {
  const format = ({ status, points }: MarkRevision) =>
    status === "missing" && points === 0 ? status : (points ?? status);
  return marks
    .filter((mark) => revised.has(mark))
    .flatMap(({ column, history }) => {
      const [before, after] = history.slice(-2) as [MarkRevision, MarkRevision];
      if (marks.length === 1) return after.reasons;
      return [`${getColumnKey(column)}: ${format(before)} → ${format(after)}`, ...after.reasons].join(", ");
    });
}

/** Names the only causes that remain when no column's mark and no recorded setting has changed. */
function describeOtherCause(
  { kind }: ExportedColumn,
  before: ExportedMark | undefined,
  after: ExportedMark | undefined,
): string {
  if (after?.points === "excused" && before?.points !== "excused") return "excused";
  if (before?.points === "excused" && after?.points !== "excused") return "no longer excused";
  if (kind === "score")
    return before && after && before.points === after.points ? "maximum changed" : "scores.csv changed";
  if (!before) return "all of its marks are in";
  if (!after) return "one of its marks is awaited";
  return kind === "assignment" ? "class.json changed" : "its marks or their weights changed";
}

/** Says why a student or a whole column has left the exports. */
function explainRemoval(
  { assignments, rows }: Omit<Gradebook, "changes">,
  file: string,
  login: string,
  revised: ReadonlySet<ColumnMark>,
): string[] {
  const row = rows.find(({ student }) => normalizeName(student.login) === normalizeName(login));
  if (!row) return ["no longer enrolled"];
  const assignment = assignments.find(({ slug }) => slug === file);
  if (assignment?.columns.some(({ isCollected }) => !isCollected)) return ["download taken back"];
  const reasons = assignment ? explainColumns(selectMarks(assignment, row.marks), revised) : [];
  return reasons.length > 0 ? reasons : [`${file}.csv is no longer exported`];
}

/** Releases 2.0 and 2.1 kept no such history, so it starts from the files that they last wrote for Canvas. */
export function readOldExports(
  { path }: ClassFolder,
  columns: readonly ExportedColumn[] = [],
): ExportHistory {
  const folder = join(path, classFiles.reports, "canvas");
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith(".csv")) : [];
  // A spreadsheet may have saved a file in a format of its own.
  const options = { bom: true, relaxQuotes: true, skipRecordsWithError: true };
  const cells = names.flatMap((name) => {
    const file = basename(name, ".csv");
    const [, maximums, ...records] = parse(readFileSync(join(folder, name)), options);
    const maxPoints = Number(maximums?.[5]);
    const covered = columns.find((column) => column.file === file)?.assignment?.columns ?? [];
    const facts = covered.flatMap(({ slug }) => readOldFacts(join(path, classFiles.store), slug) ?? []);
    const maxGrade = facts.find(({ moodle, chapterCount }) => moodle[0] && chapterCount <= covered.length)
      ?.moodle[0]?.maxGrade;
    const moodleMaximum = maxGrade === maxPoints ? undefined : maxGrade;
    return records.flatMap(([, , , login, , text]): RecordedCell[] => {
      const points = text === "EX" ? "excused" : Number(text || Number.NaN);
      if (!login || Number.isNaN(points)) return [];
      return [{ file, login, mark: { points, maxPoints, moodleMaximum } }];
    });
  });
  return { cells, changes: [] };
}
