import { createHmac } from "node:crypto";
import type { QuestionBankEntry, QuestionTemplate, QuizQuestion } from "#engine/course/question.ts";
import type { ChapterImplementations } from "#quiz/chapter-variants.ts";
import { draftQuestion, generateQuestion, isTooFrequent } from "#quiz/generate.ts";
import { listFingerprints } from "./fingerprint.ts";

/** A question on an exam. It has no ID, because that would contain its seed. */
export interface ExamQuestion extends Omit<QuizQuestion, "id" | "missed" | "runRecording" | "nextRecording"> {
  /** The name of the template, such as "12.2/survives". */
  readonly template: string;
  readonly fingerprints: readonly string[];
}

/** A chapter's templates, public questions and implementations. */
export interface ExamChapter {
  readonly slug: string;
  readonly templates: readonly QuestionTemplate<object>[];
  /** The parts that the exam may ask about. */
  readonly parts: readonly string[];
  /** The public questions, which students may have seen. */
  readonly bank: readonly Pick<QuestionBankEntry, "id">[];
  readonly implementations: Pick<ChapterImplementations, "loadFor" | "loadSolution">;
}

/** Returns a secret seed for each list of labels. */
export type ExamSeeds = (...labels: readonly (string | number)[]) => number;

/**
 * Derives an exam's seeds one-way. A student who recovers the seed of a question by brute force learns nothing about
 * the other questions, other exams or the class secret.
 */
export function createExamSeeds(secret: string, name: string): ExamSeeds {
  return (...labels) =>
    createHmac("sha256", secret)
      .update(JSON.stringify(["exam", name, ...labels]))
      .digest()
      .readUIntBE(0, 6);
}

/** Returns the fingerprints of all the questions in a chapter's public bank. */
export async function listBankFingerprints(chapter: ExamChapter): Promise<string[]> {
  const solution = await chapter.implementations.loadSolution();
  return chapter.bank.flatMap(({ id }) => {
    const [name, seed] = id.split(":");
    const template = chapter.templates.find((candidate) => candidate.name === name);
    const question = template && draftQuestion(template, Number(seed), solution);
    return question ? listFingerprints(question, template.substance) : [];
  });
}

/** The number of consecutive rejected seeds after which a template counts as exhausted. */
const maxAttempts = 150;

/** Draws valid, unseen questions from one template. */
export class QuestionPool {
  readonly #chapter: ExamChapter;
  readonly #template: QuestionTemplate<object>;
  readonly #seeds: ExamSeeds;
  readonly #seen: Set<string>;
  readonly #answers: string[] = [];
  /** The questions that have been drawn but not yet taken, by their number of choices. */
  readonly #spare = new Map<number, ExamQuestion[]>();
  #seedCount = 0;

  /** `seen` has the fingerprints to avoid. The pool adds those of each question that it draws. */
  constructor(chapter: ExamChapter, template: QuestionTemplate<object>, seeds: ExamSeeds, seen: Set<string>) {
    this.#chapter = chapter;
    this.#template = template;
    this.#seeds = seeds;
    this.#seen = seen;
  }

  /** Returns `count` questions that have equally many choices, or undefined if the template has run out. */
  async take(count: number): Promise<ExamQuestion[] | undefined> {
    for (let question = await this.#draw(); question; question = await this.#draw()) {
      const group = [...(this.#spare.get(question.choices.length) ?? []), question];
      this.#spare.set(question.choices.length, group.length === count ? [] : group);
      if (group.length === count) return group;
    }
    return undefined;
  }

  async #draw(): Promise<ExamQuestion | undefined> {
    const template = this.#template;
    const { implementations } = this.#chapter;
    const solution = await implementations.loadSolution();
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const seed = this.#seeds("question", template.name, this.#seedCount++);
      // Validation takes dozens of runs, so the checks that need only one come first.
      const draft = draftQuestion(template, seed, solution);
      if (!draft || isTooFrequent(draft.answer, this.#answers)) continue;
      const fingerprints = listFingerprints(draft, template.substance);
      if (fingerprints.some((fingerprint) => this.#seen.has(fingerprint))) continue;
      const question = generateQuestion(template, seed, await implementations.loadFor(template));
      if (typeof question === "string") continue;
      for (const fingerprint of fingerprints) this.#seen.add(fingerprint);
      this.#answers.push(draft.answer);
      const { id: _id, missed: _missed, ...printable } = question;
      return { ...printable, template: template.name, fingerprints };
    }
    return undefined;
  }
}
