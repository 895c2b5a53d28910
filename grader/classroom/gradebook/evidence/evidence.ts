/*
 * Evidence is anything that says that work exists: an entry of a download, stored work, an unreadable upload, or a platform's
 * word. Each piece must be either counted for a student or set aside by the instructor. The files here list the pieces that
 * aren't counted, and ../marking/holds.ts withholds the marks that they could raise.
 *
 * The lists are derived from the intakes on every run. Nothing records that a piece was settled, apart from "setAside" in class.json.
 */

import type { ClassFolder } from "../class-folder.ts";
import type { ColumnMark, GradebookAssignment, MarkHold } from "../gradebook.ts";
import { hashJson } from "../hash.ts";
import type { StoredIntake } from "../intake-record.ts";
import { oldTableSource } from "../old-intakes.ts";
import type { GradebookStore } from "../store.ts";

/** A piece of evidence that isn't counted toward a column. */
export interface UncountedEvidence extends MarkHold {
  /** The names of the submitters whose work it is, or may be. */
  readonly owners: readonly string[];
  /** Whether it may also belong to anyone whose work is missing. */
  readonly isUnowned?: boolean;
  /** The time at which it was handed in, in ISO 8601. Without one, it may have been punctual. */
  readonly submittedAt?: string | undefined;
  /** What it would earn before any penalty, if it has been graded. Otherwise, it might earn full marks. */
  readonly rawPoints?: number;
  /** The reason why an upload was rejected, which its owner may see. */
  readonly rejection?: string;
  /** Returns whether it contradicts an owner's mark. By default, it does if it might earn more. */
  contradicts?(mark: Pick<ColumnMark, "status" | "submission" | "otherSubmissions">): boolean;
}

/** All that the evidence on a class is derived from. */
export interface EvidenceSource extends Pick<ClassFolder, "policy" | "roster" | "platformFacts"> {
  readonly store: Pick<GradebookStore, "listIntakes" | "listIncludingRedated" | "readFiles">;
  readonly assignments: readonly GradebookAssignment[];
  readonly now: Date;
}

/**
 * Returns the name under which a piece is set aside, such as "notes.txt#3f2a9c". It stays the same when the piece is collected
 * again, and differs for other work under the same label.
 */
export function nameEvidence(label: string, ...identity: readonly unknown[]): string {
  const plain = label.replace(/[^\p{L}\p{N}._@+-]+/gu, "-").slice(0, 40);
  return `${plain}#${hashJson([label, ...identity]).slice(0, 6)}`;
}

/** Names an intake as in "submissions.zip (intake 3)". */
export function describeDownload({ source, number }: StoredIntake): string {
  return `${source === oldTableSource || source === "" ? "the download" : source} (intake ${number})`;
}
