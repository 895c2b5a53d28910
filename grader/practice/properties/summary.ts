import { pluralize } from "#lib/trace";
import type { CaughtWrongAnswer, PropertyCheck, PropertyReport } from "./check.ts";
import type { PropertyResult } from "./result.ts";

/** The result for one part, ready to be displayed. It never reveals the name of a wrong answer that wasn't caught. */
export interface CheckSummary {
  /** The ID of the part, such as "12.1". */
  readonly part: string;
  readonly properties: readonly PropertySummary[];
  /**
   * The wrong answers that this check caught. `evidence` is empty for those that an earlier check had already caught.
   */
  readonly caught: readonly CaughtWrongAnswer[];
  /** For each of the part's wrong answers, whether it has ever been caught. */
  readonly isCaught: readonly boolean[];
  /** A line such as "Caught so far: 2 of 38. Not yet: 1–5, 7–34, 36–38." */
  readonly progress: string;
}

/** The result for one property, ready to be displayed. */
export interface PropertySummary {
  readonly name: string;
  /** A line such as "catches 2 of 38 wrong answers: 6, 35". It is empty if the property was rejected. */
  readonly catches: string;
  /** Whether the property caught at least one wrong answer. */
  readonly isUseful: boolean;
  /** The counterexample, if the property fails on a correct solution. */
  readonly rejection?: { readonly messages: readonly string[]; readonly trace: readonly string[] };
}

/** Summarizes a check. `previouslyCaught` holds the names of the wrong answers that earlier checks caught. */
export function summarizeCheck(
  { part, wrong, properties }: PropertyCheck,
  previouslyCaught: readonly string[],
): CheckSummary {
  const all = properties.flatMap((report) => report.caught);
  const caught = wrong.flatMap((answer) => all.find(({ name }) => name === answer.name) ?? []);
  const names = new Set([...caught.map(({ name }) => name), ...previouslyCaught]);
  const uncaught = wrong.filter(({ name }) => !names.has(name)).map(({ number }) => number);
  const notYet = uncaught.length > 0 ? ` Not yet: ${formatRanges(uncaught)}.` : "";
  return {
    part,
    properties: properties.map((report) => summarizeProperty(report, wrong.length)),
    caught: caught.map((answer) =>
      previouslyCaught.includes(answer.name) ? { ...answer, evidence: [] } : answer,
    ),
    isCaught: wrong.map(({ name }) => names.has(name)),
    progress: `Caught so far: ${wrong.length - uncaught.length} of ${wrong.length}.${notYet}`,
  };
}

function summarizeProperty({ property, rejection, caught }: PropertyReport, count: number): PropertySummary {
  if (rejection)
    return { name: property, catches: "", isUseful: false, rejection: summarizeRejection(rejection) };
  const numbers = caught.length > 0 ? `: ${formatRanges(caught.map(({ number }) => number))}` : "";
  const catches = `catches ${caught.length} of ${pluralize(count, "wrong answer")}${numbers}`;
  return { name: property, catches, isUseful: caught.length > 0 };
}

function summarizeRejection({
  outcome,
  message,
  trace,
}: PropertyResult): NonNullable<PropertySummary["rejection"]> {
  const messages =
    outcome === "throws" ? [] : ["This property fails on a correct solution, in the following run:"];
  return { messages: message === "" ? messages : [...messages, message], trace };
}

/** Formats ascending integers as ranges, such as "1–3, 7, 9–12". */
export function formatRanges(numbers: readonly number[]): string {
  const ranges: [from: number, to: number][] = [];
  for (const number of numbers) {
    const last = ranges.at(-1);
    if (last?.[1] === number - 1) last[1] = number;
    else ranges.push([number, number]);
  }
  return ranges
    .map(([from, to]) => (from === to ? String(from) : `${from}${to === from + 1 ? ", " : "–"}${to}`))
    .join(", ");
}
