import { pluralize } from "#lib/trace";
import type { Caught, ClaimResult, PropertyCheck } from "./check.ts";
import type { PropertyResult } from "./result.ts";

/** What came of a learner's claims about a part, in words. A wrong answer has a name here only if a claim has caught it. */
export interface CheckSummary {
  /** "12.1" */
  readonly part: string;
  readonly properties: readonly PropertySummary[];
  /** What the claims have caught now. If an earlier claim had caught it before, there are no deeds. */
  readonly caught: readonly Caught[];
  /** For each wrong answer of the part, whether any claim has ever caught it. */
  readonly isCaught: readonly boolean[];
  /** "Caught so far: 2 of 38. Not yet: 1–5, 7–34, 36–38." */
  readonly progress: string;
}

export interface PropertySummary {
  readonly name: string;
  /** "catches 2 of 38 wrong answers: 6, 35", or nothing if the claim was refused. */
  readonly catches: string;
  readonly isUseful: boolean;
  /** Why the claim doesn't hold. */
  readonly rejection?: { readonly messages: readonly string[]; readonly trace: readonly string[] };
}

/** `before`: the names of the wrong answers that earlier claims have caught. */
export function summarizeCheck(
  { part, wrong, claims }: PropertyCheck,
  before: readonly string[],
): CheckSummary {
  const all = claims.flatMap((claim) => claim.caught);
  const caught = wrong.flatMap((it) => all.find(({ name }) => name === it.name) ?? []);
  const names = new Set([...caught.map(({ name }) => name), ...before]);
  const free = wrong.filter(({ name }) => !names.has(name)).map(({ number }) => number);
  const notYet = free.length > 0 ? ` Not yet: ${formatRanges(free)}.` : "";
  return {
    part,
    properties: claims.map((claim) => summarizeProperty(claim, wrong.length)),
    caught: caught.map((it) => (before.includes(it.name) ? { ...it, deeds: [] } : it)),
    isCaught: wrong.map(({ name }) => names.has(name)),
    progress: `Caught so far: ${wrong.length - free.length} of ${wrong.length}.${notYet}`,
  };
}

function summarizeProperty({ claim, refusal, caught }: ClaimResult, count: number): PropertySummary {
  if (refusal) return { name: claim, catches: "", isUseful: false, rejection: summarizeRejection(refusal) };
  const numbers = caught.length > 0 ? `: ${formatRanges(caught.map(({ number }) => number))}` : "";
  const catches = `catches ${caught.length} of ${pluralize(count, "wrong answer")}${numbers}`;
  return { name: claim, catches, isUseful: caught.length > 0 };
}

function summarizeRejection({
  came,
  sentence,
  story,
}: PropertyResult): NonNullable<PropertySummary["rejection"]> {
  const messages = came === "throws" ? [] : ["This claim refuses a right design, which did this:"];
  return { messages: sentence === "" ? messages : [...messages, sentence], trace: story };
}

/** "1–3, 7, 9–12" */
export function formatRanges(numbers: readonly number[]): string {
  const runs: [from: number, to: number][] = [];
  for (const number of numbers) {
    const last = runs.at(-1);
    if (last?.[1] === number - 1) last[1] = number;
    else runs.push([number, number]);
  }
  return runs
    .map(([from, to]) => (from === to ? String(from) : `${from}${to === from + 1 ? ", " : "–"}${to}`))
    .join(", ");
}
