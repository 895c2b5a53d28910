import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { listChapterColumns } from "../settings/columns.ts";
import type { DownloadLog } from "../store/download.ts";
import { mergeDownloads } from "../store/download-log.ts";
import { hashJson } from "../store/hash.ts";
import { GradebookStore } from "../store/store.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { listCollectedColumns } from "../work/filed-downloads.ts";
import { isUpToDate, listTargets } from "./batch.ts";

/** Copies the source files from copies of a class folder, and returns its log with their downloads. */
export function mergeLogs(folder: ClassFolder, shardFolders: readonly string[]): DownloadLog {
  const store = new GradebookStore(folder.path);
  const columns = new Set(listChapterColumns(folder.policy, folder.chapters));
  const downloads = shardFolders.flatMap((path) => {
    const shard = new GradebookStore(path);
    const own = shard.readLog().downloads;
    if (listCollectedColumns(own).isDisjointFrom(columns))
      throw new UsageError(
        `${displayPath(path)} has no results for this class. Pass the class folders of the machines that ran --shard.`,
      );
    for (const name of new Set(
      own.flatMap(({ uploads }) => uploads.flatMap(({ sources }) => sources ?? [])),
    )) {
      const pack = store.readPack(name) ? undefined : shard.readPack(name);
      if (pack) store.writePack(pack);
    }
    return own;
  });
  return mergeDownloads(folder.log, downloads);
}

/**
 * Copies the results from copies of a class folder, in which shards were graded. A result is taken only if grading here would
 * reproduce it, so a shard with another secret or other suites can't change a mark. If a shard failed to regrade a version, the
 * reason is added to the result that is already here.
 *
 * @param onRegraded This is called with the chapter of each result that replaces one with points.
 * @returns The number of results that were taken from each shard.
 */
export async function mergeResults(
  folder: ClassFolder,
  shardFolders: readonly string[],
  onRegraded?: (chapter: string) => void,
): Promise<number[]> {
  const store = new GradebookStore(folder.path);
  const targets = await listTargets(folder, folder.chapters);
  return shardFolders.map((path) => {
    const shard = new GradebookStore(path);
    let count = 0;
    for (const target of targets)
      for (const version of [...target.counted, ...target.doubted]) {
        const theirs = shard.readResult(version);
        const files = theirs && store.readFiles(version);
        const ours = store.readResult(version);
        if (!theirs || !files || isUpToDate(target, files, ours)) continue;
        const { problem, problemInputs } = theirs;
        const isFirstFailure = ours === undefined && theirs.parts.length === 0;
        const isNewFailure = problem !== ours?.problem && problemInputs === hashJson([...target.inputs]);
        if (isFirstFailure || isUpToDate(target, files, theirs))
          store.writeResult(version, theirs, shard.readExplanations(version));
        else if (ours && problem !== undefined && isNewFailure)
          store.writeResult(version, { ...ours, problem, problemInputs });
        else continue;
        if (ours?.parts[0] && problem === undefined) onRegraded?.(target.chapter);
        count++;
      }
    return count;
  });
}
