import type { QuestionTemplate } from "#engine/course/question.ts";
import { type CounterInput, counter, linearizable } from "#lib/check";
import { History, type LogRow } from "#lib/history";
import type { Random } from "#lib/random";
import { joinWords } from "#lib/text";
import type { Exercise } from "#protocol/01-first-node";
import { drawHistory, findCase, formatList, listNearMisses } from "#quiz/choices.ts";

/** An operation on a counter. `value` is the amount of an add, or the result of a read. */
interface TimedCall {
  readonly name: string;
  readonly type: "add" | "read";
  readonly value: number;
  readonly from: number;
  readonly to: number;
}

/** Each subset of these has a different sum, so a read shows exactly which adds it has seen. */
const amounts = [1, 2, 4];
const totals = [0, 1, 2, 3, 4, 5, 6, 7];
const setting =
  "A counter starts at 0. Each bar runs from an operation's invocation to its return, at the times shown.";

function isLinearizable(calls: readonly TimedCall[]): boolean {
  const rows = calls.map(
    ({ name, type, value, from, to }): LogRow<CounterInput, number> =>
      type === "add" ? [name, { type, amount: value }, from, to] : [name, { type }, from, to, value],
  );
  return linearizable(History.of(rows).operations, counter).ok === true;
}

/** Returns the results that a read could have in a history with these other operations. */
function listResults(read: TimedCall, others: readonly TimedCall[]): number[] {
  return totals.filter((value) => isLinearizable([...others, { ...read, value }]));
}

/** Draws a history in which no two times are equal, and each read would be legal if it were the only one. */
function drawCalls(random: Random, readCount: number) {
  const values = random.shuffle([...amounts, ...Array<number>(readCount).fill(0)]);
  const times = random.shuffle(Array.from({ length: 2 * values.length }, (_, i) => 3 * i));
  const calls = values
    .map((value) => ({ value, ends: times.splice(0, 2) }))
    .map(({ value, ends }) => ({ value, from: Math.min(...ends), to: Math.max(...ends) }))
    .sort((a, b) => a.from - b.from)
    .map((call, i): TimedCall => ({ ...call, name: `c${i + 1}`, type: call.value > 0 ? "add" : "read" }));
  const adds = calls.filter(({ type }) => type === "add");
  const reads = calls
    .filter(({ type }) => type === "read")
    .map((read) => ({ ...read, value: random.pick(listResults(read, adds)) }));
  return { adds, reads };
}

function drawBars(calls: readonly TimedCall[], hidden?: TimedCall) {
  const bars = calls
    .toSorted((a, b) => a.from - b.from)
    .map(({ name, type, value, from, to }) => {
      const action = `${name} ${type}s ${name === hidden?.name ? "?" : value}`;
      return { label: `${action.padEnd(13)}${from} to ${to}`, from, to };
    });
  return drawHistory(bars, 24);
}

/** Asks for all the legal results of a read, some of which only the other reads rule out. */
const possibleValues: QuestionTemplate<Exercise> = {
  name: "01.3/possible-values",
  needsCourse: true,
  picksHardCases: true,
  make: (_, { random }) =>
    findCase(() => {
      const { adds, reads } = drawCalls(random, 3);
      const asked = random.pick(reads);
      const others = [...adds, ...reads.filter((read) => read !== asked)];
      const legal = listResults(asked, others).map(String);
      const plausible = listResults(asked, adds).map(String);
      const excluded = plausible.filter((value) => !legal.includes(value));
      if (legal.length < 2 || excluded.length === 0) return undefined;
      const trap = random.pick(excluded);
      const doubtful = random.pick(plausible.filter((value) => value !== trap));
      return {
        setting,
        ...drawBars([...adds, ...reads], asked),
        question: `Which are all the results of ${asked.name}'s read that make this history linearizable?`,
        answer: formatList(legal),
        distractors: listNearMisses(plausible, legal, [trap, doubtful]),
        next: [],
        explanation:
          `The times of the adds alone would allow ${joinWords(plausible)}. ` +
          `The same order must also explain the other reads, which rules out ${joinWords(excluded)}.`,
      };
    }),
};

/** Asks which read keeps a history from being linearizable. */
const culprit: QuestionTemplate<Exercise> = {
  name: "01.3/culprit",
  needsCourse: true,
  picksHardCases: true,
  make: (_, { random }) =>
    findCase(() => {
      const { adds, reads } = drawCalls(random, 4);
      const [found, another] = reads.filter((_, i) => isLinearizable([...adds, ...reads.toSpliced(i, 1)]));
      // With equal results, the odd one out would be too good a guess.
      if (!found || another || new Set(reads.map(({ value }) => value)).size < reads.length) return undefined;
      const legal = listResults(found, [...adds, ...reads.filter((read) => read !== found)]);
      return {
        setting,
        ...drawBars([...adds, ...reads]),
        question: "This history isn't linearizable. Without which one read would it be?",
        answer: `${found.name}'s`,
        distractors: reads.map(({ name }) => `${name}'s`),
        next: [],
        explanation:
          "Each read is legal by itself, but one order must explain them all. " +
          `In the orders that explain the other three, ${found.name} reads ${legal.join(" or ")}.`,
      };
    }),
};

export const templates: readonly QuestionTemplate<Exercise>[] = [possibleValues, culprit];
