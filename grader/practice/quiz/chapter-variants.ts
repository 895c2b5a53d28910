import { existsSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { solutionPath, suitePath } from "../../course/paths.ts";
import type { Template } from "../../course/question.ts";
import { loadInProcess } from "../../runner/load-in-process.ts";
import { answerLayers, listVariants } from "../../variants/variants.ts";
import type { Works } from "./generate.ts";

const templatesPath = (root: string, slug: string) => suitePath(root, slug, "questions.ts");

export const hasTemplates = (root: string, slug: string) => existsSync(templatesPath(root, slug));

/** The kinds of questions that a chapter has. */
export async function templatesOf(root: string, slug: string): Promise<readonly Template<object>[]> {
  return (await import(/* @vite-ignore */ pathToFileURL(templatesPath(root, slug)).href)).templates;
}

/** The solution of a chapter with its right answers, and by the number of a part, the answers that are wrong there. */
export class ChapterWorks {
  readonly #root: string;
  readonly #slug: string;
  readonly #loaded = new Map<string, Promise<object>>();

  constructor(root: string, slug: string) {
    this.#root = root;
    this.#slug = slug;
  }

  async for({ name }: Template<object>): Promise<Works<object>> {
    const part = name.split("/")[0];
    const answers = listVariants(this.#root, this.#slug);
    const right = answers.filter(({ kind }) => kind === "right");
    const wrong = answers.filter(({ expect }) => expect?.part === part);
    const load = (some: typeof answers) => Promise.all(some.map((it) => this.#load(it.name)));
    return { shown: await this.solution(), right: await load(right), wrong: await load(wrong) };
  }

  solution(): Promise<object> {
    return this.#load("");
  }

  #load(name: string): Promise<object> {
    const known = this.#loaded.get(name);
    if (known) return known;
    const layers =
      name === "" ? [solutionPath(this.#root, this.#slug)] : answerLayers(this.#root, this.#slug, name);
    const loading = loadInProcess(layers);
    this.#loaded.set(name, loading);
    return loading;
  }
}
