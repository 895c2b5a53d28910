/* Makes an exam's versions differ at every question number, so that copying a neighbor's answer sheet earns nothing. */

import { type Random, Stream } from "#lib/random";
import type { ChoiceQuestion, ExamSeeds } from "./question-pool.ts";

/**
 * Starts a version further into the course, and wraps around. Two versions then never have the same chapter at one
 * number, unless that chapter has more questions than there are between their starting points.
 */
export function rotateQuestions<Question>(
  questions: readonly Question[],
  version: number,
  versionCount: number,
): Question[] {
  const start = Math.floor((version * questions.length) / versionCount);
  return [...questions.slice(start), ...questions.slice(0, start)];
}

/**
 * Reorders the choices of every version. The correct letter of a question with n choices differs from those that the
 * n − 1 previous versions have at its number, and as far as that allows, each letter is correct equally often.
 */
export function arrangeChoices(
  versions: readonly (readonly ChoiceQuestion[])[],
  seeds: ExamSeeds,
): ChoiceQuestion[][] {
  const arranged: ChoiceQuestion[][] = [];
  for (const [version, questions] of versions.entries()) {
    const decks = new Map<number, number[]>();
    for (const size of new Set(questions.map(({ choices }) => choices.length))) {
      const taken = questions.flatMap(({ choices }, i) =>
        choices.length === size ? [arranged.slice(1 - size).map((other) => other[i]?.answer as number)] : [],
      );
      decks.set(size, dealLetters(size, taken, new Stream(seeds("letters", version, size))));
    }
    arranged.push(
      questions.map((question, i) => {
        const answer = decks.get(question.choices.length)?.shift() as number;
        // Each question has its own generator, so the order of its choices reveals nothing about the others.
        const random = new Stream(seeds("choices", version, i));
        const distractors = random.shuffle(question.choices.toSpliced(question.answer, 1));
        const choices = distractors.toSpliced(answer, 0, question.choices[question.answer] as string);
        return { ...question, choices, answer };
      }),
    );
  }
  return arranged;
}

/** Returns a letter below `size` for each question, which isn't among those that are `taken` at its number. */
function dealLetters(size: number, taken: readonly (readonly number[])[], random: Random): number[] {
  const letters = random.shuffle([...Array(size).keys()]);
  const dealt = random.shuffle(taken.map((_, i) => letters[i % size] as number));
  const isFree = (letter: number, i: number) => !taken[i]?.includes(letter);
  const count = (letter: number) => dealt.filter((other) => other === letter).length;
  for (const [i, letter] of dealt.entries()) {
    if (isFree(letter, i)) continue;
    const partner = dealt.findIndex((other, j) => isFree(other, i) && isFree(letter, j));
    if (partner >= 0) {
      dealt[i] = dealt[partner] as number;
      dealt[partner] = letter;
    } else {
      dealt[i] = letters.filter((other) => isFree(other, i)).sort((a, b) => count(a) - count(b))[0] as number;
    }
  }
  return dealt;
}
