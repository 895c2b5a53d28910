import { readFileSync } from "node:fs";
import { bundleRubric, bundleSuites } from "../../build/bundle-cache.mjs";
import { seal, sealedExtension } from "../../course/sealed-suites.ts";

/** A chapter's suites as a handout holds them, by file name: what runs in a fork, and the rubric. */
export async function sealSuites(root: string, slug: string): Promise<Map<string, string>> {
  const sealed = async (script: Promise<string>) => seal(readFileSync(await script, "utf8"));
  return new Map([
    [`rubric${sealedExtension}`, await sealed(bundleRubric(root, slug))],
    [`suites${sealedExtension}`, await sealed(bundleSuites(root, slug))],
  ]);
}
