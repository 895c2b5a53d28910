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
 * When a learner last committed something to each chapter, as far as a checkout knows. The checkout's settings could name programs for git to
 * start, so git works in an empty repository of ours, and only the objects are the learner's.
 */
export function readCommitTimes(
  checkout: string,
  chapters: readonly string[],
): { [chapter: string]: string } {
  const theirs = join(checkout, ".git");
  if (!lstatSync(theirs, { throwIfNoEntry: false })?.isDirectory()) return {};
  const head = headOf(theirs);
  if (head === undefined) return {};
  const ours = mkdtempSync(join(tmpdir(), "workbook-"));
  try {
    mkdirSync(join(ours, "refs"));
    writeFileSync(join(ours, "HEAD"), "ref: refs/heads/main\n");
    if (isPlainFile(join(theirs, "shallow"))) copyFileSync(join(theirs, "shallow"), join(ours, "shallow"));
    const env = {
      PATH: process.env.PATH,
      GIT_DIR: ours,
      GIT_OBJECT_DIRECTORY: join(theirs, "objects"),
      GIT_CONFIG_NOSYSTEM: "1",
      GIT_CONFIG_GLOBAL: "/dev/null",
    };
    const found = chapters.flatMap((chapter) => {
      const args = ["log", "-1", "--format=%cI", head, "--", `:(glob)**/${chapter}/*.ts`];
      const { status, stdout } = spawnSync("git", args, { env, encoding: "utf8", timeout: 60_000 });
      return status === 0 && stdout !== "" ? [[chapter, stdout.trim()]] : [];
    });
    return Object.fromEntries(found);
  } finally {
    rmSync(ours, { recursive: true });
  }
}

const isPlainFile = (path: string) => lstatSync(path, { throwIfNoEntry: false })?.isFile() ?? false;

/** The commit that is checked out. */
function headOf(repository: string): string | undefined {
  const read = (name: string) =>
    isPlainFile(join(repository, name)) ? readFileSync(join(repository, name), "utf8").trim() : "";
  const head = read("HEAD");
  const [, branch] = /^ref: (refs\/[\w./-]+)$/.exec(head) ?? [];
  if (branch === undefined || branch.includes("..")) return idIn(head);
  const packed = read("packed-refs").split("\n");
  return idIn(read(branch)) ?? idIn(packed.find((line) => line.endsWith(` ${branch}`))?.split(" ")[0]);
}

const idIn = (text = "") => (/^[0-9a-f]{40}([0-9a-f]{24})?$/.test(text) ? text : undefined);
