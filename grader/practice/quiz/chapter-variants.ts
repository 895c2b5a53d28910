import { existsSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { solutionPath, suitePath } from "../../course/paths.ts";
import type { QuestionTemplate } from "../../course/question.ts";
import { loadInProcess } from "../../runner/load-in-process.ts";
import { buildVariantOverlay, listVariants } from "../../variants/variants.ts";
import type { ImplementationSet } from "./generate.ts";

const templatesPath = (root: string, slug: string) => suitePath(root, slug, "questions.ts");

export const hasTemplates = (root: string, slug: string) => existsSync(templatesPath(root, slug));

/** The kinds of questions that a chapter has. */
export async function loadTemplates(
  root: string,
  slug: string,
): Promise<readonly QuestionTemplate<object>[]> {
  return (await import(/* @vite-ignore */ pathToFileURL(templatesPath(root, slug)).href)).templates;
}

/** The solution of a chapter with its right answers, and by the number of a part, the answers that are wrong there. */
export class ChapterImplementations {
  readonly #root: string;
  readonly #slug: string;
  readonly #loaded = new Map<string, Promise<object>>();

  constructor(root: string, slug: string) {
    this.#root = root;
    this.#slug = slug;
  }

  async loadFor({ name }: QuestionTemplate<object>): Promise<ImplementationSet<object>> {
    const part = name.split("/")[0];
    const answers = listVariants(this.#root, this.#slug);
    const right = answers.filter(({ kind }) => kind === "right");
    const wrong = answers.filter(({ expect }) => expect?.part === part);
    const load = (some: typeof answers) => Promise.all(some.map((it) => this.#load(it.name)));
    return { reference: await this.loadSolution(), right: await load(right), wrong: await load(wrong) };
  }

  loadSolution(): Promise<object> {
    return this.#load("");
  }

  #load(name: string): Promise<object> {
    const known = this.#loaded.get(name);
    if (known) return known;
    const layers =
      name === ""
        ? [solutionPath(this.#root, this.#slug)]
        : buildVariantOverlay(this.#root, this.#slug, name);
    const loading = loadInProcess(layers);
    this.#loaded.set(name, loading);
    return loading;
  }
}
