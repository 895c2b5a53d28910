import { expect, test } from "vitest";
import { parse } from "./ast.ts";
import { compileFiles } from "./compile-files.ts";
import { isInertModule, readExports, serializeDependencies } from "./dependencies.ts";
import { listTodoParts } from "./find-todos.ts";

test.each([
  ["export function f() { for (;;) g(); }", true],
  ["const limits = { a: 2 * 3, f: () => g() };", true],
  ["class A { m = new Map(); n() { g(); } }", true],
  ["table.a = 1;", false],
  ["delete table.a;", false],
  ["const a = register();", false],
  ["class A { static readonly m = g(); }", false],
  ["class A { [g()] = 1; }", false],
  ["while (true) {}", false],
  // Each of these can call a getter, a `valueOf` method or a proxy's trap.
  ["hook.a;", false],
  ["const { a } = hook;", false],
  ["const a = 1 + hook;", false],
  ["const a = -hook;", false],
  ["const a = { [hook]: 1 };", false],
  ["class A extends hook {}", false],
])("%s is inert: %s", (text, expected) => {
  expect(isInertModule(parse(text))).toBe(expected);
});

const original = {
  "a.ts": 'import { table } from "./shared.ts"; export const a = () => table.size;',
  "b.ts": 'import { table } from "./shared.ts"; export const b = () => table.size;',
  "shared.ts": "export const table = { size: 1 };",
  "index.ts": 'export { a } from "./a.ts"; export { b } from "./b.ts";',
};

function serialize({ "index.ts": index, ...sources }: typeof original): string {
  const files = Object.entries(sources).map(([file, text]) => ({ file, path: file, text }));
  return serializeDependencies(compileFiles({ slug: "90-a", files, indexes: [index], libraries: [] }), ["a"]);
}

test.each([
  ["another export's file changes", { "b.ts": "export const b = () => 2;" }, false],
  ["another export's file doesn't parse", { "b.ts": "export const b = (" }, false],
  ["a file that nothing imports runs code", { "unused.ts": "while (true) {}" }, false],
  ["an imported file changes", { "shared.ts": "export const table = { size: 2 };" }, true],
  ["an imported file doesn't parse", { "shared.ts": "export const table = (" }, true],
  ["another export's file changes a shared module", { "b.ts": `${original["b.ts"]} table.size = 2;` }, true],
  ["index.ts takes the export from another file", { "index.ts": 'export { a, b } from "./b.ts";' }, true],
])("the dependencies of an export when %s", (_, changes, expected) => {
  expect(serialize({ ...original, ...changes }) !== serialize(original)).toBe(expected);
});

test("a name in an import or an export may be in quotes", () => {
  expect(readExports(['export { a as "b" } from "./a.ts";'])).toEqual({ b: "a.ts" });
  expect(listTodoParts('import { "todo" as later } from "#lib/exercise"; later("08.1");')).toEqual(["08.1"]);
});
