/* Resolves a plan against the chapters, and rejects one that they no longer support. */
import { readFileSync } from "node:fs";
import { loadRubrics } from "#engine/course/chapters.ts";
import { chapterPath } from "#engine/course/paths.ts";
import type { PartRubric } from "#engine/course/rubric.ts";
import { createAuthoringError } from "#engine/variants/authoring-error.ts";
import { listCitations } from "../text/bibliography.ts";
import type { PlannedWeek, PlannedWork } from "./plans.ts";

/** The facts about a chapter that a syllabus is made from. */
export interface ChapterOutline {
  readonly slug: string;
  readonly number: string;
  readonly title: string;
  readonly parts: readonly Pick<PartRubric, "part" | "title" | "stretch" | "effort">[];
  /** The middle of the chapter's own estimate for its required parts. */
  readonly hours: number;
  /** The numbers of the chapters that it recommends having seen. */
  readonly prerequisites: readonly string[];
  readonly citations: readonly { readonly title: string; readonly citation: string }[];
  /** The titles of its top-level sections. */
  readonly headings: readonly string[];
  /** The kind of each written problem, such as "An argument". */
  readonly problems: readonly string[];
}

/** The share of a chapter that falls in one week. */
export interface WeeklyAssignment {
  readonly chapter: ChapterOutline;
  readonly parts: ChapterOutline["parts"];
  readonly hours: number;
  readonly isFirst: boolean;
  /** Whether the chapter ends in this week, and is therefore due. */
  readonly isLast: boolean;
  /** The IDs and hours of all its assigned parts, if the chapter is due without its later ones. */
  readonly selection?: { readonly parts: readonly string[]; readonly hours: number };
  /** The design challenge that is due with the chapter. It isn't included in `parts` or `hours`. */
  readonly challenge?: { readonly part: string; readonly title: string; readonly hours: number };
}

/** A week of a plan, with its details filled in from the chapters. */
export interface ScheduledWeek extends Pick<PlannedWeek, "theme" | "lectures" | "hasMidterm"> {
  readonly number: number;
  readonly assignments: readonly WeeklyAssignment[];
  readonly excerpt: { readonly chapter: ChapterOutline; readonly heading: string } | undefined;
  readonly papers: readonly { readonly citation: string; readonly sections: string }[];
  readonly problem: { readonly chapter: ChapterOutline; readonly number: number; readonly kind: string };
}

/** Reads the outlines of the workbook's own chapters. */
export async function readOutlines(root: string): Promise<ChapterOutline[]> {
  const rubrics = (await loadRubrics(root)).filter(({ isLocal }) => !isLocal);
  return rubrics.map(({ chapter: slug, title, parts, hours: [min, max] = [0, 0], prerequisites = [] }) => {
    const sections = parseChapter(slug, readFileSync(chapterPath(root, `${slug}.md`), "utf8"));
    const hours = (min + max) / 2;
    return { slug, number: slug.slice(0, 2), title, parts, hours, prerequisites, ...sections };
  });
}

function parseChapter(slug: string, text: string) {
  const problems = text.split(/^## /m).find((section) => /^Problems\s/.test(section)) ?? "";
  return {
    citations: listCitations({ slug, text }),
    headings: text.match(/(?<=^## ).+/gm) ?? [],
    problems: problems.match(/(?<=^\d+\. \*\*)[^*.]+/gm) ?? [],
  };
}

/**
 * Fills in a plan's weeks.
 *
 * @throws AuthoringError if the plan names something that doesn't exist, starts a chapter before its prerequisites,
 * or leaves one unfinished.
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
    const assignments = week.work.map((work) => {
      const id = typeof work === "string" ? work : work[0];
      const chapter =
        outlines.find(({ number }) => number === id.slice(0, 2)) ?? fail(`names ${id}, which doesn't exist`);
      const missing = chapter.prerequisites.find((number) => !isFinished(number));
      if (missing) fail(`has chapter ${chapter.number}, which should come after chapter ${missing}`);
      const earlier = done.filter((assignment) => assignment.chapter === chapter);
      const assignment = assignWork(work, chapter, earlier);
      if (assignment.parts.length === 0 || isFinished(chapter.number))
        fail(`names ${id}, which isn't required work that is still to be done`);
      done.push(assignment);
      return assignment;
    });
    const unfinished = i === plan.length - 1 && done.find(({ chapter }) => !isFinished(chapter.number));
    if (unfinished) fail(`is the last, but chapter ${unfinished.chapter.number} is unfinished`);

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
    const problem = { chapter, number, kind: chapter.problems[number - 1] ?? noProblem() };
    const excerpt = week.excerpt && findExcerpt(week.excerpt, outlines, fail);
    return {
      ...week,
      number: i + 1,
      assignments: addChallenge(assignments, week.challenge, fail),
      excerpt,
      papers,
      problem,
    };
  });
}

function assignWork(
  work: PlannedWork,
  chapter: ChapterOutline,
  earlier: readonly WeeklyAssignment[],
): WeeklyAssignment {
  const [id, share, end] = typeof work === "string" ? [work, 1] : work;
  const before = earlier.flatMap(({ parts }) => parts);
  const left = chapter.parts.filter((part) => !part.stretch && !before.includes(part));
  const parts = id === chapter.number ? left : left.slice(0, left.findIndex(({ part }) => part === id) + 1);
  const hours = chapter.hours * share;
  return {
    chapter,
    parts,
    hours: hours - earlier.reduce((sum, assignment) => sum + assignment.hours, 0),
    isFirst: earlier.length === 0,
    isLast: end !== undefined || parts.length === left.length,
    ...(end && { selection: { parts: [...before, ...parts].map(({ part }) => part), hours } }),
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

function findExcerpt(
  [number, heading]: NonNullable<PlannedWeek["excerpt"]>,
  outlines: readonly ChapterOutline[],
  fail: (problem: string) => never,
): ScheduledWeek["excerpt"] {
  const chapter = outlines.find((outline) => outline.number === number && outline.headings.includes(heading));
  return {
    chapter: chapter ?? fail(`has the section "${heading}", which isn't in chapter ${number}`),
    heading,
  };
}

/** Returns the chapters that are due in these weeks, each with the number of its week. */
export function listDueChapters(weeks: readonly ScheduledWeek[]): (WeeklyAssignment & { week: number })[] {
  return weeks.flatMap(({ assignments, number }) =>
    assignments.filter(({ isLast }) => isLast).map((assignment) => ({ ...assignment, week: number })),
  );
}

/** Returns a chapter's value in the gradebook, which is ten points per assigned hour, rounded to five. */
export const getChapterPoints = ({ chapter, selection, challenge }: WeeklyAssignment) =>
  5 * Math.round(2 * ((selection ?? chapter).hours + (challenge?.hours ?? 0)));

/** Returns the hours that a week's chapters take. */
export const sumChapterHours = ({ assignments }: ScheduledWeek) =>
  assignments.reduce((sum, { hours, challenge }) => sum + hours + (challenge?.hours ?? 0), 0);

/** Returns a week's hours outside class. docs/syllabus.md explains the allowances that are added to the chapters' hours. */
export const sumWeeklyHours = (week: ScheduledWeek) =>
  sumChapterHours(week) + (week.papers.length > 0 ? 1.5 : 0) + 1 + (week.hasMidterm ? 2 : 0);
