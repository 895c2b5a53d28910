import { bisect, removeChunks } from "#lib/nemesis";
import type { Choice } from "../testkit/choices.ts";

/** Runs a recording. If it still fails in the same way, returns the decisions that the run really made. */
export type ChoiceAttempt = (choices: readonly Choice[]) => readonly Choice[] | undefined;

/** Alternating indexes of a choice and of an element within it, ending at a choice. */
type ChoicePath = readonly number[];

/**
 * Simplifies the recording of a failing run by removing list elements and lowering integers, until neither helps.
 * `attempt` bounds the cost, by returning undefined once it has run out of budget.
 */
export function shrinkChoices(failing: readonly Choice[], attempt: ChoiceAttempt): readonly Choice[] {
  let best = failing;
  const tryChoice = (path: ChoicePath, choice: Choice) => {
    const result = attempt(replaceChoice(best, path, choice));
    // An edit can change how later decisions are interpreted, so it doesn't always make the run simpler.
    if (!result || !isSimpler(result, best)) return false;
    best = result;
    return true;
  };
  for (let previous: readonly Choice[] | undefined; previous !== best; ) {
    previous = best;
    for (const path of listPaths(best, "object"))
      removeElements(
        () => getChoice(best, path),
        (list) => tryChoice(path, list),
      );
    for (const path of listPaths(best, "number"))
      lowerInteger(getChoice(best, path), (value) => tryChoice(path, value));
  }
  return best;
}

/** Tries to remove ever smaller chunks of a list, as in delta debugging (Zeller and Hildebrandt, 2002). */
function removeElements(getList: () => Choice | undefined, tryList: (list: Choice) => boolean): void {
  const getElements = () => {
    const list = getList();
    return typeof list === "object" ? list : [];
  };
  removeChunks(
    () => [...getElements()],
    (chunk) => tryList(getElements().filter((element) => !chunk.includes(element))),
  );
}

function lowerInteger(choice: Choice | undefined, tryValue: (value: number) => boolean): void {
  if (typeof choice !== "number" || choice === 0 || tryValue(0)) return;
  // A small value often works where the ones between it and the original don't.
  if ([1, 2].some((value) => value < choice && tryValue(value))) return;
  if (choice > 3) bisect(2, choice, tryValue);
}

/** Lists the paths of the choices of one type, outermost first. */
function listPaths(choices: readonly Choice[], type: "number" | "object"): ChoicePath[] {
  return choices.flatMap((choice, i) => {
    const elements = typeof choice === "object" ? choice : [];
    const nested = elements.flatMap((element, j) => listPaths(element, type).map((path) => [i, j, ...path]));
    return typeof choice === type ? [[i], ...nested] : nested;
  });
}

function getChoice(
  choices: readonly Choice[],
  [index = 0, element, ...rest]: ChoicePath,
): Choice | undefined {
  const choice = choices[index];
  if (element === undefined) return choice;
  return typeof choice === "object" ? getChoice(choice[element] ?? [], rest) : undefined;
}

function replaceChoice(
  choices: readonly Choice[],
  [index, element, ...rest]: ChoicePath,
  replacement: Choice,
): Choice[] {
  return choices.map((choice, i) => {
    if (i !== index) return choice;
    if (element === undefined) return replacement;
    if (typeof choice !== "object") return choice;
    return choice.map((nested, j) => (j === element ? replaceChoice(nested, rest, replacement) : nested));
  });
}

/** Orders recordings by their number of list elements, and then by their integers. */
function isSimpler(a: readonly Choice[], b: readonly Choice[]): boolean {
  const [left, right] = [a, b].map((choices) => [countElements(choices), ...listIntegers(choices)]) as [
    number[],
    number[],
  ];
  const index = left.findIndex((value, i) => value !== right[i]);
  return index < 0 ? left.length < right.length : (left[index] as number) < (right[index] ?? 0);
}

function countElements(choices: readonly Choice[]): number {
  const elements = choices.flatMap((choice) => (typeof choice === "object" ? choice : []));
  return elements.reduce((count, element) => count + 1 + countElements(element), 0);
}

function listIntegers(choices: readonly Choice[]): number[] {
  return choices.flatMap((choice) => {
    if (typeof choice === "object") return choice.flatMap(listIntegers);
    return typeof choice === "number" ? [choice] : [];
  });
}
