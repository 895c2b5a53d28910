/* How `class grade` reads a download and its file of times. Nothing here writes to the class folder. */

import { basename, resolve } from "node:path";
import { toPrintable } from "#classroom/intake/printable.ts";
import { readSubmissions } from "#classroom/intake/read-submissions.ts";
import { formatNames } from "#classroom/intake/select-files.ts";
import { findAssignment } from "#classroom/marking/assignments.ts";
import { describeAssignments } from "#classroom/marking/mark-class.ts";
import { classFiles } from "#classroom/settings/class-files.ts";
import {
  describeTeams,
  getChapterSlug,
  getColumnKey,
  listAssignmentKeys,
} from "#classroom/settings/columns.ts";
import type { DownloadContents } from "#classroom/store/download.ts";
import { addDownload } from "#classroom/store/download-log.ts";
import { hashJson, mapFiles } from "#classroom/store/hash.ts";
import type { SourcePack } from "#classroom/store/store.ts";
import { createTimeReader } from "#classroom/tables/read-time.ts";
import { assertRightDeadline } from "#classroom/work/check-download.ts";
import { type ClassFolder, readClassFolder } from "#classroom/work/class-folder.ts";
import { listMismatches } from "#classroom/work/compare-platform.ts";
import { type FiledDownload, overlaps } from "#classroom/work/filed-downloads.ts";
import { formatIntakeTable, type IntakeRow, listDownloadRows } from "#classroom/work/intake-table.ts";
import { listStrays } from "#classroom/work/owner-doubts.ts";
import { createScope, dateUpload } from "#classroom/work/upload-times.ts";
import { listUploads } from "#classroom/work/uploads.ts";
import { UsageError } from "#support/usage-error.ts";
import { startIntakeProgress } from "./class-output.ts";

/** The flags that say how to read a download. */
export interface DownloadFlags {
  readonly times?: string | undefined;
  readonly "time-zone"?: string | undefined;
  readonly taken?: string | undefined;
  readonly "on-time"?: boolean | undefined;
  readonly "confirm-chapters"?: boolean | undefined;
  readonly reassign?: boolean | undefined;
}

/**
 * Reads everyone's work from the exports, including those whom `--only` leaves out, and prints the intake table.
 *
 * @returns The folder as it is with the download, and the source files to store.
 * @throws UsageError if the exports have no work, or are for another deadline.
 */
export async function readDownload(
  stored: ClassFolder,
  exports: readonly string[],
  columns: readonly string[],
  flags: DownloadFlags,
  jobs = 1,
): Promise<{ folder: ClassFolder; packs: readonly SourcePack[] }> {
  const { root, roster, policy } = stored;
  const filing = fileUnderAssignments(stored, columns);
  const taken = flags.taken === undefined ? undefined : parseTaken(flags.taken, policy.timeZone);
  const { packs, ...read } = await readSubmissions({
    root,
    exports,
    roster,
    chapters: filing.assignments.flat().map(getChapterSlug),
    classTimeZone: policy.timeZone,
    timesFile: flags.times,
    timeZone: flags["time-zone"],
    jobs,
    onProgress: startIntakeProgress(),
  });
  const takenPaths = taken && hashJson(exports.map((path) => resolve(path)));
  const contents = {
    ...filing,
    ...read,
    ...taken,
    takenPaths,
    isOnTime: flags["on-time"],
    isReassigned: flags.reassign,
  };
  const source = toPrintable(formatNames(exports.map((path) => basename(resolve(path)))));
  const folder = readClassFolder(stored.path, root, {
    log: addDownload(stored.log, contents, source, new Date()),
  });
  const id = hashJson(contents);
  const download = folder.downloads.find((one) => one.id === id) as FiledDownload;
  console.log(
    formatIntakeTable([...listDownloadRows(folder, download), ...(await listMismatchRows(folder, download))]),
  );
  console.log();
  for (const number of columns.map(getColumnKey))
    if (policy.chapters[number]?.due === undefined)
      console.log(
        `Chapter ${number} has no "due" time in ${classFiles.policy}, so nothing is late or missing.\n`,
      );
  if (!flags["confirm-chapters"]) assertRightAssignment(folder, download, packs);
  // The wrong folder would otherwise open a column of zeros.
  const uploads = listUploads(folder).filter((one) => one.download === download);
  if (!uploads.some(({ owner }) => owner) && listStrays(uploads).length === 0)
    throw new UsageError("Nothing was taken, so the gradebook is unchanged. The table above says why.");
  return { folder, packs };
}

/** Groups the columns by their deadline. An entry has one owner, so those of one deadline must have the same teams. */
function fileUnderAssignments(
  folder: ClassFolder,
  columns: readonly string[],
): Pick<DownloadContents, "assignments" | "columnCount"> {
  const getDueMs = (column = "") =>
    Date.parse(folder.policy.chapters[getColumnKey(column)]?.due ?? "") || Number.MAX_SAFE_INTEGER;
  const assignments = [...Map.groupBy(columns, getDueMs).values()].sort(
    (a, b) => getDueMs(b[0]) - getDueMs(a[0]),
  );
  const [latest = []] = assignments;
  const [first = ""] = latest;
  const different = latest.find(
    (column) => describeTeams(folder.roster, column) !== describeTeams(folder.roster, first),
  );
  if (different !== undefined)
    throw new UsageError(
      `Chapters ${first.slice(0, 2)} and ${different.slice(0, 2)} have different teams. Use --chapters to read them in separate commands.`,
    );
  const keys = listAssignmentKeys(folder).find((group) => group.includes(getColumnKey(first))) ?? [];
  return { assignments, columnCount: Math.max(latest.length, keys.length) };
}

function parseTaken(
  text: string,
  timeZone: string | undefined,
): Pick<DownloadContents, "takenMs" | "takenZone"> {
  const reading =
    text === "now" ? { time: new Date().toISOString() } : createTimeReader([text], { timeZone })(text);
  if ("problem" in reading) throw new UsageError(`--taken is "${text}", ${reading.problem}.`);
  if (Date.parse(reading.time) > Date.now())
    throw new UsageError(`--taken is "${text}", which is in the future.`);
  const isLocal = text !== "now" && "problem" in createTimeReader([text], { timeZone: undefined })(text);
  return { takenMs: Date.parse(reading.time), takenZone: isLocal ? timeZone : undefined };
}

function assertRightAssignment(
  folder: ClassFolder,
  download: FiledDownload,
  packs: readonly SourcePack[],
): void {
  const describeTable = ({ table }: FiledDownload) =>
    JSON.stringify([...table.moodle, ...table.canvas].filter(({ timeMs }) => timeMs));
  const getDue = ({ home }: FiledDownload) => folder.policy.chapters[getColumnKey(home[0] ?? "")]?.due;
  const other = folder.downloads.find(
    (one) =>
      !overlaps(one.home, download.home) &&
      getDue(one) !== getDue(download) &&
      describeTable(one) === describeTable(download),
  );
  if (other && describeTable(download) !== "[]")
    throw new UsageError(
      `Nothing was stored, because this file of times came with download ${other.number}, ` +
        `for --chapters="${other.home.map(getColumnKey)}". ` +
        "Pass this assignment's own. If that download was the mistake, take it back with `npm run class undo`. " +
        "If both are right, add --confirm-chapters.",
    );
  // A checkout holds every week's work, so it says nothing.
  const own = listUploads(folder).filter((one) => one.download === download && !one.checkout);
  const uploads = own.flatMap((upload) => {
    const { owner: submitter, home } = upload;
    const { blobs, versions } = packs[
      download.uploads.findIndex(({ entries }) => entries === upload.entries)
    ] as SourcePack;
    const works = upload.works
      .filter(({ names, alternative }) => names.length > 0 && !alternative)
      .map(
        ({ chapter, folder }) =>
          [chapter, mapFiles(versions[folder] ?? {}, (index) => blobs[index] ?? "")] as const,
      );
    if (!submitter || works.length === 0) return [];
    const { timeMs } = dateUpload(createScope(folder, home[0] ?? "", submitter), upload);
    return { submitter, works: new Map(works), timeMs };
  });
  assertRightDeadline(folder, download.assignments.flat().sort(), uploads);
}

async function listMismatchRows(folder: ClassFolder, { home }: FiledDownload): Promise<IntakeRow[]> {
  const assignments = await describeAssignments(folder, new Date());
  const mismatches = home.flatMap((slug) =>
    listMismatches(folder, { slug, deadline: findAssignment(assignments, slug) }),
  );
  const distinct = new Map(mismatches.map((one) => [`${one.submitter} ${one.text}`, one]));
  return [...distinct.values()].map(({ submitter, text }) => ({
    outcome: "mismatch",
    entry: "",
    submitter,
    details: [toPrintable(text)],
  }));
}
