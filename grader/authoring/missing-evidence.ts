/*
 * Checks that shortening a failure has kept its evidence. The excerpt is chosen from a failure's subjects and citations, and
 * never from its message. This does the opposite: it reads the message as a learner would, and looks in the excerpt for
 * whatever the message says took part in the run.
 */

import type { Overlay } from "#engine/compiler/overlay.ts";
import { applyDiagnosis, planDiagnosis } from "#engine/replay/diagnosis/request.ts";
import { runDiagnosis } from "#engine/replay/run-diagnosis.ts";
import type { Grader, WorkOptions } from "#engine/runner/grader.ts";
import { findPrimaryFailure, type PartVerdict } from "#engine/runner/score.ts";
import type { RecordedEvent } from "#lib/trace";

/** A failure as its verdict prints it, and the whole run that the excerpt was taken from. */
export interface PrintedFailure {
  readonly message: string;
  readonly excerpt: readonly string[];
  /** It is empty if the run involved no node. */
  readonly events: readonly Pick<RecordedEvent, "kind" | "actor" | "peer" | "payload">[];
}

/** Shrinks the failure of a graded part as its verdict would, and lists what occurs in its run and what its excerpt lacks. */
export async function checkEvidence(
  grader: Grader,
  part: PartVerdict,
  { slug, overlay, seed, cache }: { slug: string; overlay: Overlay; seed: number } & WorkOptions,
): Promise<{ missingEvidence: string[]; occurrences: readonly string[] }> {
  const request = planDiagnosis(slug, part, seed);
  const diagnosis = request && (await runDiagnosis(grader, overlay, { ...request, effort: 0 }, { cache }));
  const failure = findPrimaryFailure(diagnosis ? applyDiagnosis(part, diagnosis) : part);
  const { message = "", trace = [], occurrences = [] } = failure?.outcome ?? {};
  const events = diagnosis?.report?.viewerData?.recording.events ?? [];
  return { missingEvidence: listMissingEvidence({ message, excerpt: trace, events }), occurrences };
}

/** Returns a clause for each thing that the message names and the excerpt lacks, and for a comparison of equal texts. */
export function listMissingEvidence({ message, excerpt, events }: PrintedFailure): string[] {
  const claims = keepClaims(message);
  const shown = excerpt.join("\n");
  const names = [...listNames(events)].filter((name) => mentions(claims, name) && !mentions(shown, name));
  const quotes = listQuotes(claims, events).filter(
    (pieces) => !excerpt.some((line) => pieces.every((piece) => mentions(line, piece))),
  );
  const numbers = listNumbers(claims, events).filter(
    ([field, value]) => ![" = ", ": ", " "].some((sign) => mentions(shown, `${field}${sign}${value}`)),
  );
  const omitted = [
    ...names,
    ...numbers.map((pair) => pair.join(" ")),
    ...quotes.map(([type, ...fields]) => `${type} with ${fields.join(", ")}`),
  ];
  return [
    ...omitted.map((name) => `the message names ${name}, which the run has but the excerpt omits`),
    ...listEqualComparisons(message).map((text) => `"expected" and "got" both print as ${text}`),
  ];
}

/** The parts of a message that don't say that something happened in the run. */
const nonClaims = [
  // The name of the anomaly, such as "Late Commit".
  /^[^:.]{1,40}: /,
  // The plan of a directed run, and a summary whose purpose is to stand in for the omitted events.
  /\b(The test's plan|In this run), .*/s,
  /\bexpected\b.*?(?=, got\b|, but\b|\. |$)/gis,
  /(?<=\bnever sent (\w+ ){0,2})an? \w+/g,
  /\bno \w+ has \w+ \w+/g,
  /\b(no|without|instead of) (an? |new |further |unconfirmed )?[\w-]+( (from|to|for) [\w-]+)?/g,
];

function keepClaims(message: string): string {
  return nonClaims.reduce((text, pattern) => text.replace(pattern, " "), message);
}

/** Returns the run's nodes, its types of messages, and those of its fields and values that can't be ordinary words. */
function listNames(events: PrintedFailure["events"]): Set<string> {
  const names = new Set<string>();
  const visit = (value: unknown) => {
    if (typeof value === "string" && /^[a-z][\w./:-]*\d$/i.test(value)) names.add(value);
    if (typeof value !== "object" || value === null) return;
    for (const [field, item] of Object.entries(value)) {
      if (/^[a-z]+[A-Z]/.test(field) && !field.endsWith("Ms")) names.add(field);
      visit(item);
    }
  };
  for (const { kind, actor, peer, payload } of events) {
    if (kind !== "send") continue;
    const { type } = Object(payload);
    if (typeof type === "string") names.add(type);
    visit([actor, peer, payload]);
  }
  return names;
}

/** Finds the phrases, such as "seq 3", that quote a field of a message. "Term 3" may only describe a node's state. */
function listNumbers(claims: string, events: PrintedFailure["events"]): string[][] {
  const phrases = new Set(claims.match(/\b(seq|id|lsn|[a-z]+[A-Z]\w*) \d+\b/g));
  return [...phrases]
    .map((phrase) => phrase.split(" "))
    .filter(([field = "", value]) =>
      events.some(({ kind, payload }) => kind === "send" && Object(payload)[field] === Number(value)),
    );
}

/** Finds the messages of the run that are quoted with their fields, and returns each as its type and its plain fields. */
function listQuotes(claims: string, events: PrintedFailure["events"]): string[][] {
  const quotes = [...claims.matchAll(/\b([A-Z]\w+) ((?:\w+ = [\w.-]*\w(?:, )?)+)/g)];
  return quotes.flatMap(([, type = "", text = ""]) => {
    const fields = text.split(", ").filter(Boolean);
    const isQuoted = (payload: { [field: string]: unknown }) =>
      payload.type === type &&
      fields.every((field) =>
        Object.entries(payload).some(([name, value]) => field === `${name} = ${value}`),
      );
    return events.some(({ kind, payload }) => kind === "send" && isQuoted(Object(payload)))
      ? [[type, ...fields]]
      : [];
  });
}

/** Returns whether a text has a name as a whole word, or its plural. "c-1" is no mention of "c-1-2", or the reverse. */
function mentions(text: string, name: string): boolean {
  const escaped = name.replace(/[^\w ]/g, "\\$&");
  return text.includes(name) && new RegExp(`(?<!\\w)${escaped}s?(?!\\w|-\\d)`).test(text);
}

/** Finds each "expected X, got X". Words such as "a vector after" may precede a long value. */
function listEqualComparisons(message: string): string[] {
  const comparisons = [...message.matchAll(/\bexpected (.+?), got (.+?)(?=\. [A-Z]|\.?$)/gis)];
  return comparisons.flatMap(([, expected = "", actual = ""]) =>
    expected === actual || (actual.endsWith("…") && expected.endsWith(actual)) ? [actual] : [],
  );
}
