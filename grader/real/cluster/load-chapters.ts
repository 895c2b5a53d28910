import { readFileSync } from "node:fs";
import { join } from "node:path";
import { bundleProtocol } from "../../build/bundle-cache.mjs";
import { type CompiledSubmission, compile } from "../../compiler/compile-folder.ts";
import { findFile, isFolder, listOverlayFiles, type Overlay } from "../../compiler/overlay.ts";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { UsageError } from "../../course/chapters.ts";
import type { StoreDefinition } from "./stores/store.ts";

/** What the processes of a store run. */
export interface StoreSubmissions {
  readonly submissions: readonly CompiledSubmission[];
  readonly protocols: { readonly [slug: string]: string };
  /** The parts that are written: "12.1". */
  readonly implemented: readonly string[];
  /** For each chapter that a given part stands in for, a sentence that tells the learner so. */
  readonly fallbackNotices: readonly string[];
}

const maxParts = 9;

const fallbackDescriptions: { readonly [slug: string]: string } = {
  "05-partitioning": "a fixed list of machines stands in for your ring",
  "12-raft": "a given log stands in for your Raft",
};

/**
 * The work that a store is made of: the learner's, or what `--against` names. If the learner has skipped one of the other chapters that the
 * store builds on, that chapter is left out, and the store uses a given part. Throws a Usage if the chapter itself isn't written.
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
    // A folder with the work of one chapter need not have that of the others.
    const hasOwn = needed === slug || against === "solutions" || isFolder(join(against ?? "", needed));
    const overlay = resolveOverlay(root, needed, hasOwn ? against : undefined);
    const missing = parts.find((part) => !listImplementedParts(needed, overlay).includes(part));
    if (missing !== undefined) {
      if (needed === slug) throw notImplementedError(missing);
      fallbackNotices.push(`You haven't written ${missing} yet, so ${fallbackDescriptions[needed]}.`);
      continue;
    }
    submissions.push(compile(needed, overlay));
    implemented.push(...listImplementedParts(needed, overlay));
    protocols[needed] = await bundleProtocol(root, needed);
  }
  return { submissions, protocols, implemented, fallbackNotices };
}

function notImplementedError(part: string): UsageError {
  const chapter = part.slice(0, 2);
  return new UsageError(
    `To run chapter ${chapter} as processes, write ${part} first: see \`npm run grade ${chapter}\`.`,
  );
}

/** The parts of a chapter that no `todo` is left of. */
function listImplementedParts(slug: string, overlay: Overlay): string[] {
  const sources = listOverlayFiles(overlay).map((file) => readFileSync(findFile(overlay, file)!, "utf8"));
  const number = slug.slice(0, 2);
  const parts = Array.from({ length: maxParts }, (_, i) => `${number}.${i + 1}`);
  // A handout may lack the chapter.
  if (sources.length === 0) return [];
  return parts.filter((part) => !sources.some((source) => source.includes(`todo("${part}")`)));
}
