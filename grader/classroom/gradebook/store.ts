/*
 * The durable part of a class folder:
 *
 *     gradebook/
 *         format.json                          the version of this format (see store-format.ts)
 *         intakes.json                         every download that was read, with its uploads (see intake-record.ts)
 *         exports.json                         the exported numbers, and every change to them (see export-history.ts)
 *         05-partitioning/
 *             history.json                     every mark that each student has had for the column
 *             released.json                    the time at which the reference solution first appeared in feedback
 *             submissions/ada/
 *                 2027-02-14T2130Z-5f0c81d2/   one submission
 *                     files/ring.ts
 *                     submission.json          its time and origin, written after its files
 *                     explanations.json.gz
 *                     result.json              its report, part by part, written after the explanations
 *
 * Each installment of a chapter has a folder of its own, such as gradebook/12a-raft/, with everything but the submissions.
 * Those are in the chapter's folder, since they count toward all of its installments.
 *
 * No submission is ever deleted, but one is listed only while an intake that hasn't been taken back refers to it. Every file
 * is replaced atomically, and one that refers to others is written last. The grader can therefore be killed at any moment,
 * and a rerun repeats only the submissions that were in progress.
 */

import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, sep } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import type { PartReport } from "#engine/report/json.ts";
import { displayPath, writeFileAtomic } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import type { FailureExplanation } from "../grading/explain-submission.ts";
import type { Candidate } from "../intake/types.ts";
import { getChapterSlug } from "./columns.ts";
import { hashFiles, hashJson } from "./hash.ts";
import {
  findReceipt,
  haveSameContents,
  type IntakeReceipt,
  type NewIntake,
  type StoredIntake,
} from "./intake-record.ts";
import { readOldIntakes } from "./old-intakes.ts";
import { normalizeName } from "./roster.ts";
import { listFolders, readJson, writeJson } from "./store-files.ts";
import {
  assertReadableFormat,
  exportsSchema,
  historySchema,
  intakesSchema,
  recordFormat,
  resultSchema,
  submissionSchema,
  timeSchema,
  upgradeIntake,
} from "./store-format.ts";

/** The name of the store within a class folder. */
export const storeFolder = "gradebook";

/** The version of the rule for points, which is stored with each part's report. Release 2.0 stored none. */
export const pointsRule = 2;

/** The submitted files of one chapter, keyed by a name such as "ring.ts", or "12-raft/log.ts" in a layer. */
export type SubmittedFiles = Candidate["files"];

/** A submission of one chapter in the store. Its files never change. */
export interface StoredSubmission extends Omit<Candidate, "files"> {
  /** The name of its folder, which is derived from its time, origin and files. */
  readonly id: string;
  readonly path: string;
  /** The time of the first intake that found it, in ISO 8601. */
  readonly receivedAt: string;
}

/** Everything besides the submitted files that a part's report depends on. The strings are hashes. */
export interface PartInputs {
  readonly grader: string;
  readonly suite: string;
  readonly seedKey: string;
  readonly runs: number;
  /** The value of {@link pointsRule}. Release 2.0 didn't record it. */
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

/** The contents of intakes.json. */
interface IntakeLog {
  readonly intakes: readonly StoredIntake[];
  /** The time of the first intake that still counts, for each submission, by "CHAPTER/SUBMITTER/ID". */
  readonly receivedTimes: ReadonlyMap<string, string>;
}

/** Nearly every query needs the log, which grows to megabytes, so each path is parsed again only when its file has changed. */
const cachedLogs = new Map<string, { readonly version: string; readonly log: IntakeLog }>();

function indexIntakes(intakes: readonly StoredIntake[]): IntakeLog {
  const receivedTimes = new Map<string, string>();
  for (const { time, uploads } of intakes.filter(({ takenBackAt }) => !takenBackAt).reverse())
    for (const { submitter, receipts } of uploads)
      for (const [column, { submissionIds }] of Object.entries(receipts))
        for (const id of submissionIds)
          receivedTimes.set(`${getChapterSlug(column)}/${submitter}/${id}`, time);
  return { intakes, receivedTimes };
}

/** Reads and writes the store of a class. Only the holder of the folder's lock may write. */
export class GradebookStore {
  readonly #path: string;
  readonly #logPath: string;
  #oldLog: IntakeLog | undefined;

  /** @throws UsageError if a later release has written the store. */
  constructor(classFolder: string) {
    this.#path = join(classFolder, storeFolder);
    this.#logPath = join(this.#path, "intakes.json");
    assertReadableFormat(this.#path);
  }

  #readLog(): IntakeLog {
    const stats = statSync(this.#logPath, { throwIfNoEntry: false, bigint: true });
    if (!stats) {
      // Releases 2.0 and 2.1 wrote neither file, and this one writes the log first.
      if (existsSync(join(this.#path, "exports.json")))
        throw new UsageError(`${displayPath(this.#logPath)} is missing. Restore it from your backup.`);
      this.#oldLog ??= indexIntakes(
        readOldIntakes(this.#path).map((intake, i) => upgradeIntake({ number: i + 1, ...intake })),
      );
      return this.#oldLog;
    }
    const version = [stats.ino, stats.size, stats.ctimeNs].join();
    const cached = cachedLogs.get(this.#logPath);
    if (cached?.version === version) return cached.log;
    const log = indexIntakes(
      (readJson<StoredIntake[]>(this.#logPath, intakesSchema) ?? []).map(upgradeIntake),
    );
    cachedLogs.set(this.#logPath, { version, log });
    return log;
  }

  #writeLog(intakes: readonly StoredIntake[]): void {
    cachedLogs.delete(this.#logPath);
    recordFormat(this.#path);
    writeJson(this.#logPath, intakes);
  }

  /** Converts a folder from release 2.0 or 2.1. Whatever is written before that would be taken for the work of that release. */
  #ensureLog(): void {
    if (existsSync(this.#logPath)) recordFormat(this.#path);
    else this.#writeLog(this.listAllIntakes());
  }

  /** Returns every intake, oldest first, including those that were taken back. */
  listAllIntakes(): readonly StoredIntake[] {
    return this.#readLog().intakes;
  }

  /** Returns the intakes that count, oldest first: those that collected a column, or by default all. */
  listIntakes(column?: string): StoredIntake[] {
    return this.listAllIntakes().filter(
      ({ takenBackAt, columns }) => !takenBackAt && (column === undefined || columns.includes(column)),
    );
  }

  /** Records an intake whose submissions have been added, unless it only repeats the latest one for each of its columns. */
  addIntake(intake: NewIntake): StoredIntake {
    const [latest, ...others] = intake.columns.map((column) => this.listIntakes(column).at(-1));
    if (latest && others.every((other) => other === latest) && haveSameContents(latest, intake))
      return latest;
    const all = this.listAllIntakes();
    const added = { ...intake, number: all.length + 1 };
    this.#writeLog([...all, added]);
    return added;
  }

  /** Makes an intake no longer count. Its record, and its submissions with their results, stay where they are. */
  takeBackIntake(number: number, now: Date): void {
    const takenBackAt = now.toISOString();
    this.#writeLog(
      this.listAllIntakes().map((intake) => (intake.number === number ? { ...intake, takenBackAt } : intake)),
    );
  }

  /** Returns true if an intake has collected a column, which makes it part of the gradebook. */
  hasColumn(column: string): boolean {
    return this.listIntakes(column).length > 0;
  }

  /** Returns the receipt of a submitter's latest upload that had work on a column, or was rejected for it. */
  readReceipt(column: string, submitter: string): IntakeReceipt | undefined {
    const name = normalizeName(submitter);
    return this.listIntakes(column)
      .flatMap((intake) => findReceipt(intake, column, name) ?? [])
      .at(-1);
  }

  /** Returns the time at which the solution first appeared in a column's feedback, in ISO 8601. */
  readRelease(column: string): string | undefined {
    return readJson<string>(join(this.#path, column, "released.json"), timeSchema);
  }

  /** Records that a column's feedback has released the solution, unless it was earlier. */
  recordRelease(column: string, now: Date): void {
    if (!this.readRelease(column)) writeJson(join(this.#path, column, "released.json"), now);
  }

  /**
   * Returns a submitter's submissions of a chapter, whichever of its installments is named. An upload that was collected
   * both with and without its time is listed only with it.
   */
  listSubmissions(chapter: string, submitter: string): StoredSubmission[] {
    const all = this.listIncludingRedated(chapter, submitter);
    return all.filter((stored) => !all.some((other) => givesTimeOf(other, stored)));
  }

  /** Returns every submission that an intake refers to, including those that `listSubmissions` replaces with a dated one. */
  listIncludingRedated(column: string, submitter: string): StoredSubmission[] {
    const chapter = getChapterSlug(column);
    const folder = this.#getSubmitterPath(chapter, submitter);
    const { receivedTimes } = this.#readLog();
    const all = listFolders(folder).flatMap((id) => {
      const path = join(folder, id);
      const receivedAt = receivedTimes.get(`${chapter}/${normalizeName(submitter)}/${id}`);
      const details = receivedAt && readSighting(path);
      return details ? [{ ...details, chapter, submitter, id, path, receivedAt }] : [];
    });
    // Learning the time of a submission doesn't make it a new attempt.
    return all.map((stored) => {
      const undated = all.find((other) => other.receivedAt < stored.receivedAt && givesTimeOf(stored, other));
      return undated ? { ...stored, receivedAt: undated.receivedAt } : stored;
    });
  }

  /**
   * Stores a candidate, unless the same files with the same time and origin are already there. It isn't listed until an
   * intake refers to its ID.
   */
  addSubmission(candidate: Candidate): Pick<StoredSubmission, "id" | "path"> {
    this.#ensureLog();
    const { chapter, submitter, files, submittedAt, origin } = candidate;
    const folder = this.#getSubmitterPath(chapter, submitter);
    const { uploadHash: _, ...unhashed } = origin;
    const oldId = findUnhashedId(folder, candidate);
    const id = oldId ?? getSubmissionId(candidate);
    const path = join(folder, id);
    const undated = this.listSubmissions(chapter, submitter).find((other) => givesTimeOf(candidate, other));
    const stored = readSighting(path);
    // Only a matching time shows that this is the very upload that 2.0 recorded, so undated work gets no hash.
    const uploadHash = oldId && !submittedAt ? undefined : (origin.uploadHash ?? stored?.origin.uploadHash);
    const details = { submittedAt, origin: { ...unhashed, ...(uploadHash && { uploadHash }) } };
    if (!stored) {
      for (const [name, text] of Object.entries(files)) writeFileAtomic(join(path, "files", name), text);
      // Learning the time of a submission doesn't change its result.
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
    return { id, path };
  }

  readFiles({ path }: StoredSubmission): SubmittedFiles {
    const folder = join(path, "files");
    const paths = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: "utf8" }) : [];
    const names = paths.filter((name) => name.endsWith(".ts")).map((name) => name.replaceAll(sep, "/"));
    return Object.fromEntries(names.sort().map((name) => [name, readFileSync(join(folder, name), "utf8")]));
  }

  /** Returns the latest result, or undefined if the submission is waiting to be graded, or to be regraded after release 2.0. */
  readResult(submission: SubmissionFolder): StoredResult | undefined {
    const result = this.#readAnyResult(submission);
    return hasOldPoints(result) ? undefined : result;
  }

  /** Returns whether a submission's result has points from the rule of release 2.0. */
  hasOldResult(submission: SubmissionFolder): boolean {
    return hasOldPoints(this.#readAnyResult(submission));
  }

  #readAnyResult({ path }: SubmissionFolder): StoredResult | undefined {
    try {
      return readJson<StoredResult>(join(path, "result.json"), resultSchema);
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
  writeResult({ path }: SubmissionFolder, result: StoredResult, explanations?: PartExplanations): void {
    if (explanations)
      writeFileAtomic(join(path, "explanations.json.gz"), gzipSync(JSON.stringify(explanations)));
    writeJson(join(path, "result.json"), result);
  }

  /** Returns the contents of exports.json, whose format belongs to export-history.ts. */
  readExportHistory<History>(): History | undefined {
    return readJson<History>(join(this.#path, "exports.json"), exportsSchema);
  }

  writeExportHistory(history: unknown): void {
    this.#ensureLog();
    writeJson(join(this.#path, "exports.json"), history);
  }

  /** Returns the entries of a column's history.json, whose format belongs to history.ts. */
  readHistory<Entry>(column: string): Entry[] {
    return readJson<Entry[]>(this.#getHistoryPath(column), historySchema) ?? [];
  }

  writeHistory(column: string, entries: readonly unknown[]): void {
    writeJson(this.#getHistoryPath(column), entries);
  }

  #getHistoryPath(column: string): string {
    return join(this.#path, column, "history.json");
  }

  #getSubmitterPath(chapter: string, submitter: string): string {
    return join(this.#path, chapter, "submissions", normalizeName(submitter));
  }
}

type SubmissionFolder = Pick<StoredSubmission, "path">;

function hasOldPoints(result: StoredResult | undefined): boolean {
  return result?.parts.some(({ inputs }) => inputs.pointsRule !== pointsRule) ?? false;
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

/** Returns the ID under which release 2.0, which didn't hash uploads, stored a candidate. Passing it again mustn't duplicate it. */
function findUnhashedId(folder: string, candidate: Candidate): string | undefined {
  const { uploadHash, ...origin } = candidate.origin;
  const id = getSubmissionId({ ...candidate, origin });
  const old = readSighting(join(folder, id));
  return old && [undefined, uploadHash].includes(old.origin.uploadHash) ? id : undefined;
}

type SubmissionSighting = Pick<Candidate, "submittedAt" | "origin">;

/** Returns what submission.json says, or undefined if the submission is absent or has lost its files. */
function readSighting(path: string): SubmissionSighting | undefined {
  return existsSync(join(path, "files"))
    ? readJson(join(path, "submission.json"), submissionSchema)
    : undefined;
}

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

/**
 * Returns whether a submission stands for one without a time. The whole upload has to match, because a late one usually
 * repeats the chapters that were finished on time.
 */
export function givesTimeOf(dated: SubmissionSighting, undated: StoredSubmission): boolean {
  const { uploadHash } = undated.origin;
  return uploadHash !== undefined && uploadHash === dated.origin.uploadHash && mayGiveTimeOf(dated, undated);
}
