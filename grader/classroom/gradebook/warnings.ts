/* Finds what an instructor should look at. Nothing here affects a mark. */

import { joinWords, pluralize } from "#lib/text";
import { findAssignment } from "../marking/assignments.ts";
import type { ColumnMark, GradebookColumn } from "../marking/mark-types.ts";
import { classFiles } from "../settings/class-files.ts";
import { getColumnKey } from "../settings/columns.ts";
import { getClosingTimeMs, isExcusedFrom, listColumnRules } from "../settings/policy.ts";
import { findPlace, isInSection, readPlace, type Student, type StudentPlace } from "../settings/roster.ts";
import { GradebookStore } from "../store/store.ts";
import { toLocalTime } from "../tables/class-time.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { collectClassWork } from "../work/class-work.ts";
import { listMismatches } from "../work/compare-platform.ts";
import { describeStray, listStrays } from "../work/owner-doubts.ts";
import { findCanvasRows } from "../work/platform-facts.ts";
import { listUploads } from "../work/uploads.ts";
import { listSteps } from "./format-holds.ts";
import type { Gradebook, GradebookRow } from "./gradebook.ts";

/** Lists what may need attention, although it holds no mark: the policy's effects, and disagreements with the platform. */
export function listWarnings(gradebook: Gradebook): string[] {
  const { folder, rows } = gradebook;
  return [
    ...listIdleStrays(gradebook),
    ...listKeptPlaces(gradebook),
    ...new Set(listIncidents(folder)),
    ...new Set(rows.flatMap((row) => [...listUncountedWork(folder, row)])),
    ...listColumnWarnings(gradebook),
    ...checkSharedDeadlines(gradebook),
    ...checkTimeZone(folder),
  ];
}

/** Names the entries without an owner that hold no mark. One may still be the work of a student whom the roster lacks. */
function listIdleStrays({ folder, rows }: Gradebook): string[] {
  const holding = new Set(
    rows.flatMap(({ marks }) => marks.flatMap(({ holds = [] }) => holds.map(({ name }) => name))),
  );
  const strays = listStrays(listUploads(folder).filter(({ download }) => !download.isMigrated))
    .map(describeStray)
    .filter(({ name }) => !holding.has(name) && !folder.policy.setAside?.includes(name));
  return [
    ...new Map(
      strays.map((one) => [one.name, [one.cause, ...listSteps(one, [one.name])].join(" ")]),
    ).values(),
  ];
}

/**
 * Says that the roster has moved students since some assignments were marked: once, and for as long as such a mark is held,
 * or misses a rule that names its chapter and the student's new section.
 */
function listKeptPlaces({ folder: { log, policy }, rows }: Gradebook): string[] {
  const lastSeen = new Map(log.exported?.students.map(({ student }) => [student.login, student]));
  const describe = ({ team, sections }: StudentPlace) => String([team, sections]);
  const isKept = (student: Student, { column, status }: ColumnMark) => {
    const before = readPlace(lastSeen.get(student.login) ?? student, column);
    const today = describe(readPlace(student, column));
    const isLeftOut = listColumnRules(policy, column).some(
      ({ section }) => section && isInSection(student, section) && !isInSection(student, section, column),
    );
    const isNews = status === "held" || isLeftOut || describe(before) !== today;
    return isNews && describe(findPlace(student, column) ?? readPlace(student, column)) !== today;
  };
  const logins = rows.flatMap(({ student, marks }) =>
    marks.some((mark) => isKept(student, mark)) ? student.login : [],
  );
  if (logins.length === 0) return [];
  return [
    `The assignments that were exported keep the earlier sections and teams of ${joinWords(logins)}. ` +
      "If those were a mistake, add --reassign, with --chapters or --only to limit it.",
  ];
}

/** Names the work that a student did, but that the policy leaves out of their total. */
function* listUncountedWork({ policy, scores }: ClassFolder, { student, marks }: GradebookRow) {
  const describe = (work: string, points: number) =>
    `${student.login} is excused from ${work}, so their ${pluralize(points, "point")} for it won't count.`;
  for (const { column, submitter, submission, isExcused, excessSubmissions } of marks) {
    const name = `chapter ${getColumnKey(column)}`;
    if (isExcused && submission?.points) yield describe(name, submission.points);
    if (excessSubmissions)
      yield `${submitter.name}, ${name}: "maxAttempts" leaves out ${pluralize(excessSubmissions, "later submission")}.`;
  }
  for (const [item, points] of scores?.get(student.login) ?? [])
    if (points > 0 && isExcusedFrom(policy, student, item)) yield describe(item, points);
}

/** Chapters with different teams have separate files, although one assignment on the platform may have collected them. */
function checkSharedDeadlines({ columns, assignments }: Gradebook): string[] {
  const times = new Set(columns.flatMap(({ due }) => (due === undefined ? [] : Date.parse(due))));
  return [...times].flatMap((dueMs) => {
    const shared = assignments.filter(({ due }) => Date.parse(due ?? "") === dueMs);
    if (shared.length < 2) return [];
    return (
      `${joinWords(shared.map(({ slug }) => `${slug}.csv`))} have the same deadline, but different teams. ` +
      "Import each into a column of its own, or one will replace the other."
    );
  });
}

/** Deadlines with different offsets suggest that the clocks change during the term. */
function checkTimeZone({ policy: { timeZone, chapters } }: ClassFolder): string[] {
  const offsets = new Set(Object.values(chapters).flatMap(({ due }) => due?.match(/[+-]\d\d:\d\d$/) ?? []));
  if (timeZone !== undefined || offsets.size < 2) return [];
  return [
    "A late day has 24 hours even when the clocks change. " +
      `To count calendar days, add a "timeZone" such as "America/New_York" to ${classFiles.policy}.`,
  ];
}

/** Returns a warning for each time that the machine interrupted the grading of a submitter's work. */
function* listIncidents(folder: ClassFolder): Generator<string> {
  const store = new GradebookStore(folder.path);
  for (const [column, all] of collectClassWork(folder))
    for (const { work } of all.values())
      for (const incident of work.submissions.flatMap(
        ({ version }) => (version && store.readResult(version)?.incidents) ?? [],
      ))
        yield `${work.submitter.name}, chapter ${getColumnKey(column)}: ${incident} Its work was repeated, so the mark isn't affected.`;
}

/** Lists each column's disagreements with the learning platform, and what its feedback withholds or has given away. */
function listColumnWarnings(gradebook: Gradebook): string[] {
  return gradebook.columns.flatMap((column, index) => {
    const marks = gradebook.rows.flatMap((row) => row.marks[index] ?? []);
    return [
      ...checkPlatform(gradebook, column),
      ...checkCanvasGroups(gradebook, column, index),
      ...new Set(checkRelease(gradebook, column, marks)),
    ];
  });
}

const describeSubject = (slug: string, submitter?: string) =>
  `${submitter === undefined ? "Chapter" : `${submitter}, chapter`} ${getColumnKey(slug)}`;

function checkPlatform({ folder, assignments }: Gradebook, { slug }: GradebookColumn): string[] {
  return listMismatches(folder, { slug, deadline: findAssignment(assignments, slug) }).map(
    ({ submitter, text }) => `${describeSubject(slug, submitter)}: ${text}`,
  );
}

/** By default, Canvas gives each imported row to the whole group, so the last one wins (`grade_student` in its assignments). */
function checkCanvasGroups({ folder, rows }: Gradebook, { slug }: GradebookColumn, index: number): string[] {
  const pointsByGroup = new Map<string, Set<number | undefined>>();
  for (const { student, marks } of rows) {
    const [group] = findCanvasRows(folder.platformFacts.get(slug), student)?.groups ?? [];
    if (group) pointsByGroup.set(group, (pointsByGroup.get(group) ?? new Set()).add(marks[index]?.points));
  }
  if ([...pointsByGroup.values()].every(({ size }) => size === 1)) return [];
  return [
    `${describeSubject(slug)}: the members of a group have different marks. Before you import them, ` +
      'check that the assignment in Canvas has "Assign grades to each student individually".',
  ];
}

/** Says why the solution is withheld, and what became possible if the chapter was reopened after its release. */
function* checkRelease(
  { folder: { path, policy }, time }: Gradebook,
  { slug, timeZone, due }: GradebookColumn,
  marks: readonly ColumnMark[],
): Generator<string> {
  const releasedAt = new GradebookStore(path).readRelease(slug);
  const closingMs = getClosingTimeMs(policy, slug);
  const isClosed = closingMs < Date.parse(time);
  const open = Number.isFinite(closingMs)
    ? `work can earn points until ${toLocalTime(closingMs, { timeZone, due })}`
    : 'work can earn points forever. Give the chapter a "due" time, and "late" a "maxDays"';
  const { solutions = "" } = policy.chapters[getColumnKey(slug)] ?? {};
  if (!isClosed && releasedAt)
    yield `${describeSubject(slug)}: feedback has included the reference solution since ${releasedAt}, but now ${open}.`;
  else if (!isClosed && Date.parse(solutions) <= Date.parse(time))
    yield `${describeSubject(slug)}: the reference solution is withheld, because ${open}.`;
  for (const { submitter, submission, override } of marks)
    if (releasedAt && !override && submission?.points && submission.receivedAt > releasedAt)
      yield `${describeSubject(slug, submitter.name)}: the work that counts was collected after the reference ` +
        "solution was released. Check it with `npm run class similarity`, and set the mark with an override.";
}
