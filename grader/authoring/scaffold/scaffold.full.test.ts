/* Follows the guide's examples from their creation to a student's mark, in a copy of the project. The tests run in order. */

import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { copyProject, gradeCode } from "#book/server/test-checkout.ts";
import { exercisePath, projectRoot, solutionPath } from "#engine/course/paths.ts";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";
import { runProcessSync, Subprocess } from "#support/subprocess.ts";
import { waitForOutput } from "#support/test-children.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { runGit } from "#update/git.ts";

const slug = "77-id-manager";
const folder = createTestFolder();
const course = join(folder, "course");
const handout = join(folder, "handout");
const linkPackages = (root: string) =>
  symlinkSync(join(projectRoot, "node_modules"), join(root, "node_modules"), "junction");

/** Runs a script with its arguments, checks its exit status, and returns its output on one line. */
function runNode(cwd: string, line: string, expectedStatus = 0): string {
  const { status, stdout, stderr } = runProcessSync(process.execPath, line.split(" "), { cwd });
  expect(status, `${line}\n${stdout}${stderr}`).toBe(expectedStatus);
  return (stdout + stderr).replace(/\s+/g, " ");
}

const run = (cwd: string, line: string, status = 0) => runNode(cwd, `grader/cli.mjs ${line}`, status);
const lacksBrowser = missingBrowserReason !== undefined && !process.env.CI;

beforeAll(() => {
  copyProject(course);
  for (const line of ["init", "add .", "-c user.name=a -c user.email=a@example.org commit -m Course"])
    runGit(course, line.split(" "));
  run(course, `generate chapter ${slug}`);
});

test("stubs without a rubric are reported", () => {
  mkdirSync(exercisePath(course, "78-by-hand"));
  onTestFinished(() => rmSync(exercisePath(course, "78-by-hand"), { recursive: true }));
  expect(run(course, "generate stubs", 2)).toContain("78-by-hand/rubric.ts first");
});

test.each([
  ["generate chapter 77-other", 2, "already has that number"],
  ["generate chapter ../up", 2, "Expected a name"],
  ["generate chapter 79-other --example=paxos", 2, "expected server or replicas"],
  ["class branches --chapters=77", 2, "your last commit, which lacks 77-id-manager"],
  ["generate 77 --check", 0, "are up to date"],
  ["grade 77", 1, "not started"],
  ["grade 77 --against=solutions", 0, "10 of 10"],
  ["replay 77/faults:1 --against=solutions", 0, "Reply"],
  ["hint 77.1", 0, "that 7 is taken"],
  ["check 77", 0, "passed for chapter 77"],
  ["quiz 77", 2, "has no quiz"],
  ["cluster 77", 2, "can't run as a cluster"],
])("%s exits with status %i", (line, status, text) => {
  expect(run(course, line, status)).toContain(text);
});

test("check reports a leak, but only for the chapter that has it", () => {
  const path = join(course, `chapters/${slug}.md`);
  const text = readFileSync(path, "utf8");
  onTestFinished(() => writeFileSync(path, text));
  writeFileSync(path, text + readFileSync(solutionPath(course, "08-clocks", "vector.ts"), "utf8"));
  expect(run(course, "check 77 leaks", 1)).toContain("would leak");
  expect(run(course, "check 04 types leaks")).toContain("in other chapters");
});

test("forgotten drafts don't replace newer patches", () => {
  const path = join(course, "grader/suites/13-replicated-kv/steps/1-state-machine.md");
  run(course, "check 13.1 --edit");
  writeFileSync(path, `${readFileSync(path, "utf8")}\n`);
  expect(run(course, "check 13.1 steps --update", 1)).toContain("weren't stored");
});

test("a sealed handout grades it", () => {
  run(course, "class handout --out=../handout --chapters=77 --suites=sealed");
  linkPackages(handout);
  cpSync(solutionPath(course, slug), exercisePath(handout, slug), { recursive: true });
  expect(run(handout, "grade 77")).toContain("10 of 10");
});

test("a class grades it, and has no exam on it", () => {
  run(handout, "pack 77");
  cpSync(join(handout, "submission-77.zip"), join(folder, "uploads/ada.zip"));
  run(course, "class init ../class");
  writeFileSync(join(folder, "class/roster.csv"), "login,name\nada,Ada\n");
  writeFileSync(join(folder, "class/class.json"), JSON.stringify({ chapters: { 77: {} } }));
  run(course, "class grade ../uploads --class=../class");
  expect(readFileSync(join(folder, "class/reports/gradebook.csv"), "utf8")).toMatch(/^ada,.*,10,10,/m);
  expect(run(course, "class exam --class=../class --name=final", 2)).toContain("has no exam questions");
});

test.skipIf(lacksBrowser)("the book grades it", async () => {
  const server = new Subprocess(process.execPath, ["grader/cli.mjs", "start"], { cwd: handout });
  onTestFinished(() => void server.kill("SIGTERM"));
  const [address = ""] = /http:\S+/.exec(await waitForOutput(server, "Ctrl+C")) ?? [];
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  await page.goto(address);
  await page.goto(new URL(`${slug}.html?editor#771-the-server`, address).href);
  const solution = readFileSync(solutionPath(course, slug, "server.ts"), "utf8");
  await gradeCode(page, solution.replace("ctx.disk.sync();", ""));
  await page.locator("#workspace").getByText("Reused ID").first().waitFor();
  await gradeCode(page, solution);
  await page.locator(".brief").getByText("10 of 10 points").waitFor();
});

describe.skipIf(lacksBrowser)("the example with replicas", () => {
  test.each([
    ["generate chapter 79-chain --example=replicas", "npm run generate 79"],
    ["generate 79", "are up to date"],
    ["grade 79 --against=solutions", "20 of 20"],
    ["check 79 --luck", "Grading 4 wrong answers under ten base seeds"],
  ])("%s succeeds", (line, text) => {
    expect(run(course, line)).toContain(text);
  });
});
