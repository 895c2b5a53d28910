import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { packedBook, unpacked } from "../../course/book-archive.ts";
import type { Picked, Question, Template } from "../../course/question.ts";
import { isFolder } from "../../compiler/overlay.ts";
import { madeAgain } from "./generate.ts";
import { pickedIn } from "./question-bank.ts";
import { ChapterWorks, templatesOf } from "./chapter-variants.ts";

type Choosable = Pick<Picked, "id" | "missed">;

/** The questions of a chapter. */
export interface Supply {
  /** The easiest first. */
  readonly all: readonly Choosable[];
  /** Undefined if the question's template has changed, and asks this no more. */
  make(id: string): Promise<Question | undefined>;
}

/** In a clone, each question is made of a run when it is asked. A handout has no solutions, but its book has questions. */
export function supplyOf(root: string, slug: string): Supply {
  return isFolder(join(root, "solutions")) ? fromRuns(root, slug) : fromBook(root, slug);
}

function fromRuns(root: string, slug: string): Supply {
  const all = pickedIn(root, slug);
  const works = new ChapterWorks(root, slug);
  let templates: readonly Template<object>[] | undefined;
  return {
    all,
    async make(id) {
      templates ??= await templatesOf(root, slug);
      const [name, seed] = id.split(":");
      const template = templates.find((it) => it.name === name);
      const picked = all.find((it) => it.id === id);
      return template && picked && madeAgain(template, Number(seed), await works.solution(), picked);
    },
  };
}

let book: ReadonlyMap<string, Buffer> | undefined;

function fromBook(root: string, slug: string): Supply {
  const path = join(root, packedBook);
  book ??= existsSync(path) ? unpacked(readFileSync(path)) : new Map();
  const all = JSON.parse(String(book.get(`questions/${slug}.json`) ?? "[]")) as Question[];
  return { all, make: async (id) => all.find((it) => it.id === id) };
}
