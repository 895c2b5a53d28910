import { readFileSync } from "node:fs";
import { join } from "node:path";
import { bundleProtocol } from "../../build/bundle-cache.mjs";
import { type CompiledSubmission, compile } from "../../compiler/compile-folder.ts";
import { findFile, isFolder, listOverlayFiles, type Overlay } from "../../compiler/overlay.ts";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { UsageError } from "../../course/chapters.ts";
import type { Store } from "./stores/store.ts";

/** What the processes of a store run. */
export interface StoreWorks {
  readonly works: readonly CompiledSubmission[];
  readonly protocols: { readonly [slug: string]: string };
  /** The parts that are written: "12.1". */
  readonly written: readonly string[];
  /** For each chapter that a given part stands in for, a sentence that tells the learner so. */
  readonly given: readonly string[];
}

const mostParts = 9;

const standIns: { readonly [slug: string]: string } = {
  "05-partitioning": "a fixed list of machines stands in for your ring",
  "12-raft": "a given log stands in for your Raft",
};

/**
 * The work that a store is made of: the learner's, or what `--against` names. If the learner has skipped one of the other chapters that the
 * store builds on, that chapter is left out, and the store uses a given part. Throws a Usage if the chapter itself isn't written.
 */
export async function worksFor(root: string, { slug, needs }: Store, against?: string): Promise<StoreWorks> {
  const works: CompiledSubmission[] = [];
  const protocols: { [slug: string]: string } = {};
  const written: string[] = [];
  const given: string[] = [];
  for (const [needed, parts] of Object.entries(needs)) {
    // A folder with the work of one chapter need not have that of the others.
    const hasOwn = needed === slug || against === "solutions" || isFolder(join(against ?? "", needed));
    const layers = resolveOverlay(root, needed, hasOwn ? against : undefined);
    const missing = parts.find((part) => !writtenIn(needed, layers).includes(part));
    if (missing !== undefined) {
      if (needed === slug) throw notWritten(missing);
      given.push(`You haven't written ${missing} yet, so ${standIns[needed]}.`);
      continue;
    }
    works.push(compile(needed, layers));
    written.push(...writtenIn(needed, layers));
    protocols[needed] = await bundleProtocol(root, needed);
  }
  return { works, protocols, written, given };
}

function notWritten(part: string): UsageError {
  const chapter = part.slice(0, 2);
  return new UsageError(
    `To run chapter ${chapter} as processes, write ${part} first: see \`npm run grade ${chapter}\`.`,
  );
}

/** The parts of a chapter that no `todo` is left of. */
function writtenIn(slug: string, layers: Overlay): string[] {
  const texts = listOverlayFiles(layers).map((file) => readFileSync(findFile(layers, file)!, "utf8"));
  const number = slug.slice(0, 2);
  const parts = Array.from({ length: mostParts }, (_, i) => `${number}.${i + 1}`);
  // A handout may lack the chapter.
  if (texts.length === 0) return [];
  return parts.filter((part) => !texts.some((text) => text.includes(`todo("${part}")`)));
}
