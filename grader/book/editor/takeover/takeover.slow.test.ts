import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { buildAndServeBook, gradePart, languageWorkerUrl, stallWorkers } from "#book/test-server.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";

const slug = "01-first-node";
const client = readFileSync(join(projectRoot, "solutions", slug, "client.ts"), "utf8");

test.skipIf(missingBrowserReason !== undefined)(
  "the reader takes over a run, edits the code and keeps the moves",
  async () => {
    const [browser, book] = await Promise.all([openBrowser(), buildAndServeBook()]);
    onTestFinished(async () => {
      await browser.close();
      book.close();
    });
    const page = await browser.newPage({
      serviceWorkers: "block",
      viewport: { width: 1280, height: 720 },
      reducedMotion: "reduce",
    });
    page.setDefaultTimeout(180_000);
    await stallWorkers(page, languageWorkerUrl);
    await page.addInitScript(
      `localStorage["/course/#work/${slug}/client.ts"] ??= ${JSON.stringify(JSON.stringify({ text: client }))}`,
    );
    await page.goto(`${book.base}${slug}.html`);
    await gradePart(page, "01.2");
    await page.getByRole("button", { name: "See the run" }).click();
    await page.locator(".passing-run .player-timeline").waitFor({ state: "attached" });
    await page.getByRole("button", { name: "Take the controls" }).click();

    const pane = page.locator('.takeover[aria-busy="false"]');
    const press = (name: string | RegExp) =>
      pane.getByRole("button", { name, disabled: false }).first().click();
    const waitForCaption = (text: string) => pane.locator(".card-caption", { hasText: text }).waitFor();
    await pane.getByText("This is the original run").waitFor();
    await press("Faults");
    await press(/^Crash c\d$/);
    await press(/^Restart c/);
    await waitForCaption("restarts");
    await press(/^Let .* pass$/);
    await waitForCaption("later");
    await page.locator(".cm-content .current-line").first().waitFor();
    await press("Undo");
    await waitForCaption("restarts");
    const [download] = await Promise.all([page.waitForEvent("download"), press("Save as a test")]);
    const savedTest = readFileSync(await download.path(), "utf8");
    expect(savedTest).toMatch(/"crash\.c\d",\s+"restart\.c\d",\s+\]/);
    await pane.getByText("The test passes on your current code").waitFor();
    const link = `${book.base}${slug}.html${await pane.getByRole("link").getAttribute("href")}`;
    await press("Finish without faults");
    await pane.getByText("The run finishes without a violation").waitFor();
    await press("Undo");
    await waitForCaption("restarts");

    await page.locator(".cm-content").press("ControlOrMeta+a");
    await page.keyboard.insertText(
      client.replace(/onStart\(.*\{/, '$& while (ctx.disk.get("lastRequestId")) {}'),
    );
    await pane.locator("article.failed", { hasText: "without finishing" }).waitFor();
    await pane.getByText("After your edit, the run differs").waitFor();

    await page.goto("about:blank");
    await page.goto(link.slice(0, -1));
    await page.getByRole("alert").getByText("This link is damaged").waitFor();
    await page.goto("about:blank");
    await page.goto(link);
    await pane.getByText("You have left the original run").waitFor();
    await expect.poll(() => page.locator("#page-title").textContent()).toContain("01.2");
  },
);
