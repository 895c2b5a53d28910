import { expect, test } from "vitest";
import { parse } from "./ast.ts";
import { stripTypes } from "./strip-types.ts";

test.each([
  ["a cast to an object of any names", '({ a: 1 } as { [name: string]: number })["a"]', 1],
  ["the same in angles", '(<{ [name: string]: number }>{ a: 1 })["a"]', 1],
  ["the same with satisfies", '({ a: 1 } satisfies { [name: string]: number })["a"]', 1],
  ["two casts, and a value that is there", "(2 as unknown as number)! + 1", 3],
  ["a variable that is called as", "((as: number) => as as number)(4)", 4],
  ["type arguments", "new Map<string, { [name: string]: number }>([['a', 1]]).size", 1],
  ["a generic arrow with a guard", "(<T,>(a: T | null): a is T => a !== null)(0)", true],
  ["a return type of several lines", "((a: number): {\n  b: number;\n} => ({ b: a }))(1).b", 1],
  [
    "a function with `this`",
    "(function (this: void, a?: number, ...b: string[]) { return b.length; })(1, 'b')",
    1,
  ],
  [
    "a class",
    "new (class<T> implements Iterable<T> { [name: string]: unknown; private readonly a: number = 1; b?(): void; c!: T; declare d: T; *[Symbol.iterator](): Iterator<T> {} get e(): number { return this.a + 1; } })().e",
    2,
  ],
  [
    "overloads",
    "(() => { function f(a: string): void; function f(a: number): void; function f(a: unknown) { return a; } return f(3); })()",
    3,
  ],
  ["a pattern", "(({ a, b: [c] }: { a: number; b: number[] } = { a: 1, b: [2] }) => a + c!)()", 3],
])("%s leaves what runs", (_what, text, value) => {
  const { text: plain } = stripTypes(text, parse(text));
  expect(plain.length).toBe(text.length);
  expect(new Function(`return ${plain.trimStart()}`)()).toBe(value);
});
