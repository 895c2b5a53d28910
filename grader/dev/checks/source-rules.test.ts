import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readProjectSource } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { extractModuleComment, listLibModules } from "../../docgen/doc-examples.ts";
import { listDocuments } from "../../docgen/snippets.ts";
import { mayImport } from "./import-rules.ts";
import { aboutWords, lintSource, sourceFiles } from "./source-rules.ts";

test("the source files keep the rules of the house", () => {
  const paths = sourceFiles();
  expect(paths.length).toBeGreaterThan(60);
  expect(paths.flatMap((path) => lintSource(path, readProjectSource(path)))).toEqual([]);
});

test("documents and settings speak of the project, and not of how or where it was made", () => {
  const settings = ["package.json", "biome.json", "tsconfig.json", "grader/tsconfig.json", ".ci/run"];
  expect(
    [...listDocuments(), ...settings].flatMap((path) => aboutWords(path, readProjectSource(path))),
  ).toEqual([]);
});

test.each(listLibModules())("lib/%s has an index with a module comment", (name) => {
  const path = join(projectRoot, "lib", name, "index.ts");
  expect(existsSync(path)).toBe(true);
  expect(extractModuleComment(readFileSync(path, "utf8"))?.trim()).toBeTruthy();
});

test.each([
  ["lib/sim/a.ts", 'import { x } from "vitest";', "lib imports no package"],
  ["grader/work/a.ts", 'import { x } from "../../runner/grader.ts";', "grader/work stands before grader/run"],
  ["lib/sim/a.ts", 'import { x } from "node:fs";', "lib imports no package"],
  ["lib/sim/a.ts", 'import { x } from "#lib/nemesis";', "lib/sim may import random, exercise"],
  ["lib/random/a.ts", 'import type { X } from "#lib/sim";', "lib/random may import no other module"],
  ["lib/sim/a.ts", 'export { x } from "../random/stream.ts";', "lib imports no package"],
  ["lib/sim/a.ts", 'import { x } from "./b";', "with .ts"],
  ["exercises/05-a/b.ts", 'import { x } from "#protocol/04-c";', "exercises import #lib, #protocol/05-a"],
  ["solutions/05-a/b.ts", 'import { x } from "../04-c/d.ts";', "solutions import #lib"],
  ["grader/suites/05-a/scenarios.ts", 'import { x } from "node:fs";', "scenarios import #lib"],
  ["grader/suites/05-a/1-b.test.mts.ts", 'import { x } from "#work/04-c";', "only a chapter's own suite"],
  ["grader/suites/05-a/wrong/b/c.ts", 'import { x } from "vitest";', "an answer imports"],
  ["lib/sim/fooBar.ts", "", "kebab-case"],
  ["lib/sim/utils.ts", "", "says nothing"],
  ["lib/sim/a.ts", "export default 1;", "default export"],
  ["lib/sim/a.ts", "let a: any;", "says any"],
  ["grader/run/a.ts", "let a: Map<string, any>[];", "says any"],
  ["lib/sim/a.ts", "enum A { b }", "enum"],
  ["solutions/05-a/b.ts", "const a = Math.log(2);", "Math.log"],
  ["solutions/05-a/b.ts", "const a = Math.random();", "Math.random"],
  ["solutions/05-a/b.ts", "const a = (x: number) => x ** 0.5;", "**"],
  ["exercises/05-a/b.ts", "keys.sort((a, b) => a.localeCompare(b));", "locale"],
  ["lib/sim/a.ts", "const a = Date.now();", "uses Date"],
  ["lib/sim/a.ts", "const a = new Date();", "uses Date"],
  ["lib/sim/a.ts", "// FIXME: later", "undone"],
  ["lib/sim/a.ts", "// TODO later", "undone"],
  ["grader/run/a.ts", `// see ${projectRoot}/x`, "one machine"],
  ["grader/run/a.ts", "// as issue #2 asks", "how the project was made"],
  ["lib/sim/a.ts", `${"\n".repeat(300)}const a = 1;`, "has 301 lines"],
  ["lib/sim/a.ts", `function f() {${"\n".repeat(70)}}`, "a function of 71 lines"],
])("%s: %s is refusalsIn", (path, text, words) => {
  expect(lintSource(path, text).join("\n")).toContain(words);
});

test.each([
  ["lib/nemesis/a.ts", "#lib/sim"],
  ["exercises/05-a/b.ts", "./ring.ts"],
  ["solutions/05-a/b.ts", "#protocol/05-a"],
  ["grader/suites/05-a/1-b.ts", "#work/05-a"],
  ["grader/run/a.ts", "node:fs"],
  ["grader/suites/05-a/scenarios.ts", "./clusters.ts"],
])("%s may import %s", (path, from) => {
  expect(mayImport(path, from)).toBeUndefined();
});

test("ordinary code is tidy", () => {
  const text =
    "const a = 2 ** 32;\nconst b = { Date: 1 };\nconst c = Math.floor(Math.sqrt(a)) + b.Date;\nexport { a, b, c };\n";
  expect(lintSource("lib/sim/a.ts", text)).toEqual([]);
});
