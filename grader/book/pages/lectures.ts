/* Renders lectures.html, which lists the presentations and the recitation sheets. The scripts in lectures/ show them. */
import { termPlans } from "../syllabus/plans.ts";
import type { CourseChapter } from "./course.ts";
import { type RecitationWeek, renderLectureList } from "./lecture-list.tsx";

export type { RecitationWeek };

/** Lists the weeks of every plan. Unlike `buildSchedule`, it accepts a handout, and skips the weeks that need other chapters. */
export function listRecitationWeeks(course: readonly CourseChapter[]): RecitationWeek[] {
  return [...termPlans].flatMap(([weekCount, plan]) => {
    const assigned = new Set<string>();
    return plan.flatMap(({ theme, work, challenge, excerpt }, i) => {
      const chapters = work.map((item) => {
        const id = typeof item === "string" ? item : item[0];
        const { name: slug = "", parts: all = [] } =
          course.find(({ name }) => name.startsWith(id.slice(0, 2))) ?? {};
        const parts = all
          .slice(0, all.findIndex(({ part }) => part === id) + 1 || undefined)
          .filter(({ part, isStretch }) => (!isStretch || part === challenge) && !assigned.has(part))
          .map(({ part }) => part);
        for (const part of parts) assigned.add(part);
        return { slug, parts };
      });
      if (chapters.some(({ parts }) => parts.length === 0)) return [];
      return [{ weekCount, number: i + 1, theme, chapters, ...(excerpt && { excerpt }) }];
    });
  });
}

/** Renders the complete HTML document. */
export function renderLecturesPage(course: readonly CourseChapter[]): string {
  return renderLectureList(course, listRecitationWeeks(course));
}
