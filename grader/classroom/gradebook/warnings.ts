/* Finds what an instructor should look at. Nothing here affects a mark. */

import { joinWords, pluralize } from "#lib/text";
import { classFiles } from "../settings/class-files.ts";
import { getColumnKey } from "../settings/columns.ts";
import { isExcusedFrom } from "../settings/policy.ts";
import { GradebookStore } from "../store/store.ts";
import { listArrivals } from "../work/arrivals.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { collectClassWork } from "../work/class-work.ts";
import { describeStray, listStrays } from "../work/owner-doubts.ts";
import { listColumnWarnings } from "./column-warnings.ts";
import { listSteps } from "./format-holds.ts";
import type { Gradebook, GradebookRow } from "./gradebook.ts";

/** Lists what may need attention, although it holds no mark: the policy's effects, and disagreements with the platform. */
export function listWarnings(gradebook: Gradebook): string[] {
  const { folder, rows } = gradebook;
  return [
    ...listIdleStrays(gradebook),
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
  const strays = listStrays(listArrivals(folder).filter(({ download }) => !download.isMigrated))
    .map(describeStray)
    .filter(({ name }) => !holding.has(name) && !folder.policy.setAside?.includes(name));
  return [...new Map(strays.map((one) => [one.name, [one.cause, ...listSteps(one)].join(" ")])).values()];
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
