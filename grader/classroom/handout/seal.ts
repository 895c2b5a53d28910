import { readFileSync } from "node:fs";
import { bundleSuites } from "#engine/build/bundle-cache.mjs";
import { loadRubric } from "#engine/course/chapters.ts";
import { seal, sealedExtension } from "#engine/course/sealed-suites.ts";

/** Bundles and seals a chapter's rubric and suites, and returns the two files by name. */
export async function sealSuites(root: string, slug: string): Promise<Map<string, string>> {
  return new Map([
    [`rubric${sealedExtension}`, seal(JSON.stringify(await loadRubric(root, slug)))],
    [`suites${sealedExtension}`, seal(readFileSync(await bundleSuites(root, slug), "utf8"))],
  ]);
}
