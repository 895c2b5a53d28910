import { expect, test } from "vitest";
import { parse } from "./ast.ts";
import { findRestrictionViolations } from "./restrictions.ts";

function listViolations(text: string): string[] {
  const options = {
    slug: "05-partitioning",
    files: ["hash.ts"],
    hasLibrary: (name: string) => name === "sim",
  };
  return findRestrictionViolations(text, parse(text), options).map(
    ({ line, message }) => `${line} ${message}`,
  );
}

test.each([
  'import type { Context } from "#lib/sim";\nimport { hashKey } from "./hash.ts";\n' +
    'import type { Move } from "#protocol/05-partitioning";\n',
  "const table = [1, 2, 3];\nconst names = { a: 1 } as const;\nexport const first = table[0];\n",
  "export class A {\n  static readonly limit = 3;\n  #items = new Map<string, " +
    "number>();\n  add(key: string) { this.#items.set(key, 1); }\n}\n",
  "export function f(process: { id: number }, Date: number) {\n  return process.id + Date;\n}\n",
  "export const operation = { process: 1, fetch: 2 };\nexport const p = operation.process;\n",
  "interface A { setTimeout(): Promise<void>; Date: Date }\nexport type B = A;\n",
  "export function sorted(items: number[]): " +
    "number[] {\n  const table = [...items];\n  table.sort();\n  return table;\n}\nconst table = [1];\n",
  "const table: number[] = [];\nfor (let i = 0; i < 256; i++) table[i] = i * 7;\nexport const f = (n: number) => table[n];\n",
  "const table = new Uint32Array(256);\nfor (let i = 0; i < 256; i++) table[i] = i;\nexport const f = (n: number) => table[n];\n",
  "export const isName = /a+/;\nexport const twice = (n: number) => 2 * n;\nconsole.log(twice(2));\n",
  "const table = new Map(); for (const n of [1, 2]) table.getOrInsert(n % 2, []).push(n);",
  'export const f = (a: object, random: "min") => [Reflect.set(a, "b", 1), Math[random](1), new Intl.Collator()];',
  "export const f = (a: number[]) => [Array.prototype.push.call(a, 1), Array.from(a).sort(), Object.keys(a).pop()];",
  "class A<T> {}\nexport class B extends A<(...process: string[]) => void> {}",
  "export const Queue = class Buffer { copy() { return new Buffer(); } };",
])("accepts valid code (%#)", (text) => {
  expect(listViolations(text)).toEqual([]);
});

test.each([
  ['import fs from "node:fs";', '1 imports "node:fs"; an exercise may import'],
  ['import { x } from "./protocol.ts";', '1 imports "./protocol.ts"; write "#protocol/05-partitioning"'],
  ['import { x } from "./hash";', '1 imports "./hash"; write "./hash.ts"'],
  ['export * from "../06-x/a.ts";', "1 imports"],
  ['import type { A } from "#protocol/06-x";', "1 imports"],
  ["export const url = import.meta.url;", "1 uses import.meta"],
  ["export class A { constructor(private __enter: unknown) {} }", "1 uses __enter, a name that is reserved"],
  [
    "export const f = (n: number, __iterate = () => {}) => n;",
    "1 uses __iterate, a name that is reserved for the grader",
  ],
  ["for (const n of [1, 2]) __count0 = n;", "1 uses __count0"],
  [
    "let n = 0;\nexport class A { next() { return ++n; } }",
    "1 keeps n in a module variable; it would survive crashes and be shared by all nodes, " +
      "so make it a field of the class, or keep it on ctx.disk if it must outlive a crash",
  ],
  [
    "let n = 0;\nexport const next = () => ++n;",
    "1 keeps n in a module variable; the next call, or another node's call, " +
      "would see the value that this call left behind, so declare it inside the function that uses it",
  ],
  [
    "const seen = new Set();\nexport const f = (ctx: { now: number }) => seen.add(ctx.now);",
    "so make it a field of the class",
  ],
  ["export var [a, { b }] = [1, { b: 2 }];", "1 keeps a, b in a module variable"],
  ["const seen = new Set<string>();", "1 keeps a Set in the module constant seen"],
  ["export const all: string[] = [];", "1 keeps an empty array in the module constant all"],
  ["const cache = {} as Record<string, number>;", "1 keeps an empty object"],
  [
    "const ids = new Map(); ids.set(0, 0); export const f = (n: number) => ids.getOrInsert(n, 1);",
    "1 mutates ids",
  ],
  ["const seen = new Set(); seen.add(1); export const f = (n: number) => seen.add(n);", "1 mutates seen"],
  ["class A {}\nexport const one = new A();", "2 keeps an A in the module constant one"],
  ["const table = { a: 1 };\nexport function f() { table.a++; }", "2 mutates table"],
  ["const table = { a: [1] };\nexport function f() { table.a.push(1); }", "2 mutates table"],
  ["const table = { a: 1 };\nexport function f() { Object.assign(table, { a: 2 }); }", "2 mutates table"],
  ["export function f() { f.calls = 1; }\nf.calls = 0;", "1 mutates f"],
  ["export class A { static count = 0; }", "1 keeps state in a static field"],
  ["export class A { static readonly all = new Map(); }", "1 keeps state in a static field"],
  [
    "export const now = () => new Date();",
    "1 uses Date, but the simulation uses virtual time; measure time with ctx.setTimer",
  ],
  [
    "export const now = () => Date.now();",
    "1 uses Date, but the simulation uses virtual time; measure time with ctx.setTimer",
  ],
  ["export const r = () => Math.random();", "1 uses Math.random; use ctx.random"],
  ['export const r = () => Math["random"]();', "1 uses Math.random; use ctx.random"],
  ["export const r = () => RegExp.$1;", "1 uses RegExp.$1; all nodes would share it, so use the array"],
  ['export const r = () => (RegExp as any)["$&"];', "1 uses RegExp.$&"],
  ["const { floor, random: draw } = Math;", "1 uses Math.random"],
  ["export const r = () => new Intl.Segmenter();", "1 uses Intl.Segmenter; a node has only Intl.Collator"],
  ["(Array.prototype as any).last = () => 0;", "1 changes the built-in Array"],
  ['Object.defineProperty(Map.prototype, "first", {});', "1 changes the built-in Map"],
  ["Error.stackTraceLimit = 50;", "1 changes the built-in Error"],
  ["export const r = () => performance.now();", "1 uses performance, but the simulation uses virtual time"],
  ["export const r = { setTimeout };", "1 uses setTimeout; use ctx.setTimer"],
  ["export async function f() {}", "1 has an async function"],
  ["export const f = () => Promise.resolve(1);", "1 uses Promise"],
  ["export const f = () => globalThis;", "1 uses globalThis"],
  ["export const f = () => eval('1');", "1 uses eval"],
])("rejects %s", (text, message) => {
  expect(listViolations(text)[0]).toContain(message);
});

test.each(['import { linearizable } from "#lib/check";', 'import { fuzzCluster } from "#lib/testing";'])(
  "a chapter in which you write a checker can't import the library's: %s",
  (text) => {
    const find = (slug: string) =>
      findRestrictionViolations(text, parse(text), { slug, files: [], hasLibrary: () => true });
    expect(find("09-consistency-models")).toMatchObject([
      { message: expect.stringContaining("use your own") },
    ]);
    expect(find("08-clocks")).toEqual([]);
  },
);
