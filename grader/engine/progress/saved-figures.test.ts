import { expect, test } from "vitest";
import type { PartRubric } from "../course/rubric.ts";
import { applyEvents, type LearnerEvent } from "./events.ts";
import { listSavedHints } from "./part-state.ts";
import { parseProgress } from "./record.ts";
import { findFigures, findPreviousFigures } from "./saved-figures.ts";

const play = (...events: LearnerEvent[]) => applyEvents(parseProgress({}).progress, events, 100);
const toValues = (perSecond: number) => ({ "capacity.perSecond": perSecond });
const measure = (timeMs: number, fingerprint: number, perSecond: number, part = "12.3"): LearnerEvent => ({
  type: "measured",
  part,
  fingerprint,
  timeMs,
  figures: { values: toValues(perSecond), curve: [] },
});
const toResult = (fingerprint: number) => ({ code: { files: [], unwritten: [], fingerprint } });

test("each version of the code keeps its own figures, also through an import", () => {
  const imported = play({ type: "imported", progress: play(measure(1, 7, 300), measure(2, -8, 900)) });
  expect(findFigures(imported, "12.3", toResult(7))?.values).toEqual(toValues(300));
  expect(findFigures(imported, "12.3", toResult(-8))?.values).toEqual(toValues(900));
  expect(findFigures(imported, "12.3", toResult(9))).toBeUndefined();
});

test("the design before is the part's last one that had other figures", () => {
  const progress = play(
    measure(1, 1, 100),
    measure(2, 2, 300),
    measure(3, 3, 900),
    measure(4, 4, 900),
    measure(5, 5, 50, "12.2"),
  );
  expect(findPreviousFigures(progress, "12.3", toValues(900))?.values).toEqual(toValues(300));
  expect(findPreviousFigures(progress, "12.2", toValues(50))).toBeUndefined();
});

test("code that passes gets the hints of its next target, and keeps the revealed ones when an edit breaks it", () => {
  const hints = { idea: "I", trap: "T", recipe: "R" };
  const rubric: PartRubric = {
    part: "12.3",
    title: "",
    points: 1,
    file: "a.ts",
    tests: [],
    targetHints: { 1: hints, 2: hints },
  };
  const grade = (status: "passed" | "failed", fingerprint: number): LearnerEvent => ({
    type: "graded",
    timeMs: fingerprint,
    summaries: [{ part: "12.3", status, ...toResult(fingerprint) }],
  });
  const listLabels = (...events: LearnerEvent[]) =>
    listSavedHints(play(...events), rubric).map(({ label }) => label);
  expect(listLabels(grade("passed", 1))).toEqual(
    ["idea", "trap", "recipe"].map((name) => `The ${name} for target 1`),
  );
  const tuned: LearnerEvent[] = [
    grade("passed", 1),
    { type: "measured", part: "12.3", fingerprint: 1, figures: { values: {}, curve: [], reachedCount: 1 } },
    { type: "hint-revealed", id: "12.3", key: "target 2 idea" },
  ];
  expect(listLabels(...tuned)[0]).toBe("The idea for target 2");
  expect(listLabels(...tuned, grade("failed", 2))).toEqual(["The idea for target 2", "Our code"]);
});

test("measuring the same code again keeps the open problem's figure, which comes later", () => {
  const figures = { values: { ...toValues(900), "open.perSecond": 1500 }, curve: [] };
  const progress = play({ ...measure(1, 7, 900), figures } as LearnerEvent, measure(2, 7, 900));
  expect(findFigures(progress, "12.3", toResult(7))?.values).toEqual(figures.values);
});
