import type {
  GeneratedQuestion,
  QuestionBankEntry,
  QuestionDraw,
  QuestionTemplate,
  QuizQuestion,
  RecordedLines,
} from "#engine/course/question.ts";
import { resetStepBudget, takeRunaway } from "#lib/exercise";
import { Stream } from "#lib/random";
import { attempt } from "#support/attempt.ts";
import { findRecording } from "./question-recording.ts";

/** The implementations that a question is generated from and validated against. */
export interface ImplementationSet<Impl> {
  /** The solution whose run the question shows. */
  readonly reference: Impl;
  /**
   * Alternative solutions. If one answers differently, the answer depends on a design choice instead of the protocol.
   */
  readonly right: readonly Impl[];
  /**
   * Wrong answers. Their outcomes become distractors, and the number that differ measures the question's difficulty.
   */
  readonly wrong: readonly Impl[];
}

/** The alternative timings under which the answer must stay the same (see `QuestionDraw.future`). */
const futures = [1, 2, 3];
const maxChoices = 4;
/** The maximum length of a trace, so that it fits on one screen with the question. */
const maxLines = 25;

/** Runs a template on one implementation, without validating the question. */
export function draftQuestion<Impl>(
  template: QuestionTemplate<Impl>,
  seed: number,
  impl: Impl,
): GeneratedQuestion | undefined {
  return template.make(impl, { ...createDraw(template, seed), isTraced: true });
}

/** Returns whether another question with this answer would let a reader guess a template's answers without thinking. */
export function isTooFrequent(answer: string, previousAnswers: readonly string[]): boolean {
  return previousAnswers.filter((previous) => previous === answer).length > 2 + previousAnswers.length * 0.55;
}

/** Generates and validates the question for a seed. If it is unsuitable, returns the reason as a string. */
export function generateQuestion<Impl>(
  template: QuestionTemplate<Impl>,
  seed: number,
  impls: ImplementationSet<Impl>,
): QuizQuestion | string {
  const generated = draftQuestion(template, seed, impls.reference);
  if (!generated) return "nothing to ask";
  if (generated.run.length > maxLines) return "too long";
  for (const future of futures) {
    const other = tryGenerate(template, seed, impls.reference, future);
    if (other?.answer !== generated.answer)
      return `${generated.answer}, or ${other?.answer}: it depends on timing`;
  }
  for (const impl of impls.right) {
    const other = tryGenerate(template, seed, impl);
    if (other && isSameQuestion(generated, other) && other.answer !== generated.answer)
      return `${generated.answer}, or ${other.answer}: it depends on the design`;
  }
  const missed = impls.wrong.flatMap((impl) => {
    const other = tryGenerate(template, seed, impl);
    return other && isSameQuestion(generated, other) && other.answer !== generated.answer
      ? [other.answer]
      : [];
  });
  const distractors = pickDistractors(generated, missed);
  if (distractors.length === 0) return "only one choice";
  return buildQuestion(template, seed, generated, { missed: missed.length, wrong: distractors });
}

/** Regenerates a question of the bank. Returns undefined if the template no longer produces one for this seed. */
export function regenerateQuestion<Impl>(
  template: QuestionTemplate<Impl>,
  seed: number,
  impl: Impl,
  entry: Pick<QuestionBankEntry, "missed" | "wrong">,
): QuizQuestion | undefined {
  const recordings: RecordedLines[] = [];
  const generated = template.make(impl, { ...createDraw(template, seed), isTraced: true, recordings });
  if (!generated) return undefined;
  return {
    ...buildQuestion(template, seed, generated, entry),
    runRecording: findRecording(generated.run, recordings, true),
    nextRecording: findRecording(generated.next, recordings, false),
  };
}

function buildQuestion<Impl>(
  template: QuestionTemplate<Impl>,
  seed: number,
  { answer, distractors: _, ...text }: GeneratedQuestion,
  { missed, wrong }: Pick<QuestionBankEntry, "missed" | "wrong">,
): QuizQuestion {
  // Sort the choices so that their order doesn't give the answer away.
  const choices = [answer, ...wrong.filter((choice) => !isEquivalent(choice, answer))].sort(compareChoices);
  return {
    id: `${template.name}:${seed}`,
    part: template.name.split("/")[0] as string,
    ...text,
    choices,
    answer: choices.indexOf(answer),
    missed,
  };
}

/**
 * Returns whether another implementation produced the same question. It may not: a different hash function, for
 * example, gives a different ring. Untraced runs are empty, so they aren't compared.
 */
function isSameQuestion({ question, run }: GeneratedQuestion, other: GeneratedQuestion): boolean {
  return other.question === question && (other.run.length === 0 || other.run.join("\n") === run.join("\n"));
}

/** Runs a template without tracing. Returns undefined if it throws, which a wrong answer can do at any point. */
function tryGenerate<Impl>(
  template: QuestionTemplate<Impl>,
  seed: number,
  impl: Impl,
  future = 0,
): GeneratedQuestion | undefined {
  return attempt(() => template.make(impl, createDraw(template, seed, future)));
}

function createDraw({ name }: { readonly name: string }, seed: number, future = 0): QuestionDraw {
  resetStepBudget();
  // A wrong answer may have looped forever outside a simulation, and the next simulation would take the blame.
  takeRunaway();
  return { seed, random: new Stream(seed, "question", name), future, isTraced: false };
}

/** Picks the incorrect choices, preferring the outcomes that wrong answers produce most often. */
function pickDistractors({ answer, distractors }: GeneratedQuestion, missed: readonly string[]): string[] {
  const groups = [...Map.groupBy(missed, (choice) => choice)];
  const byFrequency = groups.sort(([, a], [, b]) => b.length - a.length).map(([choice]) => choice);
  return [...new Set([...byFrequency, ...distractors])]
    .filter((choice) => !isEquivalent(choice, answer) && !isNear(choice, answer))
    .slice(0, maxChoices - 1);
}

/**
 * Returns whether two choices list the same items, such as "n1, n2" and "n2, n1", in which case both would be correct.
 */
function isEquivalent(one: string, other: string): boolean {
  const [a, b] = [one, other].map((choice) => [...new Set(choice.split(", "))].sort().join());
  return a === b;
}

/**
 * Returns whether two numbers are within 1% of each other, so that a reader would need a calculator to choose. For
 * estimates, such as "about 14%" and "about 15%", the margin is 10%, because both would be correct.
 */
function isNear(one: string, other: string): boolean {
  const estimate = /^about /i;
  const a = Number.parseFloat(one.replace(estimate, ""));
  const b = Number.parseFloat(other.replace(estimate, ""));
  const margin = estimate.test(one) ? 0.1 : 0.01;
  return a !== b && Math.abs(a - b) < margin * Math.abs(b);
}

/** Orders choices numerically if they are numbers, and in natural sort order otherwise. */
function compareChoices(a: string, b: string): number {
  const x = Number.parseFloat(a);
  const y = Number.parseFloat(b);
  const padNumbers = (text: string) => text.replace(/\d+/g, (digits) => digits.padStart(12, "0"));
  return x - y || (padNumbers(a) < padNumbers(b) ? -1 : 1);
}
