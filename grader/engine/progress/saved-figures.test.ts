import { expect, test } from "vitest";
import { applyEvents, type LearnerEvent } from "./events.ts";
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
