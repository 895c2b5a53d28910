import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { missingBrowserReason, openBrowser } from "../replay/viewer/chromium.ts";
import { type BookServer, serveBook } from "./test-server.ts";

const root = join(import.meta.dirname, "../..");
const book = join(root, ".workbook/book");
const files = () =>
  readdirSync(book, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

let server: BookServer;

beforeAll(async () => {
  const { stdout } = await promisify(execFile)("node", ["grader/cli.mjs", "build:book"], { cwd: root });
  expect(stdout).toMatch(/^The book is in \.workbook\/book: \d+ pages, [\d.]+ MB, for any web server\.\n$/);
  server = await serveBook(book);
});
afterAll(() => server?.close());

test("the built book has no name that only solutions have", () => {
  const wordsOf = (text: string) => text.match(/[A-Za-z]\w{9,}/g) ?? [];
  const textsIn = (folder: string) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .filter((name) => /\.(ts|json|md)$/.test(name) && !/(^|\/)(wrong|right)(\/|$)/.test(name))
      .map((name) => readFileSync(join(root, folder, name), "utf8"));
  const known = new Set(["exercises", "lib", "grader", "chapters"].flatMap(textsIn).flatMap(wordsOf));
  const secret = new Set(
    textsIn("solutions")
      .flatMap(wordsOf)
      .filter((word) => !known.has(word)),
  );
  expect(secret.size).toBeGreaterThan(20);
  const scripts = files().filter((path) => path.endsWith(".js"));
  const shown = scripts.flatMap((path) =>
    wordsOf(readFileSync(path, "utf8")).filter((word) => secret.has(word)),
  );
  expect(shown).toEqual([]);
});

if (missingBrowserReason !== undefined) {
  if (!process.env.CI) console.log(`skipped: ${missingBrowserReason}`);
  test.skipIf(!process.env.CI)(`the book in a browser (${missingBrowserReason})`, () => {
    throw new Error(missingBrowserReason);
  });
}

describe.skipIf(missingBrowserReason !== undefined)("the book in a browser", () => {
  let browser: Browser;
  let trouble: string[] = [];
  const pages = () => readdirSync(book).filter((name) => name.endsWith(".html"));

  beforeAll(async () => {
    browser = await openBrowser();
  });
  afterAll(() => browser.close());

  async function open(path: string, options: Parameters<Browser["newPage"]>[0] = {}): Promise<Page> {
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, ...options });
    trouble = [];
    page.on("console", (message) => message.type() === "error" && trouble.push(message.text()));
    page.on("pageerror", (error) => trouble.push(error.message));
    page.on("request", (asked) => {
      if (!/^(data|blob):/.test(asked.url()) && !asked.url().startsWith(server.base))
        trouble.push(asked.url());
    });
    await page.goto(server.base + path, { waitUntil: "load" });
    return page;
  }
  const end = async (page: Page) => {
    await page.close();
    expect(trouble).toEqual([]);
  };

  test("is read from chapter to chapter", async () => {
    const page = await open("");
    await page.getByRole("link", { name: "Begin with chapter 01" }).click();
    const first = await page.locator("h1").innerText();
    await page.locator("article > h2").nth(1).scrollIntoViewIfNeeded();
    await page.waitForFunction("localStorage.getItem('reading')");
    await page.getByRole("link", { name: /^Next/ }).click();
    await page.getByRole("link", { name: /^Before/ }).click();
    expect(await page.locator("h1").innerText()).toBe(first);
    await page.goto(`${server.base}index.html`);
    await page.getByText(/^\d+ of \d+ sections read$/).waitFor();
    await end(page);
  });

  test("is searched", async () => {
    const page = await open("01-first-node.html");
    await page.keyboard.press("/");
    await page.keyboard.type("tombstone");
    await page.locator("#finder li a").first().waitFor();
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Enter");
    await page.waitForURL(/\.html#/);
    expect(await page.locator("article").innerText()).toMatch(/tombstone/i);
    await end(page);
  });

  test("plays a run line by line", async () => {
    const page = await open("04-quorum-store.html");
    const run = page.locator("figure.run").first();
    const now = run.locator("li[aria-current]");
    await run.getByRole("button", { name: "Play" }).click();
    await run.getByRole("button", { name: "Pause" }).click();
    expect(await now.getAttribute("id")).toBe("run1-16");
    await run.getByRole("button", { name: "The next line" }).click();
    expect(await now.getAttribute("id")).toBe("run1-22");
    // A message that was on its way has come, and the whole run is there again behind its last line.
    expect(await run.locator("#run1-16 line.arrow").getAttribute("x2")).not.toBe(
      await run.locator("#run1-16 line.arrow").getAttribute("x1"),
    );
    while ((await now.count()) > 0) await run.getByRole("button", { name: "The next line" }).click();
    expect(await run.getAttribute("class")).not.toContain("playing");
    await end(page);
  });

  test("explains a word at its first mention", async () => {
    const page = await open("05-partitioning.html");
    const term = page.locator("a.term").first();
    await term.hover();
    const card = page.getByRole("tooltip");
    await card.waitFor();
    expect((await card.innerText()).length).toBeGreaterThan(20);
    await page.keyboard.press("Escape");
    await card.waitFor({ state: "hidden" });
    await end(page);
  });

  test("grades what is written in it, and remembers the points", async () => {
    const page = await open("05-partitioning.html");
    await page.getByRole("button", { name: "exercises/05-partitioning/hash.ts" }).click();
    await page.locator(".cm-content").click();
    await page.keyboard.press("Control+a");
    await page.keyboard.insertText(readFileSync(join(root, "solutions/05-partitioning/hash.ts"), "utf8"));
    await page.keyboard.press("Control+Enter");
    await page.getByText("14 of 14 points").first().waitFor({ timeout: 300_000 });
    await page.goto(`${server.base}index.html`);
    await page.getByText("Go on with 05.2").waitFor();
    expect(await page.locator(".contents .score", { hasText: "14" }).count()).toBe(1);
    await end(page);
  });

  test("is dark or light as the system says, until the reader says something else", async () => {
    const page = await open("index.html", { colorScheme: "dark" });
    const brightness = async () => {
      const color = (await page.evaluate("getComputedStyle(document.body).backgroundColor")) as string;
      return Number(/\d+/.exec(color)?.[0]);
    };
    expect(await brightness()).toBeLessThan(60);
    await page.getByRole("button", { name: "Light or dark" }).click();
    expect(await brightness()).toBeGreaterThan(200);
    await page.reload();
    expect(await brightness()).toBeGreaterThan(200);
    await end(page);
  });

  test("is used with the keyboard alone", async () => {
    const page = await open("index.html");
    const focused = () => page.evaluate("document.activeElement.textContent.trim()") as Promise<string>;
    await page.keyboard.press("Tab");
    expect(await focused()).toBe("Skip to the text");
    await page.keyboard.press("Enter");
    while ((await focused()) !== "Begin with chapter 01") await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await page.waitForURL(/01-/);
    await page.keyboard.press("e");
    await page.locator(".cm-content:focus").waitFor();
    // Tab writes spaces there, until Escape says that it should lead on.
    await page.keyboard.press("Escape");
    await page.keyboard.press("Tab");
    await page.locator(".cm-content:not(:focus)").waitFor();
    await end(page);
  });

  test("is there without a network after the first visit, and grades", async () => {
    const context = await browser.newContext();
    const page = await context.newPage();
    await page.goto(`${server.base}index.html`);
    await page.evaluate("navigator.serviceWorker.ready.then(() => undefined)");
    await context.setOffline(true);
    await page.goto(`${server.base}05-partitioning.html`);
    await page.getByRole("button", { name: "npm run grade 05.1" }).click();
    await page.getByText("05.1 is not written yet").waitFor({ timeout: 300_000 });
    await context.close();
  });

  test("every page fits a phone and a printer, and keeps nobody out as far as axe-core can tell", async () => {
    for (const name of pages()) {
      // Otherwise each page would fetch the whole book.
      const page = await open(name, { viewport: { width: 390, height: 844 }, serviceWorkers: "block" });
      expect(await page.evaluate("document.documentElement.scrollWidth"), name).toBeLessThanOrEqual(390);
      await page.emulateMedia({ media: "print" });
      await page.setViewportSize({ width: 700, height: 1000 });
      expect(await page.locator("header").isVisible()).toBe(false);
      const cut = await page.evaluate(
        "[...document.querySelectorAll('article pre')].filter((it) => it.scrollWidth > it.clientWidth + 1).length",
      );
      expect(cut, `${name}: code that is cut off on paper`).toBe(0);
      await page.addScriptTag({ path: createRequire(import.meta.url).resolve("axe-core/axe.min.js") });
      await page.setViewportSize({ width: 1280, height: 900 });
      await page.emulateMedia({ media: "screen", colorScheme: "light" });
      expect(await page.evaluate(seriousViolations()), name).toEqual([]);
      // Nothing but the colors differs.
      await page.emulateMedia({ media: "screen", colorScheme: "dark" });
      expect(await page.evaluate(seriousViolations("color-contrast")), `${name}, dark`).toEqual([]);
      await end(page);
    }
  });
});

/** What axe-core finds by these rules, or by all. */
const seriousViolations = (...rules: string[]) => {
  const options = { resultTypes: ["violations"], ...(rules.length > 0 && { runOnly: rules }) };
  return `axe.run(${JSON.stringify(options)}).then(({ violations }) => violations
  .filter(({ impact }) => impact === "serious" || impact === "critical")
  .map(({ id, nodes }) => id + ": " + nodes.slice(0, 3).map((it) => it.target + " " + it.failureSummary).join(" | ")))`;
};
