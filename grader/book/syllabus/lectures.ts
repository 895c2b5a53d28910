/* Names the lectures of a plan, and finds their topics among the chapters' slides. */
import { createAuthoringError } from "#engine/variants/authoring-error.ts";
import type { LectureTopic } from "../lectures/topics.ts";
import type { PlannedTopic } from "./plans.ts";

/** One of the lectures of a week. */
export interface PlannedLecture {
  readonly weekCount: number;
  readonly week: number;
  readonly number: number;
  /** Such as "Week 3, lecture 2". */
  readonly name: string;
  /** The name of its page in the book. */
  readonly page: string;
  /** This is empty if the midterm takes the lecture's place. */
  readonly plannedTopics: readonly PlannedTopic[];
}

/** Lists a plan's lectures in order. */
export function listPlannedLectures(
  plan: readonly { readonly lectures: readonly (readonly PlannedTopic[])[] }[],
): PlannedLecture[] {
  return plan.flatMap(({ lectures }, i) =>
    lectures.map((plannedTopics, j) => {
      const weekCount = plan.length;
      const week = i + 1;
      const number = j + 1;
      const page = `week-${week}-of-${weekCount}-lecture-${number}.slides`;
      return { weekCount, week, number, name: `Week ${week}, lecture ${number}`, page, plannedTopics };
    }),
  );
}

/**
 * Returns a lecture's topics, given those of all the chapters.
 *
 * @throws AuthoringError if the plan names a topic that no title slide has.
 */
export function findTopics(lecture: PlannedLecture, topics: readonly LectureTopic[]): LectureTopic[] {
  const getName = ({ slug, title }: LectureTopic) => `${slug.slice(0, 2)} ${title}`;
  return lecture.plannedTopics.map((name) => {
    const found = topics.find((topic) => getName(topic) === name);
    if (found) return found;
    const chapter = name.slice(0, 2);
    const choices = topics
      .filter(({ slug }) => slug.startsWith(chapter))
      .map((topic) => `"${getName(topic)}"`);
    throw createAuthoringError(
      "grader/book/syllabus/plans.ts",
      `${lecture.name} of the ${lecture.weekCount}-week course has the topic "${name}", but no title slide says that. ` +
        `Chapter ${chapter} has ${choices.join(", ") || "no slides"}. Change the plan or the slide.`,
    );
  });
}
