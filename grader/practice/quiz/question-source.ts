import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isFolder } from "../../compiler/overlay.ts";
import { packedBook, unpacked } from "../../course/book-archive.ts";
import { solutionPath } from "../../course/paths.ts";
import type { Question, QuestionBankEntry, Template } from "../../course/question.ts";
import { ChapterWorks, templatesOf } from "./chapter-variants.ts";
import { regenerateQuestion } from "./generate.ts";
import { readQuestionBank } from "./question-bank.ts";

type Choosable = Pick<QuestionBankEntry, "id" | "missed">;

/** The questions of a chapter. */
export interface QuestionSource {
  /** The easiest first. */
  readonly all: readonly Choosable[];
  /** Undefined if the question's template has changed, and asks this no more. */
  make(id: string): Promise<Question | undefined>;
}

/** In a clone, each question is made of a run when it is asked. A handout has no solutions, but its book has questions. */
export function supplyOf(root: string, slug: string): QuestionSource {
  return isFolder(solutionPath(root)) ? fromRuns(root, slug) : fromBook(root, slug);
}

function fromRuns(root: string, slug: string): QuestionSource {
  const all = readQuestionBank(root, slug);
  const works = new ChapterWorks(root, slug);
  let templates: readonly Template<object>[] | undefined;
  return {
    all,
    async make(id) {
      templates ??= await templatesOf(root, slug);
      const [name, seed] = id.split(":");
      const template = templates.find((it) => it.name === name);
      const picked = all.find((it) => it.id === id);
      return template && picked && regenerateQuestion(template, Number(seed), await works.solution(), picked);
    },
  };
}

let book: ReadonlyMap<string, Buffer> | undefined;

function fromBook(root: string, slug: string): QuestionSource {
  const path = join(root, packedBook);
  book ??= existsSync(path) ? unpacked(readFileSync(path)) : new Map();
  const all = JSON.parse(String(book.get(`questions/${slug}.json`) ?? "[]")) as Question[];
  return { all, make: async (id) => all.find((it) => it.id === id) };
}
