/*
 * Decides whether two questions are the same in substance. Comparing their text isn't enough, since a template may
 * vary only a node's name or an amount that plays no role, and a student who had seen one would know the other.
 *
 * Two questions are the same if they state the same facts and have the same answer, once names, numbers, times and the
 * order of lines are ignored. Changing any of those makes a new question only if it changes the answer, or if the
 * template declares that it is what the question is about (`QuestionTemplate.substance`).
 */
import { createHash } from "node:crypto";
import type { GeneratedQuestion, QuestionTemplate, QuizBar } from "#engine/course/question.ts";
import { splitQuestionText } from "#quiz/question-recording.ts";

type QuestionText = Pick<GeneratedQuestion, "setting" | "run" | "bars" | "question" | "answer">;
type Substance = NonNullable<QuestionTemplate<object>["substance"]>;

/** A sentence, a row of a table or an event. */
interface Fact {
  readonly text: string;
  /** Its place in time relative to the other facts, or "" if that doesn't matter. */
  readonly place: string;
}

/** The words that templates pick at random as sample data. They are interchangeable, like the IDs of nodes. */
const sampleWords =
  "ann bob cat dan eve fay book chair lamp tea mon tue bern copenhagen lima oslo reykjavik " +
  "america asia europe frankfurt ireland oregon sydney tokyo virginia";
const namePattern = new RegExp(`\\b(?:[a-z]\\d{1,3}|${sampleWords.replaceAll(" ", "|")})\\b`, "g");
/** Matches a version such as "(2, n3)", whose node only breaks ties and plays no other role. */
const versionPattern = /\((\d+), [a-z]\d\)/g;
/** Matches a revision ID, or a number in digits or words. */
const numberPattern = /\b(?:\d+-[\da-f]{8}|\d+(?:[.,]\d+)*|(?:one|two|three|four|five)\b)/g;

/** Returns a question's fingerprints. Two questions are the same in substance if they have one in common. */
export function listFingerprints(question: QuestionText, substance: Substance = []): string[] {
  const facts = listFacts(question, substance);
  const text = facts.map((fact) => fact.text).join("\n");
  const given = listMatches(text.replace(namePattern, "_"), numberPattern);
  const sorted = [...new Set(given.map(Number).filter(Number.isFinite))].sort((a, b) => a - b);
  const maskNumber = (number: string) =>
    substance.includes("numbers") ? `#${sorted.indexOf(Number(number))}` : "#";
  const describe = (subset: readonly Fact[], subject?: string) =>
    joinSet(subset.map((fact) => `${fact.place} ${maskFact(fact.text, maskNumber, subject)}`));
  // A name is identified by its role: the facts that it takes part in, and where.
  const roles = new Map<string, string>();
  for (const name of new Set(listMatches(text, namePattern))) {
    const own = facts.filter((fact) => listMatches(fact.text, namePattern).includes(name));
    roles.set(name, describe(own, name));
  }

  const answer = question.answer.toLowerCase();
  const answerRoles = listMatches(answer, namePattern).map((name) => roles.get(name) ?? "");
  const cast = substance.includes("roles") ? [...roles.values()] : [];
  const common = [describe(facts), joinSet(cast), joinSet(answerRoles)];
  // A number in the answer was either computed or copied from the question. We can't tell which, so we allow for both.
  const computed = maskNames(answer);
  const copied = computed.replace(numberPattern, (number) => (given.includes(number) ? "#" : number));
  return [...new Set([computed, copied])].map((reading) =>
    createHash("sha256")
      .update(JSON.stringify([...common, reading]))
      .digest("hex")
      .slice(0, 16),
  );
}

function listFacts({ setting, run, bars, question }: QuestionText, substance: Substance): Fact[] {
  const { lines, rest } = splitQuestionText(run);
  const events = lines.filter((line) => line !== undefined);
  const times = [...new Set(events.map(({ ms }) => ms))];
  const describeStep = (step: number) => (substance.includes("order") ? String(step) : "");
  return [
    ...`${setting} ${question}`.split(/(?<=[.?]) /).map((text) => ({ text, place: "" })),
    // Events at the same time share a step, since their order only reflects the names of the nodes.
    ...events.map(({ ms, who, what, note }) => ({
      text: `${who} ${what} ${note}`,
      place: describeStep(times.indexOf(ms)),
    })),
    ...rest.map((text, i) => ({ text, place: bars?.[i] ? describeBar(bars[i], bars) : describeStep(i) })),
  ].map(({ text, place }) => ({ text: text.toLowerCase().replace(versionPattern, "($1)"), place }));
}

/** Places a bar of a history by the number of bars that precede and follow it, which determines what it overlaps. */
function describeBar(bar: QuizBar, bars: readonly QuizBar[]): string {
  return `${bars.filter(({ to }) => to < bar.from).length}/${bars.filter(({ from }) => bar.to < from).length}`;
}

/** Blanks out everything in a fact that could change without making it another fact. `subject` stays recognizable. */
function maskFact(text: string, maskNumber: (number: string) => string, subject?: string): string {
  return (
    maskNames(text, subject)
      .replace(numberPattern, maskNumber)
      // Plurals follow from the numbers, and the lengths of bars and padding from the times.
      .replace(/\bhave\b/g, "has")
      .replace(/s\b/g, "")
      .replace(/[─\s]+/g, " ")
      .trim()
      // A row of masked numbers is the same fact at any length.
      .replace(/#(?: #)+(?!\d)/g, "#")
      // A list of names says which are members, regardless of their order.
      .replace(/[_@](?:(?:,| and)? [_@])+/g, (list) => (list.includes("@") ? "@" : "_"))
  );
}

/** Blanks out names, and the single letters that templates use as keys, values and labels. */
function maskNames(text: string, subject?: string): string {
  return text.replace(namePattern, (name) => (name === subject ? "@" : "_")).replace(/\b[a-z]\b/g, "_");
}

function listMatches(text: string, pattern: RegExp): string[] {
  return text.match(pattern) ?? [];
}

function joinSet(items: readonly string[]): string {
  return [...new Set(items)].sort().join("\n");
}
