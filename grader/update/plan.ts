/* Decides what an update does to each file. It writes nothing, so it serves a folder, git's index and a commit alike. */
import { handoutManifestFile } from "#engine/course/chapters.ts";
import { folders } from "#engine/course/paths.ts";
import type { FileTree } from "#engine/course/releases/handout-manifest.ts";
import {
  type FileHashes,
  hashContent,
  hashFiles,
  parseManifest,
} from "#engine/course/releases/handout-manifest.ts";
import { joinStubLines } from "#engine/course/stub-file.ts";
import { decodeText } from "#support/decode-text.ts";
import { type ExerciseMerge, isStubPath, mergeExercises } from "./merge-exercises.ts";

/** The known facts about the release that the learner has. */
export interface UpdateBaseline {
  /** The hashes of its files. Git and the last update may each supply a set, and a downloaded ZIP has none. */
  readonly versions: readonly FileHashes[];
  /** The text of its files in exercises/, by path. */
  readonly stubs: ReadonlyMap<string, string>;
}

/** The changes that an update makes to a tree of files. */
export interface UpdatePlan extends ExerciseMerge {
  /** The course's files that are replaced or removed although the learner had edited them. */
  readonly edited: readonly string[];
  /** The files that are replaced or removed, and of which nothing says whether the learner had edited them. */
  readonly unknown: readonly string[];
}

/** Returns whether `readBaseline` needs the file. */
export const isBaselinePath = (path: string) => path === handoutManifestFile || path.endsWith("/stubs.json");

/**
 * Works out which release a tree of files came from.
 *
 * @param base The files of the last commit that the learner shares with the new release.
 * @param recorded The hashes that an earlier update left, if it didn't go through git.
 */
export function readBaseline(files: FileTree, base?: FileTree, recorded?: FileHashes): UpdateBaseline {
  const manifest = files.get(handoutManifestFile);
  if (manifest) return { versions: [parseManifest(String(manifest)).files], stubs: listRecordedStubs(files) };
  const versions = [base && hashFiles(base), recorded].filter((hashes) => hashes !== undefined);
  if (!base || recorded) return { versions, stubs: listRecordedStubs(files) };
  const stubs = [...base].filter(([path]) => path.startsWith(`${folders.exercises}/`));
  return { versions, stubs: new Map(stubs.map(([path, content]) => [path, decodeText(content)])) };
}

/** Returns the stubs in the tree's stubs.json files, by their paths in exercises/. */
export function listRecordedStubs(files: FileTree): Map<string, string> {
  const stubs = new Map<string, string>();
  for (const [path, content] of files) {
    const slug = new RegExp(`^${folders.suites}/([^/]+)/stubs\\.json$`).exec(path)?.[1];
    if (slug === undefined) continue;
    for (const [file, text] of Object.entries(joinStubLines(JSON.parse(decodeText(content)))))
      stubs.set(`${folders.exercises}/${slug}/${file}`, text);
  }
  return stubs;
}

/** Returns whether an update may need the learner's file at this path. It never reads or touches any other. */
export function isRelevantPath(path: string, { versions }: UpdateBaseline, release: FileTree): boolean {
  if (release.has(path) || path.startsWith(`${folders.exercises}/`)) return true;
  if (versions.length > 0) return versions.some((hashes) => Object.hasOwn(hashes, path));
  // Leftovers of the old release would break the grader, which finds its suites by listing folders.
  if (![folders.grader, folders.lib, folders.solutions].some((folder) => path.startsWith(`${folder}/`)))
    return false;
  // An instructor may have added a chapter.
  const slug = new RegExp(`^(?:${folders.suites}|${folders.solutions})/(\\d\\d-[^/]+)/`).exec(path)?.[1];
  return slug === undefined || release.has(`${folders.suites}/${slug}/stubs.json`);
}

/**
 * Plans the update of `files` to `release`. Stubs are merged. The course's other files must match each other, so the
 * new version always wins, but a file that the release doesn't change stays as the learner left it.
 */
export function planUpdate(files: FileTree, known: UpdateBaseline, release: FileTree): UpdatePlan {
  const baseline = omitOwnChapters(known, release);
  const merge = mergeExercises(files, baseline.stubs, release);
  const changes = new Map(merge.changes);
  const edited: string[] = [];
  const unknown: string[] = [];
  for (const path of new Set([...files.keys(), ...release.keys()])) {
    if (isStubPath(path) || !isRelevantPath(path, baseline, release)) continue;
    const [current, next] = [files, release].map((tree) => hashIfPresent(tree.get(path)));
    if (current === next) continue;
    const old = listOldHashes(path, baseline);
    if (old.length > 0 && old.every((hash) => hash === next)) continue;
    changes.set(path, release.get(path));
    if (current === undefined || old.includes(current) || path === handoutManifestFile) continue;
    (old.length > 0 ? edited : unknown).push(path);
  }
  return { ...merge, changes, edited, unknown };
}

/** An instructor's chapter has a stubs.json too, but no release ever had its stubs, so none can have removed them. */
function omitOwnChapters({ versions, stubs }: UpdateBaseline, release: FileTree): UpdateBaseline {
  const isReleased = (path: string) =>
    release.has(`${folders.suites}/${path.split("/")[1]}/stubs.json`) ||
    versions.some((hashes) => Object.hasOwn(hashes, path));
  return { versions, stubs: new Map([...stubs].filter(([path]) => isReleased(path))) };
}

/** Returns the hashes that a file may have had as released, with undefined for a release without it. */
function listOldHashes(path: string, { versions, stubs }: UpdateBaseline): (string | undefined)[] {
  if (versions.length > 0) return versions.map((hashes) => hashes[path]);
  if (!path.startsWith(`${folders.exercises}/`)) return [];
  const stub = stubs.get(path);
  return [stub === undefined ? undefined : hashContent(Buffer.from(stub))];
}

function hashIfPresent(content: Buffer | undefined): string | undefined {
  return content && hashContent(content);
}
