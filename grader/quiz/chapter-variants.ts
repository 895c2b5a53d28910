import { existsSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { solutionPath, suitePath } from "#engine/course/paths.ts";
import type { QuestionTemplate } from "#engine/course/question.ts";
import { loadInProcess } from "#engine/runner/load-in-process.ts";
import { buildVariantOverlay, listVariants } from "#engine/variants/variants.ts";
import type { ImplementationSet } from "./generate.ts";
import type { ShortAnswerTemplate } from "./short-answer.ts";

/** The maximum number of wrong answers that each question is run on. More would be slow and add little. */
const maxWrongAnswers = 24;

const templatesPath = (root: string, slug: string) => suitePath(root, slug, "questions/index.ts");

/** Returns whether a chapter has question templates. */
export const hasTemplates = (root: string, slug: string) => existsSync(templatesPath(root, slug));

/** Imports the templates of a chapter's quiz. */
export function loadTemplates(root: string, slug: string): Promise<readonly QuestionTemplate<object>[]> {
  return importTemplates(templatesPath(root, slug));
}

/** The files in a chapter's suite folder that have the templates that are reserved for exams. No handout has them. */
export const examTemplateFiles = {
  choices: "questions/exam-only.ts",
  shortAnswers: "questions/short-answers.ts",
} as const;

/** Imports the multiple-choice templates that an exam may use, whether or not the quiz has them too. */
export async function loadExamTemplates(root: string, slug: string): Promise<QuestionTemplate<object>[]> {
  const reserved = await importTemplates<QuestionTemplate<object>>(
    suitePath(root, slug, examTemplateFiles.choices),
  );
  return [...(await loadTemplates(root, slug)), ...reserved].filter(({ needsCourse }) => needsCourse);
}

/** Imports the templates of a chapter's short-answer questions. */
export function loadShortAnswerTemplates(
  root: string,
  slug: string,
): Promise<readonly ShortAnswerTemplate[]> {
  return importTemplates(suitePath(root, slug, examTemplateFiles.shortAnswers));
}

async function importTemplates<Template>(path: string): Promise<readonly Template[]> {
  return existsSync(path) ? (await import(/* @vite-ignore */ pathToFileURL(path).href)).templates : [];
}

/** Loads a chapter's solution and variants into this process on demand, and caches them. */
export class ChapterImplementations {
  readonly #root: string;
  readonly #slug: string;
  readonly #loaded = new Map<string, Promise<object>>();

  constructor(root: string, slug: string) {
    this.#root = root;
    this.#slug = slug;
  }

  /** Loads the solution, all alternative solutions, and some wrong answers of the template's part. */
  async loadFor({ name, codePart }: QuestionTemplate<object>): Promise<ImplementationSet<object>> {
    const part = codePart ?? name.split("/")[0];
    const variants = listVariants(this.#root, this.#slug);
    const right = variants.filter(({ kind }) => kind === "right");
    const wrong = variants.filter(({ expect }) => expect?.part === part).slice(0, maxWrongAnswers);
    const load = (subset: typeof variants) => Promise.all(subset.map((variant) => this.#load(variant.name)));
    return { reference: await this.loadSolution(), right: await load(right), wrong: await load(wrong) };
  }

  loadSolution(): Promise<object> {
    return this.#load("");
  }

  #load(name: string): Promise<object> {
    const cached = this.#loaded.get(name);
    if (cached) return cached;
    const overlay =
      name === ""
        ? [solutionPath(this.#root, this.#slug)]
        : buildVariantOverlay(this.#root, this.#slug, name);
    const loading = loadInProcess(overlay);
    this.#loaded.set(name, loading);
    return loading;
  }
}
