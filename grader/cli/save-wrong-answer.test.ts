import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { checkVariant } from "../dev/check-variant.ts";
import { Grader } from "../runner/grader.ts";
import { listVariants } from "../variants/variants.ts";
import { saveWrongAnswer } from "./save-wrong-answer.ts";

const root = mkdtempSync(join(tmpdir(), "workbook-keep-"));
const [solution, wrong] = ["solutions/90-counter/add.ts", "grader/suites/90-counter/wrong/1-add.md"];
const read = (path: string) => readFileSync(join(root, path), "utf8");
const write = (path: string, text: string) => writeFileSync(join(root, path), text);
const git = (...words: string[]) => expect(spawnSync("git", words, { cwd: root }).status).toBe(0);
let grader: Grader;

beforeAll(async () => {
  const project = join(import.meta.dirname, "../..");
  cpSync(join(import.meta.dirname, "../runner/fixture"), root, { recursive: true });
  // The fixture's suites reach into the grader by their own path.
  for (const path of ["grader/suites/90-counter/3-instances.test.ts", "grader/suites/90-counter/rubric.ts"])
    write(path, read(path).replace("../../../../", `${project}/grader/`));
  git("init", "--quiet");
  // Staged is enough: a new chapter has no commit yet.
  git("add", ".");
  grader = await Grader.open({ root });
});
afterAll(async () => {
  await grader.close();
  rmSync(root, { recursive: true });
});
beforeEach(() => git("checkout", "--quiet", "--", "."));

const keep = (name: string, says?: string, part = "90.1") =>
  saveWrongAnswer(grader, { slug: "90-counter", part }, { name, says, seed: 0, seeds: 1 });

test("a mistake moves from the solution to the wrong answers", async () => {
  const right = read(solution);
  write(solution, right.replace("a + b", "a - b"));
  const told = (await keep("minus")).join("\n");
  expect(told).toContain("90.1 catches it: two and two are four");
  expect(told).toContain(`${solution} is right again`);
  expect(read(solution)).toBe(right);
  expect(read(wrong)).toContain(
    "\n## minus\n> sums are right (invariant 1)\n```diff add.ts\n-  return a + b;\n+  return a - b;\n```\n\n## off-by-one\n",
  );
  const answer = listVariants(root, "90-counter").find(({ name }) => name === "minus");
  expect((await checkVariant(grader, answer!, 0)).isAsExpected).toBe(true);
});

test("a mistake that no test catches stays where it is, unless its author says what it should be told", async () => {
  const before = read(wrong);
  write(solution, read(solution).replace("a + b", "0 + a + b"));
  await expect(keep("order")).rejects.toThrow("No test of 90.1 catches this mistake. Nothing was written");
  expect(read(wrong)).toBe(before);
  expect(read(solution)).toContain("0 + a + b");
  expect((await keep("order", "the order of a sum")).join("\n")).toContain("No test of 90.1 catches it yet.");
  expect(read(wrong)).toContain("## order\n> the order of a sum\n");
  expect(read(solution)).toContain("return a + b");
});

test("what cannot be kept is refused in a sentence", async () => {
  await expect(keep("minus")).rejects.toThrow(
    "solutions/90-counter is as git has it: make the mistake there",
  );
  await expect(keep("Minus One")).rejects.toThrow('"Minus One" cannot be a name');
  await expect(keep("off-by-one")).rejects.toThrow("already has a wrong answer off-by-one");
  write(solution, read(solution).replace("a + b", "a + b + 1"));
  await expect(keep("one-more")).rejects.toThrow(/1-add\.md:10: off-by-one is the same mistake already/);
  write("solutions/90-counter/new.ts", "");
  await expect(keep("minus")).rejects.toThrow("git does not have solutions/90-counter/new.ts");
  rmSync(join(root, "solutions/90-counter/new.ts"));
});
