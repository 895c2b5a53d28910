import { execFile, spawn } from "node:child_process";
import {
  copyFileSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { bookArchiveFile, readArchive } from "#engine/course/book-archive.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";

const folder = mkdtempSync(join(tmpdir(), "workbook-handout-"));

beforeAll(async () => {
  await promisify(execFile)(
    "node",
    ["grader/cli.mjs", "class", "handout", "--out", folder, "--chapters", "05"],
    {
      cwd: projectRoot,
    },
  );
  symlinkSync(realpathSync(join(projectRoot, "node_modules")), join(folder, "node_modules"));
  return () => rmSync(folder, { recursive: true, force: true });
});

test("a book with one chapter links to no other chapter", () => {
  const cover = String(readArchive(readFileSync(join(folder, bookArchiveFile))).get("index.html"));
  expect(new Set(cover.match(/\b\d\d-[a-z-]+/g))).toEqual(new Set(["05-partitioning"]));
});

if (missingBrowserReason !== undefined) {
  if (!process.env.CI) console.log(`skipped: ${missingBrowserReason}`);
  test.skipIf(!process.env.CI)(`a handout's book in a browser (${missingBrowserReason})`, () => {
    throw new Error(missingBrowserReason);
  });
}

describe.skipIf(missingBrowserReason !== undefined)("the book of a handout, in a browser", () => {
  test("runs, edits and quizzes on the learner's own files", async () => {
    const server = spawn("node", ["grader/cli.mjs", "start"], { cwd: folder });
    onTestFinished(() => void server.kill());
    const output = await new Promise<string>((done) =>
      server.stdout.once("data", (data) => done(String(data))),
    );
    const browser = await openBrowser();
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    await page.goto(`${/http:\S+/.exec(output)?.[0]}/05-partitioning.html?all`);
    const figure = page.locator("[data-live]").first();
    await figure.scrollIntoViewIfNeeded();
    await figure.getByText(/until you finish 05\.[12]/).waitFor({ timeout: 120_000 });

    const hash = join(folder, "exercises/05-partitioning/hash.ts");
    const solution = readFileSync(join(projectRoot, "solutions/05-partitioning/hash.ts"), "utf8");
    writeFileSync(hash, solution);
    // The figure compares hash mod N with the ring, so it needs both parts.
    const ring = "05-partitioning/ring.ts";
    copyFileSync(join(projectRoot, "solutions", ring), join(folder, "exercises", ring));
    await figure.getByText("Running your code").waitFor({ timeout: 120_000 });

    await page.getByRole("button", { name: "exercises/05-partitioning/hash.ts" }).click();
    await page.locator(".cm-content").click();
    await page.keyboard.press("Control+Home");
    await page.keyboard.insertText("// Written in the page.\n");
    await expect
      .poll(() => readFileSync(hash, "utf8"), { timeout: 120_000 })
      .toBe(`// Written in the page.\n${solution}`);
    await page.getByText("No type errors").waitFor({ timeout: 120_000 });
    await page.keyboard.press("Control+Enter");
    await page.locator(".summary-bar").getByText("14 of 14 points").waitFor({ timeout: 300_000 });
  });
});
