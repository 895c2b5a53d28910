import { expect, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { readBackups, writePassedFile } from "./backup-store.ts";
import { findCodePass, listSuperseded } from "./passed-code.ts";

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
