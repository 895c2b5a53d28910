import { createHash, createHmac } from "node:crypto";
import type {
  GeneratedQuestion,
  QuestionBankEntry,
  QuestionTemplate,
  QuizQuestion,
} from "#engine/course/question.ts";
import type { ChapterImplementations } from "#quiz/chapter-variants.ts";
import { draftQuestion, generateQuestion } from "#quiz/generate.ts";
import { generateShortAnswer, type ShortAnswer, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

/** Where a question on an exam comes from. It has no ID, because that would contain its seed. */
interface QuestionOrigin {
  readonly part: string;
  /** A hash that two questions share if one gives the other away. */
  readonly fingerprint: string;
  /** The name of the template. An instructor's own question has none. */
  readonly template?: string;
}

/** A multiple-choice question on an exam. */
export type ChoiceQuestion = QuestionOrigin &
  Pick<QuizQuestion, "setting" | "run" | "question" | "choices" | "answer" | "next" | "explanation">;

/** A question on an exam that is answered in writing. */
export type ShortAnswerQuestion = QuestionOrigin & ShortAnswer;

export type ExamQuestion = ChoiceQuestion | ShortAnswerQuestion;

export const isShortAnswer = (question: ExamQuestion) => "tasks" in question;
export const isMultipleChoice = (question: ExamQuestion) => "choices" in question;

/** Adds up the points of some questions. A multiple-choice question is worth one. */
export function sumPoints(questions: readonly ExamQuestion[]): number {
  return questions.reduce(
    (sum, question) =>
      sum + (isShortAnswer(question) ? question.tasks.flatMap(({ marks }) => marks).length : 1),
    0,
  );
}

/** A part that an exam may ask about. */
export interface ExamPart {
  readonly part: string;
  readonly minutes: number;
}

/** A chapter's material for questions. */
export interface ExamChapter {
  readonly slug: string;
  readonly parts: readonly ExamPart[];
  readonly templates: readonly QuestionTemplate<object>[];
  readonly shortAnswers: readonly ShortAnswerTemplate[];
  /** The public questions, which students may have seen. */
  readonly bank: readonly Pick<QuestionBankEntry, "id">[];
  readonly implementations: Pick<ChapterImplementations, "loadFor" | "loadSolution">;
}

/** Generates the questions of one template. */
export interface QuestionPool {
  readonly name: string;
  readonly part: string;
  readonly points: number;
  readonly isShortAnswer: boolean;
  /** The templates that shouldn't be on the same paper. */
  readonly overlaps?: readonly string[];
  /**
   * Returns the candidates for one question of an exam, of which version `v` may take those whose index is `v` modulo
   * `versionCount`. No multiple-choice question has a `used` fingerprint. If the pool has run out, there are none.
   */
  draw(
    getSeed: (attempt: number) => number,
    versionCount: number,
    used: ReadonlySet<string>,
  ): Promise<ExamQuestion[]>;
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

function hashTexts(texts: readonly string[]): string {
  return createHash("sha256").update(texts.join("\n")).digest("hex").slice(0, 16);
}

/** Returns the fingerprint of a multiple-choice question. A known case with new values is a new question. */
export function getFingerprint({
  setting,
  run,
  question,
}: Pick<GeneratedQuestion, "setting" | "run" | "question">): string {
  return hashTexts([setting, ...run, question]);
}

/** Lists the pools for the parts that the exam may ask about. */
export function listPools(chapter: ExamChapter): QuestionPool[] {
  const isTaught = (id: string) => chapter.parts.some(({ part }) => part === id);
  return [
    ...chapter.templates.map((template) => createChoicePool(chapter, template)),
    ...chapter.shortAnswers
      .filter(({ alsoNeeds }) => !alsoNeeds || isTaught(alsoNeeds))
      .map(createShortAnswerPool),
  ].filter((pool) => isTaught(pool.part));
}

function createShortAnswerPool(template: ShortAnswerTemplate): QuestionPool {
  const { name, points, overlaps = [] } = template;
  const part = name.split("/")[0] as string;
  return {
    name,
    part,
    points,
    isShortAnswer: true,
    overlaps,
    draw: async (getSeed, versionCount) =>
      Array.from({ length: versionCount }, (_, version) => ({
        ...generateShortAnswer(template, getSeed(0), getSeed(version + 1)),
        part,
        template: name,
        // Other names and numbers don't make an argument new.
        fingerprint: hashTexts([name]),
      })),
  };
}

/** The number of questions to draw for each version, from which the one with the fewest cues is picked. */
const candidatesPerVersion = 4;
/** With fewer choices, a guess would be worth too much. The quiz's generators never offer more. */
const choiceCount = 4;
/** The number of seeds that a template gets for each question that is asked of it. */
const attemptsPerQuestion = 10;

function createChoicePool(
  { bank, implementations }: ExamChapter,
  template: QuestionTemplate<object>,
): QuestionPool {
  const { name } = template;
  return {
    name,
    part: name.split("/")[0] as string,
    points: 1,
    isShortAnswer: false,
    async draw(getSeed, versionCount, used) {
      const impls = template.picksHardCases
        ? { reference: await implementations.loadSolution(), right: [], wrong: [] }
        : await implementations.loadFor(template);
      const fingerprintSeed = (seed: number) => {
        const draft = draftQuestion(template, seed, impls.reference);
        return draft && getFingerprint(draft);
      };
      const published = bank.filter(({ id }) => id.startsWith(`${name}:`));
      const seen = new Set([
        ...used,
        ...published.map(({ id }) => fingerprintSeed(Number(id.split(":")[1]))),
      ]);
      const count = candidatesPerVersion * versionCount;
      const questions: ChoiceQuestion[] = [];
      for (let attempt = 0; attempt < attemptsPerQuestion * count && questions.length < count; attempt++) {
        // Validation takes dozens of runs, so the check that needs only one comes first.
        const fingerprint = fingerprintSeed(getSeed(attempt));
        if (fingerprint === undefined || seen.has(fingerprint)) continue;
        seen.add(fingerprint);
        const question = generateQuestion(template, getSeed(attempt), impls);
        if (typeof question === "string" || question.choices.length < choiceCount) continue;
        const { id: _id, missed, ...printable } = question;
        // If every wrong answer gets a question right, so can a student who has misunderstood the part.
        if (missed > 0 || template.picksHardCases)
          questions.push({ ...printable, fingerprint, template: name });
      }
      return questions.length >= versionCount ? questions : [];
    },
  };
}
