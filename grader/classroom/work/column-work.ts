/*
 * What marking is given: a submitter's work on a column, and the doubts about it.
 *
 * A *doubt* is another reading of the stored data, such as "this unused file is ring.ts" or "this entry is Ada's". It is a function from
 * the work to what the work would then be. Marking computes the marks under each reading too, and holds those that move.
 */

import type { DeadlineExtension } from "../settings/policy.ts";
import type { Submitter } from "../settings/roster.ts";
import type { SubmissionPlatform } from "../store/download.ts";
import { hashJson } from "../store/hash.ts";
import type { WorkVersion } from "../store/store.ts";

/** The place that a submission came from. */
export interface SubmissionOrigin {
  readonly platform: SubmissionPlatform;
  /** The exact names of the download's top-level entries, which are untrusted. */
  readonly entries: readonly string[];
  readonly commit?: string | undefined;
  /** This is set if the platform says that the student saved the work, but never submitted it. */
  readonly isDraft?: boolean | undefined;
  /** Sentences for the student that name the files that were left out. */
  readonly ignored?: readonly string[];
}

/** One version of a submitter's work on a chapter, with its time. */
export interface Submission {
  /** Identifies it in the history of a mark. */
  readonly id: string;
  /** This is undefined if the work can't be read, so that it might earn anything. */
  readonly version: WorkVersion | undefined;
  readonly origin: SubmissionOrigin;
  /** The time in ISO 8601. Work without one is punctual, unless `mayBeLate` is set, which it can be only in a doubt. */
  readonly submittedAt: string | undefined;
  readonly mayBeLate?: boolean;
  /** The days by which it is late, if the platform's word replaces the calculation. */
  readonly statedDaysLate?: number | undefined;
  /** The time at which its download was first graded, in ISO 8601. */
  readonly receivedAt: string;
  /** Whether it came with another assignment or installment. */
  readonly isForOtherColumn: boolean;
  /** The installment or chapter whose attempts it uses. This is empty if it came with an assignment on other chapters. */
  readonly attemptsOf: string;
}

/** What a submitter's feedback says about their uploads, apart from the work in them. */
export interface UploadRemarks {
  /** The entries of each upload to the column's own assignment, even one that doesn't count. A platform addresses feedback by those. */
  readonly uploads: readonly (readonly string[])[];
  /** The reasons why some uploads can't be counted, whether or not they hold the mark. */
  readonly rejections: readonly string[];
  /** Sentences that name the files that were left out. */
  readonly ignored: readonly string[];
  /** Whether there is a draft, in a class that ignores drafts. */
  readonly hasIgnoredDraft: boolean;
}

/** The remarks for a submitter without uploads. */
export const noRemarks: UploadRemarks = { uploads: [], rejections: [], ignored: [], hasIgnoredDraft: false };

/** What one student or team has handed in for one column. */
export interface ColumnWork {
  readonly column: string;
  readonly submitter: Submitter;
  /** The submitter's own deadline, which is that of the extension if they have one. */
  readonly due: string | undefined;
  readonly timeZone: string | undefined;
  readonly extension: DeadlineExtension | undefined;
  readonly submissions: readonly Submission[];
  readonly remarks: UploadRemarks;
  /** The latest time at which a download is stated to have had all of their work. A 0 needs that to be after the deadline. */
  readonly checkedMs: number;
  /** Whether a platform's table has listed their work as neither handed in nor overdue. */
  readonly hasTimeLeft?: boolean;
  /** The logins that the platform excuses, and whether it would take its own penalty off. Only a doubt sets these. */
  readonly excused?: readonly string[];
  readonly isDeducted?: boolean;
}

/** Another reading of the stored data. Only the instructor may see its text, which can quote any download. */
export interface Doubt {
  /** The name by which class.json settles it, if it can. */
  readonly name?: string;
  /** The name that it shared with other doubts in release 2.4, which only a migration reads. */
  readonly formerName?: string;
  readonly cause: string;
  /** Whether `accept` applies its reading, and the words that complete "If …" in the advice to do so. */
  readonly isAcceptable?: boolean;
  readonly acceptIf?: string;
  /** Anything else to do if the reading is right. */
  readonly step?: string;
  /** What to do if it is wrong, unless that is to add its name to `setAside`. If this is empty, nothing is advised. */
  readonly otherwise?: string | undefined;
  /** The member whom it concerns, unless it concerns the whole team. */
  readonly login?: string;
  /** The reason why an upload can't be counted, which its owner may see. */
  readonly rejection?: string;
  apply(work: ColumnWork): ColumnWork;
}

/** Returns the name of a doubt, such as "final.zip#3f2a9c". `identity` mustn't depend on which download showed it. */
export function nameDoubt(label: string, ...identity: readonly unknown[]): string {
  const plain = label.replace(/[^\p{L}\p{N}._@+-]+/gu, "-").slice(0, 40);
  return `${plain}#${hashJson([label, ...identity]).slice(0, 6)}`;
}

/** Returns the names of a doubt whose former name covered others too. `identity` tells it from those. */
export function narrowName(
  label: string,
  formerName: string,
  ...identity: readonly unknown[]
): { name: string; formerName: string } {
  return { name: nameDoubt(label, formerName, ...identity), formerName };
}

/** Returns the fields of a doubt that `accept` settles. */
export const offerAccepting = (acceptIf: string): Pick<Doubt, "acceptIf" | "isAcceptable"> => ({
  acceptIf,
  isAcceptable: true,
});

/** Returns the reading in which some more submissions count. */
export function addSubmissions(added: readonly Submission[]): Doubt["apply"] {
  return (work) => ({ ...work, submissions: [...work.submissions, ...added] });
}

/** Returns the reading in which the submissions with one time are replaced, or dropped if `change` returns nothing. */
export function changeSubmissions(
  timeMs: number,
  change: (submission: Submission) => Submission | [],
): Doubt["apply"] {
  const hasTime = ({ submittedAt = "" }: Submission) => Date.parse(submittedAt) === timeMs;
  return (work) => ({
    ...work,
    submissions: work.submissions.flatMap((one) => (hasTime(one) ? change(one) : one)),
  });
}

/** Formats a time in ISO 8601, in UTC. */
export const formatInstant = (timeMs: number): string => new Date(timeMs).toISOString().replace(".000", "");
