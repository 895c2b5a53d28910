import { expect, test } from "vitest";
import { writeFiles } from "#classroom/intake/test-exports.ts";
import type { PartRubric } from "#engine/course/rubric.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { describeMissingDeclarations } from "./missing-declarations.ts";

test.each([
  ["// Call route here.", 1],
  ['const label = "route";', 1],
  ["route();", 1],
  ["const route = () => 1;", 0],
  ['import { route } from "./helpers.ts";', 0],
  ["class Router { route() { if (", 0],
])("a file with %j gets %i notes about the stub's function", (text, count) => {
  const root = writeFiles(createTestFolder(), {
    "grader/suites/90-router/stubs.json": JSON.stringify({ "router.ts": ["function route() {}"] }),
    "exercises/90-router/router.ts": text,
  });
  const rubric = { part: "90.1", file: "router.ts" } as PartRubric;
  expect(describeMissingDeclarations(root, rubric, "Call `route`.")).toHaveLength(count);
});
