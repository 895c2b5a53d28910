import { readFileSync } from "node:fs";
import { bundleRubric, bundleSuites } from "../../build/bundle-cache.mjs";
import { seal, sealedExtension } from "../../course/sealed-suites.ts";

/** Bundles and seals a chapter's rubric and suites, and returns the two files by name. */
export async function sealSuites(root: string, slug: string): Promise<Map<string, string>> {
  const sealBundle = async (bundlePath: Promise<string>) => seal(readFileSync(await bundlePath, "utf8"));
  return new Map([
    [`rubric${sealedExtension}`, await sealBundle(bundleRubric(root, slug))],
    [`suites${sealedExtension}`, await sealBundle(bundleSuites(root, slug))],
  ]);
}
