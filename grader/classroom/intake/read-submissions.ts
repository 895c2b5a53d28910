/* Reads a download. It handles only names and validated results, and leaves all other bytes to the confined reader. */

import { lstatSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { checkSandboxSupport } from "#engine/runner/sandbox/launch.ts";
import { decodeText } from "#support/decode-text.ts";
import { UsageError } from "#support/usage-error.ts";
import { answersTo } from "../settings/roster.ts";
import type { DownloadContents, DownloadTable, StoredUpload, StoredWork } from "../store/download.ts";
import { hashJson, identifyFiles, mapFiles } from "../store/hash.ts";
import type { SourcePack } from "../store/store.ts";
import {
  type EntryIdentity,
  explainSkipping,
  type IdentityContext,
  identifyEntry,
  listOwners,
} from "./identify.ts";
import { toPrintable } from "./printable.ts";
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
import { readTimes, type TimesOptions } from "./times.ts";

/** The input of {@link readSubmissions}. `exports` are folders and zip archives with a class's work, or one student's. */
export interface IntakeOptions extends TimesOptions {
  /** The slugs of the chapters that were named, which decide only where a loose file with a common name belongs. */
  readonly chapters: readonly string[];
  /** The number of uploads to read at once. */
  readonly jobs?: number;
  /** Called once the uploads have been counted, and after each has been read. */
  onProgress?(done: number, total: number): void;
}

/** What some exports hold. */
export interface ReadExports extends Pick<DownloadContents, "uploads" | "skipped" | "table" | "form"> {
  readonly packs: readonly SourcePack[];
}

/** A folder or zip archive, with the entries to read from it. */
interface OpenedExport {
  readonly path: string;
  readonly form: DownloadContents["form"];
  readonly listing: ExportListing;
}

type IdentifiedEntry = ExportEntry & EntryIdentity;

/**
 * Reads every upload, whether or not it has an owner. Each has its own confined process, so nothing in it can make this throw.
 *
 * @throws UsageError if an export or the file of times is unusable as a whole.
 */
export async function readSubmissions(options: IntakeOptions): Promise<ReadExports> {
  const unsupported = checkSandboxSupport();
  if (unsupported) throw new UsageError(`Submissions are only unpacked in a sandbox. ${unsupported}`);
  const [chapter = ""] = options.chapters;
  const submitters = listOwners(options.roster, chapter).all;
  const times = readTimes(options, chapter);
  const sources: OpenedExport[] = [];
  for (const path of options.exports) sources.push(await openExport(path, { submitters, table: times }));
  const table = { ...times, gradescope: sources.flatMap(({ listing }) => listing.gradescope) };
  const entries = sources.flatMap(({ listing }) => listing.entries).sort(compareNames);
  assertRepositoriesExist(options, table, new Set(entries.map(({ name }) => name)));
  const groups = sources.flatMap((source) => {
    const context = { prefix: findPrefix(source.path), submitters, table };
    const own = source.listing.entries.filter((entry) => !explainSkipping(entry)).sort(compareNames);
    const identified = own.map((entry) => ({ ...entry, ...identifyEntry(entry, context) }));
    const byKey = Map.groupBy(identified, ({ platform, key }) => `${platform} ${key}`);
    return [...byKey.values()].map((group) => ({ source, group }));
  });
  const catalog = readChapterCatalog(options.root, options.chapters);
  const results: { upload: StoredUpload; pack: SourcePack }[] = [];
  const queue = groups.entries();
  let done = 0;
  const drainQueue = async () => {
    for (const [index, { source, group }] of queue) {
      results[index] = await readUpload(source, group, catalog, table);
      options.onProgress?.(++done, groups.length);
    }
  };
  options.onProgress?.(done, groups.length);
  await Promise.all(Array.from({ length: options.jobs ?? 1 }, drainQueue));
  const forms = new Set(sources.map(({ form }) => form));
  return {
    uploads: results.map(({ upload }) => upload),
    packs: results.map(({ pack }) => pack),
    skipped: entries.flatMap((entry) => {
      const reason = explainSkipping(entry);
      return reason ? { entry: entry.name, reason } : [];
    }),
    table,
    form: forms.size === 1 ? ([...forms][0] as DownloadContents["form"]) : "folder",
  };
}

const compareNames = (a: ExportEntry, b: ExportEntry) => (a.name < b.name ? -1 : 1);
const findPrefix = (path: string) => /^(.+-)submissions$/.exec(basename(path))?.[1];

function assertRepositoriesExist(
  { timesFile }: IntakeOptions,
  table: DownloadTable,
  names: ReadonlySet<string>,
): void {
  const stray = table.records.find(({ repository }) => repository !== undefined && !names.has(repository));
  if (stray)
    throw new UsageError(
      `${timesFile} has pushes to ${stray.repository}, but no export has a folder of that name.`,
    );
}

/** Lists an export. A path whose own name identifies a submitter is one upload, as if its folder held only that. */
async function openExport(given: string, context: Omit<IdentityContext, "prefix">): Promise<OpenedExport> {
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
  if (!identifyEntry(entry, { ...context, prefix: findPrefix(dirname(path)) }).problem)
    return { path: dirname(path), form: "single", listing: { prefix: "", entries: [entry], gradescope: [] } };
  if (!stats.isDirectory() && !(stats.isFile() && /\.zip$/i.test(path)))
    throw new UsageError(
      `${given} isn't a folder or a zip archive, and isn't named after a student. Unpack or rename it.`,
    );
  try {
    const listing = await listExport(realpathSync(path));
    if (listing.entries.length === 0) throw new SubmissionError("It is empty.");
    return { path, form: stats.isFile() ? "zip" : "folder", listing };
  } catch (error) {
    if (!(error instanceof SubmissionError)) throw error;
    const reason = toPrintable(error.message.replace(` ${packAdvice}`, ""));
    const advice = reason === permissionAdvice ? "" : " Check the path, or download it again.";
    throw new UsageError(`No submissions can be read from ${given}. ${reason}${advice}`);
  }
}

async function readUpload(
  source: OpenedExport,
  entries: readonly IdentifiedEntry[],
  catalog: ChapterCatalog,
  { records }: DownloadTable,
): Promise<{ upload: StoredUpload; pack: SourcePack }> {
  const first = entries[0] as IdentifiedEntry;
  const isCheckout = first.platform === "git";
  const pushes = (isCheckout ? records : [])
    .filter(
      ({ login, repository }) =>
        repository === first.name || first.matches.some((one) => answersTo(one, login)),
    )
    .flatMap(({ commit, timeMs }) => (commit ? [{ commit, timeMs }] : []))
    .sort((a, b) => a.timeMs - b.timeMs);
  const result = await runReader(source, entries, catalog, isCheckout ? pushes : undefined).catch(
    (error): ReaderResult => {
      if (!(error instanceof SubmissionError)) throw error;
      const text = `${first.ownName} was not read. ${error.message}`;
      return { works: [], blobs: [], notes: [{ entry: 0, text, isFailure: true }], hash: hashJson(text) };
    },
  );
  const blobs = result.blobs.map((blob) => Buffer.from(blob, "base64"));
  const versions: { [folder: string]: SourcePack["versions"][string] } = {};
  const works = result.works.map(({ files, problem, alternative, ...work }): StoredWork => {
    const identity = identifyFiles(mapFiles(files, (index) => blobs[index] as Buffer));
    versions[identity.folder] = files;
    return {
      ...work,
      ...identity,
      ...(problem && { problem: toPrintable(problem) }),
      ...(alternative && { alternative: toPrintable(alternative) }),
    };
  });
  const pack = { blobs: blobs.map((blob) => blob.toString("latin1")), versions };
  const checkout = { newestMs: result.newestMs ?? 0, hasPushes: pushes.length > 0 };
  const upload = {
    entries: entries.map(({ name }) => name),
    kind: first.kind,
    prefix: findPrefix(source.path),
    hash: result.hash,
    textHash: hashJson([...new Set(blobs.map(decodeText))].sort()),
    sources: hashJson(pack),
    // Of a whole workbook, most chapters have only their stubs.
    works: works.filter(
      ({ chapter, names, problem }) =>
        isCheckout || names.length > 0 || problem || catalog.chapters.includes(chapter),
    ),
    notes: result.notes.slice(0, 100).map((note) => ({ ...note, text: toPrintable(note.text) })),
    ...(isCheckout && { checkout }),
  };
  return { upload, pack };
}

async function runReader(
  { path, form, listing: { prefix } }: OpenedExport,
  entries: readonly IdentifiedEntry[],
  catalog: ChapterCatalog,
  pushes: { commit: string; timeMs: number }[] | undefined,
): Promise<ReaderResult> {
  if (entries.length > maxSourceFiles)
    throw new SubmissionError(`It has more than ${maxSourceFiles} files. ${packAdvice}`);
  const mounts =
    form === "zip"
      ? { "/export": realpathSync(path) }
      : Object.fromEntries(
          entries.map((entry, index) => [`/entries/${index}`, getMountablePath(join(path, prefix), entry)]),
        );
  if (pushes) return await readConfined({ type: "checkout", catalog, pushes }, mounts);
  const uploads = entries.map(({ name, ownName, kind, span }) => ({
    name: ownName,
    isFolder: kind !== "file",
    ...(span && { member: { path: prefix + name, span } }),
  }));
  return await readConfined({ type: "upload", catalog, entries: uploads }, mounts);
}

/** bubblewrap follows links, so the reader's word that an entry isn't one is not enough. */
function getMountablePath(folder: string, { name }: ExportEntry): string {
  const stats = name.includes("\0") ? undefined : lstatSync(join(folder, name), { throwIfNoEntry: false });
  if (stats?.isFile() || stats?.isDirectory()) return realpathSync(join(folder, name));
  throw new SubmissionError("It is a link or a special file. Replace it with a folder or an archive.");
}
