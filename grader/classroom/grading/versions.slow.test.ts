import { appendFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { findTestFile } from "#engine/course/chapters.ts";
import { folders, projectRoot } from "#engine/course/paths.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { TestClass } from "./test-class.ts";
import { hashGrader, hashSuites } from "./versions.ts";

test("a chapter's reports depend on the suites of the parts that it uses as layers, and on no others", async () => {
  const root = createTestFolder();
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

test.each([
  ["inheritsGuarantees: true", 'part: "91.1",', ["91.1"]],
  ["futureField: 1", 'part: "91.1",', ["91.1"]],
  ["futureField: 1", 'chapter: "91-counter",', ["91.1", "91.2", "91.3"]],
  ['summary: "A counter"', 'chapter: "91-counter",', []],
])("adding %s to a rubric after %s outdates %j", async (field, line, outdated) => {
  const course = new TestClass({ chapters: { 91: {} } }, "login,name\nada,Ada");
  onTestFinished(() => course.close());
  const before = await hashSuites(course.root, "91-counter");
  const path = "course/grader/suites/91-counter/rubric.ts";
  course.write(path, course.read(path).replace(line, `${line} ${field},`));
  const after = await hashSuites(course.root, "91-counter");
  expect([...after.keys()].filter((part) => after.get(part) !== before.get(part))).toEqual(outdated);
});

test("the grader's hash covers the whole engine, new files in it, and indirect dependencies", () => {
  const root = createTestFolder();
  for (const path of ["package-lock.json", folders.lib, folders.grader])
    cpSync(join(projectRoot, path), join(root, path), { recursive: true });
  for (const file of ["runner/points.ts", "testkit/fuzz.ts", "course/chapters.ts", "future-file.ts"]) {
    const before = hashGrader(root);
    appendFileSync(join(root, "grader/engine", file), "// Edited.\n");
    expect(hashGrader(root), file).not.toBe(before);
  }
  const before = hashGrader(root);
  const lock = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  lock.packages["node_modules/chai"].version = "0.0.0";
  writeFileSync(join(root, "package-lock.json"), JSON.stringify(lock));
  expect(hashGrader(root)).not.toBe(before);
});
