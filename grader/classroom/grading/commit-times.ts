import { spawnSync } from "node:child_process";
import {
  copyFileSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/**
 * Returns the ISO time of the last commit to each chapter, or an empty object if `checkout` isn't a git repository.
 *
 * A repository's configuration can make git execute arbitrary programs. To avoid loading it, git runs in an empty
 * scratch repository that borrows only the learner's object database.
 */
export function readCommitTimes(
  checkout: string,
  chapters: readonly string[],
): { [chapter: string]: string } {
  const learnerGitDir = join(checkout, ".git");
  if (!lstatSync(learnerGitDir, { throwIfNoEntry: false })?.isDirectory()) return {};
  const head = resolveHead(learnerGitDir);
  if (head === undefined) return {};
  const scratchGitDir = mkdtempSync(join(tmpdir(), "workbook-"));
  try {
    mkdirSync(join(scratchGitDir, "refs"));
    writeFileSync(join(scratchGitDir, "HEAD"), "ref: refs/heads/main\n");
    if (isRegularFile(join(learnerGitDir, "shallow")))
      copyFileSync(join(learnerGitDir, "shallow"), join(scratchGitDir, "shallow"));
    const env = {
      PATH: process.env.PATH,
      GIT_DIR: scratchGitDir,
      GIT_OBJECT_DIRECTORY: join(learnerGitDir, "objects"),
      GIT_CONFIG_NOSYSTEM: "1",
      GIT_CONFIG_GLOBAL: "/dev/null",
    };
    const times = chapters.flatMap((chapter) => {
      const args = ["log", "-1", "--format=%cI", head, "--", `:(glob)**/${chapter}/*.ts`];
      const { status, stdout } = spawnSync("git", args, { env, encoding: "utf8", timeout: 60_000 });
      return status === 0 && stdout !== "" ? [[chapter, stdout.trim()]] : [];
    });
    return Object.fromEntries(times);
  } finally {
    rmSync(scratchGitDir, { recursive: true });
  }
}

const isRegularFile = (path: string) => lstatSync(path, { throwIfNoEntry: false })?.isFile() ?? false;

/** Returns the ID of the checked-out commit, which it finds by reading the refs directly instead of running git. */
function resolveHead(gitDir: string): string | undefined {
  const read = (name: string) =>
    isRegularFile(join(gitDir, name)) ? readFileSync(join(gitDir, name), "utf8").trim() : "";
  const head = read("HEAD");
  const [, branch] = /^ref: (refs\/[\w./-]+)$/.exec(head) ?? [];
  if (branch === undefined || branch.includes("..")) return parseCommitId(head);
  const packedRefs = read("packed-refs").split("\n");
  return (
    parseCommitId(read(branch)) ??
    parseCommitId(packedRefs.find((line) => line.endsWith(` ${branch}`))?.split(" ")[0])
  );
}

const parseCommitId = (text = "") => (/^[0-9a-f]{40}([0-9a-f]{24})?$/.test(text) ? text : undefined);
