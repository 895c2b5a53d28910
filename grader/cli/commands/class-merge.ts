import { assertPointsPossible } from "#classroom/gradebook/check-settings.ts";
import { migrateFolder } from "#classroom/gradebook/migrate.ts";
import { withdrawMarks } from "#classroom/gradebook/record-exports.ts";
import { assertSameTerm, recordTerm } from "#classroom/gradebook/term.ts";
import { mergeLogs, mergeResults } from "#classroom/grading/merge.ts";
import { classFlag, lockClassFolder } from "#classroom/settings/class-files.ts";
import { listChapterColumns } from "#classroom/settings/columns.ts";
import { readClassFolder } from "#classroom/work/class-folder.ts";
import { chaptersRoot } from "#engine/course/paths.ts";
import { pluralize } from "#lib/text";
import { UsageError } from "#support/usage-error.ts";
import { parseArguments } from "../args.ts";
import { publishMarks, storeLog } from "../class-output.ts";

/** Merges the results of shards that were graded on different machines, and publishes the marks. */
export async function command(args: string[]): Promise<number> {
  const { positionals: shards, values } = parseArguments("class merge", args, { class: classFlag }, 10_000);
  if (shards.length === 0)
    throw new UsageError("Specify the shards' class folders: npm run class merge DIR1 DIR2 -- --class=DIR");
  const { path } = readClassFolder(values.class, chaptersRoot);
  await lockClassFolder(path);
  const stored = await migrateFolder(readClassFolder(path, chaptersRoot));
  await assertPointsPossible(stored);
  assertSameTerm(stored);
  recordTerm(stored);
  // The shards may have brought extensions and groups from the learning platform.
  const folder = readClassFolder(path, chaptersRoot, { log: mergeLogs(stored, shards) });
  storeLog(folder);
  const regraded = new Set<string>();
  const counts = await mergeResults(folder, shards, (chapter) => regraded.add(chapter));
  for (const [index, count] of counts.entries()) {
    const advice =
      count === 0 ? ". If you expected some, check that it had the same secret, runs and course" : "";
    console.log(`${shards[index]}: ${pluralize(count, "new result")}${advice}.`);
  }
  console.log();
  const log = withdrawMarks(folder, {
    columns: listChapterColumns(folder.policy, [...regraded]),
    isRegrade: true,
  });
  return await publishMarks(
    readClassFolder(path, chaptersRoot, { log }),
    listChapterColumns(folder.policy, folder.chapters),
  );
}
