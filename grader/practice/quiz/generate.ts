import { resetStepBudget } from "#lib/exercise";
import { Stream } from "#lib/random";
import type {
  GeneratedQuestion,
  QuestionBankEntry,
  QuestionDraw,
  QuestionTemplate,
  QuizQuestion,
} from "../../course/question.ts";

/** What questions are made of. */
export interface ImplementationSet<Work> {
  /** The work whose runs are shown. */
  readonly reference: Work;
  /** Other designs that are right: an answer that is not theirs too follows from a design, and not from the rules. */
  readonly right: readonly Work[];
  /** What is wrong in one way each. What these foresee are the wrong choices, and how many do is how hard a question is. */
  readonly wrong: readonly Work[];
}

/** How many other futures each question is tried in. */
const futures = [1, 2, 3];
const maxChoices = 4;
/** A run has to fit on a screen together with the question. */
const maxLines = 25;

/** The question that a template makes from a seed; or the reason why it makes none. */
export function generateQuestion<Work>(
  template: QuestionTemplate<Work>,
  seed: number,
  works: ImplementationSet<Work>,
): QuizQuestion | string {
  const asked = template.make(works.reference, { ...createDraw(template, seed), isTraced: true });
  if (!asked) return "nothing to ask";
  if (asked.run.length > maxLines) return "too long";
  for (const future of futures) {
    const other = tryGenerate(template, seed, works.reference, future);
    if (other?.answer !== asked.answer) return `${asked.answer}, or ${other?.answer}: it depends on chance`;
  }
  for (const work of works.right) {
    const other = tryGenerate(template, seed, work);
    if (other && isSameQuestion(asked, other) && other.answer !== asked.answer)
      return `${asked.answer}, or ${other.answer}: it depends on the design`;
  }
  const missed = works.wrong.flatMap((work) => {
    const other = tryGenerate(template, seed, work);
    return other && isSameQuestion(asked, other) && other.answer !== asked.answer ? [other.answer] : [];
  });
  const others = pickDistractors(asked, missed);
  if (others.length === 0) return "only one choice";
  return buildQuestion(template, seed, asked, { missed: missed.length, wrong: others });
}

/** A question that was picked before, made again; undefined if its template has changed since, and asks nothing from this seed. */
export function regenerateQuestion<Work>(
  template: QuestionTemplate<Work>,
  seed: number,
  work: Work,
  picked: Pick<QuestionBankEntry, "missed" | "wrong">,
): QuizQuestion | undefined {
  const asked = template.make(work, { ...createDraw(template, seed), isTraced: true });
  return asked && buildQuestion(template, seed, asked, picked);
}

function buildQuestion<Work>(
  template: QuestionTemplate<Work>,
  seed: number,
  { setting, run, question, answer, next, explanation: because }: GeneratedQuestion,
  { missed, wrong }: Pick<QuestionBankEntry, "missed" | "wrong">,
): QuizQuestion {
  // In an order that says nothing.
  const choices = [answer, ...wrong.filter((it) => !isEquivalent(it, answer))].sort(compareChoices);
  return {
    id: `${template.name}:${seed}`,
    part: template.name.split("/")[0] as string,
    setting,
    run,
    question,
    choices,
    answer: choices.indexOf(answer),
    next,
    explanation: because,
    missed,
  };
}

/** Whether other work has come to the same question: another hash, for example, gives another ring. A run that isn't told is empty. */
function isSameQuestion({ question, run }: GeneratedQuestion, other: GeneratedQuestion): boolean {
  return other.question === question && (other.run.length === 0 || other.run.join("\n") === run.join("\n"));
}

/** Wrong work may throw, wherever it is called. Then it foresees nothing. */
function tryGenerate<Work>(
  template: QuestionTemplate<Work>,
  seed: number,
  work: Work,
  future = 0,
): GeneratedQuestion | undefined {
  try {
    return template.make(work, createDraw(template, seed, future));
  } catch {
    return undefined;
  }
}

function createDraw({ name }: { readonly name: string }, seed: number, future = 0): QuestionDraw {
  resetStepBudget();
  return { seed, random: new Stream(seed, "question", name), future, isTraced: false };
}

/** A few wrong answers: first those that wrong work gives, the most frequent one before the others. */
function pickDistractors(
  { answer, distractors: others }: GeneratedQuestion,
  missed: readonly string[],
): string[] {
  const times = new Map<string, number>();
  for (const it of missed) times.set(it, (times.get(it) ?? 0) + 1);
  const often = [...times.keys()].sort((a, b) => (times.get(b) ?? 0) - (times.get(a) ?? 0));
  return [...new Set([...often, ...others])]
    .filter((it) => !isEquivalent(it, answer) && !isNear(it, answer))
    .slice(0, maxChoices - 1);
}

/** "n1, n2" and "n2, n1", or "n1, n1, n2": a reader who chose the other one would be right, too. */
function isEquivalent(one: string, other: string): boolean {
  const [a, b] = [one, other].map((it) => [...new Set(it.split(", "))].sort().join());
  return a === b;
}

/** 6.42 and 6.43: to tell these apart, a reader would need a calculator. */
function isNear(one: string, other: string): boolean {
  const [a, b] = [Number.parseFloat(one), Number.parseFloat(other)];
  return a !== b && Math.abs(a - b) < 0.01 * Math.abs(b);
}

/** Numbers by their size, and all else by its letters. */
function compareChoices(a: string, b: string): number {
  const [x, y] = [Number.parseFloat(a), Number.parseFloat(b)];
  const padded = (text: string) => text.replace(/\d+/g, (digits) => digits.padStart(12, "0"));
  return x - y || (padded(a) < padded(b) ? -1 : 1);
}
