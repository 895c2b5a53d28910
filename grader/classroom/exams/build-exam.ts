import type { ChapterTarget } from "#engine/compiler/targets.ts";
import { findPart, listChapters, loadRubric } from "#engine/course/chapters.ts";
import { ChapterImplementations, loadExamTemplates } from "#quiz/chapter-variants.ts";
import { readFlawedPuzzles } from "#quiz/puzzle-flaws.ts";
import { readQuestionBank } from "#quiz/question-bank.ts";
import { UsageError } from "#support/usage-error.ts";
import { type AssignedWork, isAssignedInClass } from "../gradebook/policy.ts";
import type { OwnQuestion } from "./own-questions.ts";
import { type ExamHistory, ExamPlanner, type ExamRow } from "./plan-exam.ts";
import { createExamSeeds, type ExamChapter, type ExamPart, type ExamQuestion } from "./question-pool.ts";
import { pickWithoutCues } from "./surface-cues.ts";
import { arrangeChoices, rotateQuestions } from "./versions.ts";

/** Everything that determines an exam, apart from the course itself. */
export interface ExamRequest {
  readonly secret: string;
  readonly name: string;
  readonly chapters: readonly ExamChapter[];
  readonly questionCount: number;
  readonly versionCount: number;
  /** The earlier exams, whose questions this one must not repeat, and whose parts it need not cover. */
  readonly history: ExamHistory;
  /** The numbers in version A of the questions to exchange for others about the same parts. A number may occur more than once. */
  readonly redrawn?: readonly number[];
  readonly own?: readonly OwnQuestion[];
}

/** An exam in one or more versions. */
export interface Exam {
  readonly name: string;
  /** The questions of each version. All use the same templates and puzzles, in different orders. */
  readonly versions: readonly (readonly ExamQuestion[])[];
}

/** Returns the letter of a version or a choice. */
export const toLetter = (index: number) => String.fromCharCode(65 + index);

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
  // A puzzle may have a flaw that a later chapter explains.
  const puzzles = listChapters(root).flatMap((slug) => readFlawedPuzzles(root, slug));
  for (const slug of [...new Set(targets.map((target) => target.slug))].sort()) {
    const rubric = await loadRubric(root, slug);
    const number = slug.slice(0, 2);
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
      puzzles: puzzles.filter(({ flaws }) => flaws.some(({ part }) => part.startsWith(number))),
      allPuzzles: puzzles,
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
  const { name, questionCount, versionCount, redrawn = [], own = [] } = request;
  const replaced = own.flatMap(({ replaces }) => replaces ?? []);
  for (const number of [...redrawn, ...replaced]) {
    if (number > questionCount)
      throw new UsageError(`There is no question ${number} to replace: the last is ${questionCount}.`);
    if (replaced.filter((other) => other === number).length > 1)
      throw new UsageError(`Two of your questions replace question ${number}. Change one of their headings.`);
  }
  const seeds = createExamSeeds(request.secret, name);
  const planner = new ExamPlanner(request.chapters, request.history, seeds, versionCount);
  await planner.fill(questionCount);
  if (planner.rows.length < questionCount)
    throw new UsageError(
      `The questions ran out at ${planner.rows.length} per version, but the exam needs ${questionCount}. ` +
        "Ask for fewer questions or versions, or add chapters.",
    );

  const rows = planner.rows.toSorted(
    (a, b) => Number(a.pool.name > b.pool.name) - Number(a.pool.name < b.pool.name),
  );
  // Versions choose among different candidates, so no two of them have the same question.
  const listCandidates = ({ candidates }: ExamRow, version: number) =>
    candidates.filter((_, i) => i % versionCount === version);
  const versions = Array.from({ length: versionCount }, (_, version) =>
    pickWithoutCues(rows.map((row) => listCandidates(row, version))),
  );
  for (const number of redrawn) {
    const old = rows[number - 1] as ExamRow;
    planner.markUsed(versions.map((questions) => questions[number - 1] as ExamQuestion));
    const row = await planner.redraw(old);
    if (!row)
      throw new UsageError(
        `Part ${old.pool.part} has no other question to put in place of ${number}. Write one, and pass it with --add.`,
      );
    rows[number - 1] = row;
    for (const [version, questions] of versions.entries())
      versions[version] = pickWithoutCues(
        questions.map((question, i) => (i === number - 1 ? listCandidates(row, version) : [question])),
      );
  }
  for (const questions of versions)
    for (const { question, replaces = questions.length + 1 } of own) questions[replaces - 1] = question;
  const rotated = versions.map((questions, version) => [
    ...rotateQuestions(questions.slice(0, questionCount), version, versionCount),
    ...questions.slice(questionCount),
  ]);
  return { name, versions: arrangeChoices(rotated, seeds) };
}
