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

const root = join(import.meta.dirname, "../../runner/fixture");
const tempFolder = join(projectRoot, ".workbook/tests", `${process.pid}-properties`);
const path = join(tempFolder, "properties.ts");
let grader: Grader;

beforeAll(async () => {
  mkdirSync(tempFolder, { recursive: true });
  grader = await Grader.open({ root });
});
afterAll(async () => {
  await grader.close();
  rmSync(tempFolder, { recursive: true });
});

/** Checks the given properties against part 90.1 of the fixture, and returns the terminal output. */
async function checkAndFormat(properties: string, previouslyCaught: readonly string[] = []): Promise<string> {
  writeFileSync(
    path,
    `import { example } from "#lib/check";\nexport const properties = ({ add }) => ${properties};\n`,
  );
  const lines: string[] = [];
  for await (const check of checkProperties(grader, "90-counter", ["90.1"], path))
    lines.push(...formatCheckSummary("90.1 Add", summarizeCheck(check, previouslyCaught)));
  return stripVTControlCharacters(lines.join("\n"));
}

test("reports the wrong answers that a property catches, without naming the others", async () => {
  const text = await checkAndFormat('[example("two and two are four", () => add(2, 2) === 4)]');
  expect(text).toContain("catches 1 of 2 wrong answers: 2\n");
  expect(text).toContain("2  off-by-one\n       add(2, 2) = 5\n");
  expect(text).toContain("Caught so far: 1 of 2. Not yet: 1.");
  expect(text).not.toContain("harmless");
  expect(await checkAndFormat('[example("all is well", () => true)]', ["off-by-one"])).toContain(
    "Caught so far: 1 of 2.",
  );
});

test("rejects a property that fails on a correct solution, and shows the calls", async () => {
  const text = await checkAndFormat('[example("two and two are five", () => add(2, 2) === 5)]');
  expect(text).toContain("fails on a correct solution, in the following run:\n\n        add(2, 2) = 4");
  expect(text).toContain("Caught so far: 0 of 2.");
});

test.each([
  ['[example("x", () => { for (;;); })]', /properties\.ts:2 ran for 10,000,000 steps without finishing/],
  [
    '[example("x", () => { add(2, 2) === 4; })]',
    /must return true or false, but it returned undefined\. Is a `return` missing\?/,
  ],
  [
    '[example("x", () => add(2, 2).toFixed(1).foo.bar)]',
    /TypeError: Cannot read properties of undefined \(reading 'bar'\)/,
  ],
])("explains what is wrong with a faulty property: %s", async (properties, message) => {
  expect((await checkAndFormat(properties)).replace(/\s+/g, " ")).toMatch(message);
});

test.each([
  ["4", /expected an array of properties, got 4/],
  ["[add]", /Entry 1 in .* isn't a property\. Use example/],
  ["[", /properties\.ts:\d+ does not parse/],
])("rejects a file that doesn't export valid properties: %s", async (properties, message) => {
  await expect(checkAndFormat(properties)).rejects.toThrow(message);
});

test("the starter file of every chapter compiles", () => {
  for (const slug of listChapters(projectRoot)) {
    const files = [{ file: "properties.ts", path, text: buildStarterText(projectRoot, slug) }];
    const [file] = compileFiles({
      slug,
      files,
      indexes: [],
      libraries: ["check", "query", "sim", "sql"],
    }).files;
    expect(file?.error).toBeUndefined();
    expect(file?.code).toContain("properties");
  }
});

test("formats consecutive numbers as ranges", () => {
  expect(formatRanges([1, 2, 3, 5, 6, 8])).toBe("1–3, 5, 6, 8");
});
