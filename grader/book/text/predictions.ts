import MarkdownIt, { type Token } from "markdown-it";

/** A block quote that starts with "**Predict.**". Positions are indexes into the document's tokens. */
export interface PredictBox {
  readonly line: number;
  /** The number of the part that contains the box, such as "05.2". */
  readonly part: string | undefined;
  readonly open: number;
  /** Where the question ends, which is at the list of choices if there is one. */
  readonly questionEnd: number;
  readonly close: number;
  /** The inline token of each choice, which starts with its letter, as in "(a) Yes". */
  readonly choices: readonly Token[];
}

/** An item of the list under "Answers", such as "*05.2, a new node.* **(b)** Because…". */
export interface PredictAnswer {
  readonly line: number;
  /** The text in italics that says which box this answers. */
  readonly label: string;
  /** The letter of the right choice. */
  readonly letter: string | undefined;
  readonly tokens: readonly Token[];
}

/** Returns the letter of the choice at an index, starting with "a". */
export function getChoiceLetter(index: number): string {
  return String.fromCharCode("a".charCodeAt(0) + index);
}

/** Finds a chapter's Predict boxes and their answers, which correspond by position. */
export function findPredictions(tokens: readonly Token[]): { boxes: PredictBox[]; answers: PredictAnswer[] } {
  const boxes: PredictBox[] = [];
  const answers: PredictAnswer[] = [];
  let section = "";
  for (const [open, token] of tokens.entries()) {
    if (token.type === "heading_open" && token.tag === "h2") section = tokens[open + 1]?.content ?? "";
    const text = tokens[open + 2]?.content ?? "";
    const isBox = token.type === "blockquote_open" && text.startsWith("**Predict.**");
    const isAnswer = section === "Answers" && token.type === "list_item_open" && token.level === 1;
    if (!isBox && !isAnswer) continue;
    const line = (token.map?.[0] ?? 0) + 1;
    const close = tokens.findIndex(({ level }, i) => i > open && level === token.level);
    if (isAnswer) {
      const [, label = "", letter] = /^\*([^*]+)\*\s+(?:\*\*\((\w)\)\*\*)?/.exec(text) ?? [];
      answers.push({ line, label, letter, tokens: tokens.slice(open + 1, close) });
      continue;
    }
    const list = tokens.slice(open, close).findIndex(({ type }) => type === "bullet_list_open");
    const questionEnd = list < 0 ? close : open + list;
    const choices = tokens.slice(questionEnd, close).filter(({ type }) => type === "inline");
    boxes.push({ line, part: /^\d\d\.\d+/.exec(section)?.[0], open, questionEnd, close, choices });
  }
  return { boxes, answers };
}

const markdown = new MarkdownIt();

/** Checks that every Predict box has one answer, in order, and that the answer names one of its choices if it has any. */
export function lintPredictions(text: string): string[] {
  const { boxes, answers } = findPredictions(markdown.parse(text, {}));
  if (boxes.length !== answers.length)
    return [
      `: expected one item under "Answers" for each of ${boxes.length} Predict boxes, got ${answers.length}`,
    ];
  return boxes.flatMap((box, i) => checkPrediction(box, answers[i] as PredictAnswer) ?? []);
}

function checkPrediction({ line, part, choices }: PredictBox, answer: PredictAnswer): string | undefined {
  const letters = choices.map((_, i) => getChoiceLetter(i));
  if (choices.length === 1 || choices.some(({ content }, i) => !content.startsWith(`(${letters[i]}) `)))
    return `:${line} must end with two or more choices that start with (a), (b) and so on, or have no list`;
  const subject = `:${answer.line} answers the Predict box on line ${line}`;
  if (answer.label === "" || /^\d\d\.\d+/.exec(answer.label)?.[0] !== part)
    return `${subject}, so it must start with a label in italics that names ${part ?? "no part"}`;
  if (choices.length === 0)
    return answer.letter && `${subject}, which has no choices, so it must not name (${answer.letter})`;
  if (letters.includes(answer.letter ?? "")) return undefined;
  return `${subject}, so its label must be followed by the right choice, from **(a)** to **(${letters.at(-1)})**`;
}
