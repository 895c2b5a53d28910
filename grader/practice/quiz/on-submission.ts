import { getSuiteMode } from "../../course/chapters.ts";
import { exercisePath } from "../../course/paths.ts";
import type { QuizQuestion } from "../../course/question.ts";
import { readReport } from "../../report/json.ts";
import { Grader } from "../../runner/grader.ts";
import { regenerateTask } from "./on-submission-task.ts";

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
  const inputs = questions.map(({ id, missed, choices }) => ({ id, missed, wrong: choices }));
  try {
    const overlay = [exercisePath(root, slug)];
    const results = await grader.runTask(regenerateTask, { chapter: slug, overlay, inputs });
    return questions.flatMap((question, i) => {
      const own = results[i]?.output;
      const isSame =
        own?.question === question.question && own.choices[own.answer] === question.choices[question.answer];
      return isSame ? [{ ...own, choices: question.choices, answer: question.answer }] : [];
    });
  } finally {
    await grader.close();
  }
}
