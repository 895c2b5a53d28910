import { expect, test } from "vitest";
import { guardWrites, writeGuardPrologue } from "#engine/compiler/transforms/guard-writes.ts";
import { explainVariableError } from "./variable-errors.ts";
import { getWriteTarget } from "./write-target.ts";

function run(code: string, guard: unknown = getWriteTarget) {
  const text = `"use strict"; ${writeGuardPrologue} const a = { b: {}, n: 1 }, k = "n"; ${code}; return a;`;
  return new Function("__writeTarget", text)(guard);
}

test.each([
  ["a.n = 2; a[k] += 3; a[k]++; --a.n", 4],
  ["a[\nk\n]++; a.\nn++", 2],
  ["a[(a.b[k] = 'x')] = a[k] = 5", 3],
  ["( /* ( */ (0, a) // )\n) /* [ */ [ /* ] */ (0,\nk)\n] = 2", 1],
  ["(a\n)\n.b\n.c = 1; (a.n) = 3; if (k)(a).n++", 3],
  ["[a.n, a[k] = 3, ...a.b.rest] = [7]; ({ x: a.x, y: a.y = 2 } = { x: 1 })", 5],
  ["for (a.x of [1]); for (a[k] in { y: 1 });", 2],
  ["a.done = delete a[k] && delete(a).b", 3],
  ["a.next = 1; a.next += 1; a['constructor'] = 3; delete a.constructor", 4],
  ["Object.assign(a.b = {}, { x: 1 }); Reflect.set((0, a), k, 4); Object.assign(...[a, { y: 1 }])", 3],
  ["a.n ??= 2; delete a?.b; new (class { #x; m() { this.#x = 1; super.y = 2; } })().m()", 0],
])("`%s` does the same, on the same lines, with its writes guarded", (code, writes) => {
  const guarded = guardWrites(code);
  expect(run(guarded)).toEqual(run(code));
  expect(guarded.split("\n").length).toBe(code.split("\n").length);
  expect(guarded.split("__writeTarget(").length - 1).toBe(writes);
});

test("a write that the language refuses still throws its own error", () => {
  for (const code of [
    "a.x.next = 1",
    "Object.create({ get next() {} }).next = 1",
    "Object.freeze(a).next = 1",
    "a.next = 1; Object.freeze(a).next = 2",
  ]) {
    const attempt = `try { ${code} } catch (error) { throw error.message; }`;
    expect(() => run(guardWrites(attempt))).toThrow(/Cannot (set|add|assign).*next/);
  }
});

test("an error doesn't quote the guard", () => {
  const code = guardWrites("try { (a[k] = 1).push(2) } catch (error) { a.message = error.message; }");
  expect(explainVariableError(run(code).message)).toBe("(assigned value).push is not a function");
  expect(explainVariableError("__writeTarget(...) is undefined")).toBe("the object is undefined");
});
