/* Opens every page of the built book, with all of its figures, and checks its weight, its layout and its accessibility. */

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { Page } from "playwright-core";
import { expect, inject, onTestFinished, test } from "vitest";
import { listCoreChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { browser } from "#support/test-browser.ts";
import { book, describeBook } from "../test-server.ts";
import { BookPages } from "./pages.ts";

const maxPageBytes = 1_000_000;
const maxPageHeight = 16_000;
const phone = { width: 390, height: 844 };

/** Makes whatever loads near the viewport load as soon as its page is open. */
const loadEagerly = `IntersectionObserver = class extends IntersectionObserver {
  constructor(callback, options) { super(callback, { ...options, rootMargin: "100000px" }); }
};`;

const openPages = `document.querySelector(".page:not([hidden]), .cover")`;

const isLoaded = `document.fonts.status === "loaded" && [...${openPages}.querySelectorAll("[data-live], [data-trace], .quiz")]
  .every((element) => element.querySelector("[data-live] .figure-card, .player, .answer-choices")
    && !element.querySelector(".waiting, .figure-still"))`;

/** Lists the controls that are smaller than 32 pixels. As in WCAG, links within a line of text are exempt. */
const listSmallTargets = `[...document.querySelectorAll("a, button, input, select, textarea, summary, [role=button], [role=slider]")]
  .filter((element) => element.checkVisibility() && !element.matches(".skip"))
  .filter((element) => !(element instanceof HTMLAnchorElement && getComputedStyle(element).display === "inline"))
  .filter((element) => {
    const { width, height } = (element.labels?.[0] ?? element).getBoundingClientRect();
    return Math.round(Math.min(width, height)) < 32;
  })
  .map((element) => (element.closest("[data-live]")?.dataset.live ?? "") + " " + element.outerHTML.slice(0, 120))`;

/**
 * Runs axe-core's contrast rule, which is by far its slowest, on one sample of each style of text. Two elements have the
 * same style if their ancestors and they have the same tags, classes and colors, and are in the same figure.
 */
const checkContrast = (checked: readonly string[]) => `(async () => {
  const styles = new Set(${JSON.stringify(checked)});
  const describe = (element) => element === document.body ? "" : describe(element.parentElement) + ">" +
    [element.tagName, element.getAttribute("class"), element.style.color, element.dataset.live, element.dataset.state];
  const samples = [...document.body.querySelectorAll("*")].filter((element) => {
    const hasText = [...element.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim());
    if (!hasText || !(element instanceof HTMLElement) || !element.checkVisibility()) return false;
    const style = describe(element);
    return !styles.has(style) && styles.add(style);
  });
  const violations = [];
  for (const theme of samples.length > 0 ? ["light", "dark"] : []) {
    document.documentElement.dataset.theme = theme;
    violations.push(...(await runAxe(samples, { runOnly: ["color-contrast"] })).map((text) => theme + " " + text));
  }
  return { styles: [...styles], violations };
})()`;

const defineRunAxe = `window.runAxe = async (context, options) =>
  (await axe.run(context, { resultTypes: ["violations"], ...options })).violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .map(({ id, nodes }) => id + ": " + nodes.slice(0, 3).map((node) => node.target + " " + node.failureSummary).join(" | "))`;

const compressedSizes = new Map<string, number>();

function sumCompressedSizes(paths: readonly string[]): number {
  for (const path of paths)
    if (!compressedSizes.has(path)) compressedSizes.set(path, gzipSync(readFileSync(path)).length);
  return paths.reduce((sum, path) => sum + (compressedSizes.get(path) ?? 0), 0);
}

describeBook("every page", () => {
  let checkedStyles: readonly string[] = [];

  /** Turns to each page on a phone, and returns the most that a first visit to any one of them would download. */
  async function checkEachPage(page: Page): Promise<number> {
    await page.evaluate('for (const each of document.querySelectorAll(".fold")) each.open = true');
    // A page that continues another isn't in the contents.
    const tabs = await page
      .locator("#contents .page-list a, .page:has(+ [data-continues]) .pager .forward[href^='#']")
      .all();
    // The server's log includes what the service worker fetches. Pages share everything except their figures' data.
    const shared: string[] = [];
    const dataSizes: number[] = [];
    for (const tab of tabs.length > 0 ? tabs : [undefined]) {
      await tab?.dispatchEvent("click");
      await page.waitForFunction(isLoaded, undefined, { timeout: 120_000 });
      const [width, height, small] = (await page.evaluate(
        `[document.documentElement.scrollWidth, document.documentElement.scrollHeight, ${listSmallTargets}]`,
      )) as [number, number, string[]];
      expect.soft(width, `the width of ${page.url()}`).toBeLessThanOrEqual(phone.width);
      expect.soft(height, `the height of ${page.url()}`).toBeLessThan(maxPageHeight);
      expect.soft(small, `the small targets of ${page.url()}`).toEqual([]);
      const served = book.served.splice(0);
      shared.push(...served.filter((path) => !path.endsWith(".json")));
      dataSizes.push(sumCompressedSizes(served.filter((path) => path.endsWith(".json"))));
    }
    return sumCompressedSizes(shared) + Math.max(...dataSizes);
  }

  /** Checks that a chapter's first screen has all of its signature figure, and the start of the text that follows. */
  async function checkFirstScreen(page: Page, width: number, height: number): Promise<void> {
    await page.setViewportSize({ width, height });
    await page.locator("#contents .page-list a").first().dispatchEvent("click");
    // The figure is laid out again after the viewport has been resized.
    const findBottom = `document.querySelector(".opening .figure-card")?.getBoundingClientRect().bottom + scrollY`;
    await expect.poll(() => page.evaluate(findBottom), { timeout: 30_000 }).toBeLessThanOrEqual(height);
    const text = await page.locator(".opening ~ p:visible").first().boundingBox();
    expect.soft(text?.y, `the top of the text at ${width}×${height}`).toBeLessThan(height - 16);
  }

  /** Checks that each figure on a part's page fits below the top bar of a small laptop, with the editor closed and open. */
  async function checkFiguresFit(page: Page): Promise<void> {
    await page.setViewportSize({ width: 1280, height: 720 });
    const listTooTall = `[...document.querySelectorAll(".page:not([hidden]) .is-live > div")]
      .filter((figure) => figure.offsetHeight > innerHeight - document.querySelector(".top-bar").offsetHeight)
      .map((figure) => figure.parentElement.dataset.live)`;
    // The editor's column is enough, and loading the editor would count toward the page's weight.
    await page.addStyleTag({ path: join(import.meta.dirname, "../editor/workspace.css") });
    const setEditor = (isOpen: boolean) =>
      page.evaluate(
        `document.body.classList.toggle("writing", ${isOpen});
        for (const block of document.querySelectorAll("[data-other-passage]")) delete block.dataset.otherPassage`,
      );
    const lessons = ".page:is([data-part], [data-continues]):has([data-live])";
    for (const heading of await page.locator(`${lessons} > h2:first-of-type`).all()) {
      await page.evaluate(`location.hash = "${await heading.getAttribute("id")}"`);
      await heading.waitFor();
      for (const isOpen of [true, false]) {
        await setEditor(isOpen);
        await page.evaluate(
          "new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))",
        );
        await expect.poll(() => page.evaluate(listTooTall), { timeout: 30_000 }).toEqual([]);
      }
    }
  }

  async function checkAccessibility(page: Page): Promise<void> {
    // The page's policy would block a script tag.
    await page.evaluate(readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8"));
    await page.evaluate(defineRunAxe);
    const violations = await page.evaluate(
      'runAxe(document, { rules: { "color-contrast": { enabled: false } } })',
    );
    expect.soft(violations).toEqual([]);
    const contrast = (await page.evaluate(checkContrast(checkedStyles))) as {
      styles: string[];
      violations: string[];
    };
    checkedStyles = contrast.styles;
    expect.soft(contrast.violations).toEqual([]);
  }

  const sample = ["index", "preface", "01-first-node", "debugging"];
  test.each(inject("tier") === "full" ? new BookPages(projectRoot).listNames() : sample)(
    "of %s loads less than 1 MB, fits a phone and a printed page, and passes axe-core's checks",
    async (name) => {
      const page = await browser.newPage({ viewport: phone, reducedMotion: "reduce" });
      onTestFinished(() => page.close());
      const problems: string[] = [];
      page.on("console", (message) => message.type() === "error" && problems.push(message.text()));
      page.on("pageerror", (error) => problems.push(error.message));
      page.on("request", (request) => {
        if (!/^(data|blob):/.test(request.url()) && !request.url().startsWith(book.base))
          problems.push(request.url());
      });
      await page.addInitScript(loadEagerly);
      book.served.length = 0;
      await page.goto(`${book.base}${name}.html`);
      await page.waitForFunction("navigator.serviceWorker.controller");
      const bytes = await checkEachPage(page);

      await page.setViewportSize({ width: 700, height: 1000 });
      await page.emulateMedia({ media: "print" });
      await expect.poll(() => page.locator(".top-bar").isVisible()).toBe(false);
      const countUnprinted = `[...document.querySelectorAll(".page :is(pre, h2)")]
        .filter((element) => !element.closest(".figure-card, details"))
        .filter((element) => !element.checkVisibility() || element.scrollWidth > element.clientWidth + 1).length`;
      await expect
        .poll(() => page.evaluate(countUnprinted), { message: "blocks that are hidden or clipped in print" })
        .toBe(0);
      await page.emulateMedia({ media: "screen" });
      await page.setViewportSize({ width: 1440, height: 900 });
      if ((await listCoreChapters(projectRoot)).includes(name)) {
        await checkFiguresFit(page);
        await checkFirstScreen(page, 1280, 720);
        await checkFirstScreen(page, 1440, 900);
      }
      await page.evaluate(`document.body.classList.add("whole-chapter");
        for (const element of document.querySelectorAll(".page")) element.hidden = false;
        document.querySelector(".predict li > button")?.click()`);
      await checkAccessibility(page);

      // Whatever was requested in the background has arrived at the server by now.
      const total = bytes + sumCompressedSizes(book.served);
      console.log(`${name}: at most ${Math.round(total / 1000)} kB`);
      expect.soft(total, "compressed bytes").toBeLessThan(maxPageBytes);
      expect(problems).toEqual([]);
    },
  );
});
