/*
 * Records an update in the learner's git repository, as `git pull` would have. The last commit, the index and the folder
 * are updated separately by the same rules, so that what was committed stays committed, and nothing else becomes so.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { folders } from "#engine/course/paths.ts";
import type { FileTree } from "#engine/course/releases/handout-manifest.ts";
import { UsageError } from "#support/usage-error.ts";
import type { GitRepository } from "./git.ts";
import { type JournalGitChange, reflogMessage } from "./journal.ts";
import { planUpdate, readBaseline } from "./plan.ts";
import type { CourseRelease } from "./read-folder.ts";

/** The last commit that the learner shares with a release. */
export interface SharedCommit {
  readonly commit: string;
  readonly files: FileTree;
}

/**
 * Returns the `base` that HEAD shares with a release, and the release that is `installed` in the folder. They differ if
 * an update moved HEAD, but lost its journal before it had replaced all the files.
 */
export function findBases(
  repository: GitRepository | undefined,
  release: string | undefined,
): { base?: SharedCommit; installed?: SharedCommit } {
  const findShared = (head: string) => release && repository?.tryRun(["merge-base", head, release]);
  const commit = findShared("HEAD");
  if (!repository || !commit) return {};
  const listChanged = (...args: string[]) =>
    repository
      .run(["diff", "--name-only", "--no-renames", ...args, "--", ".", `:!${folders.exercises}`])
      .split("\n");
  const hasLeftovers = (earlier: string) => {
    const replaced = new Set(listChanged(earlier));
    // Only a changed text counts, since a learner may delete a new file, and an update ignores a change of mode.
    return listChanged("--diff-filter=M", "-G.", earlier, commit).some(
      (path) => path !== "" && !replaced.has(path),
    );
  };
  const moves = (repository.tryRun(["reflog", "--format=%gs"]) ?? "").split("\n");
  const unfinished = moves
    .flatMap((message, i) => (message === reflogMessage && findShared(`HEAD@{${i + 1}}`)) || [])
    .findLast(hasLeftovers);
  const read = (id: string) => ({ commit: id, files: repository.readFiles(repository.readEntries(id)) });
  const base = read(commit);
  return { base, installed: unfinished ? read(unfinished) : base };
}

/** Throws a `UsageError` if git is waiting for the learner to finish something. */
export function assertGitIsIdle(repository: GitRepository, root: string): void {
  const markers = {
    MERGE_HEAD: "merge",
    "rebase-merge": "rebase",
    "rebase-apply": "rebase",
    CHERRY_PICK_HEAD: "cherry-pick",
  };
  for (const [marker, operation] of Object.entries(markers)) {
    if (existsSync(resolve(root, repository.run(["rev-parse", "--git-path", marker]))))
      throw new UsageError(
        `Git is in the middle of a ${operation}. Finish it, or undo it with \`git ${operation} --abort\`, and then update.`,
      );
  }
  if (repository.run(["ls-files", "--unmerged"]) !== "")
    throw new UsageError(
      "Some files have conflicts, which `git status` lists. Resolve them and `git add` them, and then update.",
    );
}

/**
 * Writes the git objects of an update, without moving HEAD or changing the index. Also returns the staged edits to the
 * course's files that the update replaces, which exist nowhere else.
 *
 * @param base Undefined if the histories are unrelated, as after "Use this template". The merge then joins them.
 */
export function prepareHistory(
  repository: GitRepository,
  release: CourseRelease,
  commit: string,
  base: SharedCommit | undefined,
): { change: JournalGitChange; replacedStaged: FileTree } {
  const updateTree = (tree: string) => {
    const entries = new Map(repository.readEntries(tree));
    const files = repository.readFiles(entries);
    const { changes, edited } = planUpdate(files, readBaseline(files, base?.files), release.files);
    const written = [...changes].flatMap(([path, content]) => (content ? [{ path, content }] : []));
    const ids = repository.writeBlobs(written.map(({ content }) => content));
    for (const path of changes.keys()) entries.delete(path);
    for (const [i, { path }] of written.entries())
      entries.set(path, { mode: release.executables.has(path) ? "100755" : "100644", id: ids[i] as string });
    return {
      tree: repository.writeTree(entries),
      replaced: new Map([...files].filter(([path]) => edited.includes(path))),
    };
  };
  const oldHead = repository.run(["rev-parse", "HEAD"]);
  const message = "Update the course\n";
  const newHead =
    oldHead === base?.commit
      ? commit
      : repository.writeMerge(updateTree(oldHead).tree, message, [oldHead, commit]);
  const staged = repository.run(["write-tree"]);
  const index =
    staged === repository.run(["rev-parse", "HEAD^{tree}"])
      ? { tree: `${newHead}^{tree}`, replaced: new Map() }
      : updateTree(staged);
  return { change: { oldHead, newHead, indexTree: index.tree }, replacedStaged: index.replaced };
}
