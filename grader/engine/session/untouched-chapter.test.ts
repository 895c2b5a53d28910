import { appendFileSync, cpSync, rmSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { readPristineStubs, writeSubmission } from "../course/chapters.ts";
import { listLayerSlugs } from "../course/layers.ts";
import { exercisePath, projectRoot, suitePath } from "../course/paths.ts";
import { isUntouched } from "./untouched-chapter.ts";

const slug = "19-your-database";

function createWorkbook(): string {
  const root = createTestFolder();
  writeSubmission(projectRoot, slug, {}, root);
  for (const chapter of [slug, ...listLayerSlugs(slug)]) {
    cpSync(suitePath(projectRoot, chapter, "stubs.json"), suitePath(root, chapter, "stubs.json"));
    writeFileSync(
      exercisePath(root, chapter, "protocol.ts"),
      readPristineStubs(root, chapter)["protocol.ts"] ?? "",
    );
  }
  return root;
}

test.each<[string, (root: string) => void]>([
  ["an edited stub", (root) => appendFileSync(exercisePath(root, slug, "router.ts"), "(")],
  ["an edited protocol", (root) => appendFileSync(exercisePath(root, slug, "protocol.ts"), "(")],
  ["a new file", (root) => writeFileSync(exercisePath(root, slug, "mine.ts"), "")],
  ["a deleted file", (root) => rmSync(exercisePath(root, slug, "router.ts"))],
  ["an edited layer", (root) => appendFileSync(exercisePath(root, "12-raft", "election.ts"), "(")],
])("a chapter with %s has to be graded", (_, change) => {
  const root = createWorkbook();
  expect(isUntouched(root, slug)).toBe(true);
  change(root);
  expect(isUntouched(root, slug)).toBe(false);
});
