import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { listChapters } from "../course/chapters.ts";
import { projectRoot } from "../course/paths.ts";
import { mapCollectingErrors } from "./authoring-error.ts";
import { buildVariantOverlay, checkPatches, listVariants } from "./variants.ts";

const root = createTestFolder();
const slug = "90-counter";
const folder = join(root, "grader", "suites", slug, "wrong");
const section = (heading: string, file = "add.ts") =>
  `## ${heading}\n> message\n\`\`\`diff ${file}\n-  return a + b;\n+  return a;\n\`\`\`\n`;

beforeEach(() => {
  rmSync(root, { recursive: true });
  mkdirSync(root);
  cpSync(join(import.meta.dirname, "../runner/fixture"), root, { recursive: true });
});

test("every patch in the course applies cleanly", () => {
  // Collect all errors, because one changed line in a solution can break many patches.
  mapCollectingErrors(listChapters(projectRoot), (slug) => checkPatches(projectRoot, slug));
});

test("variant names must be unique within a chapter", () => {
  writeFileSync(join(folder, "1-add.md"), `${section("one")}\n${section("one")}`);
  writeFileSync(join(folder, "2-count.md"), section("one"));
  expect(() => listVariants(root, slug)).toThrow(
    /1-add\.md:8.*2-count\.md:1: one is already defined at .*1-add\.md:1/s,
  );
});

test.each(["9-later.md", "1-sum.md", "add.md"])("rejects %s, which matches no suite", (file) => {
  writeFileSync(join(folder, file), section("one"));
  expect(() => listVariants(root, slug)).toThrow(
    `${file}: No suite has this name. Rename the file to one of 1-add.md, 2-count.md, 3-instances.md.`,
  );
});

test.each([
  [
    section("one", "sum.ts"),
    "1-add.md:3: The solution has no sum.ts. Its files are add.ts, counter.ts, index.ts.",
  ],
  [section("one on right/nobody"), "1-add.md:1: 90-counter has no alternative solution right/nobody."],
])("rejects a patch whose file or base doesn't exist", (text, message) => {
  writeFileSync(join(folder, "1-add.md"), text);
  expect(() => buildVariantOverlay(root, slug, "one")).toThrow(message);
});

test("a patch may apply to an alternative that is a patch, but not in a cycle", () => {
  writeFileSync(join(folder, "../right/changes.md"), section("first") + section("loop on right/loop"));
  writeFileSync(join(folder, "1-add.md"), "## one on right/first\n> message\n```diff add.ts\n+// More\n```");
  const [top = ""] = buildVariantOverlay(root, slug, "one");
  expect(readFileSync(join(top, "add.ts"), "utf8")).toMatch(/return a;.*More/s);
  expect(() => buildVariantOverlay(root, slug, "loop")).toThrow("right/loop is itself a patch");
});

test("reports every patch that a changed line of the solution breaks", () => {
  const path = join(root, "solutions", slug, "add.ts");
  writeFileSync(path, readFileSync(path, "utf8").replace("a + b", "b + a"));
  expect(() => checkPatches(root, slug)).toThrow(
    /1-add\.md:6,\n.*1-add\.md:13: .*add\.ts has no line `return a \+ b;`\. Is it now line 2, `return b \+ a;`\?\n.*check 90 -- --update$/,
  );
});

test("rejects an alternative solution with code in index.ts, which the grader would ignore", () => {
  const alternative = join(folder, "../right/other");
  mkdirSync(alternative, { recursive: true });
  writeFileSync(join(alternative, "index.ts"), "export const add = () => 0;");
  expect(() => listVariants(root, slug)).toThrow("other/index.ts: The grader never runs this file");
});
