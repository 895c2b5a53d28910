/*
 * What arrived. A download is recorded as it was read, without its owners, teams or lateness, which ../work derives on every run.
 * Text that comes from a submission or a platform is untrusted.
 */

import type { ExportRecord } from "./export-record.ts";

/** The system that an entry came from. "folder" stands for any folder or archive that is named after its owner. */
export type SubmissionPlatform = "canvas" | "moodle" | "gradescope" | "git" | "folder";

/** Source files by a name such as "ring.ts", or "12-raft/log.ts" in a layer. Unchanged stubs are left out. */
export type SubmittedFiles<Content = string> = { readonly [name: string]: Content };

/** What one run of `class grade` was given. Equal arguments and files give equal contents. */
export interface DownloadContents {
  /** The columns that `--chapters` named, in a group for each deadline, with the latest first. */
  readonly assignments: readonly (readonly string[])[];
  /** The number of columns that shared the first group's deadline. */
  readonly columnCount: number;
  readonly uploads: readonly StoredUpload[];
  /** The entries that can't be anyone's work, such as hidden files, each with the reason. */
  readonly skipped: readonly { readonly entry: string; readonly reason: string }[];
  readonly table: DownloadTable;
  /** The value of `--taken`, the class's time zone if it was read in that, and a hash of the paths that it was said of. */
  readonly takenMs?: number | undefined;
  readonly takenZone?: string | undefined;
  readonly takenPaths?: string | undefined;
  /** The value of `--on-time`. */
  readonly isOnTime?: boolean | undefined;
  /** The value of `--reassign`. */
  readonly isReassigned?: boolean | undefined;
  /** "single" is the path of one student's upload, which says nothing about the others. */
  readonly form: "zip" | "folder" | "single";
}

/** A download in the store. */
export interface StoredDownload extends DownloadContents {
  /** A hash of its contents. */
  readonly id: string;
  /** The number by which `class undo` knows it, counting from 1. */
  readonly number: number;
  /** The name by which the instructor recognizes it, such as "submissions.zip". */
  readonly source: string;
  /** The times at which it was first and last passed, and at which it was last taken back, in ISO 8601. */
  readonly receivedAt: string;
  readonly passedAt: string;
  readonly takenBackAt?: string | undefined;
  /** This is set if it stands for an intake of release 2.3 or earlier. */
  readonly isMigrated?: true;
}

/** Returns whether a download counts, which it does unless it was taken back after it was last passed. */
export const isInForce = ({ passedAt, takenBackAt = "" }: StoredDownload): boolean => passedAt > takenBackAt;

/** The entries of a download that one person handed in together. */
export interface StoredUpload {
  /** The exact names of its top-level entries. */
  readonly entries: readonly string[];
  readonly kind: "file" | "folder" | "checkout" | "special";
  /** The start of the names of a class's repositories, as in "hw-". */
  readonly prefix?: string | undefined;
  /** A hash of its source files and archives. */
  readonly hash: string;
  /** A hash of the texts in its works, whatever their names and however they were packed. */
  readonly textHash?: string;
  /** The name under which the store has the bytes of its works. */
  readonly sources?: string;
  readonly works: readonly StoredWork[];
  readonly notes: readonly EntryNote[];
  /** For a checkout: the time of its newest version, and whether pushes dated its versions. */
  readonly checkout?: { readonly newestMs: number; readonly hasPushes: boolean };
  readonly known?: KnownUpload;
}

/** What is known about an upload from an earlier release, in place of what its name and its download would say. */
export interface KnownUpload {
  /** The submitter whom it was read for, and the only column that it concerns, unless it had no owner. */
  readonly owner: string | undefined;
  readonly column?: string;
  readonly identity: { readonly platform?: SubmissionPlatform; readonly timeMs?: number | undefined };
  readonly isOnTime: boolean;
  readonly fingerprint?: string | undefined;
  /** Whether its files weren't kept. */
  readonly isLost: boolean;
  /** For a checkout, the only deadline whose commits were kept. */
  readonly chosenFor?: string | undefined;
}

/** One version of the work on a chapter. Only a checkout has several, apart from alternatives. */
export interface StoredWork {
  readonly chapter: string;
  /** The ID that an earlier release gave it in the history of marks. */
  readonly id?: string;
  /** The folder for its files and its result, relative to the chapter's. */
  readonly folder: string;
  /** The result of `hashFiles` for its text. */
  readonly code: string;
  /** The names of its files. There are none if it has only unchanged stubs, or a problem. */
  readonly names: readonly string[];
  /** The indexes of the entries that they came from. */
  readonly entries: readonly number[];
  /** The reason why it can't be graded. */
  readonly problem?: string;
  /** If this is another reading of the upload, a phrase that says what it uses, such as "final.ts as ring.ts". */
  readonly alternative?: string;
  readonly commit?: string;
  /** The time of that commit, or of its push. */
  readonly timeMs?: number;
}

/** A remark about one entry. A failure means that the entry couldn't be read at all. */
export interface EntryNote {
  readonly entry: number;
  readonly text: string;
  /** The chapter whose work it concerns, unless it concerns the whole entry. */
  readonly chapter?: string;
  readonly isFailure?: boolean;
  /** Whether the note names files that aren't graded, in which case the student's feedback repeats it. */
  readonly isIgnored?: boolean;
}

/** The file behind `--times`, of which at most one list isn't empty, and Gradescope's metadata. */
export interface DownloadTable {
  readonly records: readonly TimeRecord[];
  readonly moodle: readonly MoodleParticipant[];
  readonly canvas: readonly CanvasSubmission[];
  readonly gradescope: readonly GradescopeRecord[];
  /** The class's time zone, if the file's times were read in it. */
  readonly timeZone?: string | undefined;
}

/** The table of a download that came without one. */
export const emptyTable: DownloadTable = { records: [], moodle: [], canvas: [], gradescope: [] };

/** A row of our own format. With a commit it records a push, and without a chapter it applies to all of them. */
export interface TimeRecord {
  /** A row names either a student or team, or the folder of a repository. */
  readonly login: string;
  readonly repository?: string | undefined;
  readonly chapter?: string | undefined;
  readonly commit?: string | undefined;
  readonly timeMs: number;
  /** Whether that time had an offset, so that it doesn't depend on the table's time zone. */
  readonly hasOffset?: boolean;
}

/** A range of milliseconds, which includes only its start. */
export interface TimeSpan {
  readonly minMs: number;
  readonly maxMs: number;
}

/** A row of Moodle's grading worksheet. */
export interface MoodleParticipant {
  /** The number in the names of the export's entries. It differs between assignments, and isn't the user's ID. */
  readonly id: string;
  readonly name: string;
  readonly email: string;
  readonly login: string;
  /** This is empty unless the assignment is a group assignment. */
  readonly group: string;
  readonly timeMs: number | undefined;
  /** A reopened attempt counts as a draft. The status is undefined if Moodle's wording is unknown. */
  readonly status: "submitted" | "draft" | "none" | undefined;
  /** The end of an extension that was granted in Moodle, in ISO 8601. */
  readonly extension: string | undefined;
  /** How late Moodle says that the work is. It rounds down, as to "1 day 6 hours". */
  readonly lateness: TimeSpan | undefined;
  /** For someone who hasn't submitted, how long after their deadline the worksheet was made. */
  readonly overdue?: TimeSpan | undefined;
  /** This is undefined if the assignment has no grade, or uses a scale. */
  readonly maxGrade: number | undefined;
}

/** What Canvas's API states about one student's submission. */
export interface CanvasSubmission {
  readonly userId: string;
  readonly fileIds: readonly string[] | undefined;
  /** This is undefined if the student hasn't submitted. */
  readonly timeMs: number | undefined;
  /** The student's own due date in ISO 8601, if Canvas has one. */
  readonly due: string | undefined;
  readonly isExcused: boolean;
  /** Our name for the group that they submit with, if there is one. */
  readonly group?: string;
  /** This is set if Canvas's own late policy has taken points off. */
  readonly hasDeduction?: true;
  readonly isLate?: boolean | undefined;
  /** How late a teacher has said that it is. A waiver makes this 0. */
  readonly teachersLateMs?: number | undefined;
  /** For someone who hasn't submitted, how long after their due date the reply was made, or 0 if it was before. */
  readonly overdueMs?: number | undefined;
}

/** A submission as Gradescope's metadata describes it. */
export interface GradescopeRecord {
  readonly entry: string;
  readonly time: string;
  readonly users: readonly { readonly name: string; readonly email: string; readonly sid: string }[];
}

/** What was presumed when a folder from an earlier release was migrated, so that its exported numbers stayed. */
export interface MigrationRecord {
  /** The doubts that hold no mark, each as "COLUMN/LOGIN/NAME". */
  readonly settled: readonly string[];
  /** The deadline that each missing submitter had been given 0 for missing, by "COLUMN/SUBMITTER". */
  readonly missed: { readonly [key: string]: string };
  /** The names of today's doubts, by the one in class.json that answered them. */
  readonly renamed?: { readonly [formerName: string]: readonly string[] };
  /** The last time at which an earlier release was passed a download. It didn't record the zone in which it read a table. */
  readonly lastPassedAt?: string | undefined;
}

/** The contents of downloads.json. */
export interface DownloadLog {
  readonly downloads: readonly StoredDownload[];
  readonly migration?: MigrationRecord | undefined;
  readonly exported?: ExportRecord | undefined;
}
