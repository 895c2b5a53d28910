import { createHash } from "node:crypto";
import { posix } from "node:path";
import { isAccessDenied } from "#support/file-problem.ts";
import type { EntryNote } from "../store/download.ts";
import { type AlternativeWork, findAlternatives } from "./find-alternatives.ts";
import {
  type ChapterCatalog,
  formatNames,
  isSourcePath,
  isToolPath,
  maxSourceBytes,
  omitCourseFiles,
  packAdvice,
  permissionAdvice,
  rankLocation,
  type SelectedWork,
  SubmissionError,
  selectFiles,
  type UploadedFile,
} from "./select-files.ts";
import { archiveExtension, isArchive, listArchive, maxArchiveBytes, type StoredFile } from "./unpack.ts";

/** One of the entries that make up an upload: a single file, which may be an archive, or the files of a folder. */
export interface UploadEntry {
  /** The name for messages. For a single file, it is the name that the student gave it. */
  readonly name: string;
  readonly isFolder: boolean;
  list(): Promise<readonly StoredFile[]>;
}

const maxNesting = 3;
const maxArchives = 40;

/** The work in an upload, on any chapter. */
interface UploadContents {
  readonly works: readonly (SelectedWork | AlternativeWork)[];
  readonly notes: readonly EntryNote[];
  readonly hash: string;
}

/** Unpacks the entries of one upload, and selects the work in them. An unreadable entry doesn't affect the others. */
export async function readUpload(
  entries: readonly UploadEntry[],
  catalog: ChapterCatalog,
): Promise<UploadContents> {
  const chapters = Object.keys(catalog.stubs);
  const fingerprints: string[] = [];
  const notes: EntryNote[] = [];
  const trees: UploadedFile[][] = [];
  const spares: UploadedFile[][] = [];
  let archives = 0;
  const visit = async (
    entry: number,
    prefix: string,
    stored: readonly StoredFile[],
    depth: number,
    group = trees,
  ) => {
    const unsafe = stored.find(({ path }) => /^\/|^[A-Za-z]:\/|(^|\/)\.\.(\/|$)/.test(path));
    if (unsafe) throw new SubmissionError(`Its path ${unsafe.path} points outside of it. ${packAdvice}`);
    const tree = omitCourseFiles(stored.filter(({ path }) => !isToolPath(path) && !path.endsWith("/"))).map(
      (file) => ({ ...file, entry, label: prefix + file.path, read: readOnce(file) }),
    );
    group.push(tree);
    const sources = tree.filter(({ path }) => isSourcePath(path));
    // A stray file, such as the .DS_Store that comes from opening a folder, doesn't make this another upload.
    if (depth === 0) for (const file of sources) fingerprints.push(await fingerprintFile(file));
    const hasChapterFolder = sources.some(({ path }) =>
      chapters.some((slug) => rankLocation(path, slug, catalog) < 2),
    );
    for (const file of tree)
      await attempt(entry, file.label, async () => {
        if (archives > maxArchives || !(await mayBeArchive(file))) return;
        if (depth === maxNesting || ++archives > maxArchives)
          throw new SubmissionError(`There are too many archives inside of archives. ${packAdvice}`);
        const bytes = await readArchive(file);
        if (depth === 0) fingerprints.push(hashContent(bytes));
        await visit(
          entry,
          `${file.label}/`,
          await listArchive(bytes),
          depth + 1,
          hasChapterFolder ? spares : group,
        );
      });
  };
  const attempt = async (entry: number, label: string, action: () => Promise<unknown>) => {
    try {
      await action();
    } catch (error) {
      notes.push({
        entry,
        text: `${label} can't be read. ${explainFailure(error as Error)}`,
        isFailure: true,
      });
    }
  };
  for (const [entry, { name, isFolder, list }] of entries.entries())
    await attempt(entry, name, async () => visit(entry, isFolder ? `${name}/` : "", await list(), 0));
  const { works: selected, notes: remarks } = await selectWithSpares(trees, spares, catalog);
  const files = [...trees, ...spares].flat();
  const used = new Set(selected.flatMap(({ sources }) => sources));
  const works: (SelectedWork | AlternativeWork)[] = [...selected];
  await attempt(0, "One of its files", async () =>
    works.push(...(await findAlternatives(files, selected, catalog))),
  );
  for (const entry of entries.keys())
    if (!notes.some((note) => note.entry === entry && note.isFailure))
      notes.push(...noteUnusedFiles(entry, files, used));
  return { works, notes: [...notes, ...remarks], hash: hashUpload(fingerprints, files) };
}

function explainFailure(error: Error): string {
  if (error instanceof SubmissionError) return error.message;
  return isAccessDenied(error) ? permissionAdvice : `It is damaged (${error.message}). ${packAdvice}`;
}

/** An archive next to a chapter's folder may be an older version of it, so such `spares` are used only for the other chapters. */
async function selectWithSpares(
  trees: readonly UploadedFile[][],
  spares: readonly UploadedFile[][],
  catalog: ChapterCatalog,
) {
  const chapters = Object.keys(catalog.stubs);
  const first = await selectFiles(trees, catalog, chapters);
  const found = first.works.flatMap(({ chapter, edited, problem }) =>
    edited.length > 0 || problem ? chapter : [],
  );
  const rest = chapters.filter((slug) => !found.includes(slug));
  const second = await selectFiles(spares, catalog, rest);
  const byChapter = new Map([...first.works, ...second.works].map((work) => [work.chapter, work]));
  return { works: [...byChapter.values()], notes: [...first.notes, ...second.notes] };
}

/** A source file is looked at several times, and an archive only once. */
function readOnce(file: StoredFile): StoredFile["read"] {
  let bytes: ReturnType<StoredFile["read"]> | undefined;
  return () => {
    if (file.size > maxSourceBytes) return file.read();
    bytes ??= file.read();
    return bytes;
  };
}

/** An archive may have lost its ending. A file that is too large to look into might be one. */
async function mayBeArchive(file: UploadedFile): Promise<boolean> {
  if (archiveExtension.test(file.path)) return true;
  if (!file.isRegular || isSourcePath(file.path)) return false;
  return file.size > maxArchiveBytes || isArchive(await file.read());
}

/** Without the names of their files, all uploads that have no code would seem to be the same. */
function hashUpload(fingerprints: readonly string[], files: readonly UploadedFile[]): string {
  const contents =
    fingerprints.length > 0 ? fingerprints : files.map(({ label, size }) => `${label} ${size}`);
  return hashContent(JSON.stringify(contents.toSorted()));
}

const hashContent = (content: Buffer | string) => createHash("sha256").update(content).digest("hex");

/** Identifies a source file by its name, its size and, if it can be read, its content. */
async function fingerprintFile(file: UploadedFile): Promise<string> {
  const summary = `${file.label} ${file.size}`;
  if (!file.isRegular || file.size > maxSourceBytes) return summary;
  try {
    return `${summary} ${hashContent(await file.read())}`;
  } catch {
    // If the work needs this file, selecting it reports the error.
    return summary;
  }
}

async function readArchive(file: UploadedFile): Promise<Buffer> {
  if (!file.isRegular) throw new SubmissionError(`It is a link or a special file. ${packAdvice}`);
  if (file.size > maxArchiveBytes)
    throw new SubmissionError(`It is larger than ${maxArchiveBytes / 1e6} MB. ${packAdvice}`);
  return await file.read();
}

/** Says what an entry holds if none of it was used, and otherwise names the source files that were left next to it. */
function noteUnusedFiles(entry: number, all: readonly UploadedFile[], used: Set<UploadedFile>): EntryNote[] {
  const files = all.filter((file) => file.entry === entry && !archiveExtension.test(file.path));
  const describe = ({ path, isRegular }: UploadedFile) =>
    isRegular ? path : `${path} (a link or special file)`;
  const noteIgnored = (text: string) => [{ entry, text, isIgnored: true }];
  if (files.length === 0) return [{ entry, text: "It is empty, so it has no exercise file." }];
  if (!files.some((file) => used.has(file))) {
    const names = formatNames(files.map(describe));
    if (used.size === 0) return [{ entry, text: `It has only ${names}, so it has no exercise file.` }];
    return noteIgnored(`Ignored ${names}, because nothing in that upload is an exercise file.`);
  }
  const isLoose = ({ path }: UploadedFile) => posix.dirname(path) === "." && isSourcePath(path);
  const loose = files.filter(isLoose);
  const unused = loose.filter((file) => !used.has(file)).map(({ label }) => label);
  if (unused.length === 0 || unused.length === loose.length) return [];
  return noteIgnored(`Found no use for ${formatNames(unused)}. Check the name, and that it is imported.`);
}
