import { lstatSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { checkSandboxSupport } from "#engine/runner/sandbox/launch.ts";
import { UsageError } from "#support/usage-error.ts";
import { addDays, getDeadlineEndMs } from "../gradebook/class-time.ts";
import { listSubmitters, type Submitter } from "../gradebook/roster.ts";
import { parseTime } from "../tables/read-time.ts";
import { hashOwnLines } from "./code-lines.ts";
import { collectClues, type IdentityContext, identifyEntry, listOwners } from "./identify.ts";
import {
  type ClaimedEntry,
  fingerprintWork,
  judgeSubmission,
  type SubmissionOutcome,
} from "./judge-submission.ts";
import { listExport, readConfined } from "./reader.ts";
import type { ExportEntry, ExportListing, ReaderResult } from "./reader-protocol.ts";
import {
  type ChapterCatalog,
  maxSourceFiles,
  packAdvice,
  permissionAdvice,
  readChapterCatalog,
  SubmissionError,
} from "./select-files.ts";
import { toPrintable } from "./table.ts";
import { listTimeRecords, readTimes, type SubmissionTimes } from "./times.ts";
import type { AbsentUpload, Intake, IntakeOptions, IntakeRow } from "./types.ts";

/** A folder or zip archive, with the entries to read from it. */
interface OpenedExport {
  readonly path: string;
  readonly isZip: boolean;
  readonly listing: ExportListing;
}

/**
 * Reads a class's exports, and accounts for every entry in them and every submitter on the roster. Each submission is
 * read by its own confined process, so nothing in it can make this function throw.
 *
 * @throws UsageError if an export or the times file is unusable as a whole.
 */
export async function readSubmissions(options: IntakeOptions): Promise<Intake> {
  const unsupported = checkSandboxSupport();
  if (unsupported) throw new UsageError(`Submissions are only unpacked in a sandbox. ${unsupported}`);
  const enrolled = listCommonSubmitters(options);
  const { all: submitters, dropped } = listOwners(options.roster, options.chapters[0] ?? "");
  const times = readTimes(options, enrolled);
  const catalog = readChapterCatalog(options.root, options.chapters);
  const outcomes: SubmissionOutcome[] = [];
  const otherChapters = new Map<string, string[]>();
  const rows: IntakeRow[] = [];
  const sources: OpenedExport[] = [];
  for (const path of options.exports) sources.push(await openExport(path, submitters, times));
  const names = new Set(sources.flatMap(({ listing }) => listing.entries.map(({ name }) => name)));
  assertRepositoriesExist(options, times, names);
  const grouped = sources.map((source) => {
    const context = { exportName: basename(source.path), listing: source.listing, submitters, times };
    return { source, context, ...groupEntries(context, dropped) };
  });
  const total = grouped.reduce((sum, { submissions }) => sum + submissions.length, 0);
  let done = 0;
  options.onProgress?.(done, total);
  for (const { source, context, submissions, unowned } of grouped) {
    const read = (entries: readonly ReadableEntry[]) =>
      readEntries(source, entries, { options, catalog, times }).catch((error) => {
        if (error instanceof SubmissionError) return error;
        throw error;
      });
    for (const { entry, row } of unowned) {
      // Its work is needed only to recognize it, as after it has been renamed, and to guess its author.
      const result = row.clues && (await read([{ ...entry, ownName: entry.name }]));
      const isRead = result !== undefined && !(result instanceof SubmissionError);
      // A checkout with an owner is read only for the chapters that are being collected.
      const others = entry.kind === "checkout" && { otherChapters: [] };
      const fingerprint = isRead ? fingerprintWork({ ...result, ...others }) : undefined;
      const codeLines = isRead ? hashOwnLines(result.works, catalog) : [];
      rows.push({ ...row, fingerprint, ...(codeLines.length > 0 && { codeLines }) });
    }
    for await (const [entries, result] of readAhead(submissions, read, options.jobs ?? 1)) {
      options.onProgress?.(++done, total);
      const outcome = judgeSubmission(entries, result, options, times);
      const [first] = entries as [ClaimedEntry];
      const clues = first.platform === "gradescope" && { clues: collectClues(first, context) };
      outcomes.push({ ...outcome, rows: outcome.rows.map((row) => ({ ...row, ...clues })) });
      const { name } = first.submitter;
      const others = listOtherChapters(result, outcome);
      if (others) otherChapters.set(name, [...(otherChapters.get(name) ?? []), ...others]);
    }
  }
  const candidates = outcomes.flatMap((outcome) => outcome.candidates);
  const rejections = outcomes.flatMap((outcome) => outcome.rejections);
  const uncollected = outcomes.flatMap((outcome) => outcome.uncollected);
  rows.unshift(...outcomes.flatMap((outcome) => outcome.rows));
  const found = new Set(
    [...candidates, ...rejections].map(({ submitter, chapter }) => `${submitter}/${chapter}`),
  );
  for (const { name } of enrolled.filter(({ members }) => !members[0]?.isTestStudent)) {
    const missing = options.chapters.filter((chapter) => !found.has(`${name}/${chapter}`));
    const details = [`There is no work on chapter ${missing.map((slug) => slug.slice(0, 2)).join(", ")}.`];
    if (missing.length > 0) rows.push({ outcome: "missing", entry: "", submitter: name, details });
  }
  const printableRows = rows.map((row) => ({
    ...row,
    entry: toPrintable(row.entry),
    details: [...new Set(row.details)].slice(0, 40).map(toPrintable),
  }));
  const absent = listAbsentUploads(sources, times, rows);
  return { candidates, rejections, uncollected, absent, rows: printableRows, otherChapters };
}

/** Yields each item with its result, in order, while up to `count` of them are being read. */
async function* readAhead<Item, Result>(
  items: readonly Item[],
  read: (item: Item) => Promise<Result>,
  count: number,
): AsyncGenerator<[Item, Result]> {
  const started: Promise<Result>[] = [];
  for (const [i, item] of items.entries()) {
    for (const next of items.slice(i + started.length, i + count)) {
      const reading = read(next);
      // It is awaited only in its turn, and a rejection until then would end the process.
      reading.catch(() => {});
      started.push(reading);
    }
    yield [item, await (started.shift() as Promise<Result>)];
  }
}

function assertRepositoriesExist(
  { timesFile }: IntakeOptions,
  times: SubmissionTimes,
  names: ReadonlySet<string>,
): void {
  const stray = times.records.find(({ repository }) => repository !== undefined && !names.has(repository));
  if (stray)
    throw new UsageError(
      `${timesFile} has pushes to ${stray.repository}, but no export has a folder of that name.`,
    );
}

/** Canvas's and Moodle's tables are stored whole, so this covers only the other sources of times. */
function listAbsentUploads(
  sources: readonly OpenedExport[],
  { records }: SubmissionTimes,
  rows: readonly IntakeRow[],
): AbsentUpload[] {
  const format = (timeMs: number | undefined) =>
    timeMs === undefined ? undefined : new Date(timeMs).toISOString();
  const present = new Set(rows.filter(({ entry }) => entry !== "").map(({ submitter }) => submitter));
  // A checkout is dated by its own commits, so the time of a push can't identify it.
  const fromTimes = records.flatMap(({ submitter, chapter, commit, timeMs }) =>
    submitter === undefined || present.has(submitter)
      ? []
      : [
          {
            source: "The file of times",
            person: submitter,
            chapter,
            submittedAt: commit ? undefined : format(timeMs),
          },
        ],
  );
  const fromGradescope = sources.flatMap(({ listing: { gradescope, entries } }) =>
    gradescope
      .filter(({ entry }) => !entries.some(({ name }) => name === entry))
      .flatMap(({ time, users }) =>
        users.map(({ email, sid }) => ({
          source: "Gradescope",
          person: toPrintable(email || sid),
          submittedAt: format(parseTime(time)),
        })),
      ),
  );
  return [...fromTimes, ...fromGradescope];
}

/** Returns the chapters that an upload wasn't read for, or undefined if it can't show which deadline it was made for. */
function listOtherChapters(
  result: ReaderResult | SubmissionError,
  { candidates }: SubmissionOutcome,
): readonly string[] | undefined {
  if (result instanceof SubmissionError) return undefined;
  const others = result.otherChapters?.map(({ chapter }) => chapter);
  if (candidates.length > 0) return others;
  // Work that was rejected, as for lack of a time, would seem absent, and any other chapter would then decide.
  const hasRejectedWork = result.works.some(({ files, problem }) => problem || Object.keys(files).length > 0);
  return hasRejectedWork || others?.length === 0 ? undefined : others;
}

/** An entry has one owner, so chapters can be read together only if their teams are the same. */
function listCommonSubmitters({ roster, chapters }: IntakeOptions): Submitter[] {
  const [first = ""] = chapters;
  const describe = (chapter: string) => JSON.stringify(listSubmitters(roster, chapter));
  const different = chapters.find((chapter) => describe(chapter) !== describe(first));
  if (different === undefined) return listSubmitters(roster, first);
  throw new UsageError(
    `Chapters ${first.slice(0, 2)} and ${different.slice(0, 2)} have different teams. Use --chapters to read them in separate commands.`,
  );
}

/** Lists an export. A path whose own name identifies a submitter is one submission, as if its folder held only that. */
async function openExport(
  given: string,
  submitters: readonly Submitter[],
  times: SubmissionTimes,
): Promise<OpenedExport> {
  const stats = statSync(given, { throwIfNoEntry: false });
  if (!stats)
    throw new UsageError(`${given} doesn't exist. Specify a folder or zip archive with submissions.`);
  const path = resolve(given);
  const isCheckout =
    stats.isDirectory() && lstatSync(join(path, ".git"), { throwIfNoEntry: false })?.isDirectory();
  const entry: ExportEntry = {
    name: basename(path),
    kind: isCheckout ? "checkout" : stats.isDirectory() ? "folder" : "file",
  };
  const single = { prefix: "", entries: [entry], gradescope: [] };
  if (
    "submitter" in
    identifyEntry(entry, { exportName: basename(dirname(path)), listing: single, submitters, times })
  )
    return { path: dirname(path), isZip: false, listing: single };
  if (!stats.isDirectory() && !(stats.isFile() && /\.zip$/i.test(path)))
    throw new UsageError(
      `${given} isn't a folder or a zip archive, and isn't named after a student. Unpack or rename it.`,
    );
  try {
    const listing = await listExport(realpathSync(path));
    if (listing.entries.length === 0) throw new SubmissionError("It is empty.");
    return { path, isZip: stats.isFile(), listing };
  } catch (error) {
    if (!(error instanceof SubmissionError)) throw error;
    const reason = toPrintable(error.message.replace(` ${packAdvice}`, ""));
    const advice = reason === permissionAdvice ? "" : " Check the path, or download it again.";
    throw new UsageError(`No submissions can be read from ${given}. ${reason}${advice}`);
  }
}

/** Groups the entries into submissions. Each entry that belongs to none comes with its row. */
function groupEntries(context: IdentityContext, dropped: readonly Submitter[]) {
  const groups = new Map<string, ClaimedEntry[]>();
  const claimed: ClaimedEntry[] = [];
  const unowned: { entry: ExportEntry; row: IntakeRow }[] = [];
  for (const entry of context.listing.entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const identity = identifyEntry(entry, context);
    if (!("submitter" in identity)) {
      const { outcome, reason } = identity;
      const clues = outcome === "rejected" && { clues: collectClues(entry, context) };
      unowned.push({
        entry,
        row: { outcome, entry: entry.name, submitter: undefined, details: [reason], ...clues },
      });
    } else if (dropped.includes(identity.submitter)) {
      const row: IntakeRow = {
        outcome: "ignored",
        entry: entry.name,
        submitter: identity.submitter.name,
        details: ["The student has dropped the class."],
        clues: collectClues(entry, context),
      };
      unowned.push({ entry, row });
    } else claimed.push({ ...entry, ...identity });
  }
  for (const entry of claimed) {
    const { submitter, platform, key, mustBeUnique } = entry;
    const isRival = (other: ClaimedEntry) =>
      other.mustBeUnique && other.submitter === submitter && other.key !== key;
    const rival = mustBeUnique ? claimed.find(isRival)?.name : undefined;
    const id = JSON.stringify([submitter.name, platform, key]);
    groups.set(id, [...(groups.get(id) ?? []), { ...entry, rival }]);
  }
  return { submissions: [...groups.values()], unowned };
}

/** An entry that may have no owner, in which case it is read as an upload. */
type ReadableEntry = ExportEntry & Pick<ClaimedEntry, "ownName"> & Partial<ClaimedEntry>;

async function readEntries(
  { path, isZip, listing: { prefix } }: OpenedExport,
  entries: readonly ReadableEntry[],
  { options, catalog, times }: { options: IntakeOptions; catalog: ChapterCatalog; times: SubmissionTimes },
): Promise<ReaderResult> {
  const { submitter, platform, rival, name } = entries[0] as ReadableEntry;
  if (rival !== undefined)
    throw new SubmissionError(
      `Both ${name} and ${rival} claim to be the work of ${submitter?.name}. The instructor has to remove one.`,
    );
  if (entries.length > maxSourceFiles)
    throw new SubmissionError(`It has more than ${maxSourceFiles} files. ${packAdvice}`);
  const mounts = isZip
    ? { "/export": realpathSync(path) }
    : Object.fromEntries(
        entries.map((entry, index) => [`/entries/${index}`, getMountablePath(join(path, prefix), entry)]),
      );
  if (!submitter || platform !== "git" || isZip) {
    const uploads = entries.map(({ name, ownName, kind, span }) => ({
      name: ownName,
      isFolder: kind !== "file",
      ...(span && { member: { path: prefix + name, span } }),
    }));
    return await readConfined({ type: "upload", catalog, entries: uploads }, mounts);
  }
  const cutoffs = catalog.chapters.map((chapter) => [chapter, listCutoffs(options, submitter.name, chapter)]);
  const pushes = listTimeRecords(times, { name, submitter })
    .flatMap(({ commit, timeMs }) => (commit ? [{ commit, timeMs }] : []))
    .sort((a, b) => a.timeMs - b.timeMs);
  return await readConfined(
    { type: "checkout", catalog, cutoffsMs: Object.fromEntries(cutoffs), pushes },
    mounts,
  );
}

/** bubblewrap follows links, so the reader's word that an entry isn't one is not enough. */
function getMountablePath(folder: string, { name }: ExportEntry): string {
  const stats = name.includes("\0") ? undefined : lstatSync(join(folder, name), { throwIfNoEntry: false });
  if (stats?.isFile() || stats?.isDirectory()) return realpathSync(join(folder, name));
  throw new SubmissionError("It is a link or a special file. Replace it with a folder or an archive.");
}

/** Each version has to be read and graded, and some classes accept late work forever. */
const maxLateDays = 30;

/** Returns a list for each deadline: its end, and that of each late day that can earn points, in milliseconds since the epoch. */
function listCutoffs(options: IntakeOptions, submitter: string, chapter: string): number[][] {
  const own = options.getDeadline(submitter, chapter);
  if (own === undefined) return [];
  const deadlines = options.listDeadlines?.(submitter, chapter) ?? [{ due: own, closingMs: Infinity }];
  return deadlines.map(({ due, closingMs }) =>
    Array.from({ length: 1 + maxLateDays }, (_, days) =>
      addDays(getDeadlineEndMs(due), days, { timeZone: options.classTimeZone, due }),
    ).filter((timeMs) => timeMs <= closingMs),
  );
}
