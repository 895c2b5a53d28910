/* The columns and the marks of a gradebook. Text that comes from a submission (sources, problems, messages, files) is untrusted. */

import type { ChapterReport, PartReport } from "#engine/report/json.ts";
import type { ColumnPolicy, DeadlineExtension, MarkOverrides } from "../settings/policy.ts";
import type { Submitter } from "../settings/roster.ts";
import type { PartWorth } from "../store/export-record.ts";
import type { StoredExplanation } from "../store/results.ts";
import type { ClassClock } from "../tables/class-time.ts";
import type { Doubt, Submission, UploadRemarks } from "../work/column-work.ts";
import type { WeightedPoints } from "./points.ts";

/** A column of the gradebook: a chapter, or one of its installments (see ../settings/columns.ts). */
export interface GradebookColumn extends ClassClock, Omit<ColumnPolicy, "due" | "points" | "solutions"> {
  /** The column's slug, such as "05-partitioning" or "12a-raft". */
  readonly slug: string;
  readonly title: string;
  /** The deadline for students without an extension. */
  readonly due: string | undefined;
  /** The gradebook value of full marks. */
  readonly maxPoints: number;
  /** The chapter's parts as they were when it was first exported, and whether the course has had others since. */
  readonly rubric?: readonly PartWorth[];
  readonly isRubricKept?: boolean;
  /** The IDs of the parts that belong to the chapter's other installments. The optional parts belong to the last. */
  readonly otherParts?: readonly string[];
  /** Those of them that were due earlier. */
  readonly earlierParts?: readonly string[];
  /** Whether a download has been read for it. Until then, nobody has a mark for it. */
  readonly isCollected: boolean;
  readonly isSolutionReleased: boolean;
}

/** All that is due at one deadline. It arrives in one upload, and gets one mark (see assignments.ts). */
export interface GradebookAssignment {
  /** The keys of its columns, as in "11+12a" or "05". It has no date, so it survives a postponement. */
  readonly name: string;
  /** The name of its files, which is its only column's slug, or else `name`. */
  readonly slug: string;
  /** The title of its column on the platform. */
  readonly title: string;
  /** The deadline for students without an extension. */
  readonly due: string | undefined;
  /** The sum of its columns' weights, or of their points if they have none. */
  readonly maxPoints: number;
  /** The most that optional parts can add, on the same scale. */
  readonly extraCredit: number;
  /** Its columns, whether or not they have been collected. */
  readonly columns: readonly GradebookColumn[];
}

/** One student's mark for an assignment. Its `points` are the number that every report shows, and that is exported. */
export interface AssignmentMark extends MarkOverrides {
  /** The assignment's name. */
  readonly assignment: string;
  /** The final mark. It is undefined if the student is excused, or if a column's mark is awaited and no override sets it. */
  readonly points: number | undefined;
  readonly maxPoints: number;
  /** Whether the student is excused from all of its columns. */
  readonly isExcused: boolean;
  /** Whether the mark for one of its columns is held. */
  readonly isHeld: boolean;
  /** One entry for each of its columns, whose points are out of that column's own maximum. */
  readonly breakdown: readonly (WeightedPoints & { readonly key: string; readonly isExcused: boolean })[];
  /** The sum of the columns' weighted marks so far. */
  readonly earned: number;
  /** The sum of their weights, which is less than `maxPoints` if one is excused. */
  readonly possible: number;
  /** The mark before the assignment's own overrides: `earned`, scaled from `possible` to `maxPoints`. */
  readonly pointsBeforeOverrides: number | undefined;
}

/**
 * The state of a student's work on a column, before any override or excusal. Those also end a hold.
 *
 * - `graded`: a submission counts.
 * - `missing`: the platform or the instructor has stated that no work met the deadline. This earns 0.
 * - `pending`: we have no work on it, and no such statement. There is no mark.
 * - `held`: a doubt would change the mark (holds.ts), or it would fall unasked (falls.ts). There is no mark, which is not the same as 0.
 */
export type MarkStatus = "graded" | "missing" | "pending" | "held";

/** The reason why a mark is held. Only the instructor may see its text, which can quote any download. */
export interface MarkHold extends Pick<Doubt, "name" | "cause" | "acceptIf" | "step" | "otherwise"> {
  /** The column that its doubt is about, if it comes from one. */
  readonly column?: string;
  /** Whether it is held only until its work has been graded, or because it would fall (see falls.ts). */
  readonly isWaiting?: boolean;
  readonly isFall?: boolean;
}

/** One student's mark for one column. Points are on the gradebook's scale, rounded to hundredths. */
export interface ColumnMark extends ClassClock, MarkOverrides, UploadRemarks {
  /** The column's slug. */
  readonly column: string;
  readonly submitter: Submitter;
  readonly status: MarkStatus;
  /** The final mark, after any penalty or override. It is undefined if there is no mark. */
  readonly points: number | undefined;
  readonly maxPoints: number;
  /** The student's free late days over the whole term, or undefined if the class has no budget. */
  readonly lateDays?: LateDayAccount | undefined;
  /** This is set in a team's shared feedback if late days give its members different marks. */
  readonly variesByMember?: boolean;
  /** The deadline that applies to this student, including any extension. */
  readonly due: string | undefined;
  readonly extension: DeadlineExtension | undefined;
  /** Whether their deadline is still ahead, or may be on the platform. */
  readonly hasTimeLeft?: boolean | undefined;
  /** Whether the column doesn't count for this student, who then has no points, but still gets feedback. */
  readonly isExcused?: boolean;
  /** The number of submissions that don't count, because they came after the last attempt. */
  readonly excessSubmissions?: number;
  /** The submission that counts. It is defined exactly when the status is `graded`. */
  readonly submission: MarkedSubmission | undefined;
  /** The other graded submissions, which earn no more than the one that counts. */
  readonly otherSubmissions: readonly MarkedSubmission[];
  /** The reason for each failed regrade, after which the earlier result stands. */
  readonly problems: readonly string[];
  /** This is set exactly when the status is `held`. */
  readonly holds?: readonly MarkHold[];
  /** The submission that would count if the mark weren't held. It is for the instructor's tools, and never for a report. */
  readonly heldSubmission?: MarkedSubmission | undefined;
  /**
   * Every mark that the student has had for this column, oldest first. It ends with the current mark, unless a
   * submission is waiting to be graded.
   */
  readonly history: readonly MarkRevision[];
}

/** How a student's free late days are spent. */
export interface LateDayAccount {
  /** One entry for each deadline that gets any, with the slugs of its columns. */
  readonly spent: readonly { readonly columns: readonly string[]; readonly days: number }[];
  readonly left: number;
}

/** A graded submission of one chapter, with the policy applied. */
export interface MarkedSubmission extends Pick<Submission, "id" | "origin" | "submittedAt" | "receivedAt"> {
  /** Where the submission came from, such as the name of an archive or a commit. */
  readonly source: string;
  /** The submission's folder in the store. Its subfolder `files` holds the code. */
  readonly path: string;
  readonly daysLate: number;
  /** The number of those days that the term's budget pays for, if this submission counts. */
  readonly graceDays: number;
  readonly penaltyPercent: number;
  /** The share of `rawPoints` that comes from stretch parts, or undefined if they don't count. */
  readonly extraPoints: number | undefined;
  /** The points on the gradebook's scale, before the late penalty. */
  readonly rawPoints: number;
  /** The points on the gradebook's scale, after the late penalty. */
  readonly points: number;
  /** The grader's report. Its points are on the rubric's scale, as under `npm run grade`. */
  readonly report: ChapterReport;
  /** The reports on the parts of the chapter's earlier installments, which don't count toward these points. */
  readonly earlierReports?: readonly PartReport[];
  /** The reports on the parts that also ran with the practice seeds. They never affect the points. */
  readonly practiceReports: readonly PartReport[];
  /** Reads the submitted files from the store, keyed by a name such as "ring.ts". Stubs aren't filled in. */
  readFiles(): { readonly [file: string]: string };
  /** Reads the explanations of the failed tests from the store. */
  readExplanations(): readonly StoredExplanation[];
}

/** An entry in the history of a column's mark. */
export interface MarkRevision {
  /** The time at which the mark was recorded, in ISO 8601. */
  readonly time: string;
  /** Releases up to 2.2.1 recorded "ungraded" in place of "held". */
  readonly status: MarkStatus | "excused" | "ungraded";
  readonly points: number | undefined;
  /** Why the mark differs from the previous one, such as "suite of 05.2 changed". It is empty for the first mark. */
  readonly reasons: readonly string[];
}
