import { parseMarkdown } from "#engine/course/parse-markdown.ts";

/** Spellings to avoid, each with the American spelling that the course uses. */
const spellings: readonly (readonly [avoided: RegExp, preferred: string])[] = [
  [/\bfor ever\b/i, "forever"],
  [/\btime-out/i, "timeout"],
  [/\b(behavi|col|neighb|fav)our/i, "-or, as in behavior"],
  [/\bcentres?\b/i, "center"],
  [/\blicence/i, "license"],
];

/** Checks the prose of a Markdown document, and returns one "path:line message" string per problem. */
export function lintProse(path: string, markdown: string): string[] {
  return parseMarkdown(markdown).paragraphs.flatMap(({ text, line }) =>
    findProblems(text).map((message) => `${path}:${line} ${message}`),
  );
}

/** Applies the same checks to a short piece of plain text, such as a test title, a hint or a line of a stub. */
export function lintPhrase(text: string): string[] {
  return findProblems(text).map((message) => `"${text.trim()}" ${message}`);
}

function findProblems(text: string): string[] {
  const misspellings = spellings.flatMap(([avoided, preferred]) => {
    const word = avoided.exec(text)?.[0];
    return word === undefined ? [] : [`uses "${word}": write ${preferred}`];
  });
  // "Who waits, gains" is archaic in English, whereas "Who wins depends on timing" is fine.
  const archaic = text.split(/(?<=[.?!])\s+/).filter((sentence) => /^Who [^,?]+,[^?]*$/.test(sentence));
  return [
    ...misspellings,
    ...archaic.map((sentence) => `uses "Who" to mean "whoever": name the subject in "${sentence}"`),
  ];
}
