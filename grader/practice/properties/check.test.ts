import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { compileFiles } from "../../compiler/compile-files.ts";
import { listChapters } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { checkProperties } from "./check.ts";
import { buildStarterText } from "./starter.ts";
import { formatRanges, summarizeCheck } from "./summary.ts";
import { formatCheckSummary } from "./terminal.ts";

const root = join(import.meta.dirname, "../runner/fixture");
const shelf = join(projectRoot, ".workbook/tests", `${process.pid}-claims`);
const path = join(shelf, "properties.ts");
let grader: Grader;

beforeAll(async () => {
  mkdirSync(shelf, { recursive: true });
  grader = await Grader.open({ root });
});
afterAll(async () => {
  await grader.close();
  rmSync(shelf, { recursive: true });
});

/** What is printed about these claims on adding. */
async function said(claims: string, before: readonly string[] = []): Promise<string> {
  writeFileSync(
    path,
    `import { example } from "#lib/check";\nexport const properties = ({ add }) => ${claims};\n`,
  );
  const lines: string[] = [];
  for await (const trial of checkProperties(grader, "90-counter", ["90.1"], path))
    lines.push(...formatCheckSummary("90.1 Add", summarizeCheck(trial, before)));
  return stripVTControlCharacters(lines.join("\n"));
}

test("a claim shows which wrong answers it catches, and keeps the others' names", async () => {
  const text = await said('[example("two and two are four", () => add(2, 2) === 4)]');
  expect(text).toContain("catches 1 of 2 wrong answers: 2\n");
  expect(text).toContain("2  off-by-one\n       add(2, 2) = 5\n");
  expect(text).toContain("Caught so far: 1 of 2. Not yet: 1.");
  expect(text).not.toContain("harmless");
  expect(await said('[example("all is well", () => true)]', ["off-by-one"])).toContain(
    "Caught so far: 1 of 2.",
  );
});

test("a claim that a right design breaks is refused with what this design did", async () => {
  const text = await said('[example("two and two are five", () => add(2, 2) === 5)]');
  expect(text).toContain("refuses a right design, which did this:\n\n        add(2, 2) = 4");
  expect(text).toContain("Caught so far: 0 of 2.");
});

test.each([
  ['[example("x", () => { for (;;); })]', /properties\.ts:2 ran for 10,000,000 steps without finishing/],
  [
    '[example("x", () => { add(2, 2) === 4; })]',
    /It gives undefined, and not true or false: is a `return` missing\?/,
  ],
  [
    '[example("x", () => add(2, 2).toFixed(1).foo.bar)]',
    /TypeError: Cannot read properties of undefined \(reading 'bar'\)/,
  ],
])("of a broken claim, one sentence says what is wrong: %s", async (claims, sentence) => {
  expect((await said(claims)).replace(/\s+/g, " ")).toMatch(sentence);
});

test.each([
  ["4", /should give a list of claims, but it gives 4/],
  ["[add]", /Claim 1 in .* is none: write example/],
  ["[", /properties\.ts:\d+ does not parse/],
])("a file without claims is refused: %s", async (claims, sentence) => {
  await expect(said(claims)).rejects.toThrow(sentence);
});

test("a learner begins with a claim that can be tried", () => {
  for (const slug of listChapters(projectRoot)) {
    const files = [{ file: "properties.ts", path, text: buildStarterText(projectRoot, slug) }];
    const [file] = compileFiles({
      slug,
      files,
      indexes: [],
      libraries: ["check", "query", "sim", "sql"],
    }).files;
    expect(file?.error).toBeUndefined();
    expect(file?.code).toContain("claims");
  }
});

test("numbers beside each other are told together", () => {
  expect(formatRanges([1, 2, 3, 5, 6, 8])).toBe("1–3, 5, 6, 8");
});
