import type { Page } from "playwright-core";
import { afterEach, beforeEach, expect, test } from "vitest";
import { loadRubric } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { readChapterSteps } from "#engine/skip/read-steps.ts";
import { browser } from "#support/test-browser.ts";
import { book, describeBook, languageWorkerUrl, stallWorkers, waitForVerdict } from "../test-server.ts";

const slug = "10-two-phase-commit";
const firstStep = '.lesson-step[data-step-of="10.3"]';
let page: Page;

const getButton = (name: string | RegExp) => page.getByRole("button", { name });

/** Opens the editor at the first step of 10.3, adds a line, and reveals the three hints. */
async function revealHints(): Promise<void> {
  await page.goto(`${book.base}${slug}.html#step-5-surviving-a-crash`);
  await page.locator(`${firstStep} .edit-step`).first().click();
  await typeAtTop("// My attempt.\n");
  await getButton(/^Hint$/).click();
  for (const left of [2, 1]) await getButton(`hint (${left} left)`).click();
}

async function typeAtTop(text: string): Promise<void> {
  await page.locator(".cm-content").press("ControlOrMeta+Home");
  await page.keyboard.insertText(text);
}

function readStorage(prefix: string): Promise<string> {
  return page.evaluate(
    `Object.entries(localStorage).filter(([key]) => key.startsWith("/course/#${prefix}")).join()`,
  );
}

describeBook("a reader who is stuck", () => {
  beforeEach(async () => {
    page = await browser.newPage({ serviceWorkers: "block", viewport: { width: 1440, height: 900 } });
    await stallWorkers(page, languageWorkerUrl);
  });
  afterEach(() => page.close());

  test("can open a folded explanation by a link, or print it", async () => {
    const id = "#step-5-surviving-a-crash-explained";
    await page.goto(`${book.base}${slug}.html#step-5-surviving-a-crash`);
    const paragraph = page.locator(`${id} > p`).first();
    await paragraph.waitFor({ state: "attached" });
    const isOpen = () => paragraph.isVisible();
    await expect.poll(isOpen).toBe(false);
    for (const event of ["beforeprint", "afterprint"]) {
      await page.evaluate(`dispatchEvent(new Event("${event}"))`);
      await expect.poll(isOpen).toBe(event === "beforeprint");
    }
    await page.evaluate(`location.hash = "${id}"`);
    await page.locator(`${id} .is-live`).waitFor();
  });

  test("is sent to the instructor by a class's book", async () => {
    await revealHints();
    await page.getByText("Ask your instructor").waitFor();
    const response = await page.request.get(`${book.base}steps/${slug}.json`);
    expect(response.status()).toBe(404);
  });

  test("can continue from our code in a book that has it, and undo that", async () => {
    const json = readChapterSteps(projectRoot, await loadRubric(projectRoot, slug));
    await page.route(`**/steps/${slug}.json`, (route) => route.fulfill({ json }));
    await page.addInitScript(
      'document.addEventListener("readystatechange", () => { document.documentElement.dataset.solution = ""; })',
    );
    page.on("dialog", (dialog) => dialog.accept());
    await revealHints();
    await page.getByText("replaces all of coordinator.ts").waitFor();
    const attempt = await readStorage(`work/${slug}/coordinator.ts`);
    expect(attempt).toContain("My attempt");
    await getButton("Continue from our code").click();
    await page.locator(`${firstStep} .step-tick.skipped`).waitFor({ state: "attached" });
    await waitForVerdict(page);
    await page.locator(".skip-changes del", { hasText: "// My attempt." }).waitFor();
    await typeAtTop("// Later work.\n");
    await getButton(/^Undo$/).click();
    await page.locator(".skip-notice").waitFor({ state: "detached" });
    await expect.poll(() => readStorage(`work/${slug}/coordinator.ts`)).toBe(attempt);
    await expect.poll(() => readStorage("backup/")).toContain("Later work");
  });
});
