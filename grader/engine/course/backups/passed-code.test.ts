import { expect, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import type { PartRubric, Rubric } from "../rubric.ts";
import { readBackups, writePassedFile } from "./backup-store.ts";
import { findCodePass, listSuperseded, selectPassedFiles } from "./passed-code.ts";

const root = createTestFolder();

test("a failure is a pass only of the steps that it has newly got past", () => {
  const failed = { part: "90.1", status: "failed", passedSteps: 2 };
  expect([1, 2, 3].map((before) => findCodePass(failed, before))).toEqual([
    { part: "90.1", step: 2 },
    undefined,
    undefined,
  ]);
  expect(findCodePass({ ...failed, status: "passed" }, 2)).toEqual({ part: "90.1" });
});

test("a pass saves the part's files and the learner's helpers", () => {
  const parts = [{ file: "a.ts", also: ["b.ts"] }, { file: "c.ts" }] as unknown as PartRubric[];
  const files = ["a.ts", "b.ts", "c.ts", "helper.ts", "12-raft/log.ts"];
  const selected = selectPassedFiles({ parts } as unknown as Rubric, parts[0] as PartRubric, files);
  expect(selected).toEqual(["a.ts", "b.ts", "helper.ts"]);
});

test("on disk, no pass deletes an earlier one", () => {
  const path = "exercises/90-counter/add.ts";
  writePassedFile(root, path, "step", { part: "90.1", step: 1 });
  writePassedFile(root, path, "other part", { part: "90.2", step: 1 });
  for (const text of ["first", "first", "second"]) writePassedFile(root, path, text, { part: "90.1" });
  writePassedFile(root, path, "again", { part: "90.1", step: 2 });
  const backups = readBackups(root, path).map(({ text, reason }) => [text, reason]);
  expect(backups.sort()).toEqual([
    ["again", "passed step 2 of 90.1"],
    ["first", "passed 90.1"],
    ["other part", "passed step 1 of 90.2"],
    ["second", "passed 90.1"],
    ["step", "passed step 1 of 90.1"],
  ]);
});

test("in a browser, a part's pass replaces its steps', apart from the last", () => {
  const names = ["passed-90.1-step-10", "passed-90.1-step-2", "passed-90.2-step-1", "passed-90.1"];
  expect(listSuperseded({ part: "90.1" }, names)).toEqual(["passed-90.1-step-2"]);
  expect(listSuperseded({ part: "90.1", step: 11 }, names)).toEqual([]);
});
