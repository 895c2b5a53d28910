import { expect, test } from "vitest";
import { compileFiles } from "#engine/compiler/compile-files.ts";
import { measureCost } from "#engine/testkit/step-count.ts";
import { loadSubmission } from "../module-loader.ts";

/** Runs `body` in a cost test, and returns its result and its steps. Each of the given tables has 4,000 entries. */
async function measure(body: string): Promise<{ steps: number; result: unknown; unmetered: unknown }> {
  const text = `
    const list = Array.from({ length: 4000 }, (_, i) => i), text = "a".repeat(4000), typed = Uint32Array.from(list);
    const set = Reflect.construct(Set, [list]), record = { ...list }, json = JSON.stringify(list), alias = list.indexOf;
    const bound = list.includes.bind(list), arrayLike = { ...list, get length() { return 4000; } };
    export function run() { ${body} }`;
  const files = [{ file: "a.ts", path: "a.ts", text }];
  const submission = compileFiles({
    slug: "99-cost",
    files,
    indexes: ['export { run } from "./a.ts"'],
    libraries: [],
  });
  const { run } = await loadSubmission(submission, {});
  const measured = { steps: 0, result: undefined as unknown, unmetered: (run as () => unknown)() };
  await measureCost<{ run(): unknown }>("99", (metered, countSteps) => {
    // The call of `run` is one step.
    measured.steps = countSteps(() => (measured.result = metered.run())) - 1;
  });
  return measured;
}

// The counts are exact, because they must be the same on every engine.
test.each([
  ["list.indexOf(-1)", 1000],
  ["list.indexOf(3000, 2000)", 250],
  ["list.includes(400)", 100],
  ["list.lastIndexOf(0)", 1000],
  ["list.slice(2000)", 500],
  ["list.slice(0, 400).splice(0, 200)", 150],
  ["list.concat(list)", 2000],
  ["[...list]", 1000],
  ["Math.max(...set.keys())", 1000],
  ["Math.max.apply(null, list)", 1000],
  ["({ ...record })", 1000],
  ["{ const [, ...rest] = list; return rest; }", 1000],
  ["list.join().length", 4722],
  ["list.slice().sort()", 2000],
  ["list.slice().sort((a, b) => a - b)", 4999],
  ["list.slice().reverse().toSorted((a, b) => (a % 7) - (b % 7))", 45_655],
  ["list.findIndex(Number.isNaN)", 4000],
  ["list.some(Object.is.bind(null, 99))", 100],
  ['list["index" + "Of"](-1)', 1000],
  ["alias.call(list, -1)", 1000],
  ["bound(-1)", 1001],
  ["alias.call(arrayLike, -1)", 4002],
  ["typed.indexOf(4000)", 1000],
  ["new Uint32Array(typed)", 1000],
  ["new Set(list)", 1000],
  ["new (set.constructor)(list)", 1000],
  ["Array.from(set)", 1000],
  ["Object.keys(record)", 1000],
  ["Object.assign({}, record)", 1000],
  ['text.includes("b")', 1000],
  ['text.split("")', 1000],
  ["/b/.exec(text)", 1000],
  ["JSON.stringify(list).length", 4722],
  ["RegExp.escape(json).length", 7722],
  ["Uint8Array.fromHex('00'.repeat(1000)).toBase64().length", 1084],
  ["JSON.parse(json)", 4722],
  ["structuredClone(list)", 1000],
  ["{ const f = (n, r = n > 0 ? f(n - 1) : null.x) => r; try { f(99); } catch {} }", 100],
  ["{ let n = 100; class A { next = --n > 0 && new A(); } new A(); }", 100],
  [
    "{ try { Object.defineProperty(list.slice(), 4000, { get: () => null.x }).indexOf(-1); } catch {} }",
    2001,
  ],
  [
    "[].lastIndexOf.call(Object.defineProperty(Object.assign(() => {}, list), 'length', { value: 4000 }), 0)",
    5001,
  ],
  ["Object.keys(Object.defineProperty(new Map(), 'size', { value: Infinity }))", 0],
  ["new Proxy(list, {}).lastIndexOf(0)", 5003],
  // An array that is used as a queue, and constant-time operations, cost nothing.
  ["{ const queue = list.slice(); while (queue.length > 0) queue.shift(); }", 5000],
  ["[list.at(-1), set.has(1), text.charCodeAt(9), typed.subarray(1).length, text.slice(5, 8)]", 0],
])("%s costs %i steps", async (code, steps) => {
  const measured = await measure(code.startsWith("{") ? code : `return ${code};`);
  expect(measured.steps).toBe(steps);
  expect(JSON.stringify(measured.result)).toBe(JSON.stringify(measured.unmetered));
});

test("the built-ins are restored after a cost test, even one that fails", async () => {
  const list = () => [Array.prototype.indexOf, Set, Set.prototype.constructor, JSON.parse];
  const before = list();
  await measure("");
  await expect(measureCost("99", () => expect(list()).toEqual(before))).rejects.toThrow();
  expect(list()).toEqual(before);
});
