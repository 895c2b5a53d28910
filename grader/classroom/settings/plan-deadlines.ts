import { allPlans, moduleComponents, modulePlan, termPlans } from "#book/syllabus/plans.ts";
import { buildModule, buildSchedule, getAssignmentKey, readOutlines } from "#book/syllabus/schedule.ts";
import { joinWords } from "#lib/text";
import { UsageError } from "#support/usage-error.ts";
import type { AssignedWork } from "./policy.ts";

/**
 * Returns the chapters and components of a plan in the syllabus, with whatever a week assigns due at 23:59 local time on
 * its last day. The arguments are the values of `--weeks` and `--start`.
 */
export async function planDeadlines(root: string, weeks = "", start = ""): Promise<AssignedWork> {
  const plan = termPlans.get(Number(weeks));
  const lengths = allPlans.map(({ length }) => String(length));
  if (!plan && Number(weeks) !== modulePlan.length)
    throw new UsageError(`--weeks: expected ${joinWords(lengths, "or")}, got "${weeks}".`);
  // Parsing alone would turn February 30 into a day in March.
  if (new Date(`${start}T00:00Z`).toJSON()?.slice(0, 10) !== start)
    throw new UsageError(`--start: expected the first day of week 1, such as 2027-01-11, got "${start}".`);
  const outlines = await readOutlines(root);
  const schedule = plan ? buildSchedule(plan, outlines) : buildModule(outlines);
  const chapters = Object.fromEntries(
    schedule.flatMap(({ number, assignments }) =>
      assignments.map((assignment) => [
        getAssignmentKey(assignment),
        {
          due: formatEndOfDay(start, 7 * number - 1),
          parts: assignment.parts.map(({ part }) => part),
          ...(assignment.challenge && { requiredStretch: assignment.challenge.part }),
        },
      ]),
    ),
  );
  if (!plan) return { chapters, shortCourse: true, components: moduleComponents };
  // A test compares these with the table under "Grading" in docs/syllabus.md.
  const components = {
    programming: { weight: 25 },
    written: { weight: 10, points: 10, count: plan.length, dropLowest: 1 },
    interview: { weight: 15, points: 4, count: 3, supervised: true },
    midterm: { weight: 20, points: 21, supervised: true },
    final: { weight: 30, points: 31, supervised: true },
  };
  return { chapters, components };
}

function formatEndOfDay(start: string, daysLater: number): string {
  const day = new Date(Date.parse(start) + daysLater * 86_400_000).toJSON().slice(0, 10);
  return `${day}T23:59`;
}
