import { expect, test } from "vitest";
import { compileFiles } from "../compile-files.ts";

function isPlain(text: string): boolean {
  const files = [{ file: "main.ts", path: "main.ts", text }];
  const [file] = compileFiles({ slug: "99-test", files, indexes: [], libraries: ["sim"] }).files;
  expect(file?.error).toBeUndefined();
  return !file?.code.endsWith(",undefined]}");
}

test.each([
  'import { app } from "#lib/sim"; export const to = app; export default class { #a = new Map(); }',
  'const a = 2 ** 3, b = `b`, c = Math.max(a, Number.EPSILON), digits = [..."01"];',
  "const empty = Object.freeze({ a: [1, null, -1], f: () => new Set() }); function f() { let a; a = 1; }",
  'export enum A { B, C = 1 << 2 } enum D { E = "e" }',
  "class A { static readonly b = { c: 1 }; *[Symbol.iterator]() {} } class B extends Error { name = 'B'; }",
])("a module that only defines things is plain: %s", (text) => {
  expect(isPlain(text)).toBe(true);
});

test("an anonymous default export is among the values that are frozen or watched", () => {
  const files = [{ file: "main.ts", path: "main.ts", text: "export default class {}" }];
  expect(compileFiles({ slug: "99-test", files, indexes: [], libraries: [] }).files[0]?.code).toMatch(
    /,\[__default\]\]\}$/,
  );
});

test.each([
  "const next = ((n = 0) => () => n++)();",
  "const items = [1].values();",
  "const pattern = /a/g;",
  "const a = { b: 1 }, c = a + '';",
  "const a = { get b() { return 1; } }, c = a.b;",
  "const a = { b: 1 }, { b } = a;",
  "const a = [1], b = [...a];",
  "const a = { b: 1 }, c = { [a]: 1 };",
  "const Math = { max: () => 1 }, a = Math.max();",
  "const a = (function (box) { box.f = () => box; return box; })({});",
  "const a = (function (box) { return box; })([1].values());",
  "function f() { (f as any) = 1; }",
  "function f() { for ({ console } of []); }",
  'import { app } from "#lib/sim"; function f() { [app as any] = [1]; }',
  "class A { static {} }",
  "class A { static readonly #b = 1; }",
  "class A extends Object { #b = 1; }",
  "class A extends (class {}) {}",
  "export default { a: 1 };",
  "{ const a = 1; }",
  "const f = (a: object) => Reflect.set(a, 'b', 1);",
])("a module that could hide state, or tell that it is frozen, isn't plain: %s", (text) => {
  expect(isPlain(text)).toBe(false);
});
