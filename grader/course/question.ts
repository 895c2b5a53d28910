import type { Random } from "#lib/random";

/** What a template makes of one seed. */
export interface GeneratedQuestion {
  /** One to three sentences: who is there, and what they know. */
  readonly setting: string;
  /** The run up to the moment of the question, a line an event; or a table. It may be empty. */
  readonly run: readonly string[];
  readonly question: string;
  /** What really came next: read from the run, never typed in. */
  readonly answer: string;
  /** Other answers that a reader may think of. Those of the chapter's wrong answers come first. */
  readonly distractors: readonly string[];
  /** How the run went on, or what else shows that the answer is right. */
  readonly next: readonly string[];
  /** Why it had to come so, in a sentence. */
  readonly explanation: string;
}

/** What one question is drawn from. */
export interface QuestionDraw {
  readonly seed: number;
  /** Decides everything up to the question, and what the question asks. */
  readonly random: Random;
  /** Which future it is. In future 0 no message is late. In the others, nodes are slower or quicker from the question on. */
  readonly future: number;
  /** Whether the run is told. Most are made only to see whether they come to the same answer. */
  readonly isTraced: boolean;
}

/** Makes questions of one kind about the work of a chapter, one from each seed. */
export interface QuestionTemplate<Work> {
  /** "12.3/survives": the part whose section explains the answer, and a name. */
  readonly name: string;
  /** Returns undefined if nothing that is worth asking came about. */
  make(work: Work, draw: QuestionDraw): GeneratedQuestion | undefined;
}

/** A question as a reader gets it. */
export interface QuizQuestion {
  /** "12.3/survives:7" */
  readonly id: string;
  /** "12.3" */
  readonly part: string;
  readonly setting: string;
  readonly run: readonly string[];
  readonly question: string;
  readonly choices: readonly string[];
  /** The index of the right choice. */
  readonly answer: number;
  readonly next: readonly string[];
  readonly explanation: string;
  /** How many of the chapter's wrong answers foresee something else. */
  readonly missed: number;
}

/**
 * A question that was found worth asking. The run and the answer aren't kept: they are made again from the seed, so that they are
 * always true.
 */
export interface QuestionBankEntry {
  /** "12.3/survives:7" */
  readonly id: string;
  /** How many of the chapter's wrong answers foresee something else. */
  readonly missed: number;
  /** The wrong choices. */
  readonly wrong: readonly string[];
}
