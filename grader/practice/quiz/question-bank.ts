import { existsSync, readFileSync } from "node:fs";
import { suitePath } from "../../course/paths.ts";
import type { QuestionBankEntry, QuizQuestion } from "../../course/question.ts";
import { ChapterImplementations, loadTemplates } from "./chapter-variants.ts";
import { generateQuestion } from "./generate.ts";

export const questionBankPath = (root: string, slug: string) => suitePath(root, slug, "questions.json");

/** The questions of a chapter that were picked, the easiest first; none if it has none. */
export function readQuestionBank(root: string, slug: string): readonly QuestionBankEntry[] {
  const path = questionBankPath(root, slug);
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : [];
}

/** How often the wrong answers of a part may at most be asked: more would take long, and tell little. */
const maxWrongAnswers = 24;

/** Makes questions of every kind that a chapter has until there are so many, and picks those that have one answer. */
export async function buildQuestionBank(
  root: string,
  slug: string,
  count: number,
): Promise<{ picked: QuestionBankEntry[]; refused: Map<string, number> }> {
  const works = new ChapterImplementations(root, slug);
  const refused = new Map<string, number>();
  const picked: QuestionBankEntry[] = [];
  const texts = new Set<string>();
  const kinds = (await loadTemplates(root, slug)).map((template) => ({
    template,
    seed: 0,
    answers: [] as string[],
  }));
  while (picked.length < count && kinds.length > 0) {
    for (const kind of [...kinds]) {
      const { template } = kind;
      const all = await works.loadFor(template);
      const found = findNextQuestion(
        kind,
        texts,
        (seed) => generateQuestion(template, seed, { ...all, wrong: all.wrong.slice(0, maxWrongAnswers) }),
        (why) => {
          refused.set(`${template.name}: ${why}`, (refused.get(`${template.name}: ${why}`) ?? 0) + 1);
        },
      );
      if (found && picked.length < count) picked.push(found);
      // All that this kind can ask has been asked.
      if (!found) kinds.splice(kinds.indexOf(kind), 1);
    }
  }
  return { picked: picked.sort((a, b) => a.missed - b.missed || (a.id < b.id ? -1 : 1)), refused };
}

const maxAttempts = 60;

function findNextQuestion(
  kind: { seed: number; readonly answers: string[] },
  texts: Set<string>,
  make: (seed: number) => QuizQuestion | string,
  refuse: (why: string) => void,
): QuestionBankEntry | undefined {
  for (let tries = 0; tries < maxAttempts; tries++) {
    const question = make(++kind.seed);
    if (typeof question === "string") {
      refuse(question.includes("depends on") ? question.replace(/^.*: /, "") : question);
      continue;
    }
    const text = [question.setting, ...question.run, question.question].join("\n");
    const answer = question.choices[question.answer] as string;
    const sameCount = kind.answers.filter((it) => it === answer).length;
    // If one answer were right nearly always, a reader could give it without a thought.
    const isTooOften = sameCount > 2 + kind.answers.length * 0.55;
    if (texts.has(text) || isTooOften) {
      refuse(isTooOften ? "the same answer too often" : "the same question");
      continue;
    }
    texts.add(text);
    kind.answers.push(answer);
    return {
      id: question.id,
      missed: question.missed,
      wrong: question.choices.filter((it) => it !== answer),
    };
  }
  return undefined;
}
