import { expect, test } from "vitest";
import { loadPartOutlines, loadRubrics, readPathDefinition } from "./chapters.ts";
import { listLayers } from "./layers.ts";
import { findLatestPart, LearningPath, type PartState, type PathChoice } from "./learning-path.ts";
import { projectRoot } from "./paths.ts";

const course = "01.1 01.2 02.1 02.2 02.3 03.1 03.2 03.3 04.1"
  .split(" ")
  .map((part) => ({ part, isStretch: part === "02.3" }));
const chapters = [["01.1", "01.2"], ["04.1"], ["03.1"]];

/** In `work`, a part has passed unless it is marked as started with "~", or as changed with "?". */
function buildPath(work: string, choice?: PathChoice, kind: "main" | "assignment" = "main") {
  const getPartState = ({ part }: { part: string }): PartState => {
    const item = work.split(" ").find((each) => each.startsWith(part));
    if (item === undefined) return "untouched";
    return item.endsWith("~") ? "started" : item.endsWith("?") ? "changed" : "passed";
  };
  return new LearningPath(course, { kind, chapters }, choice, getPartState);
}

test.each([
  ["the start", "", undefined, "01.1"],
  ["the path's next chapter instead of the book's", "01.1 01.2", "01.2", "04.1"],
  ["the latest part while it is unfinished", "01.1 02.3~", "02.3", "02.3"],
  ["a part that was skipped, before leaving its chapter", "01.2", "01.2", "01.1"],
  ["a later chapter rather than one that was skipped", "04.1", "04.1", "03.1"],
  ["a skipped chapter at the end of the path", "03.1", "03.1", "01.1"],
  ["the rest of an optional chapter", "01.1 02.1", "02.1", "02.2"],
  ["the rest of a chapter whose start is on the path", "03.1 03.2", "03.2", "03.3"],
  ["the first gap in the path after an optional chapter", "01.1 02.1 02.2", "02.2", "01.2"],
  ["the path after a stretch part on its own", "01.1 02.3", "02.3", "01.2"],
  ["new work before a part whose code has changed", "01.1?", "01.1", "01.2"],
  ["the next chapter before that part", "01.1? 01.2", "01.2", "04.1"],
  ["that part if nothing else is left", "01.1? 01.2 04.1 03.1", "03.1", "01.1"],
  ["nothing at the end, although optional parts are left", "01.1 01.2 04.1 03.1", "03.1", undefined],
])("a learner continues with %s", (_, work, latest, expected) => {
  expect(buildPath(work).findNext(latest)?.part).toBe(expected);
});

test("progress counts the chosen path with its changed parts, and an assignment leaves no choice", () => {
  const work = "01.1? 01.2 02.1 02.3";
  expect(buildPath(work).formatCount()).toBe("2 of 4 parts of the main path");
  expect(buildPath(work, "whole").formatCount()).toBe("3 of 8 parts of the whole course");
  expect(buildPath(work, "whole", "assignment").formatCount()).toBe("2 of 4 parts of your assignment");
  expect(buildPath("01.1 01.2", "whole").findNext("01.2")?.part).toBe("02.1");
});

const cores = [
  { chapter: "01-a", sections: [{ part: "01.1" }, { heading: "A" }, { part: "01.2" }] },
  { chapter: "02-b", sections: [{ heading: "B" }] },
  { chapter: "03-c", sections: [{ part: "03.1" }, { heading: "C" }] },
];

test.each<[string, string, PathChoice?]>([
  ["", "01-a"],
  ["01.1", "A"],
  ["01.1 01.2", "Recap 02-b B Recap 03-c"],
  ["01.1 01.2 03.1", "C Recap"],
  ["03.1", "C Recap 01-a"],
  ["01.1 01.2 02.1", ""],
  ["01.1 01.2 02.1 02.2", "03-c"],
  ["01.1 01.2", "Recap 02-b B Recap", "whole"],
])("after the parts [%s], there is [%s] to read", (work, expected, choice = "main") => {
  const definition = { kind: "main", chapters: [["01.1", "01.2"], ["03.1"]], cores } as const;
  const path = new LearningPath(course, definition, choice, ({ part }) =>
    work.includes(part) ? "passed" : "untouched",
  );
  const readings = path.listReadings(work.split(" ").at(-1));
  expect(readings.map(({ chapter, heading }) => heading ?? chapter).join(" ")).toBe(expected);
});

test.each([
  ["nothing", "", "", "01-a"],
  ["a pass, but not the opening", "01.1", "", "01-a"],
  ["the opening and a pass", "01.1", "01-a", "A"],
  ["only reading", "", "01-a 01.1 A 01.2", "Recap"],
  ["a look ahead", "03.1", "01-a A C", "01.1"],
])("after %s, the first thing that is neither read, skipped nor passed is due", (_, work, read, expected) => {
  const definition = { kind: "main", chapters: [["01.1", "01.2"], ["03.1"]], cores } as const;
  const path = new LearningPath(course, definition, "main", ({ part }) =>
    work.includes(part) ? "passed" : "untouched",
  );
  const name = (stop: { part?: string; heading?: string; chapter?: string } = {}) =>
    stop.part ?? stop.heading ?? stop.chapter ?? "";
  expect(name(path.findFirstDue((stop) => !read.split(" ").includes(name(stop))))).toBe(expected);
});

test("an assignment has a chapter without parts only if it assigns its readings", () => {
  const listChapters = (readings?: string[]) =>
    new LearningPath(course, { kind: "assignment", chapters, cores, readings }).chapters;
  expect(listChapters()).toEqual(["01", "04", "03"]);
  expect(listChapters(["01", "02", "09"])).toEqual(["01", "02", "04", "03"]);
});

test("the latest part is the last one that a grading moved", () => {
  const graded = [
    { part: "01.1", status: "passed", points: 10 },
    { part: "02.1", status: "failed", points: 4 },
    { part: "02.2", status: "not-started", points: 0 },
  ];
  const getSame = (id: string) => graded.find(({ part }) => part === id)?.points;
  expect(findLatestPart(graded, () => undefined)).toBe("02.1");
  expect(findLatestPart(graded, (part) => (part === "01.1" ? 5 : getSame(part)))).toBe("01.1");
  expect(findLatestPart(graded, getSame)).toBeUndefined();
  expect(findLatestPart(graded.slice(1), getSame)).toBe("02.1");
});

test("the main path takes each chapter from its start, after its prerequisites and the code that it imports", async () => {
  const rubrics = await loadRubrics(projectRoot);
  const definition = readPathDefinition(projectRoot);
  const done: string[] = [];
  for (const ids of definition?.chapters ?? []) {
    const rubric = rubrics.find(({ parts }) => parts[0]?.part === ids[0]);
    const required = rubric?.parts.filter(({ stretch }) => !stretch).map(({ part }) => part);
    expect(ids).toEqual(required?.slice(0, ids.length));
    const imported = listLayers(rubric?.chapter ?? "").flatMap(({ parts }) => parts);
    const prerequisites = rubric?.prerequisites?.map((number) => `${number}.1`) ?? [];
    expect(done, `what comes before ${ids[0]}`).toEqual(
      expect.arrayContaining([...imported, ...prerequisites]),
    );
    done.push(...ids);
  }
  const { parts } = new LearningPath(await loadPartOutlines(projectRoot), definition);
  expect(parts.map(({ part }) => part)).toEqual([...new Set(done)]);
  expect(parts.map(({ chapter }) => chapter)).toContain(
    rubrics.find(({ hasConsole }) => hasConsole)?.chapter,
  );
  expect(parts.at(-1)?.chapter).toBe("20-testing");
});
