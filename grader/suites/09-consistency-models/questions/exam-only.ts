import type { QuestionTemplate } from "#engine/course/question.ts";
import type { Random } from "#lib/random";
import { joinWords } from "#lib/text";
import type { Exercise } from "#protocol/09-consistency-models";
import { findCase } from "#quiz/choices.ts";
import { type HistoryStep, listViolations } from "../scenarios/example-histories.ts";

/** Each of these models implies the ones after it. No finite history violates the last. */
const scale = [
  "linearizability",
  "sequential consistency",
  "causal consistency",
  "read your writes",
  "eventual consistency",
] as const;
/** What a history that violates each model does wrong. */
const faults = [
  "a read misses a write that had completed",
  "no single order respects every session and explains every read",
  "a read misses a write that causally precedes it",
  "a session misses its own write",
];
/** The histories have no overlapping operations, so a linearizable one would be obvious. */
const levels = [1, 2, 3, 4];
const conventions =
  "Each person is one session, x and y start at 0, and each operation returns before the one below it begins.";

/** Returns the index in `scale` of the strongest model that allows a history. */
function findLevel(steps: readonly HistoryStep[]): number {
  const violated = listViolations(steps);
  return scale.findIndex((model) => !violated.includes(model));
}

const isWrite = ([, action]: HistoryStep) => action.includes("=");

/** Draws a history of some level. Each key is written once, so the variants of causal consistency agree about it. */
function drawSteps(random: Random, length: number, level: number): HistoryStep[] | undefined {
  return findCase(() => {
    const secondWrite = random.between(1, 2);
    const steps = Array.from({ length }, (_, i): HistoryStep => {
      const key = i < secondWrite ? "x" : random.pick(["x", "y"]);
      let action = `${key}: ${random.pick(["1", "–"])}`;
      if (i === 0) action = "x = 1";
      if (i === secondWrite) action = "y = 1";
      return [random.pick(["Ann", "Bob", "Cat"]), action, 20 * i, 20 * i + 10];
    });
    // A session that reads a key twice either repeats itself or gives the answer away.
    const reads = steps.filter((step) => !isWrite(step)).map(([client, action]) => client + action[0]);
    const staleCount = steps.filter(([, action]) => action.endsWith("–")).length;
    return new Set(reads).size === reads.length && staleCount === 2 && findLevel(steps) === level
      ? steps
      : undefined;
  });
}

function formatStep(step: HistoryStep): string {
  const [client, action] = step;
  return `${client} ${isWrite(step) ? "writes" : "reads"} ${action.replace(":", " =").replace("–", "0")}`;
}

/** Says why a history violates the next stronger model, with the reads that it takes to show that. */
function explainLevel(steps: readonly HistoryStep[]): string {
  const level = findLevel(steps);
  let proof = steps;
  for (const read of steps.filter((step) => !isWrite(step))) {
    const rest = proof.filter((step) => step !== read);
    if (findLevel(rest) === level) proof = rest;
  }
  const reads = proof.filter((step) => !isWrite(step)).map(formatStep);
  return `violates ${scale[level - 1]}, because ${faults[level - 1]}: ${joinWords(reads)}.`;
}

/** Asks for the strongest model that allows a history. */
const strongest: QuestionTemplate<Exercise> = {
  name: "09.1/strongest",
  needsCourse: true,
  picksHardCases: true,
  make(_, { random }) {
    // The last model would reward a guess at whichever sounds weakest.
    const level = random.pick(levels.slice(0, -1));
    const steps = drawSteps(random, 7, level);
    if (!steps) return undefined;
    return {
      setting: `A replicated store produces this history. ${conventions}`,
      run: steps.map(formatStep),
      question: "Which is the strongest of these guarantees that the store could be providing?",
      answer: scale[level] as string,
      distractors: scale.slice(1),
      next: [],
      explanation: `The history is allowed by ${scale[level]}. It ${explainLevel(steps)}`,
    };
  },
};

/** Asks which of four histories tells two neighboring models apart. */
const separates: QuestionTemplate<Exercise> = {
  name: "09.1/separates",
  needsCourse: true,
  picksHardCases: true,
  make(_, { random }) {
    const order = random.shuffle(levels);
    const histories = order.map((level) => drawSteps(random, 5, level));
    if (!histories.every((steps) => steps !== undefined)) return undefined;
    const level = random.pick(levels.slice(0, -1));
    const names = order.map((_, i) => `history ${i + 1}`);
    const rows = [0, 1, 2, 3, 4].map((row) =>
      histories.map((steps) => formatStep(steps[row] as HistoryStep)),
    );
    return {
      setting: `These are four separate histories. ${conventions}`,
      run: [names, ...rows].map((cells) =>
        cells
          .map((cell) => cell.padEnd(21))
          .join("")
          .trimEnd(),
      ),
      question: `Which history satisfies ${scale[level]}, but not ${scale[level - 1]}?`,
      answer: names[order.indexOf(level)] as string,
      distractors: names,
      next: [],
      explanation: histories.map((steps, i) => `History ${i + 1} ${explainLevel(steps)}`).join(" "),
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [strongest, separates];
