import type { ChapterTarget } from "#engine/compiler/targets.ts";
import { findPart, loadRubric } from "#engine/course/chapters.ts";
import {
  ChapterImplementations,
  loadExamTemplates,
  loadShortAnswerTemplates,
} from "#quiz/chapter-variants.ts";
import { readQuestionBank } from "#quiz/question-bank.ts";
import { UsageError } from "#support/usage-error.ts";
import { type AssignedWork, isAssignedInClass } from "../settings/policy.ts";
import type { OwnQuestion } from "./own-questions.ts";
import { type ExamHistory, ExamPlanner, type ExamRow } from "./plan-exam.ts";
import {
  createExamSeeds,
  type ExamChapter,
  type ExamPart,
  type ExamQuestion,
  isMultipleChoice,
  isShortAnswer,
} from "./question-pool.ts";
import { pickWithoutCues } from "./surface-cues.ts";
import { arrangeChoices, rotateQuestions } from "./versions.ts";

/** Everything that determines an exam, apart from the course itself. */
export interface ExamRequest {
  readonly secret: string;
  readonly name: string;
  readonly chapters: readonly ExamChapter[];
  readonly points: number;
  readonly versionCount: number;
  /** The earlier exams, whose questions this one must not repeat. */
  readonly history: ExamHistory;
  /**
   * The questions to exchange for others about the same chapters, by their numbers in version A, where the added
   * questions count too. A number may occur more than once.
   */
  readonly redrawn?: readonly number[];
  readonly own?: readonly OwnQuestion[];
}

/** An exam in one or more versions. */
export interface Exam {
  readonly name: string;
  /** The questions of each version. All use the same templates, in different orders, with the short answers last. */
  readonly versions: readonly (readonly ExamQuestion[])[];
}

/** Returns the letter of a version or a choice. */
export const toLetter = (index: number) => String.fromCharCode(65 + index);

/**
 * Estimates the minutes that some points take a student who is new to the subject, including reading. Questions are
 * written to this rate, so a run with its fix, for 3 points, is allowed 10 minutes.
 */
export const estimateMinutes = (points: number) => Math.round(3.3 * points);

/** The time that a part counts for if its rubric has no estimate. */
const defaultMinutes = 60;

/**
 * Loads the chapters that the targets name. A whole chapter stands for the parts that the class assigns, or
 * else for its required parts.
 */
export async function loadExamChapters(
  root: string,
  targets: readonly ChapterTarget[],
  assigned: AssignedWork,
): Promise<ExamChapter[]> {
  const chapters: ExamChapter[] = [];
  for (const slug of [...new Set(targets.map((target) => target.slug))].sort()) {
    const rubric = await loadRubric(root, slug);
    const required = rubric.parts.filter((part) => isAssignedInClass(assigned, part)).map(({ part }) => part);
    const own = targets.filter((target) => target.slug === slug);
    const named = own.flatMap((target) => target.parts ?? required);
    const parts: ExamPart[] = [...new Set(named)]
      .sort()
      .map((part) => ({ part, minutes: findPart(rubric, part).effort?.minutes ?? defaultMinutes }));
    chapters.push({
      slug,
      parts,
      templates: await loadExamTemplates(root, slug),
      shortAnswers: await loadShortAnswerTemplates(root, slug),
      bank: readQuestionBank(root, slug),
      implementations: new ChapterImplementations(root, slug),
    });
  }
  return chapters;
}

/**
 * Builds an exam. The instructor's changes come last, so that they leave the other questions as they were.
 *
 * @throws UsageError if the chapters don't have enough questions between them, or if a change is impossible.
 */
export async function buildExam(request: ExamRequest): Promise<Exam> {
  const { name, points, versionCount, redrawn = [], own = [] } = request;
  const seeds = createExamSeeds(request.secret, name);
  const planner = new ExamPlanner(request.chapters, request.history, seeds, versionCount);
  await planner.fill(points);
  if (planner.sumPoints() < points)
    throw new UsageError(
      `The questions ran out at ${planner.sumPoints()} points, but the exam needs ${points}. ` +
        "Ask for fewer points or versions, or add chapters.",
    );

  const getSortKey = ({ pool }: ExamRow) => `${Number(pool.isShortAnswer)} ${pool.name}`;
  const rows = planner.rows.toSorted(
    (a, b) => Number(getSortKey(a) > getSortKey(b)) - Number(getSortKey(a) < getSortKey(b)),
  );
  const added = own.flatMap(({ question, replaces }) => (replaces ? [] : question));
  const findRow = (number: number) => findRowIndex(rows, added.length, number);
  assertChangesPossible(request, (number) => rows[findRow(number)] as ExamRow);
  // Versions choose among different candidates, so no two of them have the same multiple-choice question.
  const listCandidates = ({ candidates }: ExamRow, version: number) =>
    candidates.filter((_, i) => i % versionCount === version);
  const versions = Array.from({ length: versionCount }, (_, version) =>
    pickQuestions(rows.map((row) => listCandidates(row, version))),
  );
  for (const number of redrawn) {
    const index = findRow(number);
    const old = rows[index] as ExamRow;
    planner.markUsed(versions.map((questions) => questions[index] as ExamQuestion));
    const row = await planner.redraw(old);
    if (!row) throw new UsageError(describeFailedRedraw(old, number));
    rows[index] = row;
    for (const [version, questions] of versions.entries())
      versions[version] = pickQuestions(
        questions.map((question, i) => (i === index ? listCandidates(row, version) : [question])),
      );
  }
  for (const questions of versions)
    for (const { question, replaces } of own) if (replaces) questions[findRow(replaces)] = question;
  const choices = versions.map((questions, version) => [
    ...rotateQuestions(questions.filter(isMultipleChoice), version, versionCount),
    ...added,
  ]);
  return {
    name,
    versions: arrangeChoices(choices, seeds).map((questions, version) => [
      ...questions,
      ...rotateQuestions(versions[version]?.filter(isShortAnswer) ?? [], version, versionCount),
    ]),
  };
}

/** Picks one question from each list. The lists of short answers come last, and have only one each. */
function pickQuestions(lists: readonly (readonly ExamQuestion[])[]): ExamQuestion[] {
  const choices = lists.map((list) => list.filter(isMultipleChoice)).filter((list) => list.length > 0);
  return [...pickWithoutCues(choices), ...lists.flat().filter(isShortAnswer)];
}

/** Returns the index of the row that version A prints with a number. The added questions precede the short answers. */
function findRowIndex(rows: readonly ExamRow[], addedCount: number, number: number): number {
  const last = rows.length + addedCount;
  if (number > last) throw new UsageError(`There is no question ${number} to replace: the last is ${last}.`);
  const choiceCount = rows.filter(({ pool }) => !pool.isShortAnswer).length;
  if (number <= choiceCount) return number - 1;
  if (number > choiceCount + addedCount) return number - addedCount - 1;
  throw new UsageError(
    `Question ${number} is one that you added, so change it in your file. The short answers are numbered after the added questions.`,
  );
}

function describeFailedRedraw({ pool }: ExamRow, number: number): string {
  const kind = pool.isShortAnswer ? `${pool.points}-point short answer` : "multiple-choice question";
  const remedy = pool.isShortAnswer
    ? "or draw a whole new exam by changing --name"
    : "or write a question that replaces it, and pass that with --add";
  return (
    `Chapter ${pool.part.slice(0, 2)} has no other ${kind} left to put in place of question ${number}. ` +
    `Take one ${number} out of --redraw, ${remedy}.`
  );
}

function assertChangesPossible(
  { redrawn = [], own = [] }: ExamRequest,
  getRow: (number: number) => ExamRow,
): void {
  const replaced = own.flatMap(({ replaces }) => replaces ?? []);
  for (const number of replaced) {
    if (replaced.filter((other) => other === number).length > 1)
      throw new UsageError(`Two of your questions replace question ${number}. Change one of their headings.`);
    if (redrawn.includes(number))
      throw new UsageError(
        `One of your questions replaces question ${number}, so take ${number} out of --redraw.`,
      );
    if (getRow(number).pool.isShortAnswer)
      throw new UsageError(
        `Question ${number} is a short answer, so a multiple-choice question can't replace it. Exchange it with --redraw.`,
      );
  }
}
