import { pluralize } from "#lib/text";
import type { MarkChange } from "./build-gradebook.ts";
import { getColumnKey } from "./columns.ts";
import { flagSupervisedWork, formatCourseTotal } from "./course-total.ts";
import type { ChapterMark, Gradebook, GradebookRow, MarkRevision } from "./gradebook.ts";
import { roundPoints } from "./marks.ts";

/** Formats the final marks for the terminal, with a row per student. Only the chapters in `noted` get notes. */
export function formatMarksTable({ chapters, rows }: Gradebook, noted: readonly string[]): string[] {
  const hasPrefix = chapters.filter(({ slug }) => noted.includes(slug)).length > 1;
  const describe = ({ marks }: GradebookRow) =>
    marks
      .filter(({ chapter }) => noted.includes(chapter))
      .map((mark) => [hasPrefix ? `${getColumnKey(mark.chapter)}: ` : "", listNotes(mark).join(", ")])
      .flatMap(([prefix, notes]) => (notes ? `${prefix}${notes}` : []))
      .join("; ");
  const course = rows[0]?.course;
  const table = [
    [
      "Student",
      ...chapters.map(({ slug, maxPoints }) => `${getColumnKey(slug)} (${maxPoints})`),
      "Total",
      ...(course ? ["Course %"] : []),
      "",
    ],
    ...rows.map((row) => [
      row.student.login,
      ...row.marks.map(({ points, isExcused }) => String(points ?? (isExcused ? "EX" : "-"))),
      String(row.points),
      ...(row.course ? [formatCourseTotal(row.course)] : []),
      [flagSupervisedWork(row.course), describe(row)].filter(Boolean).join("; "),
    ]),
  ];
  const widths = (table[0] ?? []).map((_, column) =>
    Math.max(...table.map((row) => row[column]?.length ?? 0)),
  );
  const align = (cell: string, column: number) =>
    column === 0 || column === widths.length - 1
      ? cell.padEnd(widths[column] ?? 0)
      : cell.padStart(widths[column] ?? 0);
  return table.map((row) => row.map(align).join("  ").trimEnd());
}

/** Says which marks the course totals still need, naming the students where that isn't everyone. */
export function listAwaitedMarks({ rows }: Gradebook): string[] {
  const loginsByItem = new Map<string, string[]>();
  for (const { student, course } of rows)
    for (const item of course?.awaited ?? [])
      loginsByItem.set(item, [...(loginsByItem.get(item) ?? []), student.login]);
  const forAll = [...loginsByItem].flatMap(([item, logins]) => (logins.length === rows.length ? item : []));
  return [
    ...[...loginsByItem].flatMap(([item, logins]) =>
      forAll.includes(item) ? [] : `${item}: ${logins.join(", ")}`,
    ),
    ...(forAll.length > 0 ? [`${forAll.join(", ")}: everyone`] : []),
  ];
}

/** Says why no submission counts, or returns undefined if one does or an override has decided the mark. */
export function describeStatus({ status, rejections, override, isExcused }: ChapterMark) {
  if (isExcused) return "excused";
  if (status === "graded" || (override && status !== "missing")) return undefined;
  return status === "ungraded" && rejections.length > 0 ? "rejected" : status;
}

function listNotes(mark: ChapterMark): string[] {
  const { submitter, hasIgnoredDraft, submission, extension, override } = mark;
  return [
    submitter.isTeam && `team ${submitter.name}`,
    describeStatus(mark),
    (submission?.origin.isDraft || (!submission && hasIgnoredDraft)) && "draft",
    submission?.daysLate &&
      `${pluralize(submission.daysLate, "day")} ` +
        `late${submission.penaltyPercent ? ` (${submission.rawPoints} - ${submission.penaltyPercent}%)` : ""}`,
    !override && submission?.graceDays && `${pluralize(submission.graceDays, "free late day")} used`,
    submission?.extraPoints && `${submission.extraPoints} extra credit`,
    extension && "extension",
    override && "override",
    mark.adjustments.length > 0 && mark.points !== undefined && "adjusted",
  ].filter((note) => typeof note === "string");
}

/** Formats a change as in "ada, chapter 05: 12 → 20 (suite of 05.2 changed)". */
export function formatChange({ student, mark: { chapter, history } }: MarkChange): string {
  const [before, after] = history.slice(-2) as [MarkRevision, MarkRevision];
  const format = ({ status, points }: MarkRevision) =>
    status === "missing" && points === 0 ? status : (points ?? status);
  return `${student.login}, chapter ${getColumnKey(chapter)}: ${format(before)} → ${format(after)} (${after.reasons.join("; ")})`;
}

/** Formats changes with the points that each gains or loses, the greatest loss first. */
export function formatGains(changes: readonly MarkChange[]): string[] {
  const rows = changes.map((change) => {
    const [before, after] = change.mark.history.slice(-2).map(({ points }) => points);
    return {
      change,
      gain: before === undefined || after === undefined ? undefined : roundPoints(after - before),
    };
  });
  return rows
    .sort((a, b) => (a.gain ?? 0) - (b.gain ?? 0))
    .map(
      ({ change, gain }) =>
        `${`${gain && gain > 0 ? "+" : ""}${gain ?? ""}`.padStart(7)}  ${formatChange(change)}`,
    );
}

/** Lists the submissions that couldn't be read or graded, by default in all chapters. An override or an excusal resolves them. */
export function listProblems({ rows }: Gradebook, chapters?: readonly string[]): string[] {
  const lines = rows
    .flatMap(({ marks }) =>
      marks.filter(
        ({ chapter, override, isExcused }) =>
          !override && !isExcused && (chapters?.includes(chapter) ?? true),
      ),
    )
    .flatMap(({ submitter, chapter, problems }) =>
      problems.map((problem) => `${submitter.name}, chapter ${getColumnKey(chapter)}: ${problem}`),
    );
  return [...new Set(lines)];
}
