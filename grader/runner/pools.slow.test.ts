import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Grader } from "./grader.ts";
import type { ChapterVerdict } from "./score.ts";
import { VitestPool } from "./vitest-pool.ts";

const root = join(import.meta.dirname, "fixture");
const solution = join(root, "solutions/90-counter");
const chapter = "90-counter";
const folder = mkdtempSync(join(tmpdir(), "workbook-"));
let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root });
});
afterAll(async () => {
  await grader.close();
  rmSync(folder, { recursive: true });
});

/** All that a verdict says, test by test. */
const said = ({ points, parts }: ChapterVerdict) => [
  points,
  ...parts.flatMap(({ rubric, tests, output }) => [rubric.part, ...tests, output]),
];

test("vitest itself gives the same verdict as warm forks", async () => {
  const host = await VitestPool.open(root);
  const slow = await Grader.open({ root, pool: host });
  try {
    writeFileSync(
      join(folder, "add.ts"),
      'console.log("here");\nexport function add(a: number, b: number): number { return a + b + 1; }\nexport function words(text: string): string[] { return text.split(" "); }\n',
    );
    for (const layers of [[solution], [folder, solution], [join(root, "exercises", chapter)]]) {
      const verdict = await grader.grade({ chapter, overlay: layers });
      expect(said(await slow.grade({ chapter, overlay: layers }))).toEqual(said(verdict));
    }
  } finally {
    await slow.close();
  }
});

test("work that changes the language changes it for nobody after it", async () => {
  writeFileSync(
    join(folder, "add.ts"),
    "String.prototype.split = () => [];\nexport const add = (): number => 4;\nexport const words = (): string[] => [];\n",
  );
  await grader.grade({ chapter, overlay: [folder, solution] });
  const verdict = await grader.grade({ chapter, overlay: [solution] });
  expect(verdict.parts.map(({ status }) => status)).toEqual(["passed", "passed", "passed"]);
});
