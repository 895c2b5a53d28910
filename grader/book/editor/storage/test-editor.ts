/* Drives the editor for the tests of its storage. */
import type { BrowserContext, Page } from "playwright-core";
import { afterEach, beforeEach, expect } from "vitest";
import {
  book,
  chooseFromMenu,
  editorWorkersUrl,
  languageWorkerUrl,
  onPageError,
  stallWorkers,
} from "#book/test-server.ts";
import { browser } from "#support/test-browser.ts";

export const slug = "01-first-node";

/** The browser profile of the test that is running. */
export let context: BrowserContext;
let pageErrors: string[];

/** Gives each test a new profile, and fails it if a page throws. */
export function useFreshProfile(): void {
  beforeEach(async () => {
    pageErrors = [];
    context = await browser.newContext({ serviceWorkers: "block", viewport: { width: 1280, height: 800 } });
    await stallWorkers(context, languageWorkerUrl);
  });
  afterEach(async () => {
    await context.close();
    expect(pageErrors).toEqual([]);
  });
}

/** Opens the editor in a new tab. Its graders take seconds to load, so they do only if `canGrade` is set. */
export async function openEditor({ base = book.base, canGrade = false } = {}): Promise<Page> {
  const page = await context.newPage();
  if (!canGrade) await stallWorkers(page, editorWorkersUrl);
  onPageError(page, (message) => pageErrors.push(message));
  await page.goto(`${base}${slug}.html`);
  await page.evaluate("document.querySelector('#write').click()");
  await selectFile(page, "server");
  return page;
}

export async function selectFile(page: Page, name: string): Promise<void> {
  await page.getByRole("tablist").waitFor();
  const tab = page.getByRole("tab", { name: `${name}.ts`, exact: true });
  if (await tab.count()) await tab.click();
  else await chooseFromMenu(page, `Open ${name}.ts`);
  await page.locator(`.cm-content[aria-label="${name}.ts"]`).waitFor();
}

export async function replaceCode(page: Page, text: string): Promise<void> {
  await page.locator(".cm-content").focus();
  await page.keyboard.press("ControlOrMeta+a");
  await page.keyboard.insertText(text);
}

export const expectCode = (page: Page, text: string) =>
  expect.poll(() => page.locator(".cm-content").innerText()).toContain(text);

/** Opens the newest version in the file's history whose description matches, and restores it. */
export async function restoreVersion(page: Page, name: RegExp): Promise<void> {
  await chooseFromMenu(page, /^History of/);
  await page.locator("#history").getByRole("button", { name }).first().click();
  await page.getByRole("button", { name: "Restore this version" }).click();
  await page.locator("#history").waitFor({ state: "detached" });
}
