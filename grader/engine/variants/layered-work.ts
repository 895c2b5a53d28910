/* Builds a learner's work on several chapters, for tests of a chapter that imports others. */
import { copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { findFile, listOverlayFiles } from "../compiler/overlay.ts";
import { projectRoot, solutionPath } from "../course/paths.ts";
import { buildVariantOverlay } from "./variants.ts";

/** Copies each chapter, by slug, into a folder that is laid out like exercises/. A value is "solution" or a variant's name. */
export function writeLayeredWork(folder: string, chapters: { readonly [slug: string]: string }): void {
  for (const [slug, name] of Object.entries(chapters)) {
    const overlay =
      name === "solution" ? [solutionPath(projectRoot, slug)] : buildVariantOverlay(projectRoot, slug, name);
    mkdirSync(join(folder, slug), { recursive: true });
    for (const file of listOverlayFiles(overlay))
      copyFileSync(findFile(overlay, file) as string, join(folder, slug, file));
  }
}
