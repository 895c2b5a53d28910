import { assertPointsPossible, assertTeamsUnchanged } from "#classroom/gradebook/build-gradebook.ts";
import { classFlag, lockClassFolder, readClassFolder } from "#classroom/gradebook/class-folder.ts";
import { listChapterColumns } from "#classroom/gradebook/columns.ts";
import { assertSameTerm, recordTerm } from "#classroom/gradebook/term.ts";
import { mergeShards } from "#classroom/grading/merge.ts";
import { chaptersRoot } from "#engine/course/paths.ts";
import { pluralize } from "#lib/text";
import { UsageError } from "#support/usage-error.ts";
import { parseArguments } from "../args.ts";
import { publishMarks } from "../class-output.ts";

/** Merges the results of shards that were graded on different machines, and publishes the marks. */
export async function command(args: string[]): Promise<number> {
  const { positionals: shards, values } = parseArguments("class merge", args, { class: classFlag }, 10_000);
  if (shards.length === 0)
    throw new UsageError("Specify the shards' class folders: npm run class merge DIR1 DIR2 -- --class=DIR");
  const folder = readClassFolder(values.class, chaptersRoot);
  await assertPointsPossible(folder);
  assertSameTerm(folder);
  await lockClassFolder(folder.path);
  recordTerm(folder);
  assertTeamsUnchanged(folder);
  for (const [index, count] of (await mergeShards(folder, shards)).entries()) {
    const advice =
      count === 0 ? ". If you expected some, check that it had the same secret, runs and course" : "";
    console.log(`${shards[index]}: ${pluralize(count, "new result")}${advice}.`);
  }
  console.log();
  // The shards may have brought extensions and groups from the learning platform.
  return await publishMarks(
    readClassFolder(folder.path, folder.root),
    listChapterColumns(folder.policy, folder.chapters),
  );
}
