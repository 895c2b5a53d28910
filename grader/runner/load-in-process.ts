import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { NamedExploration } from "#lib/explore";
import type { Scenario } from "#lib/nemesis";
import { compile } from "../compiler/compile-folder.ts";
import type { Overlay } from "../compiler/overlay.ts";
import { UsageError } from "../course/chapters.ts";
import { projectRoot, solutionPath, statePath, suitePath } from "../course/paths.ts";
import { buildVariantOverlay, listVariants } from "../variants/variants.ts";
import { loadSubmission } from "./worker/module-loader.ts";

export type ScenarioTable = { readonly [name: string]: Scenario<object> };
export type ExplorationTable = { readonly [name: string]: NamedExploration<object> };

/** The chapter with this number. */
export function findChapterSlug(number: string): string {
  const slug = readdirSync(suitePath(projectRoot)).find((name) => name.startsWith(`${number}-`));
  if (!slug) throw new UsageError(`there is no chapter ${number}`);
  return slug;
}

/** What `work=` names: `solutions`, or a wrong or right answer, which lies over the solution. */
export function resolveWorkAttribute(slug: string, named = "solutions"): Overlay {
  if (named === "solutions") return [solutionPath(projectRoot, slug)];
  const [, chapter, kind, name = ""] =
    /^grader\/suites\/([a-z0-9-]+)\/(wrong|right)\/([a-z0-9-]+)$/.exec(named) ?? [];
  const found = listVariants(projectRoot, slug).find(
    (answer) => answer.kind === kind && answer.name === name,
  );
  if (chapter !== slug || !found) {
    throw new UsageError(
      `work=${named}: write solutions, or grader/suites/${slug}/wrong/NAME with a name that is there`,
    );
  }
  return buildVariantOverlay(projectRoot, slug, name);
}

/** The work in this process, prepared and bound as in a fork. The lowest layer has the chapter's name. */
export async function loadInProcess(layers: Overlay): Promise<object> {
  const work = compile(basename(layers.at(-1) ?? ""), layers);
  const libraries = work.libraries.map(async (id) => [id, await import(/* @vite-ignore */ id)] as const);
  return await loadSubmission(work, Object.fromEntries(await Promise.all(libraries)));
}

export async function loadScenarios(slug: string): Promise<ScenarioTable> {
  return (await loadRuns(slug)).scenarios;
}

export async function loadExplorations(slug: string): Promise<ExplorationTable> {
  return (await loadRuns(slug)).explorations ?? {};
}

async function loadRuns(
  slug: string,
): Promise<{ scenarios: ScenarioTable; explorations?: ExplorationTable }> {
  const path = suitePath(projectRoot, slug, "scenarios.ts");
  return await import(/* @vite-ignore */ pathToFileURL(path).href);
}

/** Does something with a new folder inside the project, and removes it. */
export async function withTempFolder<T>(use: (folder: string) => Promise<T>): Promise<T> {
  const parent = statePath(projectRoot, "course");
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, "work-"));
  try {
    return await use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
