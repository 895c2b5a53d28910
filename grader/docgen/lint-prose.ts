import { parseMarkdown } from "./markdown.ts";

/** Words that are written in two ways, and the way that the course has chosen. */
const spellings: readonly (readonly [RegExp, string])[] = [
  [/\bfor ever\b/i, "forever"],
  [/\btime-out/i, "timeout"],
  [/\b(behavi|col|neighb|fav)our/i, "-or, as in behavior"],
  [/\bcentres?\b/i, "center"],
  [/\blicence/i, "license"],
];

/** These words hide who acts: a server, a client or an application. In a thousand words there may be one of them. */
const hidden = /\b(nobody|somebody|everybody|whoever|whomever)\b/gi;

/** What a program can tell about the English of a text: "a.md:12 …", one sentence for each complaint. */
export function lintProse(path: string, text: string): string[] {
  const { paragraphs, wordCount } = parseMarkdown(text);
  const found = paragraphs.flatMap(({ text, line }) =>
    (text.match(hidden) ?? []).map(
      (word) => `${line} says "${word}": name the server, the client or the reader`,
    ),
  );
  return [
    ...paragraphs.flatMap(({ text, line }) => aboutWords(text).map((sentence) => `${line} ${sentence}`)),
    ...(found.length > Math.max(1, wordCount / 1000) ? found : []),
  ].map((sentence) => `${path}:${sentence}`);
}

/** What is wrong with a title, a hint or a line of a stub. It is short, so it has no room for a word that hides who acts. */
export function lintPhrase(text: string): string[] {
  return [...aboutWords(text), ...aboutActors(text)].map((sentence) => `"${text.trim()}" ${sentence}`);
}

function aboutActors(text: string): string[] {
  return (text.match(hidden) ?? []).map(
    (word) => `says "${word}": name the server, the client or the reader`,
  );
}

function aboutWords(text: string): string[] {
  const spelled = spellings.flatMap(([wrong, right]) => {
    const word = wrong.exec(text)?.[0];
    return word === undefined ? [] : [`says "${word}": write ${right}`];
  });
  const statements = text.split(/(?<=[.?!])\s+/).filter((it) => /^Who\b/.test(it) && !it.includes("?"));
  return [...spelled, ...statements.map((it) => `begins a statement with "Who": name the actor in "${it}"`)];
}
