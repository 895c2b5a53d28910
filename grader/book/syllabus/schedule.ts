/* Resolves a plan against the chapters, and rejects one that they no longer support. */

import { readChapterText } from "#engine/course/chapter-text.ts";
import { loadRubrics } from "#engine/course/chapters.ts";
import { type CoreSection, listCoreSections, readCoreText } from "#engine/course/core.ts";
import type { PartRubric } from "#engine/course/rubric.ts";
import { selectShortSections } from "#engine/course/short-course.ts";
import { createAuthoringError } from "#engine/variants/authoring-error.ts";
import { type LectureTopic, readTopics } from "../lectures/topics.ts";
import { listCitations } from "../text/bibliography.ts";
import { findTopics, listPlannedLectures, type PlannedLecture } from "./lectures.ts";
import { type ModuleWeek, modulePlan, type PlannedWeek } from "./plans.ts";

/** The facts about a chapter that a syllabus is made from. */
export interface ChapterOutline {
  readonly slug: string;
  readonly number: string;
  readonly title: string;
  readonly parts: readonly Pick<PartRubric, "part" | "title" | "points" | "stretch" | "effort">[];
  readonly core: readonly CoreSection[];
  /** The numbers of the chapters that it recommends having seen. */
  readonly prerequisites: readonly string[];
  readonly citations: readonly { readonly title: string; readonly citation: string }[];
  /** The kind of each written problem, such as "An argument", and the parts of its chapter that it names. */
  readonly problems: readonly { readonly kind: string; readonly parts: readonly string[] }[];
  /** The title of each puzzle, and the ID of the first part after it. */
  readonly puzzles: readonly {
    readonly title: string;
    readonly nextPart: string | undefined;
    readonly isInCore: boolean;
  }[];
  readonly topics: readonly LectureTopic[];
}

/** A written problem that a week uses. */
export interface ScheduledProblem {
  readonly chapter: ChapterOutline;
  readonly number: number;
  readonly kind: string;
}

/** The share of a chapter that falls in one week, and is due at its end. */
export interface WeeklyAssignment {
  readonly chapter: ChapterOutline;
  readonly parts: ChapterOutline["parts"];
  /** The sections of the core to read. They start where the last week stopped, and its last part brings all the rest. */
  readonly sections: readonly CoreSection[];
  /** The time for those parts, and for the readings among those sections. */
  readonly hours: number;
  /** The number of earlier weeks that have a share of the chapter. */
  readonly index: number;
  /** Whether the chapter ends in this week. */
  readonly isLast: boolean;
  /** The IDs of its assigned parts in this week and the earlier ones. */
  readonly soFar: { readonly parts: readonly string[] };
  /** The design challenge that is due with the chapter. It isn't included in `parts` or `hours`. */
  readonly challenge?: { readonly part: string; readonly title: string; readonly hours: number };
}

/** A lecture, with the topics that its plan names. */
export interface ScheduledLecture extends PlannedLecture {
  readonly topics: readonly LectureTopic[];
}

/** A week of a plan, with its details filled in from the chapters. */
export interface ScheduledWeek extends Pick<PlannedWeek, "theme" | "hasMidterm"> {
  readonly number: number;
  readonly assignments: readonly WeeklyAssignment[];
  readonly papers: readonly { readonly citation: string; readonly sections: string }[];
  readonly problem: ScheduledProblem;
  readonly recitation: {
    readonly puzzle: { readonly chapter: ChapterOutline; readonly title: string; readonly isInCore: boolean };
    readonly problem: ScheduledProblem;
  };
}

/** Reads the outlines of the workbook's own chapters. */
export async function readOutlines(root: string): Promise<ChapterOutline[]> {
  const rubrics = (await loadRubrics(root)).filter(({ isLocal }) => !isLocal);
  return rubrics.map(({ chapter: slug, title, parts, prerequisites = [] }) => {
    const text = readChapterText(root, slug);
    const core = listCoreSections(text, { parts });
    return {
      slug,
      number: slug.slice(0, 2),
      title,
      parts,
      core,
      prerequisites,
      topics: readTopics(root, slug),
      ...parseChapter(slug, text),
    };
  });
}

function parseChapter(slug: string, text: string) {
  const problems = text.split(/^## /m).find((section) => /^Problems\s/.test(section)) ?? "";
  return {
    citations: listCitations({ slug, text }),
    problems: problems
      .split(/^\d+\. \*\*/m)
      .slice(1)
      .map((problem) => ({
        kind: problem.slice(0, problem.search(/[*.]/)),
        parts: problem.match(new RegExp(`\\b${slug.slice(0, 2)}\\.\\d+`, "g")) ?? [],
      })),
    puzzles: [...text.matchAll(/(?<=^## Puzzle: ).+/gm)].map(({ 0: title, index }) => ({
      title,
      nextPart: /(?<=^## )\d\d\.\d+/m.exec(text.slice(index))?.[0],
      isInCore: index < readCoreText(text).length,
    })),
  };
}

/**
 * Fills in a plan's weeks.
 *
 * @throws AuthoringError if the plan names something that doesn't exist, starts a chapter before its prerequisites,
 * leaves its core unfinished, or has a recitation that gives away homework or is ahead of the reading.
 */
export function buildSchedule(
  plan: readonly PlannedWeek[],
  outlines: readonly ChapterOutline[],
): ScheduledWeek[] {
  const done: WeeklyAssignment[] = [];
  const isFinished = (number: string) =>
    done.some(({ chapter, isLast }) => isLast && chapter.number === number);
  return plan.map((week, i) => {
    const fail = (problem: string): never => {
      throw createAuthoringError(
        "grader/book/syllabus/plans.ts",
        `Week ${i + 1} of ${plan.length} ${problem}.`,
      );
    };
    const assignments = week.work.map((id) => {
      const chapter =
        outlines.find(({ number }) => number === id.slice(0, 2)) ?? fail(`names ${id}, which doesn't exist`);
      const missing = chapter.prerequisites.find((number) => !isFinished(number));
      if (missing) fail(`has chapter ${chapter.number}, which should come after chapter ${missing}`);
      const earlier = done.filter((assignment) => assignment.chapter === chapter);
      const isLast = !plan
        .slice(i + 1)
        .some(({ work }) => work.some((later) => later.startsWith(chapter.number)));
      const assignment = assignWork(id, chapter, earlier, isLast, week.skipped);
      if (assignment.parts.length === 0) fail(`names ${id}, which isn't a part that is still to be done`);
      const skipped = isLast && listCoreParts(chapter).find((part) => !assignment.soFar.parts.includes(part));
      if (skipped) fail(`ends chapter ${chapter.number} before ${skipped}, which is in its core`);
      done.push(assignment);
      return assignment;
    });

    for (const id of week.skipped ?? [])
      if (!assignments.some(({ chapter }) => chapter.parts.some(({ part }) => part === id)))
        fail(`skips ${id}, which isn't in its chapters`);

    const chapters = assignments.map(({ chapter }) => chapter);
    const papers = week.papers.map(([start, sections]) => {
      const found = chapters
        .flatMap(({ citations }) => citations)
        .find(({ title }) => title.startsWith(start));
      return {
        citation: found?.citation ?? fail(`has the paper "${start}", which its chapters don't cite`),
        sections,
      };
    });
    const [problemChapter, number] = week.problem;
    const noProblem = () =>
      fail(`has problem ${number} of chapter ${problemChapter}, which isn't in its chapters`);
    const chapter = chapters.find((candidate) => candidate.number === problemChapter) ?? noProblem();
    const problem = { chapter, number, kind: chapter.problems[number - 1]?.kind ?? noProblem() };
    const unassigned = findUnassigned(chapter.problems[number - 1]?.parts ?? [], done);
    if (unassigned) fail(`has problem ${number} of chapter ${problemChapter}, which needs ${unassigned}`);
    return {
      ...week,
      number: i + 1,
      assignments: addChallenge(assignments, week.challenge, fail),
      papers,
      problem,
      recitation: {
        puzzle: findRecitationPuzzle(week, done, fail),
        problem: findRecitationProblem(week, plan, done, fail),
      },
    };
  });
}

/** A week of the module, with its work filled in from the chapters. */
export type ScheduledWork = Pick<ScheduledWeek, "number" | "theme" | "assignments">;

/**
 * Fills in the module's weeks, from chapters that are cut down to the short course.
 *
 * @throws AuthoringError if the plan names a part that isn't in that course.
 */
export function buildModule(outlines: readonly ChapterOutline[]): ScheduledWork[] {
  const chapters = outlines.map((outline) => {
    const core = selectShortSections(outline.number, outline.core);
    const parts = outline.parts.filter(({ part }) => core.some((section) => section.part === part));
    return { ...outline, core, parts };
  });
  const done: WeeklyAssignment[] = [];
  return modulePlan.map(({ theme, work }, i) => {
    const assignments = work.map((id) => {
      const chapter = chapters.find(({ parts }) => parts.some(({ part }) => part === id));
      if (!chapter)
        throw createAuthoringError(
          "grader/book/syllabus/plans.ts",
          `Week ${i + 1} of the module names ${id}, which isn't in the short course.`,
        );
      const earlier = done.filter((assignment) => assignment.chapter === chapter);
      return assignWork(id, chapter, earlier, chapter.parts.at(-1)?.part === id);
    });
    done.push(...assignments);
    return { number: i + 1, theme, assignments };
  });
}

/**
 * Fills in a plan's lectures. This is separate from its weeks, so that setting deadlines doesn't depend on the slides.
 *
 * @throws AuthoringError if the plan names a topic that doesn't exist.
 */
export function scheduleLectures(
  plan: readonly (PlannedWeek | ModuleWeek)[],
  outlines: readonly ChapterOutline[],
): ScheduledLecture[] {
  const topics = outlines.flatMap((outline) => outline.topics);
  return listPlannedLectures(plan).map((lecture) => ({ ...lecture, topics: findTopics(lecture, topics) }));
}

function findRecitationPuzzle(
  { recitation }: PlannedWeek,
  done: readonly WeeklyAssignment[],
  fail: (problem: string) => never,
) {
  const reached = done.flatMap(({ chapter, sections, soFar }) =>
    chapter.puzzles
      .filter(
        ({ nextPart = "", isInCore }) =>
          soFar.parts.includes(nextPart) || (isInCore && sections.at(-1) === chapter.core.at(-1)),
      )
      .map(({ title, isInCore }) => ({ chapter, title, isInCore })),
  );
  const titles = [...new Set(reached.map(({ title }) => `"${title}"`))].join(", ");
  return (
    reached.find(({ title }) => title === recitation.puzzle) ??
    fail(`has the puzzle "${recitation.puzzle}", which isn't in the reading so far. Choose one of ${titles}`)
  );
}

function findRecitationProblem(
  { recitation }: PlannedWeek,
  plan: readonly PlannedWeek[],
  done: readonly WeeklyAssignment[],
  fail: (problem: string) => never,
): ScheduledProblem {
  const [chapterNumber, number] = recitation.problem;
  const subject = `has a recitation on problem ${number} of chapter ${chapterNumber}`;
  const chapter = done.find((assignment) => assignment.chapter.number === chapterNumber)?.chapter;
  const found = chapter?.problems[number - 1];
  if (!chapter || !found) return fail(`${subject}, which isn't in the chapters so far`);
  const unassigned = findUnassigned([recitation.needs, ...found.parts], done);
  if (unassigned) fail(`${subject}, which needs ${unassigned}`);
  const homework = plan.findIndex(({ problem }) => problem.join() === recitation.problem.join());
  if (homework >= 0) fail(`${subject}, which is the homework of week ${homework + 1}`);
  return { chapter, number, kind: found.kind };
}

function findUnassigned(parts: readonly string[], done: readonly WeeklyAssignment[]): string | undefined {
  return parts.find((part) => !done.some(({ soFar }) => soFar.parts.includes(part)));
}

/** Returns the IDs of the parts in a chapter's core. */
export const listCoreParts = ({ core }: ChapterOutline) => core.flatMap(({ part }) => part ?? []);

/** Returns the total time of some parts or readings, in hours. */
export const sumHours = (items: readonly { minutes: number }[]) =>
  items.reduce((sum, { minutes }) => sum + minutes, 0) / 60;

function assignWork(
  lastPart: string,
  chapter: ChapterOutline,
  earlier: readonly WeeklyAssignment[],
  isLast: boolean,
  skipped: readonly string[] = [],
): WeeklyAssignment {
  const findEnd = (items: readonly { part?: string }[], id = "") =>
    items.findIndex(({ part }) => part === id) + 1;
  const earlierParts = earlier.at(-1)?.soFar.parts ?? [];
  const parts = chapter.parts
    .slice(findEnd(chapter.parts, earlierParts.at(-1)), findEnd(chapter.parts, lastPart))
    .filter(({ part, stretch }) => (!stretch || part === lastPart) && !skipped.includes(part));
  const all = [...earlierParts, ...parts.map(({ part }) => part)];
  const isCoreBuilt = listCoreParts(chapter).every((part) => all.includes(part));
  const sections = chapter.core.slice(
    earlier.flatMap((assignment) => assignment.sections).length,
    isCoreBuilt ? undefined : findEnd(chapter.core, lastPart),
  );
  const readings = sections.filter(({ part }) => part === undefined);
  return {
    chapter,
    parts,
    sections,
    hours: sumHours([...parts.flatMap(({ effort }) => effort ?? []), ...readings]),
    index: earlier.length,
    isLast,
    soFar: { parts: all },
  };
}

function addChallenge(
  assignments: readonly WeeklyAssignment[],
  id: string | undefined,
  fail: (problem: string) => never,
): readonly WeeklyAssignment[] {
  if (id === undefined) return assignments;
  const owner = assignments.find(({ chapter, isLast }) => isLast && id.startsWith(chapter.number));
  const found = owner?.chapter.parts.find(({ part, title }) => part === id && title.startsWith("Challenge:"));
  if (!found?.effort) return fail(`requires ${id}, which isn't a challenge of a chapter that is due then`);
  const challenge = { part: id, title: found.title, hours: found.effort.minutes / 60 };
  return assignments.map((assignment) => (assignment === owner ? { ...assignment, challenge } : assignment));
}

/** Returns the chapters whose last parts are due in these weeks, each with the number of its week. */
export function listDueChapters(weeks: readonly ScheduledWeek[]): (WeeklyAssignment & { week: number })[] {
  return weeks.flatMap(({ assignments, number }) =>
    assignments.filter(({ isLast }) => isLast).map((assignment) => ({ ...assignment, week: number })),
  );
}

/** Returns an assignment's key in class.json: the chapter's number, with a letter if it spans several weeks, as in "12a". */
export const getAssignmentKey = ({ chapter, index, isLast }: WeeklyAssignment) =>
  index === 0 && isLast ? chapter.number : chapter.number + String.fromCharCode(97 + index);

/** Returns the points of an assignment's parts. */
export const getAssignmentPoints = ({ chapter, parts, challenge }: WeeklyAssignment) =>
  chapter.parts
    .filter((part) => parts.includes(part) || part.part === challenge?.part)
    .reduce((sum, { points }) => sum + points, 0);

/** Returns the hours that a week's chapters take. */
export const sumChapterHours = ({ assignments }: ScheduledWork) =>
  assignments.reduce((sum, { hours, challenge }) => sum + hours + (challenge?.hours ?? 0), 0);

/** Returns a week's hours outside class. docs/syllabus.md explains the allowances that are added to the chapters' hours. */
export const sumWeeklyHours = (week: ScheduledWeek) =>
  sumChapterHours(week) + (week.papers.length > 0 ? 1.5 : 0) + 1 + (week.hasMidterm ? 2 : 0);
