/* Queries and wording that several reports share. */

import { formatReplacements } from "#engine/runner/layer-findings.ts";
import { joinWords, pluralize } from "#lib/text";
import { describeStatus, findAssignmentMark } from "../gradebook/format-marks.ts";
import type { Gradebook, GradebookRow, MarkChange } from "../gradebook/gradebook.ts";
import { findAssignment, selectMarks } from "../marking/assignments.ts";
import type {
  AssignmentMark,
  ColumnMark,
  GradebookAssignment,
  MarkedSubmission,
  MarkStatus,
} from "../marking/mark-types.ts";
import { roundPoints, weighPoints } from "../marking/points.ts";
import { getColumnKey } from "../settings/columns.ts";
import { formatAdjustment, type MarkOverrides } from "../settings/policy.ts";
import { isSameName, type Student } from "../settings/roster.ts";
import { type ClassClock, toLocalTime } from "../tables/class-time.ts";

/** A cell of the gradebook, with its row and the assignment whose feedback explains it. */
export interface StudentMark {
  readonly student: Student;
  readonly mark: ColumnMark;
  readonly assignment: GradebookAssignment;
}

/** Returns a column of the gradebook. */
export function listColumnMarks({ rows, assignments }: Gradebook, slug: string): StudentMark[] {
  const assignment = findAssignment(assignments, slug);
  return rows.flatMap(({ student, marks }) =>
    marks.flatMap((mark) => (mark.column === slug ? [{ student, mark, assignment }] : [])),
  );
}

/** Keeps the member of each team whose mark is held or highest, for the reports that count submissions instead of students. */
export function keepOnePerSubmitter(marks: readonly StudentMark[]): StudentMark[] {
  const kept = new Map<string, StudentMark>();
  const getPoints = (entry?: StudentMark) =>
    entry?.mark.status === "held" ? Infinity : (entry?.mark.submission?.points ?? 0);
  for (const entry of marks) {
    const { name } = entry.mark.submitter;
    if (getPoints(entry) >= getPoints(kept.get(name))) kept.set(name, entry);
  }
  return [...kept.values()];
}

/** Returns the name of the class. */
export function getClassTitle({ folder }: Gradebook): string {
  return folder.policy.title ?? "The Distributed Databases Workbook";
}

/** Something about a mark that an instructor may want to find. */
export type MarkFlag =
  Exclude<MarkStatus, "graded"> | "excused" | "late" | "extended" | "overridden" | "changed";

/** Returns the flags of a mark. One that was graded on time and never changed has none. */
export function listFlags(mark: ColumnMark): MarkFlag[] {
  const { submission, extension, override } = mark;
  const flags: (MarkFlag | false | undefined)[] = [
    describeStatus(mark),
    (submission?.daysLate ?? 0) > 0 && "late",
    extension && "extended",
    (override || mark.adjustments.length > 0) && "overridden",
    listChanges(mark).length > 0 && "changed",
  ];
  return flags.filter((flag) => typeof flag === "string");
}

/** Returns the flags of a student's mark for an assignment, including those of its chapters. */
export function listAssignmentFlags(
  { changes }: Gradebook,
  row: GradebookRow,
  assignment: GradebookAssignment,
): MarkFlag[] {
  const mark = findAssignmentMark(row, assignment);
  const ofChapters = selectMarks(assignment, row.marks)
    .flatMap(listFlags)
    .filter((flag) => flag !== "changed" && !(mark.override && flag === "pending"));
  const flags = new Set<MarkFlag>(ofChapters);
  if (mark.override || mark.adjustments.length > 0) flags.add("overridden");
  if (listAssignmentChanges(changes, row.student, assignment).length > 0) flags.add("changed");
  return [...flags];
}

/** Lists the changes to a student's mark for an assignment, oldest first. Receiving a mark isn't a change. */
export function listAssignmentChanges(
  changes: readonly MarkChange[],
  student: Student,
  { slug }: GradebookAssignment,
): MarkChange[] {
  return changes.filter(
    ({ file, login, before }) => file === slug && before && isSameName(login, student.login),
  );
}

/** A revision that replaced one mark with another. */
export interface MarkChangeEntry {
  readonly time: string;
  readonly from: number;
  readonly to: number | undefined;
  readonly reasons: readonly string[];
}

/** Lists the changes to a mark, oldest first. Receiving the first mark isn't a change. */
export function listChanges({ history }: ColumnMark): MarkChangeEntry[] {
  let from: number | undefined;
  return history.flatMap(({ time, points: to, reasons }) => {
    const changes = from === undefined || from === to ? [] : [{ time, from, to, reasons }];
    from = to;
    return changes;
  });
}

/** Returns a submission's raw points without extra credit. */
export function getRequiredPoints({ rawPoints, extraPoints = 0 }: MarkedSubmission): number {
  return roundPoints(rawPoints - extraPoints);
}

/** Says whether a submission's stretch and unassigned parts count. */
export function describeStretch(submission: MarkedSubmission | undefined): string {
  return submission?.extraPoints === undefined ? "optional, not counted" : "optional, extra credit";
}

/** Names the layers that a submission was graded on, as in "own 05; built-in 12 for 19.1 19.4; own 14". */
export function describeStack(submission: MarkedSubmission | undefined): string | undefined {
  const parts = submission?.report.parts ?? [];
  const layers = parts[0]?.layers?.map(({ chapter }, i) => {
    const names = parts.flatMap(({ part, layers }) => (layers?.[i]?.isSubstitute ? part : []));
    if (names.length === 0) return `own ${chapter.slice(0, 2)}`;
    return `built-in ${chapter.slice(0, 2)}${names.length < parts.length ? ` for ${names.join(" ")}` : ""}`;
  });
  return layers?.join("; ");
}

/** Explains a chapter's mark in sentences that are addressed to the student. The reason for an extension is confidential. */
export function explainMark(mark: ColumnMark): string[] {
  const { submission, otherSubmissions, due, extension, override, maxPoints } = mark;
  const sentences = [...mark.problems];
  if (mark.status === "held")
    sentences.push(
      "Your mark is pending, which is not the same as 0. Your instructor has to check something first.",
    );
  if (mark.rejections.length > 0)
    sentences.push("One of your uploads hasn't been counted.", ...mark.rejections);
  const deadline = due && `${extension ? "Your extended" : "The"} deadline is ${formatTime(due, mark)}.`;
  if (submission) {
    const { report, rawPoints, extraPoints, daysLate, graceDays, penaltyPercent, points } = submission;
    const scaled =
      report.maxPoints === maxPoints
        ? ""
        : `, which scales to ${getRequiredPoints(submission)} of ${maxPoints}`;
    sentences.push(
      `We graded ${describeSubmission(submission, mark)}.`,
      ...mark.ignored,
      `It earned ${report.points} of ${report.maxPoints} points in the tests${scaled}.`,
      ...formatReplacements(report.parts),
      ...explainEarlierParts(submission),
    );
    if (extraPoints)
      sentences.push(`Optional parts add ${extraPoints} as extra credit, which makes ${rawPoints}.`);
    if (submission.origin.isDraft)
      sentences.push("It was saved as a draft, and we graded it as if you had submitted it.");
    if (deadline) sentences.push(deadline);
    const cost = penaltyPercent === 0 ? "at no cost" : `which costs ${penaltyPercent}% and leaves ${points}`;
    if (daysLate > 0) sentences.push(`It was ${pluralize(daysLate, "day")} late, ${cost}.`);
    if (graceDays > 0 && !override) sentences.push(`It used ${pluralize(graceDays, "free late day")}.`);
    for (const other of otherSubmissions) {
      const late = other.daysLate > 0 ? ` after a late penalty of ${other.penaltyPercent}%` : "";
      sentences.push(
        `We also graded ${describeSubmission(other, mark)}, which earns ${other.points}${late}. The best one counts.`,
        ...(getTimeMs(other) > getTimeMs(submission) ? (other.origin.ignored ?? []) : []),
      );
    }
  } else if (mark.status !== "held")
    sentences.push(explainMissingWork(mark), ...mark.ignored, ...(deadline ? [deadline] : []));
  if (mark.hasIgnoredDraft) sentences.push("A draft that you saved but didn't submit doesn't count.");
  if (mark.excessSubmissions)
    sentences.push(
      `You have used all your attempts, so we left out ${pluralize(mark.excessSubmissions, "later submission")}.`,
    );
  if (mark.isExcused)
    sentences.push("You are excused from this chapter, so it counts neither for nor against you.");
  return [...sentences, ...explainLateDays(mark), ...explainOverrides(mark)];
}

function explainOverrides({
  points,
  override,
  adjustments,
}: MarkOverrides & Pick<ColumnMark, "points">): string[] {
  const verb = points === undefined ? "will adjust" : "adjusted";
  return [
    ...(override ? [`Your instructor set the mark to ${override.points}: ${override.reason}`] : []),
    ...adjustments.map((adjustment) => `Your instructor ${verb} the mark by ${formatAdjustment(adjustment)}`),
  ];
}

/** Shows a student the arithmetic of an assignment's mark. There is none if it is simply one chapter's mark. */
export function explainAssignmentMark(mark: AssignmentMark): string[] {
  const { breakdown, earned, possible, pointsBeforeOverrides, maxPoints } = mark;
  const byHand = explainOverrides(mark);
  if (breakdown.length === 1 && breakdown[0]?.weight === undefined && byHand.length === 0) return [];
  const sentences = breakdown.map((item) => {
    const subject = `Chapter ${item.key}`;
    if (item.isExcused) return `${subject} is excused.`;
    if (item.points === undefined) return `${subject} has no mark${mark.override ? "" : " yet"}.`;
    const weighted =
      item.weight === undefined
        ? ""
        : `, which counts as ${weighPoints(item)} of its weight of ${item.weight}`;
    return `${subject} earns ${item.points} of ${item.maxPoints} points${weighted}.`;
  });
  if (pointsBeforeOverrides !== undefined && breakdown.length > 1) {
    const scaled = possible === maxPoints ? "" : `, which scales to ${pointsBeforeOverrides} of ${maxPoints}`;
    sentences.push(`In all, that is ${earned} of ${possible}${scaled}.`);
  }
  return [...sentences, ...byHand];
}

function explainMissingWork({ column, uploads, rejections, hasIgnoredDraft }: ColumnMark): string {
  const uploadWithoutWork = rejections[0] || hasIgnoredDraft ? undefined : uploads.at(-1)?.[0];
  const subject = `chapter ${getColumnKey(column)}`;
  if (uploadWithoutWork === undefined)
    return `We have no ${rejections.length > 0 ? "other " : ""}work on ${subject} from you.`;
  return `We received ${uploadWithoutWork}, but found no work on ${subject} in it. Check that you handed in your latest work.`;
}

/** A part often runs on the code of earlier ones, whose failures this installment's feedback doesn't show. */
function explainEarlierParts({ report, earlierReports = [] }: MarkedSubmission): string[] {
  const unpassed = earlierReports.filter(({ status }) => status !== "passed").map(({ part }) => part);
  if (unpassed.length === 0 || report.points === report.maxPoints) return [];
  return [
    `It also doesn't pass ${joinWords(unpassed)}, from an earlier deadline. That isn't marked here, ` +
      `but later parts may run on that code, so start with: npm run grade ${unpassed[0]}`,
  ];
}

const getTimeMs = ({ submittedAt, receivedAt }: MarkedSubmission) => Date.parse(submittedAt ?? receivedAt);

/** Two submissions may have the same name, so this adds a time. */
function describeSubmission(
  { source, submittedAt, receivedAt }: MarkedSubmission,
  clock: ClassClock,
): string {
  return `${source}, ${submittedAt ? "submitted" : "collected"} on ${formatTime(submittedAt ?? receivedAt, clock)}`;
}

/** Formats a mark as "40 of 50", or says why there is none. */
export function formatMark(
  mark: Pick<ColumnMark, "points" | "maxPoints" | "isExcused"> & {
    readonly status?: string;
    readonly isHeld?: boolean;
  },
): string {
  if (mark.isExcused) return "excused";
  if (mark.isHeld || mark.status === "held") return "pending";
  return mark.points === undefined ? "none yet" : `${mark.points} of ${mark.maxPoints}`;
}

function explainLateDays({ lateDays, variesByMember }: ColumnMark): string[] {
  if (variesByMember)
    return [
      "Each member spends their own free late days. This is the team's best mark, so see the gradebook for yours.",
    ];
  if (!lateDays) return [];
  const uses = lateDays.spent
    .map(
      ({ columns, days }) =>
        `${days} on ${columns.length > 1 ? "chapters" : "chapter"} ${joinWords(columns.map(getColumnKey))}`,
    )
    .join("; ");
  return [
    ...(uses
      ? [`Your free late days are spent where they raise your total most, which for now is ${uses}.`]
      : []),
    `You have ${pluralize(lateDays.left, "free late day")} left.`,
  ];
}

const dateFormat = new Intl.DateTimeFormat("en-US", { dateStyle: "medium", timeZone: "UTC" });

/** Formats a time as "Feb 1, 2027, 23:59 UTC+01:00" on the class's clock, so that it doesn't depend on the machine. */
export function formatTime(time: string, clock: ClassClock = {}): string {
  const [date = "", rest = ""] = toLocalTime(Date.parse(time), clock).split("T");
  const timeOfDay = rest.slice(0, 8).replace(/:00$/, "");
  return `${dateFormat.format(new Date(date))}, ${timeOfDay} UTC${rest.slice(8).replace("Z", "")}`;
}
