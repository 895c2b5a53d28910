import { appendFileSync, cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { findTestFile } from "#engine/course/chapters.ts";
import { folders, projectRoot } from "#engine/course/paths.ts";
import { hashSuites } from "./versions.ts";

test("a chapter's reports depend on the suites of the parts that it uses as layers, and on no others", async () => {
  const root = mkdtempSync(join(tmpdir(), "workbook-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const path of ["package.json", "grader/engine/course", folders.lib, folders.exercises, folders.suites])
    cpSync(join(projectRoot, path), join(root, path), { recursive: true });
  const hash = async () => (await hashSuites(root, "19-your-database")).get("19.1");
  const editSuite = (part: string) =>
    appendFileSync(findTestFile(root, "05-partitioning", part)!, "// Edited.\n");
  const original = await hash();
  editSuite("05.1");
  expect(await hash()).toBe(original);
  editSuite("05.2");
  expect(await hash()).not.toBe(original);
});
