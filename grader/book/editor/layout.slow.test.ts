import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { afterEach, beforeEach, expect, inject, test } from "vitest";
import { findFile, listOverlayFiles } from "#engine/compiler/overlay.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { listSeriousViolations } from "#support/test-accessibility.ts";
import { browser } from "#support/test-browser.ts";
import { buildStorageScript } from "../sample-progress.ts";
import {
  book,
  chooseFromMenu,
  describeBook,
  editorWorkersUrl,
  languageWorkerUrl,
  stallWorkers,
  turnToPage,
  waitForVerdict,
} from "../test-server.ts";

let page: Page;

const getButton = (name: string) => page.getByRole("button", { name, exact: true });

/** Lists the controls in the window, including the editor itself, apart from links in prose, a node's fields and a takeover's moves. */
const listControls = `[...document.querySelectorAll("a[href], button, summary, input, select, textarea, [role=button], [role=textbox]")]
  .filter((element) => element.checkVisibility({ visibilityProperty: true }))
  .filter((element) => !element.matches(".skip, .stage-item, .field-name"))
  .filter((element) => !(element.matches(":is(.page, .brief, .verdict) a") && getComputedStyle(element).display === "inline"))
  .filter((element) => element.getBoundingClientRect().bottom > 0 && element.getBoundingClientRect().top < innerHeight)
  .map((element) => element.ariaLabel ?? element.textContent)`;

const countCodeLines = `(() => {
  const scroller = document.querySelector("#code .cm-scroller");
  return Math.floor(scroller.clientHeight / parseFloat(getComputedStyle(scroller).lineHeight));
})()`;

const listClippedCode = `[...document.querySelectorAll(".page pre")]
  .filter((element) => element.checkVisibility() && element.scrollWidth > element.clientWidth)
  .map((element) => element.textContent)`;

async function expectAtMostControls(max: number): Promise<void> {
  const controls = await page.evaluate<string[]>(listControls);
  expect(controls).toContain("Grade");
  expect.soft(controls.length, controls.join(", ")).toBeLessThanOrEqual(max);
}

async function openWrongAnswer(part: string, slug: string, variant: string): Promise<void> {
  const overlay = buildVariantOverlay(projectRoot, slug, variant);
  const stored = listOverlayFiles(overlay)
    .filter((file) => file !== "index.ts" && file !== "protocol.ts")
    .map((file) => [
      `work/${slug}/${file}`,
      JSON.stringify({ text: readFileSync(findFile(overlay, file) as string, "utf8") }),
    ]);
  await page.addInitScript(buildStorageScript(Object.fromEntries(stored)));
  await page.goto(`${book.base}${slug}.html`);
  await turnToPage(page, part);
  await getButton("Editor").click();
  await page.locator(".cm-content:focus").waitFor();
}

const failures = [
  ["01.1", "01-first-node", "never-synced"],
  ["04.2", "04-quorum-store", "acks-before-sync"],
  ["10.3", "10-two-phase-commit", "announced-before-logged"],
  ["12.1", "12-raft", "votes-for-several"],
] as const;

describeBook("the workbench on a small laptop", () => {
  beforeEach(async () => {
    const viewport = { width: 1280, height: 720 };
    page = await browser.newPage({ serviceWorkers: "block", reducedMotion: "reduce", viewport });
    await stallWorkers(page, languageWorkerUrl);
  });
  afterEach(() => page.close());

  test.each(inject("tier") === "full" ? failures : failures.slice(0, 1))(
    "%s has few controls, and room for its code and its run",
    async (part, slug, variant) => {
      await openWrongAnswer(part, slug, variant);
      await expectAtMostControls(15);

      await getButton("Grade").click();
      await waitForVerdict(page);
      for (const link of await page.getByRole("link", { name: "Next: step" }).all()) await link.click();
      await page.getByRole("status").locator(".failed").waitFor();
      await expectAtMostControls(15);
      await expect.poll(() => page.evaluate(countCodeLines)).toBeGreaterThanOrEqual(22);

      await getButton("Hint").press("Enter");
      await page.locator(".hint:focus").waitFor();
      await getButton("← Back to the lesson").press("Enter");
      await page.locator("[data-opens=hints]:focus").waitFor();

      await getButton("See the run").press("Enter");
      await page.locator("#results:focus-within .run-debugger").waitFor();
      const findBottom = 'document.querySelector("#results .run-debugger").getBoundingClientRect().bottom';
      await expect.poll(() => page.evaluate(findBottom), { timeout: 60_000 }).toBeLessThanOrEqual(720);
      await expectAtMostControls(22);
      await expect.poll(() => listSeriousViolations(page, "#workspace")).toEqual([]);
    },
  );

  test.runIf(inject("tier") === "full")(
    "a long list of the functions that ran is folded, and opens from the keyboard",
    async () => {
      await openWrongAnswer("12.1", "12-raft", "votes-for-several");
      await getButton("Grade").click();
      await waitForVerdict(page);
      for (const link of await page.getByRole("link", { name: "Next: step" }).all()) await link.click();
      await getButton("See the run").click();
      const list = page.locator(".function-links");
      const fold = list.getByRole("button", { name: /^\d+ other functions$/ });
      await fold.waitFor({ timeout: 60_000 });
      const foldedCount = Number.parseInt((await fold.textContent()) ?? "", 10);

      await fold.press("Enter");
      await list.locator(":focus", { hasText: "show less" }).waitFor();
      await expect.poll(() => list.locator("button:not(:focus)").count()).toBe(foldedCount + 1);
      await getButton("resetElectionTimer").click();
      await page.locator(".current-line", { hasText: "function resetElectionTimer" }).waitFor();
    },
  );

  test.runIf(inject("tier") === "full")(
    "a failure in a cluster can be taken over, and its position survives a hint and a grading",
    async () => {
      await openWrongAnswer("01.2", "01-first-node", "new-id-on-retry");
      await chooseFromMenu(page, "Grade the whole chapter");
      await waitForVerdict(page);
      for (const link of await page.getByRole("link", { name: "Next: step" }).all()) await link.click();
      await chooseFromMenu(page, "All tests");
      await page.locator(".step-group summary", { hasText: "The whole part" }).click();
      await page.locator(".checklist button", { hasText: "Every call completes once, on time" }).click();
      await getButton("Take the controls").click();
      await page.locator('.takeover[aria-busy="false"]').waitFor();
      const findFields = 'document.querySelector(".takeover .node-fields").getBoundingClientRect().top';
      await expect.poll(() => page.evaluate(findFields)).toBeLessThan(660);
      await expect.poll(() => listSeriousViolations(page, "#workspace")).toEqual([]);
      await expectAtMostControls(22);

      await getButton("Skip to the failure").click();
      await page.locator(".takeover article.failed").waitFor();
      const readPosition = () => page.locator('.takeover[aria-busy="false"] .takeover-checks').textContent();
      const position = await readPosition();
      for (const names of [["Hint", "See the run"], ["Grade"]]) {
        for (const name of names) await getButton(name).click();
        await getButton("Back to your place in the run").waitFor();
        await waitForVerdict(page);
        await getButton("Back to your place in the run").click();
        await expect.poll(readPosition).toBe(position);
      }
    },
  );

  test("the editor stays open on the second page of a long lesson", async () => {
    await stallWorkers(page, editorWorkersUrl);
    await page.goto(`${book.base}12-raft.html`);
    const lesson = page.locator(".page:has(+ [data-continues])").first();
    const part = (await lesson.getAttribute("data-part")) ?? expect.fail();
    await turnToPage(page, part);
    await getButton("Editor").click();
    await page.locator(".cm-content:focus").waitFor();
    await lesson.locator(".pager .forward").first().dispatchEvent("click");
    await page.locator("#page-title", { hasText: "What you just built" }).waitFor();
    await expect.poll(() => page.locator(".cm-content").isVisible()).toBe(true);
    await page.reload();
    await expect.poll(() => getButton("Grade").getAttribute("title")).toContain(part);
  });

  test("the steps of a lesson keep their numbers and their order across its two pages", async () => {
    await stallWorkers(page, editorWorkersUrl);
    await page.goto(`${book.base}12-raft.html?editor#step-5-apply-what-is-committed`);
    await page.locator(".cm-content:focus").waitFor();
    const readCursorFunction = `[...document.querySelectorAll(".cm-line:has(~ .cm-activeLine)")]
      .findLast((line) => line.textContent.includes("function "))?.textContent`;
    for (const [arrow, step] of [
      ["#next", 6],
      ["#next", 7],
      ["#previous", 6],
      ["#previous", 5],
    ] as const) {
      await page.locator(arrow).click();
      await expect
        .poll(() => page.locator(".step-indicator:visible").allTextContents())
        .toEqual([`Step ${step} of 10`]);
      // The step's number decides where the cursor goes.
      if (step === 6)
        await expect.poll(() => page.evaluate(readCursorFunction)).toContain("function onPropose");
    }
  });

  test("on a phone, the editor opens at the step that is in view, and returns to it", async () => {
    await stallWorkers(page, editorWorkersUrl);
    await page.setViewportSize({ width: 390, height: 664 });
    await page.goto(`${book.base}01-first-node.html#step-3-refuse-to-oversell`);
    await getButton("Editor").press("Enter");
    await page.locator(".cm-content:focus").waitFor();
    expect(page.url()).toContain("#step-3-");
    await getButton("Lesson").click();
    const readTop = async () => (await page.locator("#step-3-refuse-to-oversell").boundingBox())?.y;
    await expect.poll(readTop).toSatisfy((y) => y > 0 && y < 200);
  });

  test("the arrows and links reach all of a lesson, one step at a time", async () => {
    await stallWorkers(page, editorWorkersUrl);
    await page.goto(`${book.base}01-first-node.html?editor#011-a-durable-rpc-server`);
    await page.locator(".cm-content:focus").waitFor();
    const readParagraphs = () => page.locator('[data-part="01.1"] > p:visible').allTextContents();
    const seen: string[] = [];
    for (const step of [1, 2, 3, 4]) {
      await expect
        .poll(() => page.locator(".step-indicator:visible").allTextContents())
        .toEqual([`Step ${step} of 4`]);
      await expect.poll(() => page.evaluate(listClippedCode)).toEqual([]);
      seen.push(...(await readParagraphs()));
      await page.locator("#next").click();
    }
    await expect.poll(() => page.locator("#next").getAttribute("href")).toContain("#012-");
    seen.push(...(await readParagraphs()));

    await getButton("Hint").click();
    await page.evaluate('location.hash = "step-2-count"');
    await page.getByRole("heading", { name: "Count", exact: true }).waitFor();
    await chooseFromMenu(page, "Close the editor");
    await expect.poll(readParagraphs).toEqual(seen);
  });
});
