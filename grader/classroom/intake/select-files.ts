/*
 * Decides which of a submission's files are the work on each chapter. It accepts any layout that leaves no doubt, and
 * reports the rest. Class grading and `npm run pack` both use it, so a student can check an archive before uploading.
 */

import { posix } from "node:path";
import { listChapters, readPristineStubs } from "#engine/course/chapters.ts";
import { listLayerSlugs, toLayerFiles } from "#engine/course/layers.ts";
import { folders } from "#engine/course/paths.ts";
import { decodeText } from "#support/decode-text.ts";
import { isAccessDenied } from "#support/file-problem.ts";
import { foldFileName } from "#support/fold-file-name.ts";
import type { EntryNote, SubmittedFiles } from "../store/download.ts";
import { hashStub, releasedStubs } from "./released-stubs.ts";

/** A file in a folder, an archive or a commit. Its content isn't read until `read` is called. */
export interface UploadedFile {
  /** The index of the export's entry that the file came from. */
  readonly entry: number;
  /** The path within its folder, archive or commit, with forward slashes. */
  readonly path: string;
  /** The path to show in messages, which includes the names of enclosing archives. */
  readonly label: string;
  /** This is false for links, pipes and devices, which are never read. */
  readonly isRegular: boolean;
  readonly size: number;
  read(): Buffer | Promise<Buffer>;
}

/** The chapters that a loose file most likely belongs to, and the stubs of every chapter by slug and file name. */
export interface ChapterCatalog {
  readonly chapters: readonly string[];
  readonly stubs: { readonly [slug: string]: { readonly [name: string]: string } };
  /** The fingerprints of earlier versions of the stubs, which aren't anyone's work either. */
  readonly releasedStubs?: readonly string[];
}

/** The work on one chapter. If it has neither files nor a problem, the submission had only unchanged stubs. */
export interface SelectedWork {
  readonly chapter: string;
  readonly files: SubmittedFiles;
  /** The same files, as they were handed in. */
  readonly bytes: SubmittedFiles<Buffer>;
  /** The submission's exercise and helper files, including unchanged stubs. */
  readonly sources: readonly UploadedFile[];
  /** The sources that `files` came from. */
  readonly edited: readonly UploadedFile[];
  /** The reason why the work can't be graded. */
  readonly problem?: string;
}

/** An error in a submission. Its message is addressed to the student. */
export class SubmissionError extends Error {}

export const maxSourceBytes = 2_000_000;
export const maxSourceFiles = 200;
/** The names that the compiler lets one file import from another. */
export const sourceFileName = /^[A-Za-z0-9-]{1,100}\.ts$/;
/** The course supplies protocol.ts, and a student's tests earn no points. */
export const ungradedFileName = /^protocol\.ts$|\.(d|test)\.ts$/i;
export const packAdvice = "Create the archive with `npm run pack`.";

/** The fault is on the grading machine, so uploading again wouldn't help. */
export const permissionAdvice = "Whoever grades the class needs permission to read it.";
export const fetchAdvice = "Whoever grades the class needs to fetch it.";
export const busyAdvice = "If the grading machine was busy, reading it again will help.";

const misnamedSource = /\.([cm]?js|[cm]ts|[jt]sx|ts\.(bak|orig))$/i;
const toolFolders = new Set([
  "node_modules",
  "node_modules.zip",
  ".git",
  ".history",
  "__macosx",
  folders.state,
]);
const courseFolders = new Set<string>([folders.grader, folders.lib, folders.chapters]);

/** Returns true for a path that a tool created, and that never holds a student's code. */
export const isToolPath = (path: string) =>
  foldFileName(path)
    .split("/")
    .some((name) => toolFolders.has(name) || name.startsWith("._"));

/** Returns true if the path may be a source file. Notepad appends ".txt" unless it is told not to. */
export function isSourcePath(path: string): boolean {
  const name = foldFileName(posix.basename(path));
  return /\.ts(\.txt)?$/.test(name) && !ungradedFileName.test(name) && !isToolPath(path);
}

/** Leaves out the course's own folders, if the files include a whole workbook. */
export function omitCourseFiles<File extends { readonly path: string }>(files: readonly File[]): File[] {
  const listRoots = (name: string) =>
    new Set(files.flatMap(({ path }) => new RegExp(`^(|.*?/)${name}/`).exec(path)?.[1] ?? []));
  const roots = [...listRoots(folders.grader).intersection(listRoots(folders.exercises))];
  const prefixes = roots.flatMap((root) =>
    [...courseFolders, folders.solutions].map((name) => `${root}${name}/`),
  );
  return files.filter(({ path }) => !prefixes.some((prefix) => path.startsWith(prefix)));
}

/** Returns true if a text is a chapter's stub, in this release or an earlier one. */
export function isStub(
  { stubs, releasedStubs }: ChapterCatalog,
  chapter: string,
  name: string,
  text: string,
): boolean {
  const stub = stubs[chapter]?.[name];
  return (
    stub !== undefined && (text === stub || Boolean(releasedStubs?.includes(hashStub(chapter, name, text))))
  );
}

/** Returns the names of the files in its own folder that a source file may import. */
export function listHelperNames(text: string): string[] {
  const names = Array.from(
    text.matchAll(/["']\.\/([A-Za-z0-9-]{1,100})(?:\.ts)?["']/g),
    ([, name]) => `${name}.ts`,
  );
  return names.filter((name) => !ungradedFileName.test(name));
}

/** Reads the stubs of all chapters, because a loose file may belong to one that isn't being graded. */
export function readChapterCatalog(root: string, chapters: readonly string[]): ChapterCatalog {
  const readGradedStubs = (slug: string) =>
    Object.entries(readPristineStubs(root, slug)).filter(([name]) => !ungradedFileName.test(name));
  const stubs = listChapters(root).map((slug) => [slug, Object.fromEntries(readGradedStubs(slug))]);
  return { chapters, stubs: Object.fromEntries(stubs), releasedStubs };
}

/**
 * Selects the work on each chapter of which the submission has an exercise file. Each of `trees` holds the files of
 * one folder or archive. Several trees are merged, unless they have different versions of a file.
 *
 * @param chapters The chapters to look for.
 */
export async function selectFiles(
  trees: readonly (readonly UploadedFile[])[],
  catalog: ChapterCatalog,
  chapters = catalog.chapters,
): Promise<{ works: SelectedWork[]; notes: EntryNote[] }> {
  const wanted = catalog.chapters.flatMap((chapter) => [chapter, ...listLayerSlugs(chapter)]);
  const selector = new FileSelector({ ...catalog, chapters: wanted });
  const sourceTrees = trees.map((tree) => tree.filter(({ path }) => isSourcePath(path)));
  const selectLayer = async (layer: string) => {
    // A repository may still have our solutions/, which must never stand in for a chapter that the student skipped.
    const isOwn = ({ path }: UploadedFile) => rankLocation(path, layer, catalog) !== solutionsRank;
    return await selector.selectChapter(
      sourceTrees.map((tree) => tree.filter(isOwn)),
      layer,
    );
  };
  const works: SelectedWork[] = [];
  const notes: EntryNote[] = [];
  for (const chapter of chapters) {
    const work = await selector.selectChapter(sourceTrees, chapter);
    if (work.sources.length > 0) works.push(await addLayerWork(work, selectLayer));
    const homes = new Set(work.sources.map(getFolder));
    const scripts = trees
      .flat()
      .filter(
        (file) => misnamedSource.test(file.path) && !isToolPath(file.path) && homes.has(getFolder(file)),
      );
    selector.noteIgnored(scripts, "because only .ts files are graded", 8);
    notes.push(...selector.notes.splice(0).map((note) => ({ ...note, chapter })));
  }
  return { works, notes };
}

/** Adds the chapters that some work imports. They count toward its date, but on their own they aren't work on it. */
async function addLayerWork(
  work: SelectedWork,
  select: (layer: string) => Promise<SelectedWork>,
): Promise<SelectedWork> {
  let result = work;
  for (const layer of work.edited.length > 0 ? listLayerSlugs(work.chapter) : []) {
    const found = await select(layer);
    const sources = [...result.sources, ...found.sources];
    if (found.problem) return { ...found, chapter: work.chapter, sources };
    const files = { ...result.files, ...toLayerFiles(layer, found.files) };
    const bytes = { ...result.bytes, ...toLayerFiles(layer, found.bytes) };
    result = { ...work, files, bytes, sources, edited: [...result.edited, ...found.edited] };
  }
  return result;
}

const solutionsRank = 2;
/** The rank of a file that isn't in a folder with a chapter's name. */
const looseRank = 3;

/** Ranks the place of a file as the home of a chapter's work, from 0 for the best. Returns Infinity if it can't be. */
export function rankLocation(path: string, chapter: string, { stubs }: ChapterCatalog): number {
  const parents = foldFileName(path).split("/").slice(0, -1);
  const [folder = "", above] = parents.toReversed();
  if (folder === chapter && above === folders.exercises) return 0;
  if (parents.some((name) => courseFolders.has(name))) return Infinity;
  if (folder === chapter) return above === folders.solutions ? solutionsRank : 1;
  return Object.hasOwn(stubs, folder) ? Infinity : looseRank;
}

/** Returns true if `file` is called `name`, apart from case, ".txt", and the "-1" or " (1)" of a repeated upload. */
export function isNamedLike({ path }: Pick<UploadedFile, "path">, name: string): boolean {
  const actual = foldFileName(posix.basename(path)).replace(/\.txt$/, "");
  return [actual, actual.replace(/(-\d+| ?\(\d+\))\.ts$/, ".ts")].includes(foldFileName(name));
}

const getFolder = ({ label }: UploadedFile) => posix.dirname(label);

/** Lists the first few of some names. */
export function formatNames(names: readonly string[], max = 4): string {
  return names.slice(0, max).join(", ") + (names.length > max ? ` and ${names.length - max} more` : "");
}

class FileSelector {
  readonly notes: EntryNote[] = [];
  readonly #catalog: ChapterCatalog;
  readonly #texts = new Map<UploadedFile, string>();
  readonly #bytes = new Map<string, Buffer>();
  #bytesRead = 0;

  constructor(catalog: ChapterCatalog) {
    this.#catalog = catalog;
  }

  async selectChapter(trees: readonly (readonly UploadedFile[])[], chapter: string): Promise<SelectedWork> {
    const stubs = new Map(Object.entries(this.#catalog.stubs[chapter] ?? {}));
    const sources: UploadedFile[] = [];
    const edited: UploadedFile[] = [];
    const files = new Map<string, string>();
    this.#bytesRead = 0;
    try {
      for (const tree of trees) await this.#findExerciseFiles(tree, chapter, sources);
      const homes = new Set(sources.map(getFolder));
      const siblings = trees.flat().filter((file) => homes.has(getFolder(file)));
      const isLoose = ({ path }: UploadedFile) => rankLocation(path, chapter, this.#catalog) === looseRank;
      // Iterating over a set also visits the helpers that are added along the way.
      const names = new Set(stubs.keys());
      for (const name of names) {
        const similar = (stubs.has(name) ? sources : siblings).filter((file) => isNamedLike(file, name));
        // In a chapter's folder, the exact name is the one that ran at home. Elsewhere, "hash (1).ts" may be newer.
        const exact = similar.filter(({ path }) => posix.basename(path) === name);
        const isShadowed = (file: UploadedFile) =>
          !isLoose(file) && !exact.includes(file) && exact.map(getFolder).includes(getFolder(file));
        const versions = similar.filter((file) => !isShadowed(file));
        if (!stubs.has(name)) sources.push(...versions);
        const text = await this.#mergeVersions(versions, name, chapter);
        if (text === undefined) continue;
        files.set(name, text);
        edited.push(...versions.filter((file) => this.#texts.get(file) === text));
        for (const imported of listHelperNames(text)) names.add(imported);
        if (names.size > maxSourceFiles)
          throw new SubmissionError(
            `The work imports more than ${maxSourceFiles} files. Combine some of them.`,
          );
      }
      const unused = siblings.filter((file) => !isLoose(file) && !this.#texts.has(file));
      this.noteIgnored(unused, "because only exercise files and the files that they import are graded", 8);
      const bytes = [...files].map(([name, text]) => [name, this.#bytes.get(text)]);
      return { chapter, files: Object.fromEntries(files), bytes: Object.fromEntries(bytes), sources, edited };
    } catch (error) {
      if (!(error instanceof SubmissionError)) throw error;
      return { chapter, files: {}, bytes: {}, sources, edited: [], problem: error.message };
    }
  }

  /** Adds the chapter's exercise files from the best place in `tree` to `found`, so that a backup never wins. */
  async #findExerciseFiles(tree: readonly UploadedFile[], chapter: string, found: UploadedFile[]) {
    const names = Object.keys(this.#catalog.stubs[chapter] ?? {});
    const rank = ({ path }: UploadedFile) => rankLocation(path, chapter, this.#catalog);
    const matches = tree.filter(
      (file) => rank(file) < Infinity && names.some((name) => isNamedLike(file, name)),
    );
    const best = matches.reduce((min, file) => Math.min(min, rank(file)), Infinity);
    const [first] = matches.filter((file) => rank(file) === best);
    if (!first) return;
    const outranked = matches.filter((file) => rank(file) > best);
    this.noteIgnored(outranked, `because the work is in ${getFolder(first)}`);
    for (const file of matches.filter((match) => rank(match) === best)) {
      if (found.push(file) > maxSourceFiles)
        throw new SubmissionError(`There are more than ${maxSourceFiles} exercise files. ${packAdvice}`);
      if (best === looseRank && !(await this.#belongsTo(file, chapter))) found.pop();
    }
  }

  /** Returns whether a loose file is a chapter's. Several chapters have a server.ts, so the name alone may not say. */
  async #belongsTo(file: UploadedFile, chapter: string): Promise<boolean> {
    const { chapters, stubs } = this.#catalog;
    const findStub = (slug: string) =>
      Object.entries(stubs[slug] ?? {}).find(([name]) => isNamedLike(file, name));
    const text = await this.#read(file);
    const words = new Set(text.match(/\w+/g));
    const [, number] = /(?:^|\/)(?:ch|chapter)?[ _-]?(\d\d?)\/[^/]+$/i.exec(file.path) ?? [];
    const hasExports = (slug: string) => {
      const exported = findStub(slug)?.[1].matchAll(/^export (?:class|function|const|\{)\s+(\w+)/gm) ?? [];
      return [...exported].every(([, name = ""]) => words.has(name));
    };
    let owners = Object.keys(stubs).filter(findStub);
    for (const isLikely of [
      (slug: string) => text.includes(`#protocol/${slug}`),
      hasExports,
      (slug: string) => Number(slug.slice(0, 2)) === Number(number),
      (slug: string) => chapters.includes(slug),
    ])
      if (owners.some(isLikely)) owners = owners.filter(isLikely);
    if (owners.length > 1 && owners.includes(chapter) && chapters.includes(chapter))
      throw new SubmissionError(`${file.label} could belong to ${owners.join(" or ")}. ${packAdvice}`);
    return owners.length === 1 && owners[0] === chapter;
  }

  /** Returns the one edited version of a file, or undefined if there is none. */
  async #mergeVersions(versions: readonly UploadedFile[], name: string, chapter: string) {
    const edited = new Map<string, UploadedFile>();
    for (const file of versions) {
      const text = await this.#read(file);
      if (!isStub(this.#catalog, chapter, name, text)) edited.set(text, file);
    }
    const [first, second] = edited.values();
    if (first && second)
      throw new SubmissionError(
        `There are two different versions of ${name}: ${first.label} and ${second.label}. Submit only one of them.`,
      );
    if (first && posix.basename(first.path) !== name)
      this.notes.push({ entry: first.entry, text: `Read ${first.label} as ${name}.` });
    return [...edited.keys()][0];
  }

  async #read(file: UploadedFile): Promise<string> {
    const cached = this.#texts.get(file);
    if (cached !== undefined) return cached;
    if (!file.isRegular)
      throw new SubmissionError(
        `${file.label} is a link or a special file. Replace it with the file itself.`,
      );
    if (this.#bytesRead + file.size > maxSourceBytes)
      throw new SubmissionError(
        `${file.label} takes the source code over the limit of ${maxSourceBytes / 1e6} MB. Remove any generated data.`,
      );
    this.#bytesRead += file.size;
    let text: string;
    try {
      const bytes = await file.read();
      text = decodeText(bytes);
      this.#bytes.set(text, bytes);
    } catch (error) {
      const advice = isAccessDenied(error) ? permissionAdvice : packAdvice;
      throw new SubmissionError(`${file.label} can't be read (${(error as Error).message}). ${advice}`);
    }
    if (text.includes("\0")) throw new SubmissionError(`${file.label} isn't a text file. Save it as UTF-8.`);
    this.#texts.set(file, text);
    return text;
  }

  noteIgnored(files: readonly UploadedFile[], reason: string, maxNames = 2): void {
    for (const [entry, own] of Map.groupBy(files, (file) => file.entry)) {
      const labels = own.map(({ label }) => label);
      const text = `Ignored ${formatNames(labels, maxNames)}, ${reason}.`;
      this.notes.push({ entry, text, isIgnored: true });
    }
  }
}
