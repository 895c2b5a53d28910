import { expect, test, vi } from "vitest";
import type { GradeOptions, Grader } from "../runner/grader.ts";
import { createProcessWorkers } from "./process-workers.ts";

test("a save between the recheck and the grading changes neither, and the caller learns which version both ran", async () => {
  let saveCount = 0;
  const run = vi.fn(async ({ compiled }: GradeOptions) => ({ parts: [compiled] }));
  const grader = {
    compile: async () => ({ saveCount }),
    grade: run,
    tryPart: (_part: string, options: GradeOptions) => run(options),
  } as unknown as Grader;
  const noted: number[] = [];
  const workers = createProcessWorkers(grader, {
    chapter: "12-raft",
    overlay: [],
    onCompile: () => noted.push(saveCount),
  });

  saveCount++;
  await workers.runTrial({ part: "12.2", onlyTest: "the last failure" });
  saveCount++;
  await workers.grade(["12.2"], () => {}, undefined);
  expect(run.mock.calls.map(([{ compiled }]) => compiled)).toEqual([{ saveCount: 1 }, { saveCount: 1 }]);
  expect(noted).toEqual([1]);
});
