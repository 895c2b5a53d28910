/*
 * Reads a git checkout from its objects. This code runs only in the confined reader, and uses only plumbing commands,
 * which consult no hooks, filters or pagers.
 */

import { existsSync, readdirSync } from "node:fs";
import { join, posix } from "node:path";
import { listLayerSlugs } from "#engine/course/layers.ts";
import { decodeText } from "#support/decode-text.ts";
import { runProcessSync } from "#support/subprocess.ts";
import type { EntryNote, StoredWork } from "../store/download.ts";
import { hashFiles } from "../store/hash.ts";
import { findAlternatives } from "./find-alternatives.ts";
import {
  busyAdvice,
  type ChapterCatalog,
  fetchAdvice,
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
  const tip = history.at(-1) as BranchVersion;
  const { works, notes: ofTip } = await readBranch(git, history, catalog);
  const lost = works.filter(
    ({ commit, alternative }) => isCut && !alternative && commit === history[0]?.commit,
  );
  works.unshift(
    ...lost.map(({ chapter, edited }) => ({
      chapter,
      bytes: {},
      edited,
      timeMs: 0,
      problem: shallowProblem,
    })),
  );
  const notes: EntryNote[] = [...ofTip, ...remarks.map((text) => ({ entry: 0, text }))];
  const fail = (text: string) => notes.push({ entry: 0, text, isFailure: true });
  // A later push may have overwritten an earlier one, but only a stale clone lacks the newest.
  if ((pushes.at(-1)?.timeMs ?? 0) > tip.timeMs) fail(`The clone lacks the newest push. ${fetchAdvice}`);
  try {
    for await (const work of readBranches(git, tip.commit, catalog, pushes.length > 0)) works.push(work);
    works.push(...(await readUncommitted(folder, catalog, works)));
  } catch (error) {
    // The commits still count, but what we couldn't look at may be better.
    if (!(error instanceof SubmissionError)) throw error;
    fail(`Not all of its branches and files were read. ${error.message}`);
  }
  const [, nested] =
    /(?:^|\0)160000 commit \w+\t([^\0]*)/.exec(git(["ls-tree", "-r", "-z", tip.commit]).toString()) ?? [];
  if (nested !== undefined && works.length === 0)
    fail(
      `${nested} is only a pointer to another repository. Delete ${nested}/.git, and commit the files themselves.`,
    );
  return { works, notes, hash: tip.commit, newestMs: tip.timeMs };
}

/** Returns each version of a branch in which a chapter's work changed, and then the other readings of its last one. */
async function readBranch(git: Git, history: readonly BranchVersion[], catalog: ChapterCatalog) {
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
      const work = found.find((one) => one.chapter === chapter);
      const state = work?.problem ?? hashFiles(work?.files ?? {});
      if (state === states.get(chapter)) continue;
      states.set(chapter, state);
      works.push({ chapter, bytes: {}, edited: [], ...work, commit, timeMs });
    }
  }
  const newest = await selectFiles([tree], catalog, chapters);
  for (const work of await findAlternatives(tree, newest.works, catalog)) {
    const own = newest.works.find(({ chapter }) => chapter === work.chapter)?.edited ?? [];
    const { commit } = history.at(-1) as BranchVersion;
    works.push({ ...work, commit, timeMs: findChangedMs([...own, ...work.edited]) });
  }
  return { works, notes: newest.notes };
}

const findChangedMs = (files: readonly UploadedFile[]) =>
  Math.max(0, ...files.map((file) => (file as CommittedFile).changedMs));

const shallowProblem = `The clone's history starts after the deadline. ${fetchAdvice} Run \`git fetch --unshallow\` in it.`;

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
      throw new SubmissionError(`git didn't finish reading it within a minute. ${busyAdvice}`);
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

/** Returns each blob by its ID. As many as fit are read in one call, starting with the source files. */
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
  const batch = [
    ...new Set([...files.filter(({ path }) => isSourcePath(path)).map(({ id }) => id), ...ids]),
  ].filter((id) => {
    const size = sizes.get(id) as number;
    if (size > maxSourceBytes) return false;
    total += size + 100;
    return total < 30e6;
  });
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
const maxBranches = 30;

/** Yields as alternatives the work on the other branches, local or remote. One that was merged late may have been punctual. */
async function* readBranches(git: Git, tip: string, catalog: ChapterCatalog, hasPushes: boolean) {
  const graded = new Set(listCommitDates(git, tip).map(({ commit }) => commit));
  const format = "--format=%(objectname) %(refname:lstrip=2) %(symref:lstrip=3)";
  const lines = splitLines(
    git(["for-each-ref", "--sort=-committerdate", format, "refs/heads", "refs/remotes"]),
  );
  const refs = lines.map((line) => line.split(" ") as [commit: string, name: string, target: string]);
  const defaults = ["HEAD", "main", "master", ...refs.map(([, , target]) => target)];
  // After a fast-forward, only the name of a branch shows that its commit may have been pushed earlier.
  const isOwn = ([commit, name]: (typeof refs)[number]) =>
    !graded.has(commit) || (hasPushes && !defaults.includes(posix.basename(name)));
  const branches = new Map(refs.filter(isOwn).map(([commit, name]) => [commit, name]));
  for (const [last, name] of branches.entries().take(maxBranches)) {
    const own = listCommitDates(git, last).filter(({ commit }) => commit === last || !graded.has(commit));
    for (const work of (await readBranch(git, own.slice(-maxVersions), catalog)).works) {
      const alternative = [work.alternative ?? [], `the branch ${name}`].flat().join(" on ");
      if (work.edited.length > 0 || work.problem) yield { ...work, alternative };
    }
  }
  if (branches.size > maxBranches) throw new SubmissionError(`It has more than ${maxBranches} branches.`);
}

/** Returns as alternatives the work in a checkout's files that differs from its last commit's. */
async function readUncommitted(folder: string, catalog: ChapterCatalog, works: readonly CheckoutWork[]) {
  const files = omitCourseFiles(listFolder(folder)).map((file) => ({ ...file, entry: 0, label: file.path }));
  const isNew = ({ chapter, bytes }: SelectedWork) => {
    const committed = works.findLast((one) => one.chapter === chapter && !one.alternative)?.bytes;
    return Object.entries(bytes).some(
      ([name, own]) => decodeText(own) !== decodeText(committed?.[name] ?? Buffer.of()),
    );
  };
  const { works: found } = await selectFiles([files], catalog, Object.keys(catalog.stubs));
  return found
    .filter(isNew)
    .map((work) => ({ ...work, alternative: "files that aren't in the graded commit" }));
}
