/* Gives a question about a puzzle other names and values, by replacing whole words in all of its text at once. */

import type { QuizQuestion } from "#engine/course/question.ts";

/** Words that change together. The first row has the puzzle's own, and each other row a substitute for every one of them. */
export type ValueTable = readonly (readonly string[])[];

/** Replaces the words of a text. */
export type Renamer = (text: string) => string;

/** Parses a table such as "7 8 | 3 4 | 11 12". */
export function parseValueTable(text: string): ValueTable {
  return text.split("|").map((row) => row.trim().split(/ +/));
}

/** The names that most puzzles use. Substitutes have the same length, pronouns and alphabetical order. */
export const commonValueTables: readonly ValueTable[] = [
  "ann | amy | eva | fay | ida",
  "bob | jon | leo | ned | raj",
  "cat | sue | uma | viv | zoe",
  "n1 n2 n3 n4 n5 | h1 h2 h3 h4 h5 | k3 k4 k5 k6 k7 | m5 m6 m7 m8 m9 | r4 r5 r6 r7 r8",
  "s1 s2 | u3 u4 | w7 w8 | x5 x6",
  "a1 a2 a3 | e4 e5 e6 | f7 f8 f9 | g3 g4 g5",
].map(parseValueTable);

const capitalize = (word: string) => word.charAt(0).toUpperCase() + word.slice(1);

/**
 * Creates a renamer from one row of each table. It also replaces a word's capitalized form, and skips the number that
 * starts a line of code, an event or a choice.
 *
 * @param pickIndex Returns an index below `count`, which is the number of a table's rows of substitutes.
 */
export function createRenamer(tables: readonly ValueTable[], pickIndex: (count: number) => number): Renamer {
  const substitutes = new Map<string, string>();
  for (const [words = [], ...rows] of tables) {
    const row = rows[pickIndex(rows.length)] as readonly string[];
    for (const [i, word] of words.entries()) {
      const substitute = row[i] as string;
      substitutes.set(capitalize(word), capitalize(substitute)).set(word, substitute);
    }
  }
  return (text) =>
    text.replace(/^(?:Line)? *\d+|(\w+)/gm, (match, word = "") => substitutes.get(word) ?? match);
}

/** Applies a renamer to everything that a question with code prints, on the paper and in the key. */
export function renameQuestion(question: QuizQuestion, rename: Renamer): QuizQuestion {
  return {
    ...question,
    setting: rename(question.setting),
    code: (question.code ?? []).map(rename),
    run: question.run.map(rename),
    choices: question.choices.map(rename),
    next: question.next.map(rename),
    explanation: rename(question.explanation),
  };
}
