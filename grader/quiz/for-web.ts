import type { QuizQuestion } from "#engine/course/question.ts";
import { openQuestionSource } from "./question-source.ts";

/** The maximum number of questions per chapter in the book. It lasts a reader weeks and takes a second to generate. */
const maxQuestions = 60;

/**
 * Generates an evenly spaced sample of a chapter's questions, easiest first, for pages that can't generate their own.
 */
export async function generateWebQuestions(root: string, slug: string): Promise<QuizQuestion[]> {
  const { all, load } = openQuestionSource(root, slug);
  const count = Math.min(maxQuestions, all.length);
  const questions: QuizQuestion[] = [];
  for (let i = 0; i < count; i++) {
    const question = await load(all[Math.floor((i * all.length) / count)]?.id ?? "");
    if (question) questions.push(question);
  }
  return questions;
}
