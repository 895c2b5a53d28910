/* Finds what an instructor should look at. Nothing here affects a mark. */

import { joinWords, pluralize } from "#lib/text";
import { type ClassFolder, classFiles } from "./class-folder.ts";
import { listColumnWarnings } from "./column-warnings.ts";
import { getColumnKey } from "./columns.ts";
import { listUncountedEntries } from "./evidence/entries.ts";
import { suggestSettingAside } from "./evidence/format-holds.ts";
import type { ColumnMark, Gradebook, GradebookRow } from "./gradebook.ts";
import { hashFiles } from "./hash.ts";
import { isSetAside } from "./marking/holds.ts";
import { isExcusedFrom } from "./policy.ts";
import { GradebookStore, mayGiveTimeOf } from "./store.ts";

/** Lists what may need attention, although it holds no mark: the policy's effects, and disagreements with the platform. */
export function listWarnings(gradebook: Gradebook): string[] {
  const { folder, rows } = gradebook;
  const store = new GradebookStore(folder.path);
  return [
    ...listIdleStrays(gradebook, store),
    ...new Set(rows.flatMap(({ marks }) => marks.flatMap((mark) => checkDeadlineAtIntake(store, mark)))),
    ...new Set(rows.flatMap(({ marks }) => marks.flatMap((mark) => listIncidents(store, mark)))),
    ...new Set(rows.flatMap((row) => [...listUncountedWork(folder, row)])),
    ...new Set(rows.flatMap(({ marks }) => marks.flatMap(checkUnhashedUpload))),
    ...listColumnWarnings(gradebook),
    ...checkSharedDeadlines(gradebook),
    ...checkTimeZone(folder),
  ];
}

/** Names the entries without an owner that hold no mark. One may still be the work of a student whom the roster lacks. */
function listIdleStrays(
  { folder, assignments, columns, rows, time }: Gradebook,
  store: GradebookStore,
): string[] {
  const source = { ...folder, store, assignments, now: new Date(time) };
  const holding = new Set(
    rows.flatMap(({ marks }) => marks.flatMap(({ holds = [] }) => holds.map(({ name }) => name))),
  );
  const strays = columns
    .flatMap(({ slug }) => listUncountedEntries(source, slug))
    .filter((stray) => stray.isUnowned && !holding.has(stray.name) && !isSetAside(folder.policy, stray));
  const byName = new Map(
    strays.map(({ name = "", cause, step }) => [name, `${cause} ${step} ${suggestSettingAside(name)}`]),
  );
  return [...byName.values()];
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
function listIncidents(store: GradebookStore, { column, submitter }: ColumnMark): string[] {
  const subject = `${submitter.name}, chapter ${getColumnKey(column)}`;
  return store
    .listSubmissions(column, submitter.name)
    .flatMap((submission) => store.readResult(submission)?.incidents ?? [])
    .map((incident) => `${subject}: ${incident} Its work was repeated, so the mark isn't affected.`);
}

/** Returns a warning if a late time may belong to punctual work, but release 2.0 recorded one of the two without a hash. */
function checkUnhashedUpload({
  column,
  submitter,
  submission,
  otherSubmissions,
  override,
}: ColumnMark): string[] {
  if (!submission || override) return [];
  const hasLateTwin = otherSubmissions.some(
    (other) =>
      other.daysLate > 0 &&
      !(other.origin.uploadHash && submission.origin.uploadHash) &&
      mayGiveTimeOf(other, submission) &&
      hashFiles(other.readFiles()) === hashFiles(submission.readFiles()),
  );
  if (!hasLateTwin) return [];
  const subject = `${submitter.name}, chapter ${getColumnKey(column)}`;
  if (submission.origin.uploadHash)
    return [
      `${subject}: work without a time counts as punctual, but release 2.0 recorded the same code as late. ` +
        "To restore the penalty, pass that export again with its --times.",
    ];
  return [
    `${subject}: a late upload has the same code as one that release 2.0 ` +
      "took as punctual, which still counts. If there was only one upload, set the mark with an override.",
  ];
}

/** Returns a warning if a submitter's deadline was set after their work was taken without a time. */
function checkDeadlineAtIntake(store: GradebookStore, mark: ColumnMark): string[] {
  const { column, submitter, due, submission } = mark;
  const receipt = store.readReceipt(column, submitter.name);
  if (!submission || !receipt || receipt.due === due) return [];
  const subject = `${submitter.name}, chapter ${getColumnKey(column)}`;
  if (receipt.due === undefined && submission.submittedAt === undefined)
    return [
      `${subject}: the work has no time, because there was no deadline when it was read. Grade the export again.`,
    ];
  return [];
}
