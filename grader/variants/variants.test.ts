import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, expect, test } from "vitest";
import { listChapters } from "../course/chapters.ts";
import { projectRoot } from "../course/paths.ts";
import { mapCollectingErrors } from "./authoring-error.ts";
import { buildVariantOverlay, listVariants } from "./variants.ts";

const root = mkdtempSync(join(tmpdir(), "workbook-answers-"));
const slug = "90-counter";
const folder = join(root, "grader", "suites", slug, "wrong");
const section = (heading: string, file = "add.ts") =>
  `## ${heading}\n> message\n\`\`\`diff ${file}\n-  return a + b;\n+  return a;\n\`\`\`\n`;

beforeEach(() => {
  rmSync(root, { recursive: true });
  mkdirSync(root);
  cpSync(join(import.meta.dirname, "../runner/fixture"), root, { recursive: true });
});
afterAll(() => rmSync(root, { recursive: true }));

test("every wrong answer of the course finds the lines that it changes", () => {
  // All complaints at once: one changed line of a solution may be needed by many.
  const answers = mapCollectingErrors(listChapters(projectRoot), (slug) =>
    listVariants(projectRoot, slug),
  ).flat();
  mapCollectingErrors(answers, ({ slug, name }) => buildVariantOverlay(projectRoot, slug, name));
});

test("a name belongs to one mistake of a chapter", () => {
  writeFileSync(join(folder, "1-add.md"), `${section("one")}\n${section("one")}`);
  writeFileSync(join(folder, "2-count.md"), section("one"));
  expect(() => listVariants(root, slug)).toThrow(
    /1-add\.md:8.*2-count\.md:1: one is already an answer of this chapter, at .*1-add\.md:1/s,
  );
});

test.each(["9-later.md", "1-sum.md", "add.md"])("%s belongs to no part", (file) => {
  writeFileSync(join(folder, file), section("one"));
  expect(() => listVariants(root, slug)).toThrow(
    `${file}: No suite has this name: call the file 1-add.md, 2-count.md, 3-realms.md.`,
  );
});

test.each([
  [section("one", "sum.ts"), "1-add.md:3: The solution has no sum.ts: it has add.ts, counter.ts, index.ts."],
  [section("one on right/nobody"), "1-add.md:1: 90-counter has no right answer right/nobody."],
])("what an answer changes must be there", (text, sentence) => {
  writeFileSync(join(folder, "1-add.md"), text);
  expect(() => buildVariantOverlay(root, slug, "one")).toThrow(sentence);
});

test("when a line of the solution changes, all edits that need it are named", () => {
  const path = join(root, "solutions", slug, "add.ts");
  writeFileSync(path, readFileSync(path, "utf8").replace("a + b", "b + a"));
  const tryAll = () =>
    mapCollectingErrors(listVariants(root, slug), ({ name }) => buildVariantOverlay(root, slug, name));
  expect(tryAll).toThrow(
    /1-add\.md:6,\n.*1-add\.md:13: .*add\.ts has no line `return a \+ b;`\. Is it now line 2, `return b \+ a;`\?$/,
  );
});

test("a right design with code in its index is refused, because the solution would be graded in its place", () => {
  const design = join(folder, "../right/other");
  mkdirSync(design, { recursive: true });
  writeFileSync(join(design, "index.ts"), "export const add = () => 0;");
  expect(() => listVariants(root, slug)).toThrow("other/index.ts: The grader never runs this file");
});
