/* Grades code as it is while a learner is still writing it. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { formatPartText } from "#classroom/reports/part-failures.ts";
import {
  type AstNode,
  getDeclaredName,
  isFunction,
  type OptionalNode,
  parse,
  walk,
} from "#engine/compiler/ast.ts";
import { loadRubricWithTodos } from "#engine/compiler/stub-todos.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import type { TodoCall } from "#engine/course/rubric.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { buildPartReport } from "#engine/report/json.ts";
import { formatNextStep } from "#engine/report/next-step.ts";
import { context } from "#engine/report/sample-verdicts.ts";
import { formatChapter } from "#engine/report/terminal.ts";
import { Grader } from "#engine/runner/grader.ts";

let grader: Grader;
beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

/** Grades a part of the solution, with some of its files replaced. */
function grade(chapter: string, part: string, files: { readonly [file: string]: string }) {
  return withTempFolder(async (folder) => {
    for (const [file, text] of Object.entries(files))
      writeFileSync(join(folder, file), `import { todo } from "#lib/exercise"; ${text}`);
    const overlay = [folder, solutionPath(projectRoot, chapter)];
    const verdict = await grader.grade({ chapter, overlay, parts: [part], runs: 3 });
    const lines = [...formatChapter(verdict, context), formatNextStep([verdict], () => context)];
    return { ...verdict.parts[0]!, text: lines.join(" ").replace(/\s+/g, " ").replace(/\S*\//g, "") };
  });
}

const stub = 'return todo("08.1");';
const compare = "return a.time - b.time || (a.node < b.node ? -1 : Number(a.node > b.node));";

/** Grades 08.1, given the body of its second function. The others are stubs. */
function gradeLamport(body: string, rest = "") {
  const text = `export function createLamportClock() { ${stub} }
    export function compareTimestamps(a, b) { ${body} }
    export function canPrecede() { ${stub} } ${rest}`;
  return grade("08-clocks", "08.1", { "lamport.ts": text });
}

test("a function that is written ahead of its step passes its test, and the verdict names the next one", async () => {
  const part = await gradeLamport(compare);
  expect(part.tests.map(({ status }) => status)).toContain("passed");
  for (const text of [part.text, formatPartText(buildPartReport(part), [])]) {
    expect(text).toMatch(
      /in progress.*1 of 3 functions written.*Next: write createLamportClock, at \S*lamport.ts:1\./i,
    );
    expect(text).not.toContain("✗");
  }
});

test.each<[string, (body: string) => string, string?]>([
  ["a comment", (body) => `/* ${stub} */ ${body}`],
  ["formatting", (body) => body.replace('("08.1")', "( '08.1', ) as never")],
  ["an unused string", (body) => `const note = '${stub}'; ${body}`, `export const other = '${stub}';`],
  ["an unused value", (body) => `void 0; const unused = [-1, { a: "b" }]; ${body}`],
  ["a dead branch", (body) => `if (false) { ${stub} } ${body}`],
  ["an unused function", (body) => body, `function unused() { ${stub} }`],
])("%s changes no verdict", async (_, decorate, rest) => {
  for (const body of [stub, compare])
    expect((await gradeLamport(decorate(body), rest)).text).toBe((await gradeLamport(body)).text);
});

test.each([
  [stub, "not-started", "and write createLamportClock, at lamport.ts:1."],
  [`${compare} ${stub}`, "in-progress", "1 of 3 functions written"],
  [
    `const order = a.time - b.time; ${stub}`,
    "in-progress",
    "Next: once compareTimestamps is complete, delete its leftover todo, at lamport.ts:2.",
  ],
  [`${stub} ${compare}`, "in-progress", "Next: once compareTimestamps is complete, delete its leftover todo"],
  [`try { ${stub} } catch { ${compare} }`, "in-progress", "0 of 8 tests passed"],
  [`const byTime = () => { ${stub} }; return byTime();`, "in-progress", "3 functions left to write"],
  ["return 0;", "in-progress", "Still to write: createLamportClock, canPrecede."],
])("with the body `%s`, the part is %s", async (body, status, text) => {
  expect(await gradeLamport(body)).toMatchObject({ status, text: expect.stringContaining(text) });
});

test.each([
  [
    `if (a.time === b.time) ${stub} ${compare}`,
    "in-progress",
    "Next: finish compareTimestamps, at lamport.ts:",
  ],
  ["return 0;", "failed", "Still to write: canPrecede."],
])("once its step is reached, with the body `%s`, the part is %s", async (body, status, text) => {
  const solution = readFileSync(solutionPath(projectRoot, "08-clocks", "lamport.ts"), "utf8");
  const [clock] = /^export function createLamportClock.*?^\}/ms.exec(solution) ?? [];
  const others = `export function compareTimestamps(a, b) { ${body} } export function canPrecede() { ${stub} }`;
  const part = await grade("08-clocks", "08.1", { "lamport.ts": `${clock} ${others}` });
  expect(part).toMatchObject({ status, text: expect.stringContaining(text) });
  expect(part.points).toBeGreaterThan(0);
});

/** Puts a `todo` back into a function of the solution. Returns undefined if the solution has no such function. */
function undoFunction(text: string, call: TodoCall): string | undefined {
  const classes = new Map<AstNode | undefined, string | undefined>();
  let body: OptionalNode;
  walk(parse(text), (node, parent) => {
    classes.set(node, node.type === "ClassDeclaration" ? `${getDeclaredName(node)}.` : classes.get(parent));
    const name = `${classes.get(node) ?? ""}${getDeclaredName(node) ?? getDeclaredName(parent)}`;
    if (isFunction(node) && name === call.function) body = node.body;
  });
  if (!body) return undefined;
  return `${text.slice(0, body.start)}{ return todo("${call.part}"); }${text.slice(body.end)}`;
}

test.each({ quick: [], ci: ["10-two-phase-commit"], full: listChapters(projectRoot) }[inject("tier")])(
  "in %s, a part with only its first function is in progress",
  async (chapter) => {
    for (const { part, todos = [] } of (await loadRubricWithTodos(projectRoot, chapter)).parts) {
      const files: { [file: string]: string } = {};
      for (const call of todos.filter(({ function: name }) => name !== todos[0]?.function)) {
        const text = files[call.file] ?? readFileSync(solutionPath(projectRoot, chapter, call.file), "utf8");
        const undone = undoFunction(text, call);
        if (undone) files[call.file] = undone;
      }
      if (Object.keys(files).length === 0) continue;
      const { text } = await grade(chapter, part, files);
      expect.soft(text).toMatch(/^[^✗]*◐[^✗]*Next: (write|finish) \S+, at \S+:\d+\.$/);
    }
  },
);
