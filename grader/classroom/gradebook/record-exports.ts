/* Keeps the record of exports (see ../store/export-record.ts), and withdraws from it whatever a command asks to have decided again. */

import { isStarted } from "../marking/assignments.ts";
import { describeStanding } from "../marking/falls.ts";
import type { GradebookAssignment } from "../marking/mark-types.ts";
import type { StudentMarks } from "../marking/marks.ts";
import { getColumnKey } from "../settings/columns.ts";
import { findPlace, findSubmitter, readPlace, type Submitter } from "../settings/roster.ts";
import type { DownloadLog } from "../store/download.ts";
import { type ExportRecord, noExports, type StandingMark } from "../store/export-record.ts";
import type { ClassFolder } from "../work/class-folder.ts";

/** Returns the record with the marks that are about to be exported. An assignment is in it from its first number on. */
export function recordExports(
  { log, policy, roster }: ClassFolder,
  assignments: readonly GradebookAssignment[],
  all: readonly StudentMarks[],
  time: string,
): ExportRecord {
  const { columns: kept, students } = log.exported ?? noExports;
  const numbered = new Set(
    all.flatMap((one) =>
      one.assignments.flatMap(({ mark, columns }) =>
        mark.points === undefined || !columns[0] ? [] : mark.assignment,
      ),
    ),
  );
  const exported = assignments
    // Taking back every download reopens only an assignment that isn't due yet, which may have got one by mistake.
    .filter((one) => isStarted(one) || !(Date.parse(one.due ?? "") > Date.parse(time)))
    .filter(
      ({ name, columns }) => numbered.has(name) || columns.some(({ slug }) => kept[getColumnKey(slug)]),
    );
  const columns = exported.flatMap(({ title, columns }) =>
    columns.map(({ slug, timeZone, rubric }) => [getColumnKey(slug), { timeZone, rubric, title }] as const),
  );
  const earlier = new Map(students.map(({ student, marks }) => [student.login, marks]));
  const current = new Map(all.map((one) => [one.student.login, one.assignments]));
  const recorded = [...roster.students, ...roster.dropped].map(({ groups: _, ...student }) => {
    const places: Record<string, ReturnType<typeof findPlace>> = {};
    const marks: Record<string, StandingMark | undefined> = {};
    for (const assignment of exported) {
      const counted = current.get(student.login)?.find((one) => one.assignment === assignment);
      const was = earlier.get(student.login)?.[assignment.slug];
      const { points, isHeld, isExcused } = counted?.mark ?? {};
      for (const key of assignment.columns.map(({ slug }) => getColumnKey(slug))) {
        // A newcomer has no place while they are held, since an entry of someone who left may be theirs.
        const isPlaced = counted && !(isHeld && kept[key]);
        places[key] = findPlace(student, key) ?? (isPlaced ? readPlace(student, key) : undefined);
      }
      const isFalling = counted?.columns.some(({ mark }) => mark.holds?.some(({ isFall }) => isFall));
      if (counted && points !== undefined) {
        const since = was?.points === points ? was.since : time;
        marks[assignment.slug] = { points, since, ...describeStanding(policy, student, counted) };
      } else if (was && !isExcused) marks[assignment.slug] = isFalling ? { ...was, isHeld: true } : was;
    }
    return { student: { ...student, places }, marks };
  });
  return { columns: Object.fromEntries(columns), students: recorded };
}

/** What a command asks to have decided again. */
export interface MarkRequest {
  /** The slugs of the columns whose marks may fall. */
  readonly columns: readonly string[];
  /** The submitters whom it concerns, unless it concerns the whole class. Only then can a fact about a column change. */
  readonly includes?: ((submitter: Submitter) => boolean) | undefined;
  /** Whether to take the parts' points from today's course. */
  readonly isRegrade?: boolean | undefined;
  /** Whether to take the sections, the teams and the time zone from today's roster and class.json. */
  readonly isReassigned?: boolean | undefined;
}

/** Returns a folder's log without the facts and the marks that a request concerns. Only a regrade or a reassignment ends a hold. */
export function withdrawMarks({ log, roster }: ClassFolder, request: MarkRequest): DownloadLog {
  const { includes, isRegrade, isReassigned } = request;
  if (!log.exported) return log;
  const keys = request.columns.map(getColumnKey);
  const columns = { ...log.exported.columns };
  for (const key of includes ? [] : keys)
    columns[key] &&= {
      ...columns[key],
      ...(isRegrade && { rubric: undefined }),
      ...(isReassigned && { timeZone: undefined }),
    };
  // The roster says nothing new about someone whose row is gone.
  const listed = [...roster.students, ...roster.dropped].filter(({ isDeleted }) => !isDeleted);
  const present = new Map(listed.map((student) => [student.login, student]));
  const students = log.exported.students.map(({ student, marks }) => {
    const isAsked = (key: string) => {
      const submitter = findSubmitter(roster, student.login, key);
      return keys.includes(key) && submitter !== undefined && (includes?.(submitter) ?? true);
    };
    const standing = Object.entries(marks).filter(
      ([slug, mark]) =>
        !getColumnKey(slug).split("+").some(isAsked) || (mark?.isHeld && !isRegrade && !isReassigned),
    );
    const today = present.get(student.login);
    const places = Object.entries(student.places ?? {}).map(([key, place]) => [
      key,
      isReassigned && today && isAsked(key) ? readPlace(today, key) : place,
    ]);
    return {
      student: { ...student, places: Object.fromEntries(places) },
      marks: Object.fromEntries(standing),
    };
  });
  return { ...log, exported: { columns, students } };
}
