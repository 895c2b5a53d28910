/* Finds what an instructor should look at. Nothing here affects a mark. */

import { joinWords, pluralize } from "#lib/text";
import { formatTime } from "../reports/marks.ts";
import { type ClassFolder, classFiles } from "./class-folder.ts";
import { listColumnWarnings } from "./column-warnings.ts";
import { getColumnKey } from "./columns.ts";
import { listOverruledRejections } from "./format-marks.ts";
import type { ColumnMark, Gradebook, GradebookRow } from "./gradebook.ts";
import { isExcusedFrom } from "./policy.ts";
import { listSubmitters, normalizeName } from "./roster.ts";
import { GradebookStore, hashFiles, mayGiveTimeOf } from "./store.ts";

/** Lists what probably needs attention: work without an owner, disagreements with the platform, and the solution's release. */
export function listWarnings(gradebook: Gradebook): string[] {
  const { folder, columns, rows } = gradebook;
  const store = new GradebookStore(folder.path);
  const everyone = { students: [...folder.roster.students, ...folder.roster.dropped], dropped: [] };
  const orphans = columns.flatMap(({ slug }) => {
    const known = new Set(listSubmitters(everyone, slug).map(({ name }) => normalizeName(name)));
    return store.listSubmitters(slug).filter((name) => !known.has(name));
  });
  const unclaimed = columns
    .flatMap(({ intake }) => intake)
    .filter(({ outcome, submitter }) => outcome === "rejected" && submitter === undefined);
  return [
    ...new Set(
      unclaimed.map(({ entry, details }) => `The entry ${entry} counts for nobody. ${details.join(" ")}`),
    ),
    ...[...new Set(orphans)].map(
      (name) =>
        `Stored work by ${name} counts for nobody. If they left, keep their line in ${classFiles.roster} ` +
        'with the status "dropped". If they were renamed, grade the export again.',
    ),
    ...new Set(rows.flatMap((row) => checkOverruledRejections(gradebook, row))),
    ...new Set(rows.flatMap(({ marks }) => marks.flatMap((mark) => checkDeadlineAtIntake(store, mark)))),
    ...new Set(rows.flatMap(({ marks }) => marks.flatMap((mark) => listIncidents(store, mark)))),
    ...new Set(rows.flatMap((row) => [...listUncountedWork(folder, row)])),
    ...new Set(rows.flatMap(({ marks }) => marks.flatMap(checkUnhashedUpload))),
    ...columns.flatMap(({ slug }) => checkRedatedUploads(store, slug, rows)),
    ...listColumnWarnings(gradebook),
    ...checkSharedDeadlines(gradebook),
    ...checkTimeZone(folder),
  ];
}

/** Returns a warning for each assignment on which an earlier upload counts, because the latest was rejected. */
function checkOverruledRejections({ assignments }: Gradebook, { marks }: GradebookRow): string[] {
  return assignments.flatMap(({ name, columns }) => {
    const own = marks.filter(({ column }) => columns.some(({ slug }) => slug === column));
    const reasons = new Set(own.flatMap(listOverruledRejections));
    if (reasons.size === 0) return [];
    const counted = new Set(
      own.flatMap(({ submission }) =>
        submission
          ? `${submission.source}, which was collected on ${formatTime(submission.receivedAt, own[0] ?? {})}`
          : [],
      ),
    );
    return (
      `${own[0]?.submitter.name}, assignment ${name}: the latest upload was rejected, so an earlier one counts` +
      `${counted.size > 0 ? ` (${[...counted].join("; ")})` : ""}. ${[...reasons].join(" ")}`
    );
  });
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

/** Returns a warning if a late time costs someone points or late days, although it may belong to a second, identical upload. */
function checkRedatedUploads(store: GradebookStore, column: string, rows: readonly GradebookRow[]): string[] {
  const key = getColumnKey(column);
  const isAffected = ({ submitter, submission, otherSubmissions, override, isExcused }: ColumnMark) => {
    if (!submission || override || isExcused) return false;
    return [submission, ...otherSubmissions].some(
      ({ path, origin, daysLate, rawPoints }) =>
        daysLate > 0 &&
        (origin.installment ?? key) === key &&
        (submission.graceDays > 0 ? rawPoints >= submission.points : rawPoints > submission.points) &&
        store.listRedated(column, submitter.name).some((stored) => stored.path === path),
    );
  };
  const affected = rows.flatMap(({ marks }) =>
    marks.filter((mark) => mark.column === column && isAffected(mark)),
  );
  if (affected.length === 0) return [];
  const names = joinWords([...new Set(affected.map(({ submitter }) => submitter.name))]);
  return [
    `Chapter ${key}: work by ${names} that you took without a time counts as late, because an identical upload has a late time. ` +
      "If it was also handed in by the deadline, pass the punctual download again, with --on-time, and --times with a CSV file " +
      "that gives the deadline as its time. Otherwise, the mark is right.",
  ];
}

/** Returns a warning if a submitter's deadline has changed in a way that the stored submissions can't account for. */
function checkDeadlineAtIntake(store: GradebookStore, mark: ColumnMark): string[] {
  const { column, submitter, due, submission, otherSubmissions } = mark;
  const receipt = store.readReceipt(column, submitter.name);
  if (!submission || !receipt || receipt.due === due) return [];
  const subject = `${submitter.name}, chapter ${getColumnKey(column)}`;
  const all = [submission, ...otherSubmissions];
  if (all.some(({ origin, daysLate }) => origin.platform === "git" && daysLate > 0))
    return [
      `${subject}: the deadline has changed, so another commit may be the last one before it. Grade the checkout again.`,
    ];
  if (receipt.due === undefined && submission.submittedAt === undefined)
    return [
      `${subject}: the work has no time, because there was no deadline when it was read. Grade the export again.`,
    ];
  return [];
}
