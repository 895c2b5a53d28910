import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isFolder } from "../../compiler/overlay.ts";
import { bookArchiveFile, readArchive } from "../../course/book-archive.ts";
import { solutionPath } from "../../course/paths.ts";
import type { QuestionBankEntry, QuestionTemplate, QuizQuestion } from "../../course/question.ts";
import { ChapterImplementations, loadTemplates } from "./chapter-variants.ts";
import { regenerateQuestion } from "./generate.ts";
import { readQuestionBank } from "./question-bank.ts";

type Choosable = Pick<QuestionBankEntry, "id" | "missed">;

/** The questions of a chapter. */
export interface QuestionSource {
  /** The easiest first. */
  readonly all: readonly Choosable[];
  /** Undefined if the question's template has changed, and asks this no more. */
  load(id: string): Promise<QuizQuestion | undefined>;
}

/** In a clone, each question is made of a run when it is asked. A handout has no solutions, but its book has questions. */
export function openQuestionSource(root: string, slug: string): QuestionSource {
  return isFolder(solutionPath(root)) ? openRunSource(root, slug) : openBookSource(root, slug);
}

function openRunSource(root: string, slug: string): QuestionSource {
  const all = readQuestionBank(root, slug);
  const works = new ChapterImplementations(root, slug);
  let templates: readonly QuestionTemplate<object>[] | undefined;
  return {
    all,
    async load(id) {
      templates ??= await loadTemplates(root, slug);
      const [name, seed] = id.split(":");
      const template = templates.find((it) => it.name === name);
      const picked = all.find((it) => it.id === id);
      return (
        template && picked && regenerateQuestion(template, Number(seed), await works.loadSolution(), picked)
      );
    },
  };
}

let book: ReadonlyMap<string, Buffer> | undefined;

function openBookSource(root: string, slug: string): QuestionSource {
  const path = join(root, bookArchiveFile);
  book ??= existsSync(path) ? readArchive(readFileSync(path)) : new Map();
  const all = JSON.parse(String(book.get(`questions/${slug}.json`) ?? "[]")) as QuizQuestion[];
  return { all, load: async (id) => all.find((it) => it.id === id) };
}
