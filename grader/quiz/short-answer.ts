/* The questions that a student answers in writing, on an exam. The exams' README says how to write one. */

import { type Random, Stream } from "#lib/random";

/** One lettered task of a question. */
export interface ShortAnswerTask {
  readonly ask: string;
  /** The model answer, as a paragraph or as the steps of a run. */
  readonly answer: string | readonly string[];
  /** The marking guide. Each item says what earns one point. */
  readonly marks: readonly string[];
}

/** A question with its model answers. Line breaks count as spaces, except between the lines of `table`. */
export interface ShortAnswer {
  readonly setting: string;
  readonly table?: readonly string[];
  /** Paragraphs that follow the setting, and are numbered from 1. */
  readonly items?: readonly string[];
  readonly tasks: readonly ShortAnswerTask[];
  /** Common wrong answers, for the marker. */
  readonly mistakes: string;
}

/** The inputs from which a template writes one version of its question. */
export interface ShortAnswerDraw {
  /** Is the same in every version of an exam. Use it for any choice that could make the question harder, such as the flaw. */
  readonly shared: Random;
  /** Differs between versions. Use it for numbers and for the order of things. */
  readonly random: Random;
  readonly people: readonly [string, string];
  /** Names for nodes, in ascending order. */
  readonly nodes: readonly [string, string, string, string, string];
}

/** Generates one short-answer question. */
export interface ShortAnswerTemplate {
  /** The ID of the part that teaches the answer, followed by a name, such as "12.2/completeness". */
  readonly name: string;
  /** The number of marks that its tasks have in all. */
  readonly points: number;
  make(draw: ShortAnswerDraw): ShortAnswer;
}

const people = ["Amy", "Eva", "Fay", "Ida", "Jon", "Leo", "Ned", "Raj", "Sue", "Uma", "Viv", "Zoe"];

/** Writes one version of a template's question. All versions of an exam must have the same `sharedSeed`. */
export function generateShortAnswer(
  template: ShortAnswerTemplate,
  sharedSeed: number,
  seed: number,
): ShortAnswer {
  const random = new Stream(seed, "version");
  const letter = random.pick([..."hkmruw"]);
  const [first = "", second = ""] = random.shuffle(people);
  return template.make({
    shared: new Stream(sharedSeed, "shared"),
    random,
    people: [first, second],
    nodes: [`${letter}1`, `${letter}2`, `${letter}3`, `${letter}4`, `${letter}5`],
  });
}

/** A change that breaks a protocol. */
export interface UnsafeChange {
  /** What the changed code does. It must not say what the protocol does instead. */
  readonly change: string;
  readonly run: readonly string[];
  /** What any run needs in order to expose the flaw, as a clause. */
  readonly trigger: string;
  /** The violation that such a run must end in, as a noun phrase. */
  readonly harm: string;
  readonly fix: string;
  readonly mistakes: string;
}

/** A change that looks suspicious, but violates no safety property. */
export interface SafeChange {
  readonly change: string;
  readonly reason: string;
}

function listRepairTasks(ask: string, verdict: string, flaw: UnsafeChange): ShortAnswerTask[] {
  return [
    {
      ask: `${ask} Number its steps, and end by saying which guarantee is violated.`,
      answer: flaw.run.map((step, i) => (i === 0 ? `${verdict} ${step}` : step)),
      marks: [
        `A run in which ${flaw.trigger}. Any other correct run that this change makes possible earns both points too.`,
        `The run continues to ${flaw.harm}, and every other rule of the protocol is obeyed.`,
      ],
    },
    {
      ask: "Fix it: state the rule that the code should follow instead.",
      answer: flaw.fix,
      marks: [`This rule, or another that stops all such runs. "Don't do that" isn't a rule.`],
    },
  ];
}

/** Asks for a run that exposes one of the flaws, and for the fix. It is worth 3 points. */
export function askToBreak(
  { shared }: ShortAnswerDraw,
  system: string,
  flaws: readonly UnsafeChange[],
): ShortAnswer {
  const flaw = shared.pick(flaws);
  return {
    setting: `${system} It works as in the course, except for this: ${flaw.change}`,
    tasks: listRepairTasks("Give a run that breaks it.", "", flaw),
    mistakes: flaw.mistakes,
  };
}

/** Shows an unsafe change and a safe one, and asks for a run, the fix and a defense of the other. It is worth 4 points. */
export function askWhichBreaks(
  { shared, random }: ShortAnswerDraw,
  system: string,
  unsafe: readonly UnsafeChange[],
  safe: readonly SafeChange[],
): ShortAnswer {
  const flaw = shared.pick(unsafe);
  const harmless = shared.pick(safe);
  const changes = random.shuffle([flaw.change, harmless.change]);
  const verdict = `Decision ${changes.indexOf(flaw.change) + 1} is unsafe.`;
  return {
    setting: `${system} Consider each of these decisions by itself, with everything else as in the course.`,
    items: changes,
    tasks: [
      ...listRepairTasks("One of the two is unsafe. Say which, and give a run that shows it.", verdict, flaw),
      {
        ask: "Explain why the other is safe.",
        answer: harmless.reason,
        marks: ["This reason, or another that covers every run. One run that goes well isn't enough."],
      },
    ],
    mistakes: `${flaw.mistakes} Picking the right decision earns nothing by itself.`,
  };
}
