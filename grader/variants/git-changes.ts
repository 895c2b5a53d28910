import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "../course/chapters.ts";
import type { DiffHunk } from "./write-patch.ts";

/** A file that is not as git has it. What is staged counts as had, so that a chapter need not be committed first. */
export interface ChangedFile {
  readonly file: string;
  /** As git has it. */
  readonly before: string;
  readonly after: string;
  readonly hunks: readonly DiffHunk[];
}

/** What was changed in the files of a folder: "solutions/12-raft". */
export function listUnstagedChanges(root: string, folder: string): ChangedFile[] {
  const list = (...words: string[]) =>
    git(root, [...words, "-z", "--", folder])
      .split("\0")
      .filter(Boolean);
  const [unknown] = list("ls-files", "--others", "--exclude-standard");
  if (unknown !== undefined)
    throw new UsageError(
      `git does not have ${unknown}, so nothing says what is wrong in it. If it is a part of the right solution, \`git add\` it without the mistake. If it belongs to the mistake, move its code into another file.`,
    );
  const [gone] = list("ls-files", "--deleted");
  if (gone !== undefined) throw new UsageError(`${gone} was deleted, and a wrong answer only changes files.`);
  return list("diff", "--name-only", "--relative").map((path) => {
    const after = readFileSync(join(root, path), "utf8");
    const forms = [
      "--unified=0",
      "--inter-hunk-context=0",
      "--no-color",
      "--no-ext-diff",
      "--indent-heuristic",
    ];
    return {
      file: path.slice(folder.length + 1),
      before: git(root, ["show", `:./${path}`]),
      after,
      hunks: parseHunks(git(root, ["diff", ...forms, "--", path]), after),
    };
  });
}

/** Brings files back to what git has. */
export function restoreFiles(root: string, paths: readonly string[]): void {
  git(root, ["checkout", "--quiet", "--", ...paths]);
}

function parseHunks(diff: string, after: string): DiffHunk[] {
  const lines = after.split(/\r?\n/);
  return [...diff.matchAll(/^@@ -(\d+)(?:,(\d+))? \+(\d+)(?:,(\d+))? @@/gm)].map((numbers) => {
    const [start = 0, count = 1, newStart = 0, newCount = 1] = numbers
      .slice(1)
      .map((number) => (number === undefined ? undefined : Number(number)));
    // Of no lines, git names the line above them.
    const from = count === 0 ? start : start - 1;
    const newFrom = newCount === 0 ? newStart : newStart - 1;
    return { from, to: from + count, lines: lines.slice(newFrom, newFrom + newCount) };
  });
}

function git(root: string, words: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync("git", words, {
    cwd: root,
    encoding: "utf8",
    maxBuffer: 1e9,
  });
  if (error) throw new UsageError(`git cannot be run (${error.message}): install it first.`);
  if (status !== 0) throw new UsageError(`git ${words[0]} failed: ${stderr.trim()}`);
  return stdout;
}
