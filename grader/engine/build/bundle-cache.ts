/* Caches bundles in .workbook/cache/built, under a hash of their sources. */

import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, utimesSync } from "node:fs";
import { dirname, join } from "node:path";
import { attempt } from "#support/attempt.ts";
import { removePath, replaceFile } from "#support/move-file.ts";
import { type BundleOptions, bundle, hashSource } from "./bundler.ts";
import { hashTexts } from "./hashes.ts";
import { cachePath } from "./state-folders.ts";

const projectRoot = join(import.meta.dirname, "../../..");

/** The file that lists the modules which a worker shares with its scripts, relative to the project's root. */
export const sharedModulesFile = "grader/engine/runner/worker/shared-modules.ts";

/** A change to one of these can change any bundle. */
const bundlerFiles = ["bundler", "chapter-files", "import-paths", "programs", "worker-scripts"]
  .map((name) => join(import.meta.dirname, `${name}.ts`))
  .concat(join(projectRoot, sharedModulesFile));

/**
 * Returns the path of the bundle whose entry module has the code `text`, building it if necessary. The cache key covers
 * the contents of every file that the previous build included.
 */
export async function getCachedBundle(
  name: string,
  text: string,
  options: BundleOptions,
  postprocess = (code: string) => code,
): Promise<string> {
  const cacheFolder = cachePath(projectRoot, "built");
  const key = `${hashTexts([text]).slice(0, 6)}-${name}`;
  const sourceList = join(cacheFolder, `${key}.sources`);
  const getBundlePath = (sources: string[], getHash = hashSource) =>
    join(cacheFolder, `${hashTexts([text, ...[...bundlerFiles, ...sources].map(getHash)])}-${key}`);
  const cached = existsSync(sourceList)
    ? getBundlePath(readFileSync(sourceList, "utf8").split("\n"))
    : undefined;
  if (cached !== undefined && existsSync(cached)) {
    for (const path of [cached, sourceList]) markAsUsed(path);
    return cached;
  }
  const { code, sources, hashes } = await bundle(text, options);
  // A file may have been saved again since the bundler read it.
  const path = getBundlePath(sources, (file) => hashes.get(file) ?? hashSource(file));
  mkdirSync(cacheFolder, { recursive: true });
  replaceFile(path, postprocess(code));
  replaceFile(sourceList, sources.join("\n"));
  evictOldBundles(key, path);
  return path;
}

const hourMs = 60 * 60 * 1000;

/** Postpones the eviction of a cache entry, whose path the caller may keep while it builds other bundles. */
function markAsUsed(path: string): void {
  const now = new Date();
  // A read-only cache is still usable.
  attempt(() => utimesSync(path, now, now));
}

/**
 * Deletes superseded versions of this bundle after one hour, by which time no running grader should need them, and all
 * other cache entries after a week. A bundle's age counts from the last request for it.
 */
function evictOldBundles(key: string, current: string): void {
  const cacheFolder = dirname(current);
  for (const name of readdirSync(cacheFolder)) {
    const path = join(cacheFolder, name);
    if (path === current) continue;
    const maxAgeMs = name.endsWith(`-${key}`) ? hourMs : 7 * 24 * hourMs;
    const { mtimeMs = Number.POSITIVE_INFINITY } = statSync(path, { throwIfNoEntry: false }) ?? {};
    if (Date.now() - mtimeMs > maxAgeMs) removePath(path);
  }
}
