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
  /** Another part that some of its cases rely on. An exam that leaves out that part doesn't use the template. */
  readonly alsoNeeds?: string;
  /** The number of marks that its tasks have in all. */
  readonly points: number;
  /** The templates that give a point for the same answer, and so shouldn't be on the same paper. One of a pair names the other. */
  readonly overlaps?: readonly string[];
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
  /** The marking guide for the run. Each item must need a step that only someone who knows the protocol would take. */
  readonly marks: readonly string[];
  /** A last task, about the correct protocol. Its wording must not reveal which change is the unsafe one. */
  readonly followUp: ShortAnswerTask;
  readonly mistakes: string;
}

/** A change that looks dangerous, but violates no safety property. */
export interface SafeChange {
  readonly change: string;
  readonly reason: string;
  /** The rules of the protocol that an explanation must use in order to earn its point. */
  readonly mark: string;
}

/**
 * Shows an unsafe change and a safe one, and asks for a run that breaks the first, a defense of the second, and the follow-up.
 * It doesn't ask for a fix, since anyone can undo a change.
 */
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
      {
        ask: `One of the two is unsafe. Say which, and give a run that ends in harm. Wherever a node makes a choice, say
          which rule of the protocol it follows.`,
        answer: flaw.run.map((step, i) => (i === 0 ? `${verdict} ${step}` : step)),
        marks: flaw.marks,
      },
      {
        ask: "Explain why the other is safe in every run. Say which rules of the protocol make the difference.",
        answer: harmless.reason,
        marks: [harmless.mark],
      },
      flaw.followUp,
    ],
    mistakes: `${flaw.mistakes} Picking the right decision earns nothing by itself, and nor does a run that skips the
      protocol's steps. Accept any other run or reason that is correct and as complete.`,
  };
}
