import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { type PlannedWeek, termPlans } from "./plans.ts";
import { renderSyllabusDocuments } from "./render.ts";
import { buildSchedule, listDueChapters, readOutlines, sumWeeklyHours } from "./schedule.ts";

const outlines = await readOutlines(projectRoot);

test("the syllabus and the preface agree with the plans and the chapters", () => {
  for (const [path, text] of renderSyllabusDocuments(projectRoot, outlines)) {
    for (const weekCount of termPlans.keys()) expect(text).toContain(`\n| ${weekCount} | `);
    expect(readFileSync(join(projectRoot, path), "utf8"), `${path}: npm run generate syllabus`).toBe(text);
  }
});

test.each([...termPlans])(
  "the plan for %i weeks is balanced, and assigns each required part once",
  (_, plan) => {
    const weeks = buildSchedule(plan, outlines);
    for (const week of weeks) {
      expect(sumWeeklyHours(week), `the hours of week ${week.number}`).toBeGreaterThanOrEqual(7);
      expect(sumWeeklyHours(week), `the hours of week ${week.number}`).toBeLessThanOrEqual(13);
    }
    const due = listDueChapters(weeks);
    expect(due.at(-1)?.chapter.slug, "the term project").toBe("19-your-database");
    expect(due.filter(({ challenge }) => challenge)).toHaveLength(1);
    for (const { chapter, selection } of due) {
      const own = weeks.flatMap(({ assignments }) => assignments).filter((item) => item.chapter === chapter);
      expect(own.flatMap(({ parts }) => parts)).toEqual(
        chapter.parts.filter(({ stretch }) => !stretch).slice(0, selection?.parts.length),
      );
      expect(own.reduce((sum, { hours }) => sum + hours, 0)).toBeCloseTo((selection ?? chapter).hours);
    }
  },
);

test.each([...termPlans])(
  "the plan for %i weeks has the five core modules, and two weeks for only the project",
  (_, plan) => {
    const weeks = buildSchedule(plan, outlines).map(({ assignments }) =>
      assignments.flatMap(({ parts }) => parts.map(({ part }) => part)),
    );
    expect(weeks.flat()).toEqual(expect.arrayContaining(["05.2", "04.2", "08.2", "10.3", "12.2"]));
    for (const parts of weeks.slice(-2)) expect(parts.join(" ")).toMatch(/^(19\.\d ?)+$/);
  },
);

test.each<[Partial<PlannedWeek>, string]>([
  [{ work: ["14"] }, "has chapter 14, which should come after chapter 10"],
  [{ work: ["99"] }, "names 99, which doesn't exist"],
  [{ work: [["12.7", 0.5]] }, "names 12.7, which isn't required work"],
  [{ work: [["01.2", 0.5]] }, "chapter 01 is unfinished"],
  [{ papers: [["Paxos Made Simple", "all of it"]] }, "which its chapters don't cite"],
  [{ excerpt: ["11", "Gossip"] }, `has the section "Gossip", which isn't in chapter 11`],
  [{ challenge: "03.8" }, "requires 03.8, which isn't a challenge of a chapter that is due"],
  [{ challenge: "01.2" }, "requires 01.2, which isn't a challenge"],
  [{ problem: ["01", 4] }, "has problem 4 of chapter 01"],
])("a week with %j is rejected", (change, message) => {
  const week: PlannedWeek = { theme: "", lectures: ["", ""], work: ["01"], papers: [], problem: ["01", 1] };
  expect(() => buildSchedule([{ ...week, ...change }], outlines)).toThrow(message);
});
