/*
 * Merges a release's stubs with the learner's exercises. A merge without conflicts can still break their code, so each
 * result is checked, and one that fails falls back to taking only the new comments. Exercise interfaces are frozen, which
 * means that the learner's code as it stands is always a safe result.
 */
import { posix } from "node:path";
import { fingerprintCode, tryParse } from "#engine/compiler/ast.ts";
import { type MergeScope, renameImport, type StubChange } from "#engine/compiler/merge-stub.ts";
import { mergeWork } from "#engine/compiler/merge-work.ts";
import { encodeLike } from "#engine/course/backups/encode-like.ts";
import { folders } from "#engine/course/paths.ts";
import type { FileTree } from "#engine/course/releases/handout-manifest.ts";
import { decodeText } from "#support/decode-text.ts";
import { createTypeComparison } from "./compare-types.ts";

/** The changes that an update makes to the learner's exercises. */
export interface ExerciseMerge {
  /** The new content of each file that changes, or undefined if the file is removed. */
  readonly changes: ReadonlyMap<string, Buffer | undefined>;
  /** The files that the learner had edited, and that took changes from their stubs. */
  readonly merged: readonly string[];
  /** The changes to stubs that were left out, by path. */
  readonly skipped: ReadonlyMap<string, readonly StubChange[]>;
  /** The new path of each edited file whose stub was renamed, by its old path. */
  readonly renamed: ReadonlyMap<string, string>;
  /** The files that stay although the release has removed their stubs. */
  readonly orphaned: readonly string[];
}

type TextTree = ReadonlyMap<string, string>;

/** The three versions of one chapter's files, with LF line endings. */
interface ChapterVersions {
  readonly own: TextTree;
  readonly oldStubs: TextTree;
  readonly newStubs: TextTree;
  /** The files with bytes that aren't valid in their encoding, which rewriting would therefore corrupt. */
  readonly undecodable: readonly string[];
}

/** All the files of a chapter after a merge. */
interface ChapterMerge extends Omit<ExerciseMerge, "changes"> {
  readonly texts: TextTree;
}

/** The files whose code must stay as it is, or "all" of a chapter's. */
type HeldFiles = ReadonlySet<string> | "all";

/** Returns whether a file is one that learners write in. That excludes protocols, which belong to the course. */
export function isStubPath(path: string): boolean {
  return new RegExp(`^${folders.exercises}/[^/]+/(?!protocol\\.ts$)[^/]+\\.ts$`).test(path);
}

/** Merges the stubs of `release` into the exercises among `files`, which started from `oldStubs`. */
export function mergeExercises(files: FileTree, oldStubs: TextTree, release: FileTree): ExerciseMerge {
  const decode = (tree: FileTree) =>
    new Map(
      [...tree].filter(([path]) => isStubPath(path)).map(([path, content]) => [path, decodeText(content)]),
    );
  const own = decode(files);
  const newStubs = decode(release);
  const chapters = [...new Set([...own.keys(), ...newStubs.keys()].map(posix.dirname))]
    .sort()
    .map((folder) => {
      const select = (tree: TextTree) =>
        new Map([...tree].filter(([path]) => isStubPath(path) && posix.dirname(path) === folder));
      const undecodable = [...select(own)]
        .filter(([, text]) => text.includes("\ufffd"))
        .map(([path]) => path);
      return { own: select(own), oldStubs: select(oldStubs), newStubs: select(newStubs), undecodable };
    });
  const merges = mergeWithoutTypeErrors(chapters, own, release);
  const texts = new Map(merges.flatMap((merge) => [...merge.texts]));
  const changes = new Map<string, Buffer | undefined>();
  const renamed = new Map(merges.flatMap((merge) => [...merge.renamed]));
  for (const path of new Set([...own.keys(), ...texts.keys()])) {
    const text = texts.get(path);
    const [oldPath = path] = [...renamed].find(([, newPath]) => newPath === path) ?? [];
    if (text !== own.get(path))
      changes.set(path, text === undefined ? undefined : encodeLike(text, files.get(oldPath)));
  }
  return {
    changes,
    merged: merges.flatMap(({ merged }) => merged),
    skipped: new Map(merges.flatMap(({ skipped }) => [...skipped])),
    renamed,
    orphaned: merges.flatMap(({ orphaned }) => orphaned),
  };
}

/** Holds back the code of the files that a merge gives new type errors, and if that isn't enough, of their whole chapter. */
function mergeWithoutTypeErrors(
  chapters: readonly ChapterVersions[],
  own: TextTree,
  release: FileTree,
): ChapterMerge[] {
  const held = new Map<ChapterVersions, HeldFiles>();
  const findNewErrors = createTypeComparison(own, release);
  for (;;) {
    const merges = chapters.map((chapter) => mergeChapter(chapter, held.get(chapter) ?? new Set()));
    const risky = chapters.filter(
      (chapter, i) =>
        held.get(chapter) !== "all" && hasWork(chapter) && changesCode(chapter, merges[i] as ChapterMerge),
    );
    if (risky.length === 0) return merges;
    const broken = findNewErrors(new Map(merges.flatMap(({ texts }) => [...texts])));
    const failed = risky.flatMap((chapter) => {
      const paths = broken.filter((path) => chapter.own.has(path) || chapter.newStubs.has(path));
      return paths.length > 0 ? [{ chapter, paths }] : [];
    });
    if (failed.length === 0) return merges;
    for (const { chapter, paths } of failed) held.set(chapter, held.has(chapter) ? "all" : new Set(paths));
  }
}

function hasWork({ own, oldStubs }: ChapterVersions): boolean {
  return [...own].some(([path, text]) => text !== oldStubs.get(path));
}

function changesCode({ own }: ChapterVersions, { texts }: ChapterMerge): boolean {
  return [...new Set([...own.keys(), ...texts.keys()])].some((path) => {
    const [before = "", after = ""] = [own, texts].map((tree) => tree.get(path));
    return before !== after && fingerprintCode(before) !== fingerprintCode(after);
  });
}

function mergeChapter(chapter: ChapterVersions, held: HeldFiles): ChapterMerge {
  const renames =
    held === "all" || chapter.undecodable.length > 0 ? new Map<string, string>() : findRenames(chapter);
  const own = applyRenames(chapter.own, renames);
  const oldStubs = applyRenames(chapter.oldStubs, renames);
  const texts = new Map(own);
  const merged: string[] = [];
  const orphaned: string[] = [];
  const skipped = new Map<string, readonly StubChange[]>();
  const isStarted = hasWork(chapter);
  for (const path of new Set([...oldStubs.keys(), ...chapter.newStubs.keys()])) {
    const [text, oldStub, newStub] = [own, oldStubs, chapter.newStubs].map((tree) => tree.get(path));
    if (newStub === oldStub || newStub === text) continue;
    const isHeld = held === "all" || held.has(path);
    if (newStub === undefined) {
      if (text === oldStub && !isHeld) texts.delete(path);
      else orphaned.push(path);
    } else if (text === undefined || !isStarted) {
      texts.set(path, newStub);
    } else {
      // If the learner has a file of their own by the name of a new stub, the two have nothing in common to merge.
      const isFrozen = oldStub === undefined || chapter.undecodable.includes(path);
      const result = mergeSafely(
        text,
        oldStub ?? "",
        newStub,
        isFrozen ? "nothing" : isHeld ? "comments" : "everything",
      );
      texts.set(path, result.text);
      if (text !== oldStub && result.text !== text) merged.push(path);
      if (result.skipped.length > 0) skipped.set(path, result.skipped);
    }
  }
  const renamed = new Map(
    [...renames].filter(([path]) => chapter.own.get(path) !== chapter.oldStubs.get(path)),
  );
  return { texts, merged, skipped, renamed, orphaned };
}

/** Merges as much as `scope` allows without changing what the learner's code does. */
function mergeSafely(text: string, oldStub: string, newStub: string, scope: MergeScope) {
  const isValid = (code: string) => tryParse(code, { showSemanticErrors: true }) !== undefined;
  if (scope === "everything") {
    const result = mergeWork(text, oldStub, newStub);
    // A file in the middle of an edit can't be checked, so it is left alone.
    if ([text, oldStub, result.text].every(isValid)) return result;
  }
  if (scope !== "nothing" && tryParse(text)) {
    const result = mergeWork(text, oldStub, newStub, "comments");
    if (fingerprintCode(result.text) === fingerprintCode(text)) return result;
  }
  return mergeWork(text, oldStub, newStub, "nothing");
}

/** Pairs each removed stub with an added one that has more than half of its lines, as git does. */
function findRenames({ own, oldStubs, newStubs }: ChapterVersions): Map<string, string> {
  const added = new Map([...newStubs].filter(([path]) => !oldStubs.has(path) && !own.has(path)));
  const renames = new Map<string, string>();
  for (const [path, stub] of oldStubs) {
    if (newStubs.has(path)) continue;
    const lines = [...new Set(stub.split("\n"))].filter((line) => /\w/.test(line));
    const [best] = [...added]
      .map(([target, text]) => ({
        target,
        shared: lines.filter((line) => text.split("\n").includes(line)).length,
      }))
      .sort((a, b) => b.shared - a.shared);
    if (!best || best.shared <= lines.length / 2) continue;
    renames.set(path, best.target);
    added.delete(best.target);
  }
  return renames;
}

function applyRenames(tree: TextTree, renames: ReadonlyMap<string, string>): TextTree {
  const toSpecifier = (path: string) => `./${posix.basename(path)}`;
  const fixImports = (text: string) =>
    [...renames].reduce(
      (result, [from, to]) => renameImport(result, toSpecifier(from), toSpecifier(to)),
      text,
    );
  return new Map([...tree].map(([path, text]) => [renames.get(path) ?? path, fixImports(text)]));
}
