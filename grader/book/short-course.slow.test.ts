import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { shortCourseParts } from "#engine/course/short-course.ts";
import { browser, describeInBrowser } from "#support/test-browser.ts";
import { buildProgressScript } from "./sample-progress.ts";
import { type BookServer, buildAndServeBook, editorWorkersUrl, stallWorkers } from "./test-server.ts";

describeInBrowser("the short course", () => {
  let server: BookServer;
  beforeAll(async () => {
    server = await buildAndServeBook();
  });
  afterAll(() => server?.close());

  async function openCover() {
    const page = await (await browser.newContext({ serviceWorkers: "block" })).newPage();
    await stallWorkers(page, editorWorkersUrl);
    await page.goto(`${server.base}index.html`);
    await page.locator(".hero").getByLabel("The short course").check();
    return page;
  }

  /** Stores some progress as another tab would, and waits for Continue to move on. Reloading each time would take minutes. */
  async function advance(page: Page, script: string) {
    const readHref = () => page.locator("#begin").getAttribute("href");
    const before = await readHref();
    await page.evaluate(
      `${script}; dispatchEvent(new StorageEvent("storage", { key: "/course/#progress/results/" }))`,
    );
    await expect.poll(readHref).not.toBe(before);
    // A pass is in doubt until the book has compared it with the saved code.
    await expect.poll(() => page.locator(".score", { hasText: "?" }).count()).toBe(0);
  }

  const passPart = (page: Page, part: string) =>
    advance(
      page,
      `${buildProgressScript({ [part]: 100 })}; localStorage["/course/#progress/general/latest"] = '"${part}"'`,
    );

  test("is what the arrows lead through, in its own wording", async () => {
    const page = await openCover();
    await expect
      .poll(() => page.locator('[data-stop="03"] .road-status').innerText())
      .toBe("Not part of the short course");
    await page.goto(`${server.base}01-first-node.html`);
    const parts: string[] = [];
    let text = "";
    while (!page.url().includes("after-the-short-course")) {
      await page.locator(":root[data-short-course]").waitFor();
      const shown = page.locator("main > .page:not([hidden])");
      parts.push((await shown.getAttribute("data-part")) ?? "");
      text += await shown.innerText();
      const href = (await page.locator("#next").getAttribute("href")) ?? "";
      await page.locator("#next").click();
      await page.waitForURL(href);
    }
    expect(parts.filter(Boolean)).toEqual(shortCourseParts.flat());
    expect(text).toContain("Your box office closed whenever its server was down");
    expect(text).not.toMatch(/· Optional|InstallSnapshot|Chapter 2 works out/i);
    await page.context().close();
  });

  test("is where a puzzle's main button leads, and what a page outside it leads back to", async () => {
    const page = await openCover();
    await expect
      .poll(() => page.locator(".hero .pitch, .destination h2").allInnerTexts())
      .not.toContainEqual(expect.stringContaining("SQL"));
    await expect.poll(() => page.locator("main .book-map").innerText()).not.toMatch(/read repair|snapshots/);
    await page.goto(`${server.base}01-first-node.html#puzzle-who-left-the-oven-on`);
    const shown = page.locator("main > .page:not([hidden])");
    await shown.locator(".is-live .puzzle").getByText("You are the network").waitFor();
    await shown
      .locator(".is-live .puzzle")
      .evaluate((puzzle) => puzzle.dispatchEvent(new CustomEvent("show-solution", { detail: Infinity })));
    await shown.locator(".puzzle-next .button").click();
    await expect.poll(() => shown.getAttribute("data-part")).toBe("01.4");

    await page.goto(`${server.base}02-why-distribute.html`);
    await shown
      .locator(".eyebrow", { hasText: "Optional" })
      .getByRole("link", { name: "Back to the short course" })
      .click();
    await page.waitForURL(/01-first-node/);
    await page.context().close();
  });

  test("is what Continue leads through, until it says that the course is complete", async () => {
    const page = await openCover();
    const visited: string[] = [];
    const readings: string[] = [];
    const button = page.locator("#begin");
    while (!(await button.innerText()).includes("The short course is complete")) {
      const part = /\d\d\.\d+/.exec(await button.innerText())?.[0];
      if (part) {
        visited.push(part);
        await passPart(page, part);
        continue;
      }
      const [, chapter, id = "what-youll-build"] =
        /([\w-]+)\.html(?:#(.*))?$/.exec((await button.getAttribute("href")) ?? "") ?? [];
      expect(readings).not.toContain(`${chapter}/${id}`);
      readings.push(`${chapter}/${id}`);
      await advance(page, `localStorage["/course/#progress/reading/${chapter}/${id}"] = "20"`);
    }
    expect(visited).toEqual(shortCourseParts.flat());
    expect(readings.filter((id) => id.endsWith("run-it-for-real"))).toHaveLength(5);
    expect(readings.join()).not.toMatch(/tombstones|routing|moving-a-shard/);
    await expect.poll(() => button.getAttribute("href")).toContain("after-the-short-course.html");
    await page.context().close();
  });
});
