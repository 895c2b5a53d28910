/* Ways to answer a question without knowing the protocol. An exam is put together so that none of them beats guessing. */

import type { QuizQuestion } from "#engine/course/question.ts";
import { hasOwnMessage, hasPermutation } from "#quiz/continuation-cues.ts";

/** What a student sees of a question, and may remember of its puzzle. */
export interface CuedQuestion
  extends Pick<QuizQuestion, "setting" | "run" | "question" | "code" | "choices" | "answer"> {
  /** The code of the public puzzle, if the question is about one. */
  readonly publicCode?: string;
  /** The rule that such a question's setting ends with. */
  readonly rule?: string;
}

/** Scores a choice. A student who follows the cue picks one of the choices with the highest score. */
export type SurfaceCue = (choice: string, question: CuedQuestion) => number;

const listWords = (text: string): string[] => text.toLowerCase().match(/\w+/g) ?? [];
const listNumbers = (text: string) => (text.match(/\b\d+\b/g) ?? []).map(Number);
const getNumber = (choice: string) => listNumbers(choice)[0] ?? 0;

/** Returns the share of two texts' words that both have. The same word on another line of a choice is a different one. */
function measureOverlap(a: string, b: string): number {
  const [first = [], second = []] = [a, b].map((text) => [
    ...new Set(text.split("\n").flatMap((line, i) => listWords(line).map((word) => `${i} ${word}`))),
  ]);
  return (
    first.filter((word) => second.includes(word)).length / Math.max(1, new Set([...first, ...second]).size)
  );
}

/** Returns the line that a choice of "find the bug" replaces, and its replacement. Both are empty for other choices. */
function readReplacement(choice: string, { code = [] }: CuedQuestion): { before: string; after: string } {
  const [, number, after = ""] = /^Line (\d+): (.*)/.exec(choice) ?? [];
  return { before: code[Number(number) - 1]?.replace(/^ *\d+ +/, "") ?? "", after };
}

/** Returns the last field of a run that is named "value", or else its last number. */
function getLastValue({ run }: CuedQuestion): number {
  const text = run.join(" ");
  return listNumbers(text.match(/\bvalue = \d+/g)?.at(-1) ?? text).at(-1) ?? Number.NaN;
}

const scoreAddition: SurfaceCue = (choice, question) =>
  Number(choice === String(getLastValue(question) + (listNumbers(question.question).at(-1) ?? 0)));

/** Returns whether a question's answer is just its amount added to the last value that it shows. */
export function isPlainAddition(question: CuedQuestion): boolean {
  return scoreAddition(question.choices[question.answer] as string, question) > 0;
}

const scores: { readonly [name: string]: SurfaceCue } = {
  "is longest": (choice) => choice.length,
  "is most like the others": (choice, { choices }) =>
    choices.reduce((sum, other) => sum + measureOverlap(choice, other), 0),
  "echoes the question": (choice, { question }) => measureOverlap(choice.replaceAll("\n", " "), question),
  "echoes the end of the run": (choice, { run }) =>
    measureOverlap(choice.replaceAll("\n", " "), run.slice(-3).join(" ")),
  "has the most words of the run": (choice, { run }) => {
    const words = new Set(listWords(run.join(" ")));
    return listWords(choice).filter((word) => words.has(word)).length;
  },
  "has the most words of the rule": (choice, { rule = "" }) => {
    const words = new Set(listWords(choice));
    return new Set(listWords(rule).filter((word) => words.has(word))).size;
  },
  "mentions a fault": (choice) => Number(/crash|duplicate|timer|lost/.test(choice)),
  "has a message that no other has": (choice, { choices }) => Number(hasOwnMessage(choice, choices)),
  "is a permutation of another": (choice, { choices }) => Number(hasPermutation(choice, choices)),
  "has the highest number": getNumber,
  "has a middling number": (choice, { choices }) => {
    const numbers = choices.map(getNumber);
    return Number(Math.min(...numbers) < getNumber(choice) && getNumber(choice) < Math.max(...numbers));
  },
  "is the last value shown": (choice, question) => Number(getNumber(choice) === getLastValue(question)),
  "is the last value plus the amount": scoreAddition,
  "replaces a line that the public puzzle lacks": (choice, question) =>
    Number(!question.publicCode?.includes(readReplacement(choice, question).before)),
  "restores a line of the public puzzle": (choice, question) =>
    Number(question.publicCode?.includes(readReplacement(choice, question).after) ?? false),
  "adds the most code": (choice, question) => {
    const { before, after } = readReplacement(choice, question);
    return after.length - before.length;
  },
};

/** The cues by name. Each has an opposite, since a choice that is never correct helps too. */
export const surfaceCues: ReadonlyMap<string, SurfaceCue> = new Map(
  Object.entries(scores).flatMap(([name, cue]): [string, SurfaceCue][] => [
    [name, cue],
    [`${name} (opposite)`, (choice, question) => -cue(choice, question)],
  ]),
);

/** Returns how many more correct answers a student can expect from following a cue than from guessing. */
export function measureAdvantage(cue: SurfaceCue, questions: readonly CuedQuestion[]): number {
  let advantage = 0;
  for (const question of questions) {
    const values = question.choices.map((choice) => cue(choice, question));
    const max = Math.max(...values);
    const chance = values[question.answer] === max ? 1 / values.filter((value) => value === max).length : 0;
    advantage += chance - 1 / values.length;
  }
  return advantage;
}

/**
 * Picks one question from each list, so that the cues' advantages over the whole paper are as close to zero as they can
 * be made by exchanging one question at a time.
 */
export function pickWithoutCues<Question extends CuedQuestion>(
  lists: readonly (readonly Question[])[],
): Question[] {
  const cues = [...surfaceCues.values()];
  const advantages = new Map(
    lists.flat().map((question) => [question, cues.map((cue) => measureAdvantage(cue, [question]))]),
  );
  const measureBias = (paper: readonly Question[]) =>
    cues.reduce(
      (bias, _, i) =>
        bias + paper.reduce((sum, question) => sum + (advantages.get(question)?.[i] ?? 0), 0) ** 2,
      0,
    );
  let paper = lists.map(([first]) => first as Question);
  for (let previous: Question[] = []; previous !== paper; ) {
    previous = paper;
    for (const [i, list] of lists.entries())
      for (const question of list)
        if (measureBias(paper.with(i, question)) < measureBias(paper)) paper = paper.with(i, question);
  }
  return paper;
}
