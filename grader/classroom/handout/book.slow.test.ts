import { copyFileSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { logIn, startBook } from "#book/server/test-checkout.ts";
import { bookArchiveFile, readArchive } from "#engine/course/book-archive.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { readOutput } from "#support/subprocess.ts";
import { browser, describeInBrowser } from "#support/test-browser.ts";
import { createTestFolder } from "#support/test-folder.ts";

const folder = createTestFolder();

beforeAll(async () => {
  await readOutput("node", ["grader/cli.mjs", "class", "handout", "--out", folder, "--chapters", "05"], {
    cwd: projectRoot,
  });
  symlinkSync(realpathSync(join(projectRoot, "node_modules")), join(folder, "node_modules"));
});

test("a book with one chapter links to no other chapter", () => {
  const cover = String(readArchive(readFileSync(join(folder, bookArchiveFile))).get("index.html"));
  expect(new Set(cover.match(/\b\d\d-[a-z-]+/g))).toEqual(new Set(["05-partitioning"]));
  expect(cover.match(/data-stop="\d+"/g)).toEqual(['data-stop="05"']);
  expect(cover.match(/Not in this handout/g)).toHaveLength(7);
});

test("a book's slides have only the times from the speaker's notes, which give the answers", () => {
  const html = String(
    readArchive(readFileSync(join(folder, bookArchiveFile))).get("05-partitioning.slides.html"),
  );
  const notes: string[] = JSON.parse(/id="speaker-notes">(.*?)<\/script>/s.exec(html)?.[1] ?? "");
  expect(notes.length).toBeGreaterThan(10);
  expect(notes.filter((note) => !/^\d+ minutes?\.$/.test(note))).toEqual([]);
});

test("a book doesn't have the plain source of a substitute", () => {
  const files = [...readArchive(readFileSync(join(folder, bookArchiveFile)))];
  const listFilesWith = (text: string) =>
    files.filter(([, content]) => content.includes(text)).map(([path]) => path);
  expect(listFilesWith("export declare function createRing")).toHaveLength(1);
  expect(listFilesWith("partitionsPerToken")).toEqual([]);
});

describeInBrowser("the book of a handout, in a browser", () => {
  test("runs, edits and quizzes on the learner's own files", async () => {
    const server = await startBook(folder);
    onTestFinished(async () => void (await server.stop()));
    const page = await browser.newPage();
    await logIn(page, server.address);
    await page.goto(`${server.base}05-partitioning.html?all`);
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

    await page.getByRole("link", { name: "hash.ts", exact: true }).first().click();
    await page.locator(".cm-content").click();
    await page.keyboard.press("Control+Home");
    await page.keyboard.insertText("// Written in the page.\n");
    await expect
      .poll(() => readFileSync(hash, "utf8"), { timeout: 120_000 })
      .toBe(`// Written in the page.\n${solution}`);
    await page.getByText("No type errors").waitFor({ timeout: 120_000 });
    await page.keyboard.press("Control+Enter");
    await page.locator(".brief").getByText("6 of 6 points").waitFor({ timeout: 300_000 });
  });
});
