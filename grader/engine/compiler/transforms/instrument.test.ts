import MagicString from "magic-string";
import { expect, test } from "vitest";
import { parse } from "../ast.ts";
import { generateCode } from "../compile-files.ts";
import { instrument, instrumentationPrologue } from "./instrument.ts";
import { stripTypes } from "./strip-types.ts";

/** Instruments and runs `text`, and returns its value and the number of steps at each location. */
function runInstrumented(text: string): { value: unknown; counts: { [location: string]: number } } {
  const locations: string[] = [];
  const counts: { [location: string]: number } = {};
  const count = (index: number) => {
    const location = locations[index] as string;
    counts[location] = (counts[location] ?? 0) + 1;
  };
  const result = new MagicString(text);
  instrument(result, parse(text), "a.ts", locations);
  const code = instrumentationPrologue + result;
  expect(code.split("\n").length).toBe(text.split("\n").length);
  const value = new Function("__iterate", "__enter", code)(count, count);
  return { value, counts };
}

test.each([
  ["for", "let n = 0; for (let i = 0; i < 3; i++) n += i; return n", 3, 3],
  ["for in a block", "let n = 0; for (let i = 0; i < 3; i++) { n += i; } return n", 3, 3],
  ["for of", "let n = 0; for (const i of [1, 2]) n += i; return n", 3, 2],
  ["for in", "let n = ''; for (const i in { a: 1 }) n += i; return n", "a", 1],
  ["while", "let n = 3; while (n > 0) n--; return n", 0, 3],
  ["do", "let n = 3; do n--; while (n > 0) return n", 0, 3],
  ["do in a block", "let n = 3; do { n--; } while (n > 0); return n", 0, 3],
  ["an empty loop", "let n = 0; for (; n < 5; n++); return n", 5, 5],
  [
    "nested loops",
    "let n = 0; for (const a of [1, 2]) for (const b of [1, 2]) if (a < b) n++; else n--; return n",
    -2,
    6,
  ],
  [
    "labels",
    "let n = 0; out: for (;;) { for (;;) { n++; if (n > 2) break out; else continue out; } } return n",
    3,
    6,
  ],
  ["if and else", "let n = 2; if (n > 5) while (n) n--; else while (n < 4) n++; return n", 4, 2],
  ["adjacent loops", "let n=0;for(;n<1;){n++}for(;n<2;)n++;while(n<3){for(;n<3;)n++}return n", 3, 4],
  ["a loop that ends with an arrow", "let f;for(const a of [1])f=()=>a\nreturn f()", 1, 2],
  ["a function", "function f(a) { return a; } return f(1)", 1, 1],
  ["an arrow", "const f = (a) => a + 1; return f(1)", 2, 1],
  ["an arrow that returns an object", "const f = (a) => ({ a }); return f(1).a", 1, 1],
  ["a curried arrow", "const f = (a) => (b) => a + b; return f(1)(2)", 3, 2],
  ["an arrow with a comma after it", "const f = [(a) => a, (b) => b]; return f[1](2)", 2, 1],
  ["a default that is an arrow", "const f = (g = () => 1) => g(); return f()", 1, 2],
  [
    "methods, getters and constructors",
    "class A { #n = 1; constructor() { this.m = 1; } get n() { return this.#n; } static s() { return new A().n; } } return A.s()",
    1,
    3,
  ],
  ["a field that is an arrow", "class A { f = () => 2; } return new A().f()", 2, 1],
  [
    "a derived class",
    "class A {} class B extends A { constructor() { super(); this.x = 1; } } return new B().x",
    1,
    1,
  ],
  ["a generator", "function* g() { yield 1; yield 2; } return [...g()].length", 2, 1],
  ["a directive", "function f() { 'use strict'; return this === undefined; } return f()", true, 1],
])("counts steps and preserves the result: %s", (_name, text, value, count) => {
  // Wrap the code in a function, because `return` isn't allowed at the top level of a module.
  const wrapped = `return (function main() {\n${text}\n})();`.replace(
    "return (function",
    "result = (function",
  );
  const result = runInstrumented(`let result;\n${wrapped}\nglobalThis.__result = result;`);
  expect((globalThis as { __result?: unknown }).__result).toBe(value);
  const { "a.ts:2": _main, ...counts } = result.counts;
  expect(Object.values(counts).reduce((a, b) => a + b, 0)).toBe(count);
});

test("records the original line numbers in code with type annotations", () => {
  const text =
    "interface A {\n  f(): void;\n}\n\nexport function f<T>(a: T[]): void {\n  for (const b of a as T[])\n    g(b);\n}\n";
  const { code, locations } = generateCode(stripTypes(text), "ring.ts");
  expect(locations).toEqual(["ring.ts:5", "ring.ts:6"]);
  expect(code).toContain(")       {;__enter(0);\n");
  expect(code).toContain("{__iterate(1,++__count1);g(b);}");
});

test("exposes private instance fields, but not static fields, methods or getters", () => {
  runInstrumented(`
    class A { #a = 1; static #count = 5; #get() { return 0 } get #b() { return 7 } plain = 2 }
    class B extends A { #a = 3 }
    const show = Symbol.for("workbook.privateFields");
    globalThis.__result = [new A()[show](), new B()[show](), Object.keys(new B())];`);
  const expected = [{ "#a": 1 }, { "#a": 3 }, ["plain"]];
  expect((globalThis as { __result?: unknown }).__result).toEqual(expected);
});
