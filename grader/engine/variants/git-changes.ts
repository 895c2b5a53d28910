import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runProcessSync } from "#support/subprocess.ts";
import { UsageError } from "#support/usage-error.ts";
import type { DiffHunk } from "./write-patch.ts";

/**
 * A file that differs from the Git index. Using the index as the baseline lets authors work on an uncommitted chapter.
 */
export interface ChangedFile {
  readonly file: string;
  /** The content in the index. */
  readonly before: string;
  readonly after: string;
  readonly hunks: readonly DiffHunk[];
}

/** Returns the unstaged changes in a folder such as "solutions/12-raft". Throws if files were added or deleted. */
export function listUnstagedChanges(root: string, folder: string): ChangedFile[] {
  const list = (...args: string[]) =>
    runGit(root, [...args, "-z", "--", folder])
      .split("\0")
      .filter(Boolean);
  const [untracked] = list("ls-files", "--others", "--exclude-standard");
  if (untracked !== undefined)
    throw new UsageError(
      `${untracked} is untracked, so there is nothing to compare it with. ` +
        `If it belongs to the solution, \`git add\` a correct version. ` +
        `If it belongs to the wrong answer, move its code into an existing file.`,
    );
  const [deleted] = list("ls-files", "--deleted");
  if (deleted !== undefined)
    throw new UsageError(`${deleted} was deleted, but a wrong answer can only modify files. Restore it.`);
  return list("diff", "--name-only", "--relative").map((path) => {
    const after = readFileSync(join(root, path), "utf8");
    const diffFlags = [
      "--unified=0",
      "--inter-hunk-context=0",
      "--no-color",
      "--no-ext-diff",
      "--indent-heuristic",
    ];
    return {
      file: path.slice(folder.length + 1),
      before: runGit(root, ["show", `:./${path}`]),
      after,
      hunks: parseHunks(runGit(root, ["diff", ...diffFlags, "--", path]), after),
    };
  });
}

/** Discards the unstaged changes to the given files. */
export function restoreFiles(root: string, paths: readonly string[]): void {
  runGit(root, ["checkout", "--quiet", "--", ...paths]);
}

function parseHunks(diff: string, after: string): DiffHunk[] {
  const lines = after.split(/\r?\n/);
  return [...diff.matchAll(/^@@ -(\d+)(?:,(\d+))? \+(\d+)(?:,(\d+))? @@/gm)].map((numbers) => {
    const [start = 0, count = 1, newStart = 0, newCount = 1] = numbers
      .slice(1)
      .map((number) => (number === undefined ? undefined : Number(number)));
    // For an empty range, Git reports the number of the preceding line.
    const from = count === 0 ? start : start - 1;
    const newFrom = newCount === 0 ? newStart : newStart - 1;
    return { from, to: from + count, lines: lines.slice(newFrom, newFrom + newCount) };
  });
}

/** Runs Git and returns its output. Throws a `UsageError` unless it exits with one of the given statuses. */
export function runGit(root: string, args: readonly string[], statuses = [0]): string {
  const { cause, summary, status, stdout, stderr } = runProcessSync("git", args, { cwd: root });
  if (cause === "not started")
    throw new UsageError(`Could not run git (${summary}). Make sure that it is installed.`);
  if (status === null || !statuses.includes(status))
    throw new UsageError(`git ${args[0]} failed: ${stderr.trim()}`);
  return stdout;
}
