import { readFileSync } from "node:fs";
import { join } from "node:path";
import { bundleProtocol } from "../../build/bundle-cache.mjs";
import { type CompiledSubmission, compile } from "../../compiler/compile-folder.ts";
import { findFile, isFolder, listOverlayFiles, type Overlay } from "../../compiler/overlay.ts";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { UsageError } from "../../course/chapters.ts";
import { listLayerSlugs } from "../../course/layers.ts";
import type { StoreDefinition } from "./stores/store.ts";

/** The compiled chapters that a store's processes run. */
export interface StoreSubmissions {
  readonly submissions: readonly CompiledSubmission[];
  readonly protocols: { readonly [slug: string]: string };
  /** The parts that are implemented, such as "12.1". */
  readonly implemented: readonly string[];
  /** One message for the learner about each skipped chapter that a built-in fallback replaces. */
  readonly fallbackNotices: readonly string[];
}

const maxParts = 9;

const fallbackDescriptions: { readonly [slug: string]: string } = {
  "05-partitioning": "a fixed replica placement replaces your hash ring",
  "12-raft": "a built-in replicated log replaces your Raft",
};

/**
 * Compiles the chapters that a store requires, from the learner's files or from the target of `--against`. A
 * prerequisite chapter that the learner skipped is left out, and the store uses a built-in fallback for it.
 *
 * @throws UsageError if a required part of the store's own chapter is unimplemented.
 */
export async function loadStoreChapters(
  root: string,
  { slug, requires }: StoreDefinition,
  against?: string,
): Promise<StoreSubmissions> {
  const submissions: CompiledSubmission[] = [];
  const protocols: { [slug: string]: string } = {};
  const implemented: string[] = [];
  const fallbackNotices: string[] = [];
  for (const [needed, parts] of Object.entries(requires)) {
    // An `--against` folder may hold just one chapter. The prerequisites then come from the learner's files.
    const hasOwn = needed === slug || against === "solutions" || isFolder(join(against ?? "", needed));
    const overlay = resolveOverlay(root, needed, hasOwn ? against : undefined);
    const missing = parts.find((part) => !listImplementedParts(needed, overlay).includes(part));
    if (missing !== undefined) {
      if (needed === slug) throw notImplementedError(missing);
      fallbackNotices.push(`You haven't implemented ${missing} yet, so ${fallbackDescriptions[needed]}.`);
      continue;
    }
    submissions.push(compile(needed, overlay));
    implemented.push(...listImplementedParts(needed, overlay));
    protocols[needed] = await bundleProtocol(root, needed, listLayerSlugs(needed));
  }
  return { submissions, protocols, implemented, fallbackNotices };
}

function notImplementedError(part: string): UsageError {
  const chapter = part.slice(0, 2);
  return new UsageError(
    `To run chapter ${chapter} as a cluster, implement part ${part} first: see \`npm run grade ${chapter}\`.`,
  );
}

/** Returns the parts of a chapter that have no `todo()` call left. */
function listImplementedParts(slug: string, overlay: Overlay): string[] {
  const sources = listOverlayFiles(overlay).map((file) => readFileSync(findFile(overlay, file)!, "utf8"));
  const number = slug.slice(0, 2);
  const parts = Array.from({ length: maxParts }, (_, i) => `${number}.${i + 1}`);
  // A handout may omit the chapter entirely.
  if (sources.length === 0) return [];
  return parts.filter((part) => !sources.some((source) => source.includes(`todo("${part}")`)));
}
