/* Drives the book for the tests of reading it. */
import type { BrowserContextOptions, Page } from "playwright-core";
import { onTestFinished } from "vitest";
import { book, languageWorkerUrl, stallWorkers } from "#book/test-server.ts";
import { browser } from "#support/test-browser.ts";

/** Opens a page of the book in a new profile, which is closed when the test ends. */
export async function openPage(path: string, options: BrowserContextOptions = {}): Promise<Page> {
  const viewport = { width: 1280, height: 720 };
  const context = await browser.newContext({
    viewport,
    reducedMotion: "reduce",
    serviceWorkers: "block",
    ...options,
  });
  onTestFinished(() => context.close());
  await stallWorkers(context, languageWorkerUrl);
  const page = await context.newPage();
  await page.goto(book.base + path);
  return page;
}

/** Chooses a path, such as "short". */
export async function choosePath(page: Page, path: string): Promise<void> {
  await page.locator(`#contents input[value="${path}"]`).dispatchEvent("click");
}
