/* Finds and reads the release to update to, in a git remote or in a folder. */

import { existsSync, mkdtempSync, readdirSync, readFileSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { readLiteralField } from "#engine/compiler/ast.ts";
import { hasAnswer } from "#engine/compiler/find-todos.ts";
import { handoutManifestFile, renumberingAdvice } from "#engine/course/chapters.ts";
import type { FileTree } from "#engine/course/handout-manifest.ts";
import { hashContent, readManifest } from "#engine/course/handout-manifest.ts";
import { folders } from "#engine/course/paths.ts";
import { joinWords } from "#lib/text";
import { decodeText } from "#support/decode-text.ts";
import { displayPath, isFolder } from "#support/files.ts";
import { createFullDiskError, mentionsFullDisk } from "#support/full-disk.mjs";
import { GitRepository, runGit } from "#support/git.ts";
import { removePath } from "#support/move-file.mjs";
import { UsageError } from "#support/usage-error.ts";
import { listRecordedStubs } from "./plan.ts";

/** A version of the course or of a handout. */
export interface CourseRelease {
  /** Where it came from, for messages. */
  readonly origin: string;
  readonly files: FileTree;
  /** The paths of the files that are programs. */
  readonly executables: ReadonlySet<string>;
  /** Its commit, if it was fetched into the learner's repository. */
  readonly commit?: string;
}

/** Returns whether a source is the address of a git repository, such as https://host/name or git@host:name. */
export function isGitUrl(source: string): boolean {
  // A single letter before the colon is a drive on Windows.
  return /^[\w.@+-]{2,}:/.test(source);
}

const sourceAdvice =
  "Download and unpack the new release, and name its folder, as in `npm run update ../new-release`. " +
  "Or name the course's git repository, as in `npm run update https://example.org/workbook.git`.";

/**
 * Reads the release at `source`, which is a folder or a git URL. Without one, it fetches from the repository's remote.
 *
 * @param repository The learner's repository, if their workbook is one.
 */
export function readRelease(
  repository: GitRepository | undefined,
  source: string | undefined,
): CourseRelease {
  if (source === undefined) {
    const remote = repository && findRemote(repository);
    if (!remote) throw new UsageError(`This folder has no git remote to get updates from. ${sourceAdvice}`);
    return fetchRelease(
      repository,
      remote.name,
      remote.ref,
      repository.run(["remote", "get-url", remote.name]),
    );
  }
  if (isGitUrl(source))
    return repository ? fetchRelease(repository, source, "HEAD", source) : cloneRelease(source);
  const folder = findReleaseFolder(resolve(source));
  const origin = displayPath(folder) || ".";
  const other = GitRepository.tryOpen(folder);
  if (other)
    return repository ? fetchRelease(repository, folder, "HEAD", origin) : readCommit(other, "HEAD", origin);
  const files = readHandout(folder) ?? readFolder(folder, () => true);
  const isExecutable = (path: string) => (statSync(join(folder, path)).mode & 0o100) !== 0;
  return { origin, files, executables: new Set([...files.keys()].filter(isExecutable)) };
}

/** In a fork, releases come from the remote `upstream`. Otherwise they come from where `git pull` would look. */
function findRemote(repository: GitRepository): { name: string; ref: string } | undefined {
  const remotes = repository.run(["remote"]).split("\n").filter(Boolean);
  const branch = repository.tryRun(["symbolic-ref", "--quiet", "--short", "HEAD"]);
  const [tracked, trackedRef] = ["remote", "merge"].map((key) =>
    repository.tryRun(["config", `branch.${branch}.${key}`]),
  );
  const name = ["upstream", tracked, "origin", remotes[0]].find(
    (name) => name !== undefined && remotes.includes(name),
  );
  return name === undefined ? undefined : { name, ref: (name === tracked && trackedRef) || "HEAD" };
}

function fetchRelease(repository: GitRepository, remote: string, ref: string, origin: string): CourseRelease {
  download(origin, () => repository.run(["fetch", "--quiet", "--no-tags", remote, ref]));
  const commit = repository.run(["rev-parse", "FETCH_HEAD^{commit}"]);
  return { ...readCommit(repository, commit, origin), commit };
}

function cloneRelease(url: string): CourseRelease {
  const folder = mkdtempSync(join(tmpdir(), "workbook-release-"));
  try {
    download(url, () => runGit(folder, ["clone", "--quiet", "--no-checkout", "--depth=1", url, "."]));
    return readCommit(new GitRepository(folder), "HEAD", url);
  } finally {
    removePath(folder);
  }
}

function download(origin: string, run: () => void): void {
  try {
    run();
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const { message } = error as Error;
    if (mentionsFullDisk(message)) throw createFullDiskError("the new release");
    const [reason] = message.split("\n");
    // A server's refusal reads "Permission denied (publickey)", and is a matter of the address or the account.
    if (
      /\.git\b.*: (Permission denied|Read-only file system)$|insufficient permission for adding/m.test(
        message,
      )
    )
      throw new UsageError(
        `Nothing was changed, because git may not use one of its files (${reason}). ` +
          "Take ownership of that .git folder and everything in it, or copy the workbook to a folder of your own.",
      );
    throw new UsageError(
      `Nothing was changed, because ${origin} can't be reached (${reason}). ` +
        "Check your connection and that address, and that your account may read it. " +
        "Without a network, you can name a folder that has the new release: npm run update ../new-release",
    );
  }
}

function readCommit(repository: GitRepository, commit: string, origin: string): CourseRelease {
  const entries = repository.readEntries(commit);
  const executables = [...entries].filter(([, { mode }]) => mode === "100755").map(([path]) => path);
  return { origin, files: repository.readFiles(entries), executables: new Set(executables) };
}

/** Unpacking an archive often puts its one folder inside another, so this also looks one level down. */
function findReleaseFolder(path: string): string {
  if (!isFolder(path)) {
    const problem = existsSync(path)
      ? `${displayPath(path)} isn't a folder.`
      : `There is no folder ${displayPath(path)}.`;
    throw new UsageError(`${problem} ${sourceAdvice}`);
  }
  const isCourse = (folder: string) => existsSync(join(folder, folders.grader, "cli.mjs"));
  const inner = readdirSync(path).map((name) => join(path, name));
  return isCourse(path) || inner.filter(isCourse).length !== 1 ? path : (inner.find(isCourse) as string);
}

/** Reads the handout in `folder`, or returns undefined if it isn't one. Throws if a file differs from the manifest. */
function readHandout(folder: string): FileTree | undefined {
  const manifest = readManifest(folder);
  if (!manifest) return undefined;
  const files = readFolder(
    folder,
    (path) => path === handoutManifestFile || Object.hasOwn(manifest.files, path),
  );
  for (const [path, hash] of Object.entries(manifest.files)) {
    const content = files.get(path);
    if (!content || hashContent(content) !== hash)
      throw new UsageError(
        `${displayPath(join(folder, path))} has changed since it was handed out. Unpack the handout again.`,
      );
  }
  return files;
}

const toolFolders = [".git", "node_modules", folders.state];

/** Reads the wanted files under `root`, by relative path. */
export function readFolder(root: string, isWanted: (path: string) => boolean): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  const visit = (prefix: string) => {
    for (const entry of readdirSync(join(root, prefix), { withFileTypes: true })) {
      const path = prefix + entry.name;
      if (toolFolders.includes(entry.name)) continue;
      // A learner may keep their exercises elsewhere, behind a link. Other links could lead anywhere.
      const isFollowed =
        entry.isSymbolicLink() && new RegExp(`^${folders.exercises}(/[^/]+){0,2}$`).test(path);
      const target = isFollowed ? statSync(join(root, path), { throwIfNoEntry: false }) : entry;
      if (target?.isDirectory()) visit(`${path}/`);
      else if (target?.isFile() && isWanted(path)) files.set(path, readFileSync(join(root, path)));
    }
  };
  visit("");
  return files;
}

/**
 * Throws a `UsageError` unless `release` is a later version of the same thing as the workbook in `root`.
 *
 * @param oldStubs The stubs that the learner has already, by path.
 */
export function assertIsSuccessor(
  root: string,
  { files, origin }: CourseRelease,
  oldStubs: ReadonlyMap<string, string>,
): void {
  const refuse = (reason: string): never => {
    throw new UsageError(`Nothing was changed, because ${origin} ${reason}`);
  };
  if (!files.has(`${folders.grader}/cli.mjs`) || !files.has("package.json"))
    refuse(`isn't a release of the workbook. ${sourceAdvice}`);
  const isHandout = existsSync(join(root, handoutManifestFile));
  if (isHandout && !files.has(handoutManifestFile))
    refuse("is the whole course, and you have a class's handout. Get the new handout from your instructor.");
  if (!isHandout && files.has(handoutManifestFile))
    refuse("is a class's handout, and you have the whole course.");
  const readVersion = (content?: Buffer) => /"version": "(.*?)"/.exec(String(content))?.[1] ?? "";
  const version = readVersion(files.get("package.json"));
  const ownVersion = readVersion(readFileSync(join(root, "package.json")));
  if (version.localeCompare(ownVersion, "en", { numeric: true }) < 0)
    refuse(`has release ${version}, which is older than your ${ownVersion}.`);
  // All the handouts of a term have the same version, so an earlier one shows only in what it lacks.
  const lacking = [...new Set([...oldStubs.keys()].map((path) => path.split("/")[1] ?? ""))].filter(
    (slug) => ![...files.keys()].some((path) => path.startsWith(`${folders.exercises}/${slug}/`)),
  );
  if (isHandout && lacking.length > 0)
    refuse(
      `lacks ${joinWords(lacking)}, which you have, so it is probably an earlier handout. Name the latest one.`,
    );
  const clash = isHandout ? undefined : findNumberClash(root, files);
  if (clash)
    refuse(`has a chapter with the number of your own ${clash}. ${renumberingAdvice} Then update again.`);
  for (const [path, stub] of listRecordedStubs(files)) {
    const text = decodeText(files.get(path) ?? Buffer.from(stub));
    if (text !== oldStubs.get(path) && hasAnswer(text, stub))
      refuse(
        `has someone's answers in ${path}, so it isn't a release. If they are yours, get them with \`git pull\`. ${sourceAdvice}`,
      );
  }
}

/** Returns the slug of an instructor's own chapter whose number belongs to one of the course's chapters in a release. */
function findNumberClash(root: string, release: FileTree): string | undefined {
  const rubricPath = new RegExp(`^${folders.suites}/(\\d\\d-[^/]+)/rubric\\.ts$`);
  // The release's rubrics can't be imported, since it isn't installed yet.
  const isLocalRubric = (content: Buffer) =>
    readLiteralField(decodeText(content), "rubric", "isLocal") === true;
  const listSlugs = (files: FileTree, isLocal: boolean) =>
    [...files].flatMap(([path, content]) => {
      const slug = rubricPath.exec(path)?.[1];
      return slug && isLocalRubric(content) === isLocal ? slug : [];
    });
  const taken = listSlugs(release, false).map((slug) => slug.slice(0, 2));
  const rubrics = readFolder(root, (path) => rubricPath.test(path));
  return listSlugs(rubrics, true).find((slug) => taken.includes(slug.slice(0, 2)));
}
