import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { bookArchiveFile, readArchive } from "#engine/course/book-archive.ts";
import { solutionPath } from "#engine/course/paths.ts";
import { codeQuestionKinds, type QuestionTemplate, type QuizQuestion } from "#engine/course/question.ts";
import { isFolder } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { ChapterImplementations, loadTemplates } from "./chapter-variants.ts";
import { regenerateQuestion } from "./generate.ts";
import { readFlawedPuzzles } from "./puzzle-flaws.ts";
import { generateCodeQuestion } from "./puzzle-questions.ts";
import { readQuestionBank } from "./question-bank.ts";

type QuestionRef = Pick<QuizQuestion, "id" | "missed" | "kind">;

/** Provides the quiz questions of one chapter. */
export interface QuestionSource {
  /** The ID and difficulty of every question, easiest first, except that those with code come last. */
  readonly all: readonly QuestionRef[];
  /** Returns the full question, or undefined if its template no longer produces it. */
  load(id: string): Promise<QuizQuestion | undefined>;
}

/**
 * Opens the questions of a chapter. A clone generates them on demand from the solution. A handout has no solutions, so
 * it reads the pregenerated questions in its copy of the book.
 *
 * @param parts Limits the questions to these parts, such as "14.7".
 * @throws UsageError if there are no questions about any of the parts.
 */
export function openQuestionSource(root: string, slug: string, parts?: readonly string[]): QuestionSource {
  const source = isFolder(solutionPath(root)) ? openRunSource(root, slug) : openBookSource(root, slug);
  if (!parts) return source;
  const getPart = ({ id }: QuestionRef) => id.split("/")[0] as string;
  const all = source.all.filter((question) => parts.includes(getPart(question)));
  if (all.length > 0) return { ...source, all };
  const available = [...new Set(source.all.map(getPart))].sort().join(", ") || "none";
  throw new UsageError(
    `The quiz has no questions about ${parts.join(" or ")}. The parts of ${slug} that have some are: ${available}.`,
  );
}

function openRunSource(root: string, slug: string): QuestionSource {
  const bank = readQuestionBank(root, slug);
  const withCode = readFlawedPuzzles(root, slug).flatMap((puzzle) =>
    codeQuestionKinds.map((kind, seed) => ({
      id: `${puzzle.flaw.part}/${puzzle.name}:${seed}`,
      missed: 1,
      kind,
      generate: () => generateCodeQuestion(puzzle, kind, seed),
    })),
  );
  const impls = new ChapterImplementations(root, slug);
  let templates: readonly QuestionTemplate<object>[] | undefined;
  return {
    all: [...bank, ...withCode],
    async load(id) {
      const codeQuestion = withCode.find((question) => question.id === id);
      if (codeQuestion) return await codeQuestion.generate();
      templates ??= await loadTemplates(root, slug);
      const [name, seed] = id.split(":");
      const template = templates.find((candidate) => candidate.name === name);
      const entry = bank.find((question) => question.id === id);
      return (
        template && entry && regenerateQuestion(template, Number(seed), await impls.loadSolution(), entry)
      );
    },
  };
}

let book: ReadonlyMap<string, Buffer> | undefined;

function openBookSource(root: string, slug: string): QuestionSource {
  const path = join(root, bookArchiveFile);
  book ??= existsSync(path) ? readArchive(readFileSync(path)) : new Map();
  const all = JSON.parse(String(book.get(`questions/${slug}.json`) ?? "[]")) as QuizQuestion[];
  return { all, load: async (id) => all.find((question) => question.id === id) };
}
