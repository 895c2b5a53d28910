/* Reads the questions that an instructor has written. docs/class-reference.md has the format. */

import { existsSync } from "node:fs";
import { loadRubrics } from "#engine/course/chapters.ts";
import { splitLines } from "#engine/variants/patch.ts";
import { displayPath } from "#support/files.ts";
import { readUnicodeFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { type ChoiceQuestion, getFingerprint } from "./question-pool.ts";

/** An instructor's question, which is the same in every version. */
export interface OwnQuestion {
  readonly question: ChoiceQuestion;
  /** The number of the question that it replaces. Without one, it goes at the end. */
  readonly replaces?: number;
}

/** The number of circles in a row of the answer sheet. */
const maxChoices = 6;

const choiceLine = /^[-*] \[[ xX]\] \S/;

/** @throws UsageError if the file is missing or malformed, or names a part that the course at `root` doesn't have. */
export async function readOwnQuestions(root: string, path: string): Promise<OwnQuestion[]> {
  if (!existsSync(path)) throw new UsageError(`--add: ${displayPath(path)} doesn't exist.`);
  const parts = (await loadRubrics(root)).flatMap((rubric) => rubric.parts.map(({ part }) => part));
  return parseOwnQuestions(readUnicodeFile(path), displayPath(path), parts);
}

/** Parses the text of such a file. `path` is used only in error messages. */
export function parseOwnQuestions(text: string, path: string, parts: readonly string[]): OwnQuestion[] {
  const sections: { location: string; heading: string; prose: string[]; block: string[] }[] = [];
  let isInBlock = false;
  for (const [i, line] of splitLines(text).entries()) {
    const location = `${path}:${i + 1}`;
    const section = sections.at(-1);
    if (line.startsWith("```")) {
      isInBlock = !isInBlock;
      // A block is printed on the students' paper, so one that belongs to the reason would give the answer away.
      if (isInBlock && (section?.block.length || section?.prose.some((each) => choiceLine.test(each))))
        throw new UsageError(`${location}: a question may have only one fenced block, before its choices.`);
      // A block ends the paragraph before it.
      section?.prose.push("");
    } else if (!isInBlock && line.startsWith("## "))
      sections.push({ location, heading: line.trim(), prose: [], block: [] });
    else if (section) section[isInBlock ? "block" : "prose"].push(line);
    else if (choiceLine.test(line))
      throw new UsageError(`${location}: this choice has no heading such as "## 12.4" above it.`);
  }
  if (sections.length === 0)
    throw new UsageError(`${path} has no questions. Start each with a heading such as "## 12.4".`);
  return sections.map(({ location, heading, prose, block }) => {
    const [, part, replaces] = /^## (\d\d\.\d+)(?: replaces ([1-9]\d*))?$/.exec(heading) ?? [];
    if (!part)
      throw new UsageError(
        `${location}: expected a heading such as "## 12.4" or "## 12.4 replaces 7", got "${heading}".`,
      );
    if (!parts.includes(part))
      throw new UsageError(`${location}: there is no part ${part}. Correct the heading.`);
    const question = parseQuestion(part, prose, block);
    if (typeof question === "string") throw new UsageError(`${location}: ${question}.`);
    return { question, ...(replaces && { replaces: Number(replaces) }) };
  });
}

/** Returns the question, or says what is wrong with it. */
function parseQuestion(
  part: string,
  prose: readonly string[],
  run: readonly string[],
): ChoiceQuestion | string {
  const items = prose
    .join("\n")
    .split(/\n\s*\n|\n(?=[-*] \[|>)/)
    .map((item) => item.trim().replace(/\s*\n\s*/g, " "))
    .filter(Boolean);
  const marked = items.filter((item) => choiceLine.test(item));
  const reasons = items.filter((item) => item.startsWith(">"));
  const paragraphs = items.filter((item) => !marked.includes(item) && !reasons.includes(item));
  const choices = marked.map((item) => item.slice("- [x] ".length));
  const correct = marked.flatMap((item, i) => (/^. \[ \]/.test(item) ? [] : i));
  const isInOrder = [...paragraphs, ...marked, ...reasons].every((item, i) => item === items[i]);
  if (!isInOrder)
    return 'expected the text, then the choices, and then the reason, with "> " before each of its paragraphs';
  const question = paragraphs.pop();
  if (question === undefined) return "this question has no text. Write it below the heading";
  if (choices.length < 2 || choices.length > maxChoices || new Set(choices).size < choices.length)
    return `expected 2 to ${maxChoices} different choices, each on a line that starts with "- [ ] " or "- [x] "`;
  if (correct.length !== 1)
    return `expected exactly one choice that is marked "- [x]", got ${correct.length}`;
  if (reasons.length === 0) return 'the key needs a reason. Add a line that starts with "> "';
  const text = { setting: paragraphs.join(" "), run, question };
  const explanation = reasons.map((reason) => reason.slice(1).trim()).join(" ");
  return {
    ...text,
    part,
    choices,
    answer: correct[0] as number,
    next: [],
    explanation,
    fingerprint: getFingerprint(text),
  };
}
