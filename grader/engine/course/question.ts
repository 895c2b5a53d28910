import type { Random } from "#lib/random";
import type { Recording, TraceLine } from "#lib/trace";

/** An operation of a question's history, with the times of its invocation and its return. */
export interface QuizBar {
  readonly label: string;
  readonly from: number;
  readonly to: number;
}

/** The output of a question template for one seed. */
export interface GeneratedQuestion {
  /** One to three sentences that introduce the nodes and their state. */
  readonly setting: string;
  /** The trace up to the moment of the question, with one line per event, or a table. It may be empty. */
  readonly run: readonly string[];
  /** The operations that `run` draws, if it is a history. `drawHistory` returns both. */
  readonly bars?: readonly QuizBar[] | undefined;
  readonly question: string;
  /** The correct answer. Templates must read it from the run instead of hard-coding it. */
  readonly answer: string;
  /** Plausible incorrect choices. They are used after the choices that the chapter's wrong answers produce. */
  readonly distractors: readonly string[];
  /** The rest of the trace, or other evidence for the answer. */
  readonly next: readonly string[];
  /** A one-sentence explanation of the answer. */
  readonly explanation: string;
}

/** The inputs from which a template generates one question. */
export interface QuestionDraw {
  readonly seed: number;
  /** The source of all random choices up to and including the question itself. */
  readonly random: Random;
  /**
   * Selects the timing after the moment of the question. Future 0 has no extra delays, and the others slow nodes down
   * and skew their clocks. A question is only used if all futures give the same answer.
   */
  readonly future: number;
  /** Whether to record a trace. Most runs only cross-check the answer and don't need one. */
  readonly isTraced: boolean;
  /** If present, collects a recording of each trace that the template formats. */
  readonly recordings?: RecordedLines[];
}

/** The lines of a trace, and a recording whose events have the same numbers. */
export interface RecordedLines {
  readonly lines: readonly TraceLine[];
  readonly recording: Recording;
}

/** Generates one kind of quiz question by running an implementation of a chapter. */
export interface QuestionTemplate<Impl> {
  /** The ID of the part that explains the answer, followed by a name, such as "12.3/survives". */
  readonly name: string;
  /**
   * The part whose wrong answers the template is run on, if that isn't the part in its name. A question about a reading is
   * filed under a part of the core, but may run the code of an optional one.
   */
  readonly codePart?: string;
  /**
   * Marks a template that rejects easy cases itself, and whose answer follows from a definition instead of a design.
   * An exam runs it on the solution alone, whereas any other question must be one that a wrong answer gets wrong.
   */
  readonly picksHardCases?: true;
  /**
   * Lets exams use the template. Set it only if a good programmer who hasn't taken the course couldn't work out the answer,
   * because it depends on a rule or a definition that the question doesn't state and that common sense doesn't supply.
   */
  readonly needsCourse?: true;
  /** Generates the question for a seed, or returns undefined if the run produced nothing worth asking. */
  make(impl: Impl, draw: QuestionDraw): GeneratedQuestion | undefined;
}

/** The kinds of questions that show a puzzle's code, by their titles. The others ask what happens next. */
export const codeQuestionKinds = ["Find the bug", "Break it"] as const;
export type CodeQuestionKind = (typeof codeQuestionKinds)[number];

/** How to read a question that shows code. The quiz prints this with each such question. */
export const codeQuestionLegend =
  "Messages arrive in any order, and one that a run doesn't deliver is still in flight. If several of one type are in flight " +
  "between two nodes, an event means the oldest, unless it says otherwise. " +
  "A node that crashes loses its memory, timers and unsynced writes, and restarts at once. To report is to send to app.";

/** A multiple-choice question, ready to be displayed. */
export interface QuizQuestion extends Omit<GeneratedQuestion, "answer" | "distractors"> {
  /** The template's name and the seed, such as "12.3/survives:7". */
  readonly id: string;
  /** The ID of the part that explains the answer, such as "12.3". */
  readonly part: string;
  readonly kind?: CodeQuestionKind;
  /** The code that a question with a `kind` is about, with line numbers. */
  readonly code?: readonly string[];
  /** The choices, each of which may have several lines. */
  readonly choices: readonly string[];
  /** The index of the correct choice. */
  readonly answer: number;
  /** The recording of `run`, if it is a trace. It has only what `run` prints, so it doesn't give away the answer. */
  readonly runRecording?: Recording | undefined;
  /** The recording of `next`, if it is a trace, with the state of every node. */
  readonly nextRecording?: Recording | undefined;
  /** The number of wrong answers whose runs end differently, which serves as a measure of difficulty. */
  readonly missed: number;
}

/**
 * An entry in a chapter's questions.json. The trace and the answer aren't stored, because regenerating them from the
 * seed keeps them consistent with the code.
 */
export interface QuestionBankEntry {
  /** The template's name and the seed, such as "12.3/survives:7". */
  readonly id: string;
  /** The number of wrong answers whose runs end differently, which serves as a measure of difficulty. */
  readonly missed: number;
  /** The incorrect choices. */
  readonly wrong: readonly string[];
}
