import type { QuizQuestion } from "../../course/question.ts";
import { wrap, wrapHanging } from "../../report/wrap.ts";

/** A question as a terminal shows it, with its choices numbered from 1. */
export function formatQuestion({ setting, run, question, choices }: QuizQuestion): string[] {
  return [
    ...wrap(setting, 2),
    ...(run.length > 0 ? ["", ...run.map((line) => `  ${line}`)] : []),
    "",
    ...wrap(question, 2),
    "",
    ...choices.flatMap((choice, i) => wrapHanging(`    ${i + 1})  `, choice)),
  ];
}

/** How the run went on, and why. */
export function formatAnswer(slug: string, { part, next, explanation: because }: QuizQuestion): string[] {
  return [
    ...next.map((line) => `  ${line}`),
    ...(next.length > 0 ? [""] : []),
    ...wrap(because, 2),
    ...wrap(`More: ${part} in chapters/${slug}.md`, 2),
  ];
}
