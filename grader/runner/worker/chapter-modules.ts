import type { NamedExploration } from "#lib/explore";
import type { Scenario } from "#lib/nemesis";
import type { QuestionTemplate } from "../../course/question.ts";

/** What a chapter's scenarios.ts has. */
export interface ScenariosModule {
  readonly scenarios: { readonly [key: string]: Scenario<unknown> };
  readonly explorations?: { readonly [key: string]: NamedExploration<unknown> };
}

let load: (id: string) => Promise<unknown> = async (id) => {
  throw new Error(`${id} is asked for before a suite has begun`);
};

/** From here on, modules that a fork learns of only when it runs come from there. */
export function setModuleLoader(next: (id: string) => Promise<unknown>): void {
  load = next;
}

/** The work that this fork was given. */
export async function importSubmission(slug: string): Promise<unknown> {
  return await load(`#work/${slug}`);
}

/** The modules that a piece of work imports, by their names. */
export async function importModules(ids: readonly string[]): Promise<{ [id: string]: unknown }> {
  return Object.fromEntries(await Promise.all(ids.map(async (id) => [id, await load(id)] as const)));
}

/** The scenarios of the chapter that this fork was given the suites of. */
export async function importScenarios(_slug: string): Promise<ScenariosModule> {
  return ((await load("scenarios")) ?? { scenarios: {} }) as ScenariosModule;
}

/** The kinds of questions of the same chapter. */
export async function importQuestions(
  _slug: string,
): Promise<{ readonly templates: readonly QuestionTemplate<unknown>[] }> {
  return ((await load("questions")) ?? { templates: [] }) as { templates: QuestionTemplate<unknown>[] };
}

/** Brings a built script to life: an example, say. */
export async function loadScript(path: string): Promise<void> {
  await load(path);
}
