import type { Roster } from "../gradebook/roster.ts";
import type { ExportEntry, ExportListing } from "./reader-protocol.ts";

/** The input of `readSubmissions` in read-submissions.ts. `formatIntakeTable` in table.ts prints its result. */
export interface IntakeOptions {
  readonly root: string;
  /** The paths of folders and zip archives with a class's work, or of a single student's folder or archive. */
  readonly exports: readonly string[];
  /** The slugs of the chapters to read, such as "05-partitioning". */
  readonly chapters: readonly string[];
  readonly roster: Roster;
  /** Returns a submitter's deadline in ISO 8601, including any extension, or undefined if the chapter has none. */
  getDeadline(submitter: string, chapter: string): string | undefined;
  /**
   * Lists the deadlines for which a checkout's versions are taken, one for each installment of the chapter. `closingMs` is
   * the last time at which late work can earn points. The default is `getDeadline`, with no such limit.
   */
  listDeadlines?(
    submitter: string,
    chapter: string,
  ): readonly { readonly due: string; readonly closingMs: number }[];
  /** The class's IANA time zone, in which the table shows times, and in which those of `timesFile` are by default. */
  readonly classTimeZone?: string | undefined;
  /** The value of `--times`: our own CSV format, Moodle's grading worksheet, or JSON from Canvas's Submissions API. */
  readonly timesFile?: string | undefined;
  /** The value of `--time-zone`: the IANA time zone of the local times in `timesFile`. */
  readonly timeZone?: string | undefined;
  /** The value of `--on-time`: work without a time counts as on time, unless Canvas marked it as late. */
  readonly assumesOnTime?: boolean | undefined;
  /** The number of submissions to read at once. */
  readonly jobs?: number;
  /** Called once the submissions have been counted, and after each has been read. */
  onProgress?(done: number, total: number): void;
}

/** The system that an entry came from. "folder" stands for any folder or archive that is named after its owner. */
export type SubmissionPlatform = "canvas" | "moodle" | "gradescope" | "git" | "folder";

/** One version of a submitter's work on a chapter. Every candidate is graded, and the best after penalties counts. */
export interface Candidate {
  /** The `name` of a `Submitter`. */
  readonly submitter: string;
  /** The chapter's slug. */
  readonly chapter: string;
  /** Maps names that match /^[A-Za-z0-9-]+\.ts$/ to text with LF line endings. Unchanged stubs are left out. */
  readonly files: { readonly [name: string]: string };
  /**
   * The time in ISO 8601. It is undefined only if no penalty applies: the chapter has no deadline, Canvas didn't mark
   * the work as late, or the instructor passed `--on-time`. Other work without a time is rejected.
   */
  readonly submittedAt: string | undefined;
  readonly origin: CandidateOrigin;
}

/** The place that a candidate came from. */
export interface CandidateOrigin {
  readonly platform: SubmissionPlatform;
  /** The exact names of the export's top-level entries. They are untrusted, and feedback archives need them. */
  readonly entries: readonly string[];
  readonly commit?: string;
  /** A hash of the upload's source files and archives, in any chapter. Checkouts have none, and release 2.0 recorded none. */
  readonly uploadHash?: string;
  /** The key of the installment that the work was collected for, such as "12a". The gradebook adds it. */
  readonly installment?: string;
  /** This is set if the platform says that the student saved the work, but never submitted it. */
  readonly isDraft?: true;
  /** Sentences for the student that name the files that were left out. They contain no control characters. */
  readonly ignored?: readonly string[];
}

/** All that identifies an upload whose files weren't stored. Releases up to 2.2.1 recorded none of it. */
export interface UploadTraces {
  /** The names of its entries, as in {@link CandidateOrigin}. */
  readonly entries?: readonly string[] | undefined;
  readonly uploadHash?: string | undefined;
  /** The time at which it was handed in, in ISO 8601, if that is known. */
  readonly submittedAt?: string | undefined;
  /** The result of `hashFiles` for its work on the chapter, if that could be read. */
  readonly filesHash?: string | undefined;
  readonly isCheckout?: true;
}

/** An upload that Gradescope's metadata or our own file of times lists, but that the download lacks. */
export interface AbsentUpload {
  /** Who says so, as the subject of a sentence. */
  readonly source: string;
  /** A submitter's name, or an email address. */
  readonly person: string;
  /** The chapter's slug, unless the record is about all of them. */
  readonly chapter?: string | undefined;
  readonly submittedAt: string | undefined;
}

/** A submitter handed something in that couldn't be read or dated for this chapter. */
export interface IntakeRejection extends UploadTraces {
  readonly submitter: string;
  readonly chapter: string;
  /** Full sentences that say what is wrong and what to do. They contain no control characters. */
  readonly reason: string;
}

/** Work on a chapter that was in an upload, but wasn't being collected. */
export interface UncollectedWork extends UploadTraces {
  readonly submitter: string;
  readonly chapter: string;
}

/** One row of the intake table. Its text contains no control characters, but isn't escaped for HTML or CSV. */
export interface IntakeRow {
  /**
   * "merged" means that the entry was taken together with others from the same submitter. A "mismatch" has no entry,
   * and says where the platform disagrees with class.json or the roster.
   */
  readonly outcome: "taken" | "merged" | "ignored" | "rejected" | "missing" | "mismatch";
  /** The name of the export's entry. It is empty for missing work. */
  readonly entry: string;
  /** This is undefined if the entry matches nobody on the roster, or several people. */
  readonly submitter: string | undefined;
  readonly details: readonly string[];
  /** An entry has these if it matched no enrolled student, or came from Gradescope. Releases up to 2.2.0 recorded none. */
  readonly clues?: OwnerClues;
  /** A hash of the work in the entry, which survives renaming it. Releases up to 2.2.1 recorded none. */
  readonly fingerprint?: string | undefined;
  /** The hashes of the lines of code in an entry without an owner; see code-lines.ts. */
  readonly codeLines?: readonly number[];
}

/** All that says whose an entry is, besides its name. */
export interface OwnerClues extends Pick<ExportEntry, "kind">, Pick<ExportListing, "gradescope"> {
  /** The name of the export's folder or archive. */
  readonly exportName: string;
  /** The rows of the grading worksheet that it may belong to. */
  readonly moodle: readonly MoodleParticipant[];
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
  /** How late Moodle says that the work is, such as "1 day 6 hours", and the range that it rounds down to that. */
  readonly lateness: { readonly text: string; readonly minMs: number; readonly maxMs: number } | undefined;
  /** This is undefined if the assignment has no grade, or uses a scale. */
  readonly maxGrade: number | undefined;
}

/** The result of `readSubmissions`. Every top-level entry of every export has exactly one row. */
export interface Intake {
  readonly candidates: readonly Candidate[];
  readonly rejections: readonly IntakeRejection[];
  readonly rows: readonly IntakeRow[];
  readonly uncollected?: readonly UncollectedWork[];
  readonly absent?: readonly AbsentUpload[];
  /**
   * For each submitter with a readable upload, the slugs of the chapters that it has work on, but wasn't read for. An upload is
   * left out if it had work on the chapters that were read, and all of that was rejected.
   */
  readonly otherChapters?: ReadonlyMap<string, readonly string[]>;
}
