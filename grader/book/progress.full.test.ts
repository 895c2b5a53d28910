import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { expect, onTestFinished, test } from "vitest";
import { loadRubric } from "#engine/course/chapters.ts";
import { exercisePath, projectRoot, statePath } from "#engine/course/paths.ts";
import { packWork, unpackWork } from "#engine/course/work-archive.ts";
import { getProgressPath, readProgress } from "#engine/progress/progress-file.ts";
import { type ChapterSteps, getOurFiles } from "#engine/skip/chapter-steps.ts";
import { readChapterSteps } from "#engine/skip/read-steps.ts";
import { readRepairs } from "#puzzles/puzzle-files.ts";
import { writeFileAtomic } from "#support/files.ts";
import { runProcess } from "#support/subprocess.ts";
import { browser } from "#support/test-browser.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { copyBookCache, copyProject, gradeCode, logIn, startBook } from "./server/test-checkout.ts";
import { book, describeBook, languageWorkerUrl, onPageError } from "./test-server.ts";

const slug = "01-first-node";
const steps = readChapterSteps(projectRoot, await loadRubric(projectRoot, slug)) as ChapterSteps;

const solvedServer = getOurFiles(steps, "01.1", "whole")["server.ts"] as string;
/** Returns the client as it is after a step of 01.2. */
const getClient = (step: number) => getOurFiles(steps, "01.2", step)["client.ts"] as string;

/** A repair that holds. Its comment would break a page that embedded it carelessly. */
const repair = `${readRepairs(projectRoot, slug, "one-seat-two-charges").get("intended")}// Mine </script> $' $&`;

/** Wins the cover's puzzle, and opens the editor for its repair. */
async function winPuzzle(page: Page, base: string): Promise<void> {
  await page.goto(base);
  for (const name of [/retry/, "Play 2 forced moves", /^Switch sides/])
    await page.locator(".is-live").getByRole("button", { name }).click();
}

/** Replaces the open puzzle's code. */
async function typeRepair(page: Page, text: string): Promise<void> {
  await page.locator(".cm-content").press("ControlOrMeta+a");
  await page.keyboard.insertText(text);
}

/** Checks the open puzzle's code, and waits until it holds. */
async function checkRepair(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Check my repair" }).click();
  await page.getByText("No attack within these limits").waitFor();
}

/** Answers the first Predict box that has choices, and a question of the quiz. */
async function answerQuestions(page: Page, base: string): Promise<void> {
  await page.goto(`${base}${slug}.html#quiz`);
  await page.locator(".predict .answer-choices button").first().dispatchEvent("click");
  await page.locator(".quiz .answer-choices button").first().click();
}

const puzzle = "01/one-seat-two-charges";
const sample = JSON.parse(
  readFileSync(join(projectRoot, "grader/engine/progress/sample-release-2.0.json"), "utf8"),
);
const poll = <Value>(read: () => Value) => expect.poll(read, { timeout: 120_000 });
const openStep = (page: Page, base: string, id: string) => page.goto(`${base}${slug}.html?editor#${id}`);
const readLabel = (page: Page, anchor: string) =>
  page.locator(`#contents [href^="#${anchor}"]`).getAttribute("data-points");

/** Copies the project, adds some files to its .workbook, and runs `npm start` there. */
async function createClone(state: { [name: string]: string } = {}) {
  const root = createTestFolder();
  copyProject(root);
  copyBookCache(root);
  for (const [name, text] of Object.entries(state)) writeFileAtomic(statePath(root, name), text);
  const { address, base, stop } = await startBook(root);
  onTestFinished(async () => void (await stop()));
  const options = { cwd: root, env: { ...process.env, NO_COLOR: "1", WORKBOOK_STATELESS: "" } };
  const run = async (...args: string[]) =>
    (await runProcess(process.execPath, ["grader/cli.mjs", ...args], options)).stdout;
  const write = (file: string, text: string) => writeFileSync(exercisePath(root, slug, file), text);
  return { root, address, base, run, write };
}

/** Opens a page in a new browser profile, which has the given entries in localStorage. */
async function openProfile(address: string, storage: { [key: string]: string } = {}): Promise<Page> {
  const entries = Object.entries(storage).map(([name, value]) => ({ name, value }));
  const storageState = { cookies: [], origins: [{ origin: new URL(address).origin, localStorage: entries }] };
  const context = await browser.newContext({
    storageState,
    reducedMotion: "reduce",
    serviceWorkers: "block",
  });
  await context.route(languageWorkerUrl, () => {});
  const page = await context.newPage();
  await logIn(page, address);
  const errors: string[] = [];
  onPageError(page, (message) => errors.push(message));
  onTestFinished(() => context.close().then(() => expect(errors).toEqual([])));
  return page;
}

/** Checks that the book shows what the learner in these tests has done, and ends on their step. */
async function expectAllProgress(page: Page, base: string): Promise<void> {
  await page.goto(base);
  await page.locator(".quiz-score", { hasText: "of 1 correct" }).first().waitFor({ state: "attached" });
  await page.locator(".is-live").getByRole("button", { name: "Switch sides" }).click();
  await page.locator(".cm-content").press("ControlOrMeta+End");
  await page.getByText("// Mine </script> $' $&").waitFor();
  await page.getByRole("link", { name: "Work on 01.2" }).click();
  await poll(() => readLabel(page, "puzzle-one-seat")).toBe("3 moves, repaired");
  await poll(() => readLabel(page, "011")).toMatch(/^9 of 9 points|since it passed/);
  await poll(() => readLabel(page, "012")).toBe("5 of 8 steps");
  await poll(() => page.locator(".predict .explanation:not(:empty)").count()).toBe(1);
  await page.keyboard.press("e");
  await page.locator("body.writing").getByText("Step 6 of 8").waitFor();
  await page.locator('[data-opens="hints"]').click();
  await page.getByText("A question for step 6").waitFor();
}

describeBook("progress", () => {
  test("work from the book and the terminal survives pack and unpack into a fresh clone and browser", async () => {
    const first = await createClone();
    const page = await openProfile(first.address);
    await winPuzzle(page, first.base);
    await typeRepair(page, repair);
    await checkRepair(page);
    await answerQuestions(page, first.base);
    await openStep(page, first.base, "01.1-step-4");
    await gradeCode(page, solvedServer);
    first.write("client.ts", getClient(5));
    await first.run("grade", "01.2");
    for (let i = 0; i < 3; i++) await first.run("hint");
    const halfWritten = `${getClient(5)}\nconst unfinished = (`;
    first.write("client.ts", halfWritten);
    await first.run("pack");
    await page.close();

    const second = await createClone();
    await second.run(
      "unpack",
      join(first.root, readdirSync(first.root).find((name) => name.endsWith(".zip")) as string),
    );
    const path = await second.run("path");
    expect(path).toMatch(/[✓?]01\.1 ◐01\.2/);
    expect(readFileSync(exercisePath(second.root, slug, "client.ts"), "utf8")).toBe(halfWritten);
    expect(readProgress(second.root).results["01.2"]?.points).toBeGreaterThan(0);
    const fresh = await openProfile(second.address);
    await expectAllProgress(fresh, second.base);
    await fresh.getByText("The recipe for step 6").waitFor();
    second.write("client.ts", getClient(5));
    await poll(() => readLabel(fresh, "011")).toBe("9 of 9 points");
  });

  test("the book follows the terminal, returns to an edit, and outlasts a lost server and a damaged file", async () => {
    const { root, address, base, run, write } = await createClone();
    const page = await openProfile(address);
    await openStep(page, base, "01.2-step-6");
    await gradeCode(page, getClient(5));
    await page.locator(".brief.failed").waitFor();
    await poll(() => readFileSync(exercisePath(root, slug, "client.ts"), "utf8")).toBe(getClient(5));
    write("client.ts", getClient(6));
    await run("grade", "01.2");
    await page.locator(".brief.passed", { hasText: "Step 6 passes" }).waitFor();
    await page.reload();
    await page.locator(".brief.passed", { hasText: "Step 6 passes" }).waitFor();

    await openStep(page, base, "01.4-step-2");
    await page.locator(".cm-content").pressSequentially("if (");
    await page.route("**/progress.json", (route) => route.abort());
    await winPuzzle(page, base);
    await typeRepair(page, repair);
    await page.close();
    expect(readProgress(root).repairs).toEqual({});
    const next = await page.context().newPage();
    await next.goto(base);
    await poll(() => readProgress(root).repairs[puzzle]?.text).toBe(repair);
    await next.getByRole("link", { name: "Work on 01.4" }).click();
    await next.locator("body.writing .lesson-step:visible", { hasText: "Step 2 of 6" }).waitFor();

    writeFileAtomic(getProgressPath(root), "{");
    await next
      .getByRole("alert")
      .filter({ hasText: ".workbook/progress-damaged-" })
      .getByRole("button")
      .click();
    await poll(() => readProgress(root).general.notice).toBeUndefined();
  });

  test("a clone takes over the files and the browser's storage of release 2.0, and regrades", async () => {
    const { root, address, base, run, write } = await createClone(sample.files);
    write("server.ts", solvedServer);
    write("client.ts", getClient(5));
    await expectAllProgress(await openProfile(address, sample.localStorageUnderStart), base);
    expect(readProgress(root).repairs[puzzle]?.text).toContain("// Mine");
    const outputs = [await run("grade", "01.1"), await run("grade", "01.1")];
    expect(outputs.map((output) => output.includes("Regrading 01.2"))).toEqual([true, false]);
    expect(readProgress(root).results["01.2"]?.points).toBeGreaterThan(3);
  });

  test("a hosted book takes over the storage of release 2.0, regrades, and exports all of it", async () => {
    const page = await openProfile(book.base, {
      ...sample.hostedStorage,
      [`work/${slug}/server.ts`]: JSON.stringify({ text: solvedServer }),
      [`work/${slug}/client.ts`]: JSON.stringify({ text: getClient(5) }),
    });
    await expectAllProgress(page, book.base);
    const readPoints = () =>
      page.evaluate('JSON.parse(localStorage["/course/#progress/results/01.2"]).points ?? 0');
    await poll(readPoints).toBe(0);
    await openStep(page, book.base, "01.1-step-4");
    await gradeCode(page, solvedServer);
    await poll(readPoints).toBeGreaterThan(3);
    const download = page.waitForEvent("download");
    await page.locator("#export-work").dispatchEvent("click");
    const archive = readFileSync(await (await download).path());
    expect(unpackWork("work.zip", archive, [slug]).progress).toMatchObject({
      results: { "01.1": { points: 9 } },
      hints: { "01.2": expect.arrayContaining(["question 6"]) },
      repairs: { [puzzle]: { text: expect.stringContaining("// Mine") } },
    });
  });

  test("two tabs of a hosted book that write at once lose nothing, and a damaged entry costs only itself", async () => {
    const page = await openProfile(book.base);
    const tabs = [page, await page.context().newPage()];
    for (const [i, tab] of tabs.entries()) {
      await tab.goto(`${book.base}${slug}.html`);
      await tab.evaluate(`window.channel = new BroadcastChannel("start");
        channel.onmessage = () => document.querySelectorAll(".predict .answer-choices").forEach(
          (choices, n) => n % 2 === ${i} && choices.querySelector("button").click()); 0`);
    }
    const count = await page.locator(".predict .answer-choices").count();
    expect(count).toBeGreaterThan(3);
    await page.evaluate('new BroadcastChannel("start").postMessage(0)');
    const countAnswers = (tab: Page) => tab.locator(".predict .explanation:not(:empty)").count();
    for (const tab of tabs) await poll(() => countAnswers(tab)).toBe(count);
    await page.evaluate('localStorage["/course/#progress/results/01.1"] = "{ torn"');
    await page.reload();
    await page.getByRole("alert").filter({ hasText: "progress was damaged" }).waitFor();
    await poll(() => countAnswers(page)).toBe(count);
    await poll(() => page.evaluate("JSON.stringify(localStorage)")).toMatch(
      /damaged-progress\/\d+":"[^{]*\{ torn/,
    );
  });

  test("an imported repair runs only in the sandbox", async () => {
    const page = await openProfile(book.base);
    await openStep(page, book.base, "01.1-step-1");
    const text = `${repair}\nconst scope = (() => {})["constr" + "uctor"]("return this")();\nthrow new Error("Origin " + scope.origin);`;
    const progress = { repairs: { [puzzle]: { text } }, puzzles: { [puzzle]: { fewestMoves: 3 } }, quiz: 7 };
    const buffer = Buffer.from(packWork({ files: new Map(), progress }));
    const reply = page.waitForEvent("dialog").then((dialog) => dialog.accept().then(() => dialog.message()));
    await page
      .locator("input[type=file]")
      .setInputFiles({ name: "work.zip", mimeType: "application/zip", buffer });
    await expect(reply).resolves.toContain("that are damaged");
    await page.goto(book.base);
    for (const name of ["Switch sides", "Check my repair"])
      await page.locator(".is-live").getByRole("button", { name }).click();
    await poll(() => page.locator(".puzzle-verdict").textContent()).toContain("Origin null");
  });
});
