import { pluralize } from "#lib/trace";
import { type BranchUpdate, updateBranches } from "../../classroom/handout/branches.ts";
import { GitRepository } from "../../classroom/handout/git.ts";
import { projectRoot } from "../../course/paths.ts";
import { parseArguments } from "../args.ts";
import { chaptersKind } from "./handout.ts";

/** For instructors: makes or moves the branches `handout` and `solutions`. The work tree and the index are not touched. */
export async function command(args: string[]): Promise<number> {
  const { values } = parseArguments("handout:branches", args, chaptersKind, 0);
  for (const branch of await updateBranches(projectRoot, values.chapters)) {
    console.log(branchLine(branch));
  }
  const left = new GitRepository(projectRoot).countUncommittedFiles();
  if (left > 0) console.log(`Not in them: ${pluralize(left, "file")} with changes that are not committed.`);
  console.log("Nothing was pushed.");
  return 0;
}

function branchLine({ name, commit, previousCommit: before, fileCount }: BranchUpdate): string {
  const was = before?.slice(0, 8);
  const fate = was === undefined ? "is new" : commit === before ? "is as it was" : `was at ${was}`;
  return `${name.padEnd(9)} ${commit.slice(0, 8)}  ${pluralize(fileCount, "file")}; it ${fate}`;
}
