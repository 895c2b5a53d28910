import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { doubleTask } from "./fixture/double-task.ts";
import { Grader } from "./grader.ts";
import type { ResourceLimits } from "./limits.ts";
import type { ChapterVerdict } from "./score.ts";
import { formatTestMessage } from "./score.ts";

const root = join(import.meta.dirname, "fixture");
const solution = join(root, "solutions/90-counter");
// Submissions are written outside the project, as a real one may be.
const tempFolder = createTestFolder();
/** Short limits, so that tests that hang are killed quickly. */
const shortLimits: ResourceLimits = {
  testMs: [1500, 700, 300],
  loadMs: 1000,
  partMs: 9000,
  chapterMs: 27_000,
  residentBytes: 1.2e9,
};
let grader: Grader;
let count = 0;

beforeAll(async () => {
  grader = await Grader.open({ root });
});
afterAll(() => grader.close());

async function grade(
  files: { [name: string]: string | Buffer },
  limits = shortLimits,
): Promise<ChapterVerdict> {
  const folder = join(tempFolder, String(++count));
  mkdirSync(folder);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return await grader.grade({ chapter: "90-counter", overlay: [folder, solution], limits, types: true });
}

const listStatuses = (verdict: ChapterVerdict) => verdict.parts.map((part) => part.status);
const listMessages = (verdict: ChapterVerdict, part = 0) =>
  verdict.parts[part]?.tests.map(formatTestMessage) ?? [];
const getFirstMessage = (verdict: ChapterVerdict) => listMessages(verdict).find((message) => message !== "");

const words = `export function words(text: string): string[] { return text.split(" "); }\n`;
const add = "export function add(a: number, b: number): number { return a + b; }\n";

test("the solution gets full marks and the stubs get no points", async () => {
  const solved = await grader.grade({ chapter: "90-counter", overlay: [solution], types: true });
  expect(listStatuses(solved)).toEqual(["passed", "passed", "passed"]);
  expect([solved.points, solved.maxPoints, solved.stretchPoints]).toEqual([1500, 1500, 400]);
  const stubs = await grader.grade({ chapter: "90-counter" });
  expect(listStatuses(stubs)).toEqual(["not-started", "not-started", "not-started"]);
  expect(stubs.points).toBe(0);
});

test("a violated invariant is reported with its message and replay string", async () => {
  const verdict = await grade({
    "add.ts": `export function add(a: number, b: number): number { return a + b + 1; }\n${words}`,
  });
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(verdict.parts[0]?.points).toBe(500);
  expect(verdict.parts[0]?.tests[0]?.outcome).toMatchObject({
    message: "2 + 2: expected 4, got 5",
    anomaly: { name: "Wrong sum" },
    replay: "90/add:7",
  });
});

test("a syntax error is reported with its line", async () => {
  const verdict = await grade({ "add.ts": `${words}export function add(a: number { return 1; }\n` });
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(getFirstMessage(verdict)).toMatch(/add\.ts:2 does not parse: expected `,` or `\)` but found `{`/i);
});

test("the verdict names a file that doesn't load for its encoding, in the parts that need it", async () => {
  const { parts } = await grade({ "add.ts": Buffer.from(`${add}${words}const clé = 1;\n`, "latin1") });
  expect(parts.map((part) => part.invalidTextFiles)).toEqual([["add.ts"], undefined, undefined]);
});

test("a type error is reported but costs no points", async () => {
  const verdict = await grade({ "add.ts": `${add}${words}const wrong: string = 1;\n` });
  expect(listStatuses(verdict)).toEqual(["passed", "passed", "passed"]);
  expect(verdict.parts[0]?.typeErrors[0]).toMatch(
    /add\.ts:3 Type 'number' is not assignable to type 'string'/,
  );
});

test("type errors in a file that does not parse are not shown", async () => {
  const broken = `${add}const wrong: string = 1;\nexport function words( { return 1; }\n`;
  const verdict = await grade({ "add.ts": broken });
  expect(getFirstMessage(verdict)).toMatch(/add\.ts:3 does not parse/);
  expect([...verdict.typeErrors, ...verdict.parts.flatMap((part) => part.typeErrors)]).toEqual([]);
});

test("a missing export fails only the tests that use it", async () => {
  const verdict = await grade({ "add.ts": words });
  expect(listMessages(verdict)).toEqual([
    expect.stringMatching(/add\.ts does not export add: write `export` before it/),
    expect.stringMatching(/does not export add/),
    "",
  ]);
});

test("a missing file is reported with a way to restore it", async () => {
  const folder = join(tempFolder, "alone");
  mkdirSync(folder);
  for (const [name, text] of Object.entries({
    "index.ts": `export { add, words } from "./add.ts";\nexport { Counter } from "./counter.ts";\n`,
    "add.ts": add + words,
  })) {
    writeFileSync(join(folder, name), text);
  }
  const verdict = await grader.grade({ chapter: "90-counter", overlay: [folder] });
  expect(listStatuses(verdict)).toEqual(["passed", "failed", "failed"]);
  expect(listMessages(verdict, 1)[0]).toBe(
    "counter.ts is missing: `npm run reset 90` restores the stub, after backing up your other files to another folder.",
  );
});

test.each([
  ["node:fs", `import { readFileSync } from "node:fs";\n`],
  ["vitest", `import { expect } from "vitest";\n`],
  ["another chapter's protocol", `import type { A } from "#protocol/01-first-node";\n`],
  ["a file outside the folder", `import { x } from "../../solutions/90-counter/add.ts";\n`],
  ["a module at run time", `export const later = () => import("./counter.ts");\n`],
  ["a library that doesn't exist", `import { x } from "#lib/nothing";\n`],
  ["a file that doesn't exist", `import { x } from "./nothing.ts";\n`],
])("rejects an import of %s", async (_name, line) => {
  const verdict = await grade({ "add.ts": line + add + words });
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(getFirstMessage(verdict)).toMatch(/add\.ts:1 imports/);
});

test("an exception during loading is reported with its line", async () => {
  const verdict = await grade({ "add.ts": `${add}${words}\nthrow new Error("not today");\n` });
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(getFirstMessage(verdict)).toMatch(/add\.ts:4 threw an error while loading: not today\./);
});

test("a load error propagates to the files that import the broken one", async () => {
  const verdict = await grade({
    "add.ts": `import { Counter } from "./counter.ts";\nexport const counter = () => new Counter();\n${add}${words}`,
    "counter.ts": "export class Counter {",
  });
  expect(listStatuses(verdict)).toEqual(["failed", "failed", "failed"]);
  expect(getFirstMessage(verdict)).toMatch(/counter\.ts:1 does not parse/);
  const subjects = verdict.parts.flatMap(({ tests }) =>
    tests.flatMap(({ outcome }) => outcome.anomaly?.subjects),
  );
  expect(new Set(subjects)).toEqual(new Set(["counter.ts"]));
});

test("a return value of the wrong type is explained", async () => {
  const verdict = await grade({ "add.ts": `${add}export function words() {}\n` });
  expect(listMessages(verdict)).toEqual([
    "",
    "",
    expect.stringMatching(/^The test could not use a value that your code returned \(.*undefined/),
  ]);
});

test("an exception in the submission is reported with its line", async () => {
  const verdict = await grade({
    "add.ts":
      "interface A {\n  a: number;\n}\n\nexport function add(x: A): " +
      `number {\n  return (x as never as { b: { c: number } }).b.c;\n}\n${words}`,
  });
  expect(getFirstMessage(verdict)).toMatch(
    /^Your code threw TypeError: Cannot read properties of undefined \(reading 'c'\) \(.*add\.ts:6\)$/,
  );
});

test("an infinite loop is stopped at the step limit", async () => {
  const verdict = await grade({ "add.ts": `export function add(): number {\n  for (;;);\n}\n${words}` });
  expect(listMessages(verdict)).toEqual([
    expect.stringMatching(/add\.ts:2 ran for 10,000,000 steps without finishing/),
    expect.stringMatching(/add\.ts:2 ran for 10,000,000 steps without finishing/),
    "",
  ]);
});

test("an infinite loop fails the test even if it catches the step limit's error", async () => {
  const verdict = await grade({
    "add.ts": `export function add(a: number, b: number): number {\n  try { for (;;) b--; } catch {}\n  return a + b;\n}\n${words}`,
  });
  expect(getFirstMessage(verdict)).toMatch(/add\.ts:2 ran for 10,000,000 steps/);
});

test("an infinite loop during loading is stopped", async () => {
  const verdict = await grade({ "add.ts": `${add}${words}while (true) {\n}\n` });
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(getFirstMessage(verdict)).toMatch(/add\.ts:3 ran for 10,000,000 steps.* while the file was loading/);
});

test("async functions and promises are rejected", async () => {
  const verdict = await grade({
    "add.ts": `const later = (async () => {}).constructor;\nexport function add(): number { return 1; }\n${words}`,
  });
  expect(getFirstMessage(verdict)).toMatch(/add\.ts:1 has an async function/);
  const promise = await grade({ "add.ts": `export const p = Promise.resolve();\n${add}${words}` });
  expect(getFirstMessage(promise)).toMatch(/add\.ts:1 uses Promise/);
});

test("the watchdog kills a regular expression that backtracks forever", async () => {
  const text = `export function add(a: number, b: number): number {\n  /^(a+)+$/.test("a".repeat(40) + "b");\n  return a + b;\n}\n${words}`;
  const verdict = await grade({ "add.ts": text });
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(listMessages(verdict)).toEqual([
    expect.stringMatching(/did not finish within 1\.5 s: .*The last line that ran was .*add\.ts:1/),
    expect.stringMatching(/did not finish within 0\.7 s/),
    "",
  ]);
});

test("a slow infinite loop isn't mistaken for a hanging regular expression", async () => {
  // With this many functions, the heartbeat is unlikely to sample the same one five times in a row.
  const names = Array.from({ length: 20 }, (_, i) => `f${i}`);
  const slow = names.map((name) => `function ${name}() { return "a".repeat(9e3).split(""); }\n`).join("");
  const text = `${slow}export function add() { for (;;) { ${names.join("(); ")}(); } }\n${words}`;
  const expected = getFirstMessage(await grade({ "add.ts": text }, { ...shortLimits, testMs: [700] }));
  expect(expected).toMatch(
    /within 0\.7 s, and your code kept running: .*ran most often was .*add\.ts:\d+\.$/,
  );
});

test("slow events hold off the time limit of a test, but not that of the part", async () => {
  const [result] = await grader.runTask(doubleTask, {
    chapter: "90-counter",
    overlay: [solution],
    inputs: [{ value: 1, fault: "crawl" }],
    limits: { ...shortLimits, testMs: [700], partMs: 1500 },
  });
  expect(result?.failure).toMatchObject({ kind: "Died", message: expect.stringContaining("1.5 s per part") });
});

test("a file that hangs while loading doesn't affect the other files", async () => {
  const verdict = await grade({ "add.ts": `${add}${words}/^(a+)+$/.test("a".repeat(40) + "b");\n` });
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(getFirstMessage(verdict)).toMatch(
    /^Loading add\.ts did not finish within 1 s: does a regular expression/,
  );
  // The clock decided these outcomes, so they must not be cached.
  expect(verdict.parts[0]?.tests.map(({ outcome }) => outcome.kind)).toEqual(["Died", "Died", "Died"]);
});

test("infinite recursion is reported at the recursive call", async () => {
  const verdict = await grade({
    "add.ts": `export function add(a: number, b: number): number {\n  return add(a, b);\n}\n${words}`,
  });
  expect(getFirstMessage(verdict)).toMatch(/^Infinite recursion.*add\.ts:2\)$/);
  expect(listMessages(verdict)[2]).toBe("");
});

test.runIf(inject("tier") === "full")("running out of memory fails only the affected tests", async () => {
  const text =
    "export function add(): number {\n  const kept: " +
    `number[][] = [];\n  for (;;) kept.push(new Array(1_000_000).fill(0));\n}\n${words}`;
  const verdict = await grade(
    { "add.ts": text },
    { ...shortLimits, testMs: [60_000, 60_000, 60_000], loadMs: 60_000, partMs: 60_000 },
  );
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(getFirstMessage(verdict)).toMatch(
    /^The test ran out of memory.*The last line that ran was .*add\.ts:3\.$/,
  );
  expect(listMessages(verdict)[2]).toBe("");
});

test("a flood of output is truncated and counted", async () => {
  const text =
    "export function add(a: number, b: number): number {\n  for (let i = 0; " +
    `i < 100000; i++) console.log("line", i);\n  return a + b;\n}\n${words}`;
  const [part] = (await grade({ "add.ts": text })).parts;
  expect(part?.output.slice(0, 2)).toEqual(["line 0", "line 1"]);
  expect([part?.status, part?.output.length, part?.omittedLines]).toEqual(["passed", 12, 299_988]);
});

test("process.exit is rejected at compile time", async () => {
  const verdict = await grade({
    "add.ts": `export function add(): number {\n  process.exit(0);\n}\n${words}`,
  });
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(getFirstMessage(verdict)).toMatch(/add\.ts:2 uses process; /);
});

test("generated code fails its test, and can't end the worker with process.exit", async () => {
  const text =
    "const make = (() => {}).constructor as never as (text: string) => () => never;\n" +
    `export function add(): number {\n  return make("return process")().exit(0);\n}\n${words}`;
  const verdict = await grade({ "add.ts": text });
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(getFirstMessage(verdict)).toMatch(/^Your code generated a function from a string/);
});

test("a test that reaches a todo is not started even if the error is caught", async () => {
  const text =
    'import { todo } from "#lib/exercise";\nexport function add(a: number, b: ' +
    `number): number {\n  try { todo("90.1"); } catch {}\n  return a + b;\n}\n${words}`;
  const [part] = (await grade({ "add.ts": text })).parts;
  expect(part?.tests.map((result) => result.status)).toEqual(["not-started", "not-started", "passed"]);
  expect(part?.status).toBe("in-progress");
  expect(part && formatTestMessage(part.tests[0] as never)).toMatch(/todo\("90\.1"\) was reached/);
});

test.each([
  ["a module variable", "let last = 0;\n", /keeps last in a module variable/],
  [
    "a Map in a constant",
    "export const all = new Map<string, number>();\n",
    /keeps a Map in the module constant all/,
  ],
  [
    "a mutated table",
    "const table = [1, 2];\nexport const grow = () => table.push(3);\n",
    /:2 mutates table/,
  ],
  ["a static field", "export class A { static count = 0; }\n", /keeps state in a static field/],
  ["Math.random", "export const r = () => Math.random();\n", /uses Math\.random; use ctx\.random/],
  [
    "Date.now",
    "export const r = () => Date.now();\n",
    /uses Date, .*; measure time with ctx\.setTimer, and read a clock with ctx\.now/,
  ],
  ["setTimeout", "export const r = () => setTimeout(() => {}, 1);\n", /uses setTimeout; use ctx\.setTimer/],
])("rejects %s", async (_name, line, expected) => {
  const verdict = await grade({ "add.ts": line + add + words });
  expect(listStatuses(verdict)).toEqual(["failed", "passed", "passed"]);
  expect(getFirstMessage(verdict)).toMatch(expected);
});

test("each object has its own module variables, as in a sandbox", async () => {
  const text =
    "const next = (() => { let n = 0; return () => ++n; })();\nexport class Counter {\n  count(): number { return next(); }\n}\n";
  const verdict = await grade({ "counter.ts": text });
  expect(listStatuses(verdict)).toEqual(["passed", "passed", "passed"]);
});
