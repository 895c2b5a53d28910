import type { QuizQuestion } from "../../course/question.ts";
import { openQuestionSource } from "./question-source.ts";

/** A page holds so many: enough for weeks, and made within a second. */
const most = 60;

/** Questions of a chapter with their runs and answers, from the easiest to the hardest: for a page, which can't make them itself. */
export async function questionsForWeb(root: string, slug: string): Promise<QuizQuestion[]> {
  const { all, load: make } = openQuestionSource(root, slug);
  const count = Math.min(most, all.length);
  const made: QuizQuestion[] = [];
  for (let i = 0; i < count; i++) {
    const question = await make(all[Math.floor((i * all.length) / count)]?.id ?? "");
    if (question) made.push(question);
  }
  return made;
}
