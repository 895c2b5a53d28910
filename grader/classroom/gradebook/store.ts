/*
 * The durable part of a class folder:
 *
 *     gradebook/05-partitioning/
 *         history.json                     every mark that each student has had
 *         intake.json                      the latest intake table
 *         platform.json                    what Moodle or Canvas states about the assignment (see platform-facts.ts)
 *         released.json                    the time at which the reference solution first appeared in feedback
 *         submissions/ada/
 *             receipt.json                 the deadline at the latest intake, and what it rejected
 *             2027-02-14T2130Z-5f0c81d2/   one submission
 *                 files/ring.ts
 *                 submission.json          its time and origin, written after its files
 *                 explanations.json.gz
 *                 result.json              its report, part by part, written after the explanations
 *
 * Each installment of a chapter has a folder of its own, such as gradebook/12a-raft/, with everything but the submissions.
 * Those are in the chapter's folder, since they count toward all of its installments.
 *
 * No submission is ever deleted. Every file is replaced atomically, and one that refers to others is written last.
 * The grader can therefore be killed at any moment, and a rerun repeats only the submissions that were in progress.
 */

import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import type { PartReport } from "#engine/report/json.ts";
import { displayPath, writeFileAtomic } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import type { FailureExplanation } from "../grading/explain-submission.ts";
import type { Candidate, IntakeRow } from "../intake/types.ts";
import { getChapterSlug } from "./columns.ts";
import type { PlatformFacts } from "./platform-facts.ts";
import { normalizeName } from "./roster.ts";

/** The name of the store within a class folder. */
export const storeFolder = "gradebook";

/** The submitted files of one chapter, keyed by a name such as "ring.ts", or "12-raft/log.ts" in a layer. */
export type SubmittedFiles = Candidate["files"];

/** A submission of one chapter in the store. Its files never change. */
export interface StoredSubmission extends Omit<Candidate, "files"> {
  /** The name of its folder, which is derived from its time, origin and files. */
  readonly id: string;
  readonly path: string;
  /** The time at which it was added to the store, in ISO 8601. */
  readonly receivedAt: string;
}

/** The circumstances of the latest intake of one submitter's work on a chapter. */
export interface IntakeReceipt {
  /** The deadline at the time. It decided which commits were taken, and whether work needed a time. */
  readonly due: string | undefined;
  /** The reasons why entries were rejected. */
  readonly rejections: readonly string[];
}

/** Everything besides the submitted files that a part's report depends on. The strings are hashes. */
export interface PartInputs {
  readonly grader: string;
  readonly suite: string;
  readonly seedKey: string;
  readonly runs: number;
  /** The version of the rule for points (see points-rule.ts). Release 2.0 didn't record it. */
  readonly pointsRule?: number;
}

/** The report on one part, with everything that decides whether it can be reused. */
export interface StoredPart {
  readonly report: PartReport;
  /** The tests that ended the same way with the practice seeds, if the feedback needs them (see practice-runs.ts). */
  readonly practice?: PartReport;
  readonly inputs: PartInputs;
  /** The exports of the submission that the part's tests used, or null if that is unknown. */
  readonly usedExports: readonly string[] | null;
  /** A hash of the code that can affect those exports. */
  readonly codeHash: string;
}

/** The latest result of grading a submission. */
export interface StoredResult {
  /** A hash of the files that were graded, including the stubs that stood in for missing ones. */
  readonly filesHash: string;
  /** The reports in rubric order. The list is empty if grading has never succeeded. */
  readonly parts: readonly StoredPart[];
  /** The reason why the latest attempt failed. The parts are then those of the last attempt that succeeded. */
  readonly problem?: string;
  /** A hash of the inputs of the attempt that failed. */
  readonly problemInputs?: string;
  /** The deaths of processes whose work was repeated while these parts were graded. */
  readonly incidents?: readonly string[];
}

/** A failing practice run, which its student may see. */
export type PracticeExplanation = FailureExplanation & { readonly isPractice: true };

/** A failing run. Unless it is a practice run, it reveals inputs that decide the marks of the whole class. */
export type StoredExplanation = PracticeExplanation | Pick<FailureExplanation, "id" | "replay">;

/** Returns whether a student may see a run. */
export function isPracticeRun(explanation: StoredExplanation): explanation is PracticeExplanation {
  return "isPractice" in explanation;
}

/** The explanations of a submission's failures, by part. */
export interface PartExplanations {
  readonly [part: string]: readonly StoredExplanation[];
}

/** Returns the SHA-256 hash of a value's JSON, shortened to 128 bits. */
export function hashJson(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 32);
}

/** Hashes files regardless of the order in which they are listed. */
export function hashFiles(files: SubmittedFiles): string {
  return hashJson(Object.entries(files).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Reads and writes the store of a class. Only the holder of the folder's lock may write. */
export class GradebookStore {
  readonly #path: string;

  constructor(classFolder: string) {
    this.#path = join(classFolder, storeFolder);
  }

  /** Lists the chapters and installments that have a folder. */
  listColumns(): string[] {
    return listFolders(this.#path);
  }

  /** Returns true if submissions have ever been collected for the chapter, which makes it part of the gradebook. */
  hasChapter(chapter: string): boolean {
    return existsSync(this.#getHistoryPath(chapter));
  }

  /** Makes a chapter part of the gradebook, even if nobody has submitted it, and keeps its latest intake table. */
  addChapter(chapter: string, intake: readonly IntakeRow[]): void {
    writeJson(join(this.#path, chapter, "intake.json"), intake);
    if (!this.hasChapter(chapter)) this.writeHistory(chapter, []);
  }

  readIntake(chapter: string): IntakeRow[] {
    return readJson<IntakeRow[]>(join(this.#path, chapter, "intake.json")) ?? [];
  }

  readPlatformFacts(chapter: string): PlatformFacts | undefined {
    return readJson<PlatformFacts>(join(this.#path, chapter, "platform.json"));
  }

  writePlatformFacts(chapter: string, facts: PlatformFacts): void {
    writeJson(join(this.#path, chapter, "platform.json"), facts);
  }

  /** Returns the time at which a chapter's solution first appeared in feedback, in ISO 8601. */
  readRelease(chapter: string): string | undefined {
    return readJson<string>(join(this.#path, chapter, "released.json"));
  }

  /** Records that a chapter's solution has been released, unless it was earlier. */
  recordRelease(chapter: string, now: Date): void {
    if (!this.readRelease(chapter)) writeJson(join(this.#path, chapter, "released.json"), now);
  }

  /** Returns the lowercase names of everyone who has handed in a chapter. */
  listSubmitters(chapter: string): string[] {
    return listFolders(join(this.#path, chapter, "submissions"));
  }

  /**
   * Returns a submitter's submissions of a chapter, whichever of its installments is named. An upload that was collected
   * both with and without its time is listed only with it.
   */
  listSubmissions(chapter: string, submitter: string): StoredSubmission[] {
    const all = this.#listRecords(chapter, submitter);
    return all.filter((stored) => !all.some((other) => givesTimeOf(other, stored)));
  }

  /** Returns the submissions that are listed in place of an identical upload without a time. */
  listRedated(chapter: string, submitter: string): StoredSubmission[] {
    const all = this.#listRecords(chapter, submitter);
    return all.filter((stored) => all.some((other) => givesTimeOf(stored, other)));
  }

  #listRecords(chapter: string, submitter: string): StoredSubmission[] {
    const folder = this.#getSubmitterPath(getChapterSlug(chapter), submitter);
    return listFolders(folder).flatMap((id) => {
      const path = join(folder, id);
      const details = readJson<StoredSubmission>(join(path, "submission.json"));
      return details ? [{ ...details, chapter: getChapterSlug(chapter), submitter, id, path }] : [];
    });
  }

  /** Stores a candidate, unless the same files with the same time and origin are already there. */
  addSubmission(candidate: Candidate, now: Date): StoredSubmission {
    const { chapter, submitter, files, submittedAt, origin } = candidate;
    const folder = this.#getSubmitterPath(chapter, submitter);
    // Release 2.0 didn't hash uploads, and passing one of its exports again mustn't duplicate the work.
    const { uploadHash: _, ...unhashed } = origin;
    const oldId = getSubmissionId({ ...candidate, origin: unhashed });
    const old = readJson<StoredSubmission>(join(folder, oldId, "submission.json"));
    const isOld = old !== undefined && [undefined, origin.uploadHash].includes(old.origin.uploadHash);
    const id = isOld ? oldId : getSubmissionId(candidate);
    const path = join(folder, id);
    const undated = this.listSubmissions(chapter, submitter).find((other) => givesTimeOf(candidate, other));
    const stored = readJson<StoredSubmission>(join(path, "submission.json"));
    // Learning the time of a submission doesn't make it a new attempt, and doesn't change its result.
    const receivedAt = (stored ?? undated)?.receivedAt ?? now.toISOString();
    // Only a matching time shows that this is the very upload that 2.0 recorded, so undated work gets no hash.
    const uploadHash = isOld && !submittedAt ? undefined : (origin.uploadHash ?? stored?.origin.uploadHash);
    const details = { submittedAt, origin: { ...unhashed, ...(uploadHash && { uploadHash }) }, receivedAt };
    if (!stored) {
      for (const [name, text] of Object.entries(files)) writeFileAtomic(join(path, "files", name), text);
      for (const name of ["explanations.json.gz", "result.json"])
        if (undated && existsSync(join(undated.path, name)))
          writeFileAtomic(join(path, name), readFileSync(join(undated.path, name)));
    }
    // Pushing only a file that isn't graded leaves the ID as it is.
    if (
      !stored ||
      stored.origin.uploadHash !== uploadHash ||
      String(stored.origin.ignored) !== String(origin.ignored)
    )
      writeJson(join(path, "submission.json"), details);
    return { ...details, chapter, submitter, id, path };
  }

  readFiles({ path }: StoredSubmission): SubmittedFiles {
    const folder = join(path, "files");
    const paths = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: "utf8" }) : [];
    const names = paths.filter((name) => name.endsWith(".ts")).map((name) => name.replaceAll(sep, "/"));
    return Object.fromEntries(names.sort().map((name) => [name, readFileSync(join(folder, name), "utf8")]));
  }

  /** Returns the latest result, or undefined if the submission is waiting to be graded. */
  readResult({ path }: StoredSubmission): StoredResult | undefined {
    try {
      return readJson<StoredResult>(join(path, "result.json"));
    } catch {
      // Unlike the other files, a damaged result can be computed again.
      return undefined;
    }
  }

  /** Returns the explanations for the latest result. They never affect a mark, so a damaged file counts as empty. */
  readExplanations({ path }: StoredSubmission): PartExplanations {
    try {
      return JSON.parse(gunzipSync(readFileSync(join(path, "explanations.json.gz"))).toString());
    } catch {
      return {};
    }
  }

  /** Replaces a submission's result, and its explanations if they are given. */
  writeResult({ path }: StoredSubmission, result: StoredResult, explanations?: PartExplanations): void {
    if (explanations)
      writeFileAtomic(join(path, "explanations.json.gz"), gzipSync(JSON.stringify(explanations)));
    writeJson(join(path, "result.json"), result);
  }

  /** Returns what the latest intake that had anything from a submitter noted about them. */
  readReceipt(chapter: string, submitter: string): IntakeReceipt | undefined {
    return readJson<IntakeReceipt>(join(this.#getSubmitterPath(chapter, submitter), "receipt.json"));
  }

  writeReceipt(chapter: string, submitter: string, receipt: IntakeReceipt): void {
    writeJson(join(this.#getSubmitterPath(chapter, submitter), "receipt.json"), receipt);
  }

  /** Returns the entries of a chapter's history.json, whose format belongs to history.ts. */
  readHistory<Entry>(chapter: string): Entry[] {
    return readJson<Entry[]>(this.#getHistoryPath(chapter)) ?? [];
  }

  writeHistory(chapter: string, entries: readonly unknown[]): void {
    writeJson(this.#getHistoryPath(chapter), entries);
  }

  #getHistoryPath(chapter: string): string {
    return join(this.#path, chapter, "history.json");
  }

  #getSubmitterPath(chapter: string, submitter: string): string {
    return join(this.#path, chapter, "submissions", normalizeName(submitter));
  }
}

function getSubmissionId({ files, submittedAt, origin }: Candidate): string {
  const time = submittedAt && new Date(submittedAt).toISOString();
  const identity = [hashFiles(files), time, origin.platform, origin.entries, origin.commit];
  if (time && origin.isDraft) identity.push("draft");
  // The installment says whose attempts the work uses and, if it has no time, which deadline it has met.
  if (origin.installment) identity.push(origin.installment);
  if (origin.uploadHash) identity.push(origin.uploadHash);
  return `${time ? `${time.slice(0, 16).replace(":", "")}Z` : "undated"}-${hashJson(identity).slice(0, 16)}`;
}

type SubmissionSighting = Pick<Candidate, "submittedAt" | "origin">;

/** Returns whether the names and times of two submissions allow that they are one upload, with and without its time. */
export function mayGiveTimeOf(
  dated: SubmissionSighting,
  undated: SubmissionSighting & Pick<StoredSubmission, "receivedAt">,
): boolean {
  const identify = ({ origin }: SubmissionSighting) =>
    JSON.stringify([origin.platform, origin.entries, origin.installment]);
  if (dated.submittedAt === undefined || undated.submittedAt !== undefined) return false;
  // Nothing is collected before it is handed in, so a later time belongs to a second upload.
  return (
    Date.parse(dated.submittedAt) <= Date.parse(undated.receivedAt) && identify(dated) === identify(undated)
  );
}

/** The whole upload has to match, because a late one usually repeats the chapters that were finished on time. */
function givesTimeOf(dated: SubmissionSighting, undated: StoredSubmission): boolean {
  const { uploadHash } = undated.origin;
  return uploadHash !== undefined && uploadHash === dated.origin.uploadHash && mayGiveTimeOf(dated, undated);
}

function listFolders(path: string): string[] {
  const entries = existsSync(path) ? readdirSync(path, { withFileTypes: true }) : [];
  return entries.flatMap((entry) => (entry.isDirectory() ? [entry.name] : [])).sort();
}

function readJson<Value>(path: string): Value | undefined {
  if (!existsSync(path)) return undefined;
  const text = readFileSync(path, "utf8");
  try {
    return JSON.parse(text) as Value;
  } catch {
    throw new UsageError(`${displayPath(path)} is damaged. Restore it from your backup.`);
  }
}

function writeJson(path: string, value: unknown): void {
  writeFileAtomic(path, `${JSON.stringify(value, null, 1)}\n`);
}
