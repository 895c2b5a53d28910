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

/** Waits for the figures and players near the window, which can move the text as they load. */
export async function waitForFigures(page: Page): Promise<void> {
  await page.waitForFunction(`[...document.querySelectorAll("[data-live]:not(.is-live), [data-trace]:not(:has(button))")]
    .filter((figure) => figure.checkVisibility())
    .map((figure) => figure.getBoundingClientRect())
    .every(({ top, bottom }) => bottom < -500 || top > innerHeight + 500)`);
}

/** Returns whether a phrase is marked and in the window, with nothing over it. */
export function isOnScreen(page: Page, phrase: string): Promise<boolean> {
  return page.evaluate(`(() => {
    const squash = (text) => text.toLowerCase().replace(/[^\\p{L}\\p{N}]/gu, "");
    const isSeen = (mark) => [...mark.getClientRects()].some(({ left, top, height }) =>
      document.elementFromPoint(left + 1, top + height / 2) === mark);
    const seen = [...document.querySelectorAll("main mark")].filter(isSeen);
    return squash(seen.map((mark) => mark.textContent).join("")).includes(squash(${JSON.stringify(phrase)}));
  })()`);
}
