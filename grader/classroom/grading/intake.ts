import { lstatSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { fromBufferPromise } from "yauzl";
import { listChapters, readPristineStubs, UsageError } from "../../course/chapters.ts";
import { folders } from "../../course/paths.ts";
import { readCommitTimes } from "./commit-times.ts";
import { sha256Hex } from "./result-store.ts";

/** One learner's submission, reduced to the source files that the grader uses. */
export interface ClassSubmission {
  /** The name of the submitted folder or archive, without ".zip". */
  readonly name: string;
  /** A version of `name` that is a valid file name on every platform. */
  readonly id: string;
  /** Maps a path such as "05-partitioning/ring.ts" to the file's source text. */
  readonly files: ReadonlyMap<string, string>;
  /** The time of the last commit to each chapter. It is empty unless the submission is a git checkout. */
  readonly commitTimes: { readonly [chapter: string]: string };
  /** A message that explains why the submission can't be graded, or undefined if it can. */
  readonly rejection: string | undefined;
}

/** A file in a submitted folder or archive. Its content isn't read or decompressed until `read` is called. */
interface SubmittedFile {
  readonly path: string;
  readonly isLink: boolean;
  readonly size: number;
  read(): Buffer | Promise<Buffer>;
}

const maxFileBytes = 1_000_000;
const maxSourceFiles = 500;
const maxArchiveBytes = 100e6;
const maxArchiveEntries = 20_000;
const maxFolderDepth = 8;

/** These folders appear in learners' repositories but never contain their own code. */
const ignoredFolders = new Set<string>([
  "node_modules",
  ".git",
  "__MACOSX",
  folders.state,
  folders.solutions,
  folders.grader,
  folders.lib,
  folders.chapters,
]);

/** The course supplies `protocol.ts`, and a learner's `properties.ts` earns no points. */
const ignoredFiles = new Set(["protocol.ts", "properties.ts"]);

/** Returns the names of the subfolders and zip archives in `folder`, each of which is one submission. */
export function listSubmissions(folder: string): string[] {
  const names = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() || entry.isSymbolicLink() || entry.name.endsWith(".zip"))
    .map(({ name }) => name)
    .filter((name) => !name.startsWith("."))
    .sort();
  if (names.length > 0) return names;
  throw new UsageError(`No submissions found in ${folder}. Add one folder or .zip archive per learner.`);
}

/**
 * Reads the submission named `entry` in `folder` into memory. The input is untrusted, so nothing is executed or
 * extracted to disk, and symbolic links are never followed. Invalid input sets `rejection` instead of throwing.
 */
export async function readSubmission(
  root: string,
  folder: string,
  entry: string,
  chapters: readonly string[],
): Promise<ClassSubmission> {
  const name = entry.replace(/\.zip$/, "");
  const id = toSafeFileName(name);
  try {
    const path = join(folder, entry);
    const stats = lstatSync(path);
    if (stats.isSymbolicLink()) throw new Error("it is a symbolic link");
    const submitted = stats.isDirectory() ? walkFolder(path) : walkArchive(path);
    const files = await readSourceFiles(root, submitted, chapters);
    if (![...files.keys()].some((file) => hasStub(root, file)))
      throw new Error("it contains none of the exercise files");
    const commitTimes = stats.isDirectory() ? readCommitTimes(path, chapters) : {};
    return { name, id, files, commitTimes, rejection: undefined };
  } catch (error) {
    const rejection = `The submission can't be read: ${(error as Error).message}.`;
    return { name, id, files: new Map(), commitTimes: {}, rejection };
  }
}

/**
 * Reads the TypeScript files in every folder that is named after a chapter, at any depth. When only one chapter is
 * being graded, top-level files are treated as part of that chapter.
 */
async function readSourceFiles(
  root: string,
  submitted: Iterable<SubmittedFile> | AsyncIterable<SubmittedFile>,
  chapters: readonly string[],
): Promise<Map<string, string>> {
  const files = new Map<string, string>();
  const defaultFolder = chapters.length === 1 ? `${chapters[0]}/` : "";
  const slugs = listChapters(root);
  for await (const { path, isLink, size, read } of submitted) {
    const qualified = path.includes("/") ? path : defaultFolder + path;
    const [, slug = "", name = ""] = /(?:^|\/)(\d\d-[a-z0-9-]+)\/([\w-]+\.ts)$/.exec(qualified) ?? [];
    if (!slugs.includes(slug) || ignoredFiles.has(name.toLowerCase())) continue;
    if (path.split("/").some((segment) => ignoredFolders.has(segment))) continue;
    const file = `${slug}/${name}`;
    if (/^\/|^[A-Za-z]:|\\|(^|\/)\.\.(\/|$)/.test(path))
      throw new Error(`${path} points outside the submission`);
    if (files.has(file)) throw new Error(`it contains ${file} twice`);
    if (files.size === maxSourceFiles)
      throw new Error(`it contains more than ${maxSourceFiles} source files`);
    if (isLink) throw new Error(`${path} is a symbolic link`);
    if (size > maxFileBytes) throw new Error(`${path} is larger than ${maxFileBytes} bytes`);
    files.set(file, (await read()).toString("utf8"));
  }
  return files;
}

function* walkFolder(folder: string, prefix = ""): Generator<SubmittedFile> {
  for (const entry of readdirSync(join(folder, prefix), { withFileTypes: true })) {
    if (ignoredFolders.has(entry.name)) continue;
    const path = prefix + entry.name;
    const absolute = join(folder, path);
    if (entry.isDirectory()) {
      if (path.split("/").length < maxFolderDepth) yield* walkFolder(folder, `${path}/`);
    } else if (entry.name.endsWith(".ts")) {
      // Pipes and devices are rejected along with links, because reading one could block forever.
      yield {
        path,
        isLink: !entry.isFile(),
        size: lstatSync(absolute).size,
        read: () => readFileSync(absolute),
      };
    }
  }
}

/**
 * Yields the entries of a zip archive. yauzl rejects absolute paths and ".." segments, and stops decompressing an
 * entry that outgrows its declared size, so checking `size` is enough to stop a zip bomb.
 */
async function* walkArchive(path: string): AsyncGenerator<SubmittedFile> {
  if (lstatSync(path).size > maxArchiveBytes) throw new Error("the archive is larger than 100 MB");
  const archive = await fromBufferPromise(readFileSync(path), { validateEntrySizes: true });
  if (archive.entryCount > maxArchiveEntries)
    throw new Error(`the archive has more than ${maxArchiveEntries} entries`);
  for await (const entry of archive.eachEntry()) {
    yield {
      path: entry.fileName,
      // The top four bits of the attributes hold the Unix file type, and 0o12 is S_IFLNK.
      isLink: entry.externalFileAttributes >>> 28 === 0o12,
      size: entry.uncompressedSize,
      read: async () => buffer(await archive.openReadStreamPromise(entry)),
    };
  }
}

/** Returns true if `file` is one of a chapter's exercise files, as opposed to a helper that the learner added. */
function hasStub(root: string, file: string): boolean {
  const [slug = "", name = ""] = file.split("/");
  return Object.hasOwn(readPristineStubs(root, slug), name);
}

/** Returns a portable file name. A name that has to be altered gets a hash suffix, so that "a b" and "a?b" differ. */
function toSafeFileName(name: string): string {
  const safe = name
    .normalize("NFC")
    .replace(/[^A-Za-z0-9_-]+/g, "-")
    .slice(0, 60);
  const isReservedOnWindows = /^(con|prn|aux|nul|com\d|lpt\d)$/i.test(name);
  return safe === name && name !== "" && !isReservedOnWindows
    ? name
    : `${safe}-${sha256Hex(name).slice(0, 8)}`;
}
