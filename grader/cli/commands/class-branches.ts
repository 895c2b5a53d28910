import { type BranchUpdate, updateBranches } from "#classroom/handout/branches.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { pluralize } from "#lib/text";
import { GitRepository } from "#update/git.ts";
import { parseArguments } from "../args.ts";
import { selectionFlags } from "./class-handout.ts";

/** Creates or updates the branches `handout` and `solutions`, without touching the working tree or the index. */
export async function command(args: string[]): Promise<number> {
  const { values } = parseArguments("class branches", args, selectionFlags, 0);
  for (const branch of await updateBranches(projectRoot, values)) {
    console.log(formatBranch(branch));
  }
  const uncommitted = new GitRepository(projectRoot).countUncommittedFiles();
  if (uncommitted > 0) console.log(`Not included: uncommitted changes in ${pluralize(uncommitted, "file")}.`);
  console.log("Nothing was pushed.");
  return 0;
}

function formatBranch({ name, commit, previousCommit, fileCount }: BranchUpdate): string {
  const previous = previousCommit?.slice(0, 8);
  const change =
    previous === undefined ? "created" : commit === previousCommit ? "unchanged" : `updated from ${previous}`;
  return `${name.padEnd(9)} ${commit.slice(0, 8)}  ${pluralize(fileCount, "file")}, ${change}`;
}
