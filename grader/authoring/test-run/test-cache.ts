import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { hashFile, hashTexts } from "#engine/build/hashes.ts";
import { listFiles } from "#engine/course/list-files.ts";
import { cachePath } from "#engine/course/paths.ts";
import { ResultCache } from "#engine/runner/result-cache.ts";
import { removePath } from "#support/move-file.ts";

/**
 * Opens the results that earlier test runs saved, and discards them if the grader has changed since. A `ResultCache` alone
 * notices changes to the submission, the suites and the worker, but not to the process that supervises the worker.
 */
export function openTestCache(root: string): ResultCache {
  const sources = ["grader/engine", "grader/support", "lib"].flatMap((folder) => listFiles(root, folder));
  const hashes = [...sources, "package-lock.json"].flatMap((path) => [path, hashFile(join(root, path))]);
  const subfolder = join("tests", hashTexts(hashes));
  if (!existsSync(cachePath(root, "results", subfolder))) {
    removePath(cachePath(root, "results", "tests"));
    mkdirSync(cachePath(root, "results", subfolder), { recursive: true });
  }
  return new ResultCache(root, false, subfolder);
}
