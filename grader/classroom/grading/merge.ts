import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { type ClassFolder, readClassFolder } from "../gradebook/class-folder.ts";
import { getChapterSlug, listChapterColumns } from "../gradebook/columns.ts";
import { mergeFacts } from "../gradebook/platform-facts.ts";
import {
  assertNoOldMarks,
  forgetFailedRegrades,
  hasNewPoints,
  readRuleState,
} from "../gradebook/points-rule.ts";
import { listSubmitters } from "../gradebook/roster.ts";
import { GradebookStore, hashJson } from "../gradebook/store.ts";
import { isUpToDate, listTargets } from "./batch.ts";

/**
 * Copies the submissions and results from copies of a class folder, in which shards were graded. A result is taken only
 * if grading here would reproduce it, so a shard with another secret or other suites can't change a mark. If a shard
 * failed to regrade a submission, the reason is added to the result that is already here.
 *
 * @returns The number of results that were taken from each shard.
 */
export async function mergeShards(folder: ClassFolder, shardFolders: readonly string[]): Promise<number[]> {
  const shards = shardFolders.map((path) => {
    const shard = new GradebookStore(path);
    const chapters = listChapterColumns(folder.policy, folder.chapters).filter((chapter) =>
      shard.hasChapter(chapter),
    );
    if (chapters.length > 0) return { shard, chapters };
    throw new UsageError(
      `${displayPath(path)} has no results for this class. Pass the class folders of the machines that ran --shard.`,
    );
  });
  const stores = shards.map(({ shard }) => shard);
  assertNoOldMarks(
    folder,
    folder.chapters.filter((chapter) => addsWorkWithoutRegrade(folder, stores, chapter)),
  );
  const store = new GradebookStore(folder.path);
  for (const { shard, chapters } of shards)
    for (const chapter of chapters) {
      const facts = mergeFacts(store.readPlatformFacts(chapter), shard.readPlatformFacts(chapter));
      if (facts) store.writePlatformFacts(chapter, facts);
    }
  // The facts may define teams.
  const { roster } = readClassFolder(folder.path, folder.root);
  for (const chapter of folder.chapters)
    if (shardFolders.some((path) => readRuleState({ ...folder, roster, path }, chapter).rule !== "old"))
      forgetFailedRegrades({ ...folder, roster }, chapter);
  const counts: number[] = [];
  for (const { shard, chapters } of shards) {
    let count = 0;
    for (const target of await listTargets({ ...folder, roster }, [
      ...new Set(chapters.map(getChapterSlug)),
    ])) {
      const { chapter, submitter } = target;
      for (const column of listChapterColumns(folder.policy, [chapter])) {
        const receipt = shard.readReceipt(column, submitter.name);
        if (receipt) store.writeReceipt(column, submitter.name, receipt);
      }
      for (const original of shard.listSubmissions(chapter, submitter.name)) {
        const files = shard.readFiles(original);
        const copy = store.addSubmission({ ...original, files }, new Date(original.receivedAt));
        const theirs = shard.readResult(original);
        const ours = store.readResult(copy);
        const isFirstFailure = ours === undefined && theirs?.parts.length === 0;
        if (!theirs || isUpToDate(target, files, ours)) continue;
        const { problem, problemInputs } = theirs;
        const isNewFailure = problem !== ours?.problem && problemInputs === hashJson([...target.inputs]);
        if (isFirstFailure || isUpToDate(target, files, theirs))
          store.writeResult(copy, theirs, shard.readExplanations(original));
        else if (ours && problem !== undefined && isNewFailure)
          store.writeResult(copy, { ...ours, problem, problemInputs });
        else continue;
        count++;
      }
    }
    for (const chapter of chapters) store.addChapter(chapter, shard.readIntake(chapter));
    counts.push(count);
  }
  return counts;
}

/** Returns whether shards bring new work or first results for a chapter, but have regraded none of the work that has points. */
function addsWorkWithoutRegrade(
  { path, roster }: ClassFolder,
  shards: readonly GradebookStore[],
  chapter: string,
): boolean {
  const store = new GradebookStore(path);
  let addsWork = false;
  for (const { name } of listSubmitters(roster, chapter))
    for (const shard of shards)
      for (const theirs of shard.listSubmissions(chapter, name)) {
        const ours = store.listSubmissions(chapter, name).find(({ id }) => id === theirs.id);
        const isOnNewRule = hasNewPoints(shard.readResult(theirs));
        if (isOnNewRule && ours && store.readResult(ours)?.parts.length) return false;
        addsWork ||= isOnNewRule || !ours;
      }
  return addsWork;
}
