/*
 * Notices a download that belongs to another deadline than `--chapters` says, as when last week's command is repeated. Taking
 * it would count late work as punctual, or give the class a 0. One student may hand in the wrong archive, so the majority decides.
 */

import { readPristineStubs } from "#engine/course/chapters.ts";
import { UsageError } from "#support/usage-error.ts";
import {
  getChapterSlug,
  getColumnKey,
  isInstallment,
  listAssignmentKeys,
  listChapterColumns,
} from "../settings/columns.ts";
import { getDeadline } from "../settings/policy.ts";
import type { Submitter } from "../settings/roster.ts";
import type { SubmittedFiles } from "../store/download.ts";
import type { ClassFolder } from "./class-folder.ts";

/** An upload with an owner. */
export interface CheckedUpload {
  readonly submitter: Submitter;
  /** Its files, by the slug of each chapter that it has work on. */
  readonly works: ReadonlyMap<string, SubmittedFiles>;
  readonly timeMs: number | undefined;
}

/** The columns that are due together. */
interface DueColumns {
  readonly columns: readonly string[];
  readonly due: string | undefined;
}

/** What one submitter's upload shows about its deadline. */
interface UploadEvidence {
  /** The slugs of the columns that it has work on. */
  readonly columns: readonly string[];
  /** The time at which it was handed in, if that is known. */
  readonly timeMs: number | undefined;
  /** The submitter's own deadline for what was named, with any extension. */
  readonly dueMs: number;
}

/**
 * Checks the uploads against the columns that were named.
 *
 * @throws UsageError if more than half of them fit one other assignment better.
 */
export function assertRightDeadline(
  folder: ClassFolder,
  columns: readonly string[],
  checked: readonly CheckedUpload[],
): void {
  const { root, policy, chapters } = folder;
  const all = listChapterColumns(policy, chapters);
  const assignments = listAssignmentKeys(folder).map((keys) => ({
    columns: all.filter((column) => keys.includes(getColumnKey(column))),
    due: policy.chapters[keys[0] ?? ""]?.due,
  }));
  const named = assignments
    .map((one) => ({ ...one, columns: one.columns.filter((column) => columns.includes(column)) }))
    .filter((one) => one.columns.length > 0);
  const deadlinesMs = named.map(({ due = "" }) => Date.parse(due));
  if (deadlinesMs.some(Number.isNaN)) return;
  const stubs = new Map(chapters.map((slug) => [slug, readPristineStubs(root, slug)]));
  const uploads = checked.map(({ submitter, works, timeMs }): UploadEvidence => {
    const hasWork = (column: string) => {
      const files = works.get(getChapterSlug(column));
      const { parts = [] } = policy.chapters[getColumnKey(column)] ?? {};
      return files && (!isInstallment(column) || hasStarted(parts, files, stubs.get(getChapterSlug(column))));
    };
    const dueMs = Math.max(
      ...columns.map((column) => Date.parse(getDeadline(policy, submitter, column) ?? "")),
    );
    return { columns: all.filter(hasWork), timeMs, dueMs };
  });

  // If the uploads have everything so far, several assignments fit, and the latest is the one that they were made for.
  const rivals = assignments
    .filter(({ due }) => due !== undefined && !deadlinesMs.includes(Date.parse(due)))
    .map((assignment) => ({
      assignment,
      count: uploads.filter((one) => fitsBetter(one, assignment, named)).length,
    }))
    .sort(
      (a, b) => b.count - a.count || Date.parse(b.assignment.due ?? "") - Date.parse(a.assignment.due ?? ""),
    );
  const [rival] = rivals;
  if (!rival || rival.count <= uploads.length / 2) return;
  const { due, columns: rivalColumns } = rival.assignment;
  const list = (slugs: readonly string[]) => slugs.map(getColumnKey).join(",");
  throw new UsageError(
    [
      `Nothing was stored, because this download seems to be for another deadline than --chapters="${list(columns)}". ` +
        `The work in ${rival.count} of ${uploads.length} uploads fits assignment ` +
        `${rivalColumns.map(getColumnKey).join("+")}, which is due at ${due}.`,
      `If it is for that one, pass --chapters="${list(rivalColumns)}". Otherwise, check the path of the download.`,
      "If both are right, add --confirm-chapters.",
    ].join("\n"),
  );
}

/** The installments of a chapter share its files, so only the `todo` calls that are gone show which of them has work. */
function hasStarted(parts: readonly string[], files: SubmittedFiles, stubs: SubmittedFiles = {}): boolean {
  const countTodos = (text: string, part: string) => text.split(`todo("${part}"`).length - 1;
  return Object.entries(stubs).some(([file, stub]) =>
    parts.some((part) => countTodos(files[file] ?? stub, part) < countTodos(stub, part)),
  );
}

/** Compares the share of another assignment's chapters that an upload has work on with that of the named ones. */
function fitsBetter(
  { columns, timeMs, dueMs }: UploadEvidence,
  other: DueColumns,
  named: readonly DueColumns[],
): boolean {
  const getShare = (one: DueColumns) =>
    one.columns.filter((slug) => columns.includes(slug)).length / one.columns.length;
  const share = getShare(other);
  const namedShare = Math.max(...named.map(getShare));
  const otherDueMs = Date.parse(other.due ?? "");
  // Earlier work is often packed along, so it says something only if most of what was named is absent.
  if (otherDueMs <= dueMs) return share > namedShare && namedShare < 0.5;
  if (share === 0 || share !== namedShare) return share > namedShare;
  // With as much of both, the student may simply be ahead, which a time would show.
  return timeMs === undefined || timeMs > (dueMs + otherDueMs) / 2;
}
