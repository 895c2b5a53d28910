import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { getSuiteMode } from "../../course/chapters.ts";
import { exercisePath } from "../../course/paths.ts";
import type { QuizQuestion } from "../../course/question.ts";
import { readReport } from "../../report/json.ts";
import { Grader } from "../../runner/grader.ts";

/** The parts that have full marks in the last report: "12.1". */
export function passedParts(root: string): ReadonlySet<string> {
  const parts = (readReport(root)?.chapters ?? []).flatMap((chapter) => chapter.parts);
  return new Set(parts.filter(({ points, maxPoints }) => points === maxPoints).map(({ part }) => part));
}

/**
 * The same questions, about runs of the reader's own code. One is left out if that code comes to another answer, or to none: the grader
 * speaks of that, and not a question.
 */
export async function onOwnCode(
  root: string,
  slug: string,
  questions: readonly QuizQuestion[],
): Promise<QuizQuestion[]> {
  if (questions.length === 0 || getSuiteMode(root, slug) === "none") return [];
  const grader = await Grader.open({ root });
  const picked = questions.map(({ id, missed, choices }) => ({ id, missed, wrong: choices }));
  const task = {
    chapter: slug,
    layers: [exercisePath(root, slug)],
    name: "ask" as const,
    tests: picked.map(({ id }) => id),
    settings: (folder: string) => ({ ask: { slug, folder, picked } }),
  };
  try {
    return await grader.do(task, ({ folder }) =>
      questions.flatMap((question, i) => {
        const path = join(folder, `${i}.json`);
        if (!existsSync(path)) return [];
        const own = JSON.parse(readFileSync(path, "utf8")) as QuizQuestion;
        const isSame =
          own.question === question.question && own.choices[own.answer] === question.choices[question.answer];
        return isSame ? [{ ...own, choices: question.choices, answer: question.answer }] : [];
      }),
    );
  } finally {
    await grader.close();
  }
}
