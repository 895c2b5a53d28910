/*
 * Packs feedback for upload to Canvas and Moodle. Both find the recipient through IDs that appear only in the names of
 * downloaded submissions, so a student who handed in nothing there can't be reached this way.
 */

import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { getColumnKey, isInstallment } from "../gradebook/columns.ts";
import type { ColumnMark, Gradebook, GradebookAssignment, GradebookColumn } from "../gradebook/gradebook.ts";
import { isSameName } from "../gradebook/roster.ts";
import { createTar, createZip } from "../write-archives.ts";
import { type FeedbackInput, formatFeedbackText } from "./feedback.tsx";
import type { OutputFolder } from "./output-folder.ts";

/** The feedback for one student or team, and its rendered files. */
export interface PackedFeedback {
  readonly input: FeedbackInput;
  readonly files: ReadonlyMap<string, string>;
}

type ArchiveEntry = readonly [name: string, content: string | Buffer];

/** Matches NAME_USER_ATTACHMENT_FILE, where NAME may end in _LATE. The group identifies the recipient. */
const canvasEntry = /^([^/]*?_\d+)_\d+_[^/]+$/;

/** Matches the start of NAME_ID_assignsubmission_file, where the ID is that of a participant or a group. */
const moodleEntry = /^([^_/]*_\d+)_assignsubmission_[a-z]+/;

/** Writes `canvas-feedback.zip` and `moodle-feedback.zip` for an assignment, each only if work came from there. Returns their paths. */
export function writeFeedbackArchives(
  out: OutputFolder,
  { columns, rows }: Gradebook,
  assignment: GradebookAssignment,
  feedback: readonly PackedFeedback[],
): string[] {
  const written: string[] = [];
  const dueMs = Date.parse(assignment.due ?? "");
  const later = columns.filter(({ due = "" }) => Date.parse(due) > dueMs);
  const laterMarks = rows
    .flatMap(({ marks }) => marks)
    .filter(({ column }) => later.some(({ slug }) => slug === column));
  const laterEntries = new Set([
    ...later.flatMap(({ intake }) => intake.map(({ entry }) => entry)),
    ...laterMarks.flatMap(listOwnSubmissions).flatMap(({ origin }) => origin.entries),
  ]);
  for (const [platform, pattern, pack] of [
    ["canvas", canvasEntry, packForCanvas],
    ["moodle", moodleEntry, packForMoodle],
  ] as const) {
    const recipients = feedback.flatMap((packed) => {
      const names = packed.input.sections.flatMap(
        ({ column, mark }) => findEntry(column, mark, pattern, platform, laterEntries) ?? [],
      );
      const entry = chooseEntry(names, laterEntries);
      return entry === undefined ? [] : [{ entry, packed }];
    });
    if (recipients.length === 0) continue;
    const path = `${assignment.slug}/${platform}-feedback.zip`;
    written.push(path);
    // The archive's comment is a hash of its input, which saves compressing it just to learn that nothing changed.
    const hash = createHash("sha256");
    for (const { entry, packed } of recipients)
      for (const text of [entry, ...[...packed.files].flat()]) hash.update(`${text}\0`);
    const digest = hash.digest("hex");
    if (out.keep(path)?.subarray(-digest.length).toString() === digest) continue;
    const entries = recipients.flatMap(({ entry, packed }) => pack(entry, packed));
    out.write(path, createZip(Object.fromEntries(entries), { comment: digest }));
  }
  return written;
}

const getAttachmentId = (name = "") => Number(/_\d+_(\d+)_/.exec(name)?.[1] ?? 0);

/**
 * Chooses among the names of a submitter's uploads, which differ if only some chapters were collected again. An upload for
 * a later deadline belongs to another assignment. Of the rest, Canvas's latest attempt has the highest attachment ID.
 */
function chooseEntry(names: readonly string[], laterEntries: ReadonlySet<string>): string | undefined {
  const newestFirst = names.toSorted((a, b) => getAttachmentId(b) - getAttachmentId(a));
  return newestFirst.find((name) => !laterEntries.has(name)) ?? newestFirst[0];
}

/**
 * Returns the name under which a submitter's work was downloaded. Canvas accepts only the IDs of the latest attempt,
 * even if an earlier one counts, so the latest intake comes first, unless it was for a later deadline. It also covers
 * work that was rejected.
 */
function findEntry(
  { intake }: GradebookColumn,
  mark: ColumnMark,
  pattern: RegExp,
  platform: string,
  laterEntries: ReadonlySet<string>,
): string | undefined {
  const isMatch = (entry: string) =>
    pattern.test(entry) && (platform === "moodle" || !moodleEntry.test(entry));
  const own = intake.filter(
    ({ entry, submitter = "" }) => isMatch(entry) && isSameName(submitter, mark.submitter.name),
  );
  const select = (...outcomes: string[]) =>
    own.filter(({ outcome }) => outcomes.includes(outcome)).map(({ entry }) => entry);
  // Intake rejects entries from two accounts that both claim to be this student. One of them isn't, so neither gets feedback.
  const isContested = new Set(own.map(({ entry }) => pattern.exec(entry)?.[1])).size > 1;
  const earlier = listOwnSubmissions(mark)
    .filter(({ origin }) => origin.platform === platform)
    .sort((a, b) => Date.parse(b.submittedAt ?? "") - Date.parse(a.submittedAt ?? "") || 0)
    .map(({ origin }) => origin.entries);
  const uploads = [select("taken", "merged"), isContested ? [] : select("rejected"), ...earlier]
    .map((names) => names.filter(isMatch))
    .filter((names) => names.length > 0);
  // Work may have no time, and an old download may have been graded last, but Canvas's IDs grow with each attempt.
  if (platform === "canvas") uploads.sort((a, b) => getAttachmentId(b[0]) - getAttachmentId(a[0]));
  const entries = uploads.find((names) => !names.some((name) => laterEntries.has(name))) ?? uploads[0];
  return entries?.find((entry) => /\.zip$/i.test(entry)) ?? entries?.[0];
}

/** Leaves out the work for another installment, which is another assignment on the platform, with other IDs. */
function listOwnSubmissions({ column, submission, otherSubmissions }: ColumnMark) {
  return [submission ?? [], otherSubmissions]
    .flat()
    .filter(({ origin }) => !isInstallment(column) || origin.installment === getColumnKey(column));
}

/**
 * Canvas's Re-Upload Submissions attaches each file to a comment, under the name of the *student's own* upload
 * (`infer_comment_context_from_filename` in app/models/abstract_assignment.rb of instructure/canvas-lms). The feedback
 * must therefore have the format of that upload, or it wouldn't open: an archive for an archive, and otherwise text.
 */
function packForCanvas(entry: string, { input, files }: PackedFeedback): ArchiveEntry[] {
  // Canvas ignores a file whose last field starts with "link", taking it for a submitted URL.
  const name = toSafeName(entry).replace(/_(?=link[^_]*$)/, "_-");
  if (/\.zip$/i.test(name)) return [[name, createZip(Object.fromEntries(files))]];
  if (!/\.(tar|tar\.gz|tgz)$/i.test(name)) return [[name, formatFeedbackText(input)]];
  const tar = createTar(Object.fromEntries(files));
  return [[name, /gz$/i.test(name) ? gzipSync(tar) : tar]];
}

/**
 * Moodle's "Upload multiple feedback files in a zip" splits a name at its first four underscores, and stores the file
 * under what remains (mod/assign/feedback/file/importziplib.php in moodle/moodle). Unlike a folder per student, this
 * form is the same before and after Moodle 4.1.
 */
function packForMoodle(entry: string, { files }: PackedFeedback): ArchiveEntry[] {
  const prefix = toSafeName(moodleEntry.exec(entry)?.[0] ?? "");
  return [...files].map(([file, text]) => [`${prefix}_${file}`, text]);
}

/** Students choose part of these names. Both platforms skip hidden files, and neither needs more than the IDs. */
function toSafeName(name: string): string {
  return name.replace(/[^\p{L}\p{M}\p{N} _.,()'+-]|^\./gu, "-");
}
