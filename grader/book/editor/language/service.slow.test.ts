import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { listChapters, readPristineStubs } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { readProjectFiles } from "./project-files.ts";
import { ChapterLanguageService } from "./service.ts";

const projectFiles = readProjectFiles(projectRoot);
const service = new ChapterLanguageService(projectFiles, "01-first-node");

function listErrors(text: string): string[] {
  service.update({ "a.ts": text });
  return service.listErrors(["a.ts"]).map(({ line, message }) => `${line}: ${message}`);
}

test("no stub has a type error", () => {
  const stubs = listChapters(projectRoot).flatMap((slug) =>
    Object.entries(readPristineStubs(projectRoot, slug)).map(([name, text]) => [
      `exercises/${slug}/${name}`,
      text,
    ]),
  );
  expect(stubs.length).toBeGreaterThan(100);
  service.update(Object.fromEntries(stubs));
  expect(service.listErrors(stubs.map(([path = ""]) => path))).toEqual([]);
});

test("uses the project's compiler options and globals", () => {
  expect(listErrors("console.log([1].toSorted());")).toEqual([]);
  expect(listErrors("export const first: number = [1].slice()[0];")).toEqual([]);
  expect(listErrors("\nexport const first: number = [1].at(0);")).toEqual([
    expect.stringContaining("2: Type 'number | undefined' is not assignable to type 'number'."),
  ]);
  expect(listErrors("process.exit();")).toEqual(["1: Cannot find name 'process'."]);
});

test("finds language traps with the types of lib/", () => {
  service.update({ "a.ts": 'import type { Disk } from "#lib/sim";\n(disk: Disk) => {\n  disk.sync;\n};' });
  expect(service.listWarnings(["a.ts"])).toMatchObject([{ file: "a.ts", line: 3, code: "disk.sync;" }]);
});

test("the search for traps knows that an element can be missing, although the type check doesn't", () => {
  service.update({
    "a.ts":
      "(lists: number[][]) => {\n  const list = lists[0];\n  if (!list) return;\n  if (!lists) return;\n};",
  });
  expect(service.listWarnings(["a.ts"])).toMatchObject([{ line: 4 }]);
});

test.each([
  ["", "app", 'import { app } from "#lib/sim";'],
  ['import type { Node } from "#lib/sim";\n', "app", 'import { app, type Node } from "#lib/sim";'],
  ["", "histories", 'import { histories } from "#protocol/01-first-node";'],
  ["let a: ", "ServerMessage", 'import type { ServerMessage } from "#protocol/01-first-node";'],
  ["", "helper", 'import { helper } from "./b.ts";'],
])("after %j, completing %s imports it as the grader requires", (before, name, expected) => {
  let text = before + name;
  service.update({ "a.ts": text, "b.ts": "export const helper = 1;", "index.ts": 'export * from "./b.ts";' });
  const position = { file: "a.ts", offset: text.length };
  const entries = service.listCompletions(position).entries.filter((entry) => entry.name === name);
  expect(entries.length).toBe(1);
  const edits = service.listImportEdits({ ...position, name, origin: entries[0]?.origin });
  for (const { from, to, insert } of edits.reverse()) text = text.slice(0, from) + insert + text.slice(to);
  expect(text.split("\n")[0]).toBe(expected);
});

test("completion offers no import that the grader would reject", () => {
  service.update({ "a.ts": "" });
  const { entries } = service.listCompletions({ file: "a.ts", offset: 0 });
  const specifiers = new Set(entries.flatMap(({ origin }) => (origin ? [origin.moduleSpecifier] : [])));
  expect(specifiers).toContain("#lib/sim");
  for (const specifier of specifiers) expect(specifier).toMatch(/^#(lib\/[a-z]+|protocol\/01-first-node)$/);
});

test("counts a Windows line break as one character, as the editor does", () => {
  service.update({ "a.ts": "\r\n\r\nmissing;" });
  expect(service.listErrors(["a.ts"])).toMatchObject([{ line: 3, from: 2, to: 9 }]);
});

test("a doc comment can't inject HTML or load an image", () => {
  const text = "/** `code` <img src=x onerror=alert(1)> ![a](https://example.com/a.png) */\nconst name = 1;";
  service.update({ "a.ts": text });
  const html = service.describeSymbol({ file: "a.ts", offset: text.indexOf("name") })?.html;
  expect(html?.match(/<\w+/g)).toEqual(["<p", "<code"]);
});

test("the files that readers receive include no solution, suite or test", () => {
  const allowed = /^(lib\/.*(?<!\.test)\.ts|exercises\/[\w-]+\/protocol\.ts|typescript\/lib\..*|\w+\.json)$/;
  expect(Object.keys(projectFiles).filter((path) => !allowed.test(path))).toEqual([]);
});

test("the JavaScript compiler's tsc doesn't replace the native one", () => {
  const { packages } = JSON.parse(readFileSync(join(projectRoot, "package-lock.json"), "utf8"));
  const advice =
    'npm links the commands that package-lock.json lists. Delete the "bin" of typescript-js there';
  expect(packages["node_modules/typescript-js"].bin, advice).toBeUndefined();
});
