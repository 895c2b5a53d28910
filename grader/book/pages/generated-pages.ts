import { listPlannedLectures, type PlannedLecture } from "../syllabus/lectures.ts";
import { allPlans } from "../syllabus/plans.ts";
import type { CourseChapter } from "./course.ts";

/** Returns the name of the page that has a chapter's slides. */
export const getSlidesPage = (slug: string) => `${slug}.slides`;

/** Lists the pages that have no chapter of their own: the cover, the lists of lectures and puzzles, and the slides. */
export function listGeneratedPages(course: readonly CourseChapter[]): string[] {
  const decks = course.filter(({ topics }) => topics !== undefined).map(({ name }) => getSlidesPage(name));
  return ["index", "lectures", "puzzles", ...decks, ...listLectures(course).map(({ page }) => page)];
}

/** Lists the lectures of every plan, apart from those that need a chapter which this book leaves out. */
export function listLectures(course: readonly CourseChapter[]): PlannedLecture[] {
  const isInBook = (topic: string) =>
    course.some(({ name, topics }) => topics && name.startsWith(topic.slice(0, 2)));
  return allPlans
    .flatMap(listPlannedLectures)
    .filter(({ plannedTopics }) => plannedTopics.length > 0 && plannedTopics.every(isInBook));
}
