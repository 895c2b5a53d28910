import { expect, test } from "vitest";
import { callStack, NodeHarness } from "#lib/sim";
import { hardCases } from "./hard-cases.ts";
import { stripTypes } from "./strip-types.ts";
import { trackLines } from "./track-lines.ts";

function evaluate(source: string, stub = ""): unknown {
  const code = trackLines(stripTypes(source), "a.ts", stub);
  expect(code.split("\n").length).toBe(source.split("\n").length);
  return new Function("__stack", `"use strict"; let out; ${code}\nreturn out;`)(callStack);
}

/** Runs a handler whose body starts on line 1, and returns the lines of each effect, innermost first. */
function listEffectLines(body: string, helpers = "", stub = ""): number[][] {
  const node = evaluate(`out = { onMessage() {}, onStart(ctx) { ${body}\n} };\n${helpers}`, stub);
  const { effects } = new NodeHarness(node as never, { self: "n1", peers: [] });
  expect(callStack.depth).toBe(0);
  return effects.map(({ source }) => (source ? [source, ...source.callers].map(({ line }) => line) : []));
}

test.each<[string, string, number[][]]>([
  ["statements", "ctx.disk.set('a', 1);\nctx.disk.sync()\nctx.setTimer('t', 1)", [[1], [2], [3]]],
  ["branches without braces", "if (!ctx)\nctx.log('a');\nelse\nctx.log('b');", [[4]]],
  ["a call in an argument", "const f = () =>\n1;\nctx.send('n1', {\na: f() });", [[3]]],
  [
    "a callback",
    "[1, 2].forEach((n) =>\nctx.log(n));",
    [
      [2, 1],
      [2, 1],
    ],
  ],
  ["a loop's condition", "let n = 0;\nwhile (ctx.log('a') ?? n < 1)\nn++;", [[2], [2]]],
  ["a switch in a labeled loop", "a: for (;;) switch (1) {\ncase 1: ctx.log('a');\nbreak a; }", [[2]]],
  ["a caught exception", "try { (() => { throw 1; })(); } catch {}\nctx.log('a');", [[2]]],
  ["a generator", "function* g() { yield 1;\nctx.log('a'); }\n[...g()];\nctx.log('b');", [[3], [4]]],
])("finds the line of each effect: %s", (_name, body, lines) => {
  expect(listEffectLines(body)).toEqual(lines);
});

test("an effect in a supplied function belongs to the line that called it", () => {
  const helper = "function save(ctx) { [1].forEach(() => ctx.disk.sync()); }";
  expect(listEffectLines("save(ctx);", helper)).toEqual([[3, 3, 1]]);
  expect(listEffectLines("save(ctx);", helper, `// A stub.\n${helper}`)).toEqual([[1]]);
});

test("tracking doesn't change what code does", () => {
  const scripts = hardCases.filter(([, code]) => !/\b(import|export|await|namespace|declare)\b/.test(code));
  for (const [name, code, expected] of scripts)
    expect(evaluate(`(() => { ${code}\n})();`), name).toEqual(expected);
});
