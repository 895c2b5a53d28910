import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";
import { runProcessSync } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { initClassFolder } from "../settings/class-files.ts";
import type { Exam } from "./build-exam.ts";
import { examLimits, renderAnswerSheet, renderKey, renderPaper } from "./pages.tsx";

const folder = createTestFolder();

test("class exam writes an exam on real parts", () => {
  writeFileSync(join(folder, "roster.csv"), "login,name\nada,Ada Lovelace\n");
  writeFileSync(join(folder, "secret.txt"), "5f1d0c9a7be24e3688a1c47d90b3e6f2\n");
  initClassFolder(folder, projectRoot);
  const flags = [
    `--class=${folder}`,
    "--name=midterm",
    "--chapters=03.7,08.2",
    "--points=4",
    "--version-count=2",
  ];
  const { status, stdout, stderr } = runProcessSync(
    process.execPath,
    ["grader/cli.mjs", "class", "exam", ...flags],
    { cwd: projectRoot },
  );
  expect(status, stderr).toBe(0);
  expect(stdout).toMatch(/03-leader-follower +67% +75% +03\.7\n/);
  expect(stdout).toMatch(/08-clocks +33% +25% +08\.2\n/);
  expect(stdout).toContain("Short answers are worth 4 points.");
  const paper = readFileSync(join(folder, "exams/midterm/version-B.html"), "utf8");
  expect(paper.match(/<article/g)).toHaveLength(2);
  expect(paper).not.toMatch(/<script|<link|url\(/);
  // A seed has many digits, and a replay string or a template's name has a slash.
  expect(paper.split("</style>")[1]).not.toMatch(/\d{7}|\d\/[a-z]/);
}, 120_000);

test("the largest answer grid, the largest answer sheet and the largest question each fit on a page of A4 or Letter", async ({
  skip,
}) => {
  skip(missingBrowserReason !== undefined, missingBrowserReason);
  const event =
    " 25    135 ms  n1's app ⇢ n3  AppendEntries term = 1, command = put x 400  ✗ lost by the network";
  const question = {
    part: "12.2",
    fingerprint: "",
    answer: 0,
    explanation: "It does. ".repeat(20),
    setting: "There are five servers. ".repeat(12),
    run: [...Array<string>(24).fill(event), `SELECT ${"amount, ".repeat(13)}`],
    question: "What happens next? ".repeat(10),
    choices: Array<string>(4).fill("The write ends with unknown, and the read finds no value."),
    next: Array<string>(10).fill(event),
  };
  const versions = Array(examLimits.versions).fill(Array(examLimits.points).fill(question));
  const exam: Exam = { name: "final", versions };
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  // Inside the margins, this is the width of A4 and the height of Letter, in CSS pixels.
  const viewport = { width: 680, height: 927 };
  const page = await browser.newPage({ viewport });
  await page.emulateMedia({ media: "print" });
  const measure = async (selector: string) => {
    await expect
      .poll(() => page.evaluate("document.documentElement.scrollWidth"))
      .toBeLessThanOrEqual(viewport.width);
    return (await page.locator(selector).first().boundingBox()) ?? { y: 0, height: Number.POSITIVE_INFINITY };
  };
  await page.setContent(renderKey(exam, "Distributed Databases").replace(/<\/article>.*/s, ""));
  const grid = await measure(".grid");
  expect(grid.y + grid.height).toBeLessThan(viewport.height);
  await expect.poll(async () => (await measure(".explanation")).height).toBeLessThan(viewport.height);
  await page.setContent(renderAnswerSheet(exam, "Distributed Databases"));
  const sheet = await measure(".sheet");
  expect(sheet.y + sheet.height).toBeLessThan(viewport.height);
  await page.setContent(renderPaper({ ...exam, versions: [[question]] }, 0, "Distributed Databases"));
  await expect.poll(async () => (await measure("article")).height).toBeLessThan(viewport.height);
}, 120_000);
