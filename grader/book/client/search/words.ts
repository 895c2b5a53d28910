/* Finds the words of a search in a text. The list of results and the page both use this, so that they mark the same words. */

/** A stretch of a text, which excludes `end`. */
export interface TextSpan {
  readonly start: number;
  readonly end: number;
}

/** A comparison between spaces is a word too, since "R + W > N" is the opposite of "R + W ≤ N". */
const wordPattern = /[\p{L}\p{N}]+|(?<=\s)[<>≤≥≠](?=\s)/gu;

/** Splits a text into lowercase words, without punctuation. */
export const splitWords = (text: string): string[] => text.toLowerCase().match(wordPattern) ?? [];

/** Lists a text's words in lowercase, with their positions. */
export function locateWords(text: string): (TextSpan & { readonly word: string })[] {
  return [...text.matchAll(wordPattern)].map(({ 0: word, index }) => ({
    word: word.toLowerCase(),
    start: index,
    end: index + word.length,
  }));
}

/** Finds each occurrence of any of some phrases, in order and without overlaps. A phrase's words are joined by spaces. */
export function findPhrases(text: string, phrases: readonly string[]): TextSpan[] {
  const words = locateWords(text);
  const wanted = phrases.map(splitWords).filter(({ length }) => length > 0);
  const spans: TextSpan[] = [];
  for (const [i, { start }] of words.entries()) {
    const found = wanted.find((phrase) => phrase.every((word, j) => words[i + j]?.word === word));
    if (found && start >= (spans.at(-1)?.end ?? 0))
      spans.push({ start, end: words[i + found.length - 1]?.end ?? start });
  }
  return spans;
}
