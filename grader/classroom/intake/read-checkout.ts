/*
 * Reads a git checkout from its objects. This code runs only in the confined reader, and uses only plumbing commands,
 * which consult no hooks, filters or pagers.
 */

import { existsSync, readdirSync } from "node:fs";
import { join, posix } from "node:path";
import { listLayerSlugs } from "#engine/course/layers.ts";
import { runProcessSync } from "#support/subprocess.ts";
import type { EntryNote, StoredWork } from "../store/download.ts";
import { hashFiles } from "../store/hash.ts";
import { findAlternatives } from "./find-alternatives.ts";
import {
  type ChapterCatalog,
  isSourcePath,
  isToolPath,
  maxSourceBytes,
  omitCourseFiles,
  type SelectedWork,
  SubmissionError,
  selectFiles,
  type UploadedFile,
} from "./select-files.ts";
import { listFolder } from "./unpack.ts";

/** One version of the work on a chapter. */
export interface CheckoutWork
  extends Pick<SelectedWork, "chapter" | "bytes" | "edited" | "problem">,
    Partial<Pick<SelectedWork, "sources">>,
    Pick<StoredWork, "alternative" | "commit" | "timeMs"> {}

/** A file in a commit. */
interface CommittedFile extends UploadedFile {
  /** The time of the version that last changed it. */
  readonly changedMs: number;
}

/** A state that a branch was in, and the time at which it got there in milliseconds since the epoch. */
export interface BranchVersion {
  readonly commit: string;
  readonly timeMs: number;
}

type Git = (args: string[], input?: string) => Buffer;

/** Older versions count as missing, as in a shallow clone. */
const maxVersions = 2000;

/**
 * Returns each version of the current branch in which a chapter's work changed, oldest first, and then the alternatives.
 * Deadlines choose among them later.
 *
 * @param pushes The pushes that the server recorded, oldest first. Without any, commit dates are used.
 */
export async function readCheckout(
  folder: string,
  catalog: ChapterCatalog,
  pushes: readonly BranchVersion[],
): Promise<{ works: CheckoutWork[]; notes: EntryNote[]; hash: string; newestMs: number }> {
  const git = openRepository(folder);
  const remarks: string[] = [];
  const all = pushes.length > 0 ? resolvePushes(git, pushes, remarks) : listCommitDates(git);
  const history = all.slice(-maxVersions);
  const isCut =
    history.length < all.length || (pushes.length === 0 && existsSync(join(folder, ".git", "shallow")));
  const chapters = Object.keys(catalog.stubs);
  const works: CheckoutWork[] = [];
  const states = new Map(chapters.map((chapter) => [chapter, hashFiles({})]));
  let tree: CommittedFile[] = [];
  for (const { commit, timeMs, files, changed } of listTrees(git, history)) {
    tree = files;
    const homes = new Set(changed.filter(isSourcePath).map((path) => posix.basename(posix.dirname(path))));
    const isLoose = [...homes].some((home) => !chapters.includes(home));
    const affected = chapters.filter(
      (slug) => isLoose || [slug, ...listLayerSlugs(slug)].some((one) => homes.has(one)),
    );
    const { works: found } = await selectFiles([files], catalog, affected);
    for (const chapter of affected) {
      const work = found.find((one) => one.chapter === chapter) ?? {
        chapter,
        files: {},
        bytes: {},
        edited: [],
      };
      const state = ("problem" in work && work.problem) || hashFiles(work.files);
      if (state === states.get(chapter)) continue;
      states.set(chapter, state);
      if (isCut && commit === history[0]?.commit)
        works.push({ chapter, bytes: {}, edited: work.edited, timeMs: 0, problem: shallowProblem });
      works.push({ ...work, commit, timeMs });
    }
  }
  const tip = history.at(-1) as BranchVersion;
  const newest = await selectFiles([tree], catalog, chapters);
  for (const work of await findAlternatives(tree, newest.works, catalog)) {
    const own = newest.works.find(({ chapter }) => chapter === work.chapter)?.edited ?? [];
    const timeMs = findChangedMs([...own, ...work.edited]);
    works.push({ ...work, commit: tip.commit, timeMs });
  }
  works.push(...(await listUngradedWork(git, folder, tip.commit, catalog, newest.works)));
  const notes: EntryNote[] = [...newest.notes, ...remarks.map((text) => ({ entry: 0, text }))];
  const fail = (text: string) => notes.push({ entry: 0, text, isFailure: true });
  // A later push may have overwritten an earlier one, but only a stale clone lacks the newest.
  if ((pushes.at(-1)?.timeMs ?? 0) > tip.timeMs)
    fail("The clone lacks the newest push. The instructor has to fetch it.");
  const [, nested] =
    /(?:^|\0)160000 commit \w+\t([^\0]*)/.exec(git(["ls-tree", "-r", "-z", tip.commit]).toString()) ?? [];
  if (nested !== undefined && works.length === 0)
    fail(
      `${nested} is only a pointer to another repository. Delete ${nested}/.git, and commit the files themselves.`,
    );
  return { works, notes, hash: tip.commit, newestMs: tip.timeMs };
}

const findChangedMs = (files: readonly UploadedFile[]) =>
  Math.max(0, ...files.map((file) => (file as CommittedFile).changedMs));

const shallowProblem = "The clone's history starts after the deadline. Run `git fetch --unshallow` in it.";

/**
 * git waits forever if it opens a named pipe. A repository's configuration can include any file of the checkout, so a
 * pipe is rejected anywhere in it. Under .git, so is every other special file, and every link that isn't a hook.
 */
function rejectSpecialFiles(folder: string): void {
  // Latin-1 preserves the bytes of names that aren't valid UTF-8.
  const pending = [""];
  for (const prefix of pending) {
    const bytes = Buffer.from(`${folder}/${prefix}`, "latin1");
    for (const entry of readdirSync(bytes, { withFileTypes: true, encoding: "latin1" })) {
      const path = prefix + entry.name;
      const isHookLink = entry.isSymbolicLink() && /^\.git\/hooks(\/|$)/.test(path);
      if (entry.isDirectory()) pending.push(`${path}/`);
      else if (entry.isFIFO() || (path.startsWith(".git/") && !entry.isFile() && !isHookLink))
        throw new SubmissionError(`${path} is a link or a special file. Clone the repository again.`);
    }
  }
}

function openRepository(folder: string): Git {
  rejectSpecialFiles(folder);
  const gitDir = join(folder, ".git");
  if (existsSync(join(gitDir, "objects", "info", "alternates")))
    throw new SubmissionError(
      "It borrows objects from another repository. Clone it without --shared or --reference.",
    );
  const env = {
    GIT_DIR: gitDir,
    GIT_CONFIG_NOSYSTEM: "1",
    // Replacements and grafts rewrite history, and a partial clone would start programs to fetch what it lacks.
    GIT_NO_REPLACE_OBJECTS: "1",
    GIT_GRAFT_FILE: "/none",
    GIT_NO_LAZY_FETCH: "1",
    GIT_ALLOW_PROTOCOL: "",
  };
  return (args, input = "") => {
    const { cause, summary, stdoutBytes, stderr } = runProcessSync(
      "/bin/git",
      ["-c", "core.fsmonitor=", "-c", "core.commitGraph=false", ...args],
      { env, input, maxOutputBytes: 32e6, timeoutMs: 60_000 },
    );
    if (cause === "success") return stdoutBytes;
    if (cause === "timeout")
      throw new SubmissionError(
        "git didn't finish reading it within a minute. If this machine was busy, run the command again.",
      );
    const reason = cause === "output" ? "it is too large" : stderr.split("\n")[0] || summary;
    throw new SubmissionError(`git can't read it (${reason}). Check that it is a full clone with a commit.`);
  };
}

const splitLines = (output: Buffer) => output.toString().split("\n").slice(0, -1);

/**
 * Returns the versions of a branch, oldest first. It follows first parents only, so whatever a merge brings
 * in counts from the time of the merge. No commit counts as older than one of its ancestors.
 */
function listCommitDates(git: Git, tip = "HEAD"): BranchVersion[] {
  const commits = new Map<string, BranchVersion & { readonly parent: string | undefined }>();
  for (const line of splitLines(
    git(["rev-list", "--timestamp", "--parents", "--topo-order", "--reverse", tip, "--"]),
  )) {
    const [seconds, commit = "", ...parents] = line.split(" ");
    const timeMs = parents.reduce(
      (max, id) => Math.max(max, commits.get(id)?.timeMs ?? 0),
      Number(seconds) * 1000,
    );
    commits.set(commit, { commit, timeMs, parent: parents[0] });
  }
  const history: BranchVersion[] = [];
  for (let next = [...commits.values()].at(-1); next; next = commits.get(next.parent ?? ""))
    history.push(next);
  return history.reverse();
}

function resolvePushes(git: Git, pushes: readonly BranchVersion[], notes: string[]): BranchVersion[] {
  const names = ["HEAD", ...pushes.map(({ commit }) => commit)].map((name) => `${name}^{commit}\n`);
  const [head, ...ids] = splitLines(git(["cat-file", "--batch-check=%(objectname)"], names.join("")));
  const resolved = pushes.flatMap(({ commit, timeMs }, index) => {
    if (/^[0-9a-f]+$/.test(ids[index] ?? "")) return [{ commit: ids[index] as string, timeMs }];
    notes.push(
      `The pushed commit ${commit} isn't in the clone. If it was overwritten by force, fetch it by its ID.`,
    );
    return [];
  });
  if (resolved.length === 0) throw new SubmissionError("It has none of the commits in the times file.");
  if (resolved.at(-1)?.commit !== head)
    notes.push("The checked-out commit isn't the last push in the times file, and only pushes are graded.");
  return resolved;
}

/** Yields the files of each of some versions, with the paths that changed. A few calls of git do for all of them. */
function* listTrees(git: Git, versions: readonly BranchVersion[]) {
  const emptyTree = git(["hash-object", "-t", "tree", "--stdin"]).toString().trim();
  const names = versions.map(({ commit }) => `${commit}^{tree}\n`).join("");
  const trees = [emptyTree, ...splitLines(git(["cat-file", "--batch-check=%(objectname)"], names))];
  const pairs = trees.slice(1).map((tree, i) => `${trees[i]} ${tree}\n`);
  const output = git(
    ["diff-tree", "--stdin", "-r", "-z", "--raw", "--no-renames"],
    pairs.join(""),
  ).toString();
  const diffs: { mode: string; id: string; path: string }[][] = [];
  // git repeats each pair of trees, and then lists the changes between them.
  for (const [, mode, id = "", path = ""] of output.matchAll(
    /\w+ \w+\n|:\d+ (\d+) \w+ (\w+) \w+\0([^\0]*)\0/g,
  ))
    if (mode === undefined) diffs.push([]);
    else diffs.at(-1)?.push({ mode, id, path });
  const own = new Set(omitCourseFiles(diffs.flat()).filter(({ path }) => !isToolPath(path)));
  const blobs = readBlobs(
    git,
    [...own].filter(({ mode }) => /^1[02]/.test(mode)),
  );
  const files = new Map<string, CommittedFile>();
  for (const [index, version] of versions.entries()) {
    const changes = (diffs[index] ?? []).filter((change) => own.has(change));
    for (const { mode, id, path } of changes) {
      const blob = blobs.get(id);
      if (!blob) files.delete(path);
      else
        files.set(path, {
          ...blob,
          entry: 0,
          path,
          label: path,
          isRegular: mode !== "120000",
          changedMs: version.timeMs,
        });
    }
    yield { ...version, files: [...files.values()], changed: changes.map(({ path }) => path) };
  }
}

/** Returns each blob by its ID. The source files are read in one call, as far as they fit. */
function readBlobs(git: Git, files: readonly { id: string; path: string }[]) {
  const ask = (format: string, ids: readonly string[]) =>
    git(["cat-file", format], ids.map((id) => `${id}\n`).join(""));
  const ids = [...new Set(files.map(({ id }) => id))];
  const sizes = new Map(
    splitLines(ask("--batch-check=%(objectsize)", ids)).map((size, i) => [ids[i] as string, Number(size)]),
  );
  if (sizes.values().some(Number.isNaN))
    throw new SubmissionError("It lacks some of its files. Clone it again, in full.");
  let total = 0;
  const batch = [...new Set(files.filter(({ path }) => isSourcePath(path)).map(({ id }) => id))].filter(
    (id) => {
      const size = sizes.get(id) as number;
      if (size > maxSourceBytes) return false;
      total += size + 100;
      return total < 30e6;
    },
  );
  let rest = ask("--batch=", batch);
  const contents = new Map<string, Buffer>();
  for (const id of batch) {
    const size = sizes.get(id) as number;
    // Each has an empty header before it, and a line break after it.
    contents.set(id, rest.subarray(1, 1 + size));
    rest = rest.subarray(size + 2);
  }
  const read = (id: string) => contents.getOrInsertComputed(id, () => git(["cat-file", "blob", id]));
  return new Map([...sizes].map(([id, size]) => [id, { size, read: () => read(id) }]));
}

/** Reading a branch takes several calls of git, and the reader's time is limited. */
const maxBranches = 10;
const maxBranchVersions = 200;

/** Returns as alternatives the work on the most recent other branches, local or remote, and that which isn't committed. */
async function listUngradedWork(
  git: Git,
  folder: string,
  tip: string,
  catalog: ChapterCatalog,
  graded: readonly SelectedWork[],
): Promise<CheckoutWork[]> {
  const found: CheckoutWork[] = [];
  const add = async (files: readonly UploadedFile[], details: Partial<CheckoutWork>) => {
    for (const work of (await selectFiles([files], catalog, Object.keys(catalog.stubs))).works) {
      const current = graded.find(({ chapter }) => chapter === work.chapter)?.files;
      if (Object.entries(work.files).some(([name, text]) => current?.[name] !== text))
        found.push({ ...work, ...details, ...(details.commit && { timeMs: findChangedMs(work.edited) }) });
    }
  };
  const options = [`--no-merged=${tip}`, `--count=${maxBranches}`, "--sort=-committerdate"];
  const format = "--format=%(objectname) %(refname:lstrip=2)";
  try {
    for (const line of splitLines(git(["for-each-ref", ...options, format, "refs/heads", "refs/remotes"]))) {
      const [commit = "", branch] = line.split(" ");
      const { files = [] } =
        [...listTrees(git, listCommitDates(git, commit).slice(-maxBranchVersions))].at(-1) ?? {};
      await add(files, { commit, alternative: `the branch ${branch}` });
    }
    const files = omitCourseFiles(listFolder(folder)).map((file) => ({
      ...file,
      entry: 0,
      label: file.path,
    }));
    await add(files, { alternative: "files that aren't in the graded commit" });
  } catch (error) {
    // None of this is graded by itself, so a problem in it is no reason to reject the commits.
    if (!(error instanceof SubmissionError)) throw error;
  }
  return found;
}
