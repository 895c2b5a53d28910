import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { buildProgressScript } from "#book/sample-progress.ts";
import { book, describeBook } from "#book/test-server.ts";
import { choosePath, openPage } from "./test-reader.ts";

/** Opens the cover for a reader who has read chapter 01's opening and passed its parts, and has graded one of them last. */
async function openAfterFirstChapter(latest: string): Promise<Page> {
  const page = await openPage("guide.html");
  await page.evaluate(buildProgressScript({ "01.1": 100, "01.2": 100, "01.3": 100, "01.4": 100 }));
  await page.evaluate(`localStorage["/course/#progress/reading/01-first-node/what-youll-build"] = "20"`);
  await page.evaluate(`localStorage["/course/#progress/general/latest"] = '"${latest}"'`);
  await page.goto(book.base);
  return page;
}

const expectOffer = (page: Page, text: RegExp) =>
  expect.poll(() => page.locator("#begin").innerText()).toMatch(text);

async function lookAtEnd(page: Page, ms: number): Promise<void> {
  await page.evaluate("document.fonts.ready");
  await page.locator(".page:not([hidden]) .pager").scrollIntoViewIfNeeded();
  await page.clock.runFor(ms);
}

async function readFirstPage(page: Page): Promise<void> {
  await page
    .getByRole("heading", { name: "In this chapter" })
    .evaluate((end) => end.scrollIntoView({ block: "end" }));
  await page.clock.runFor(60_000);
}

describeBook("a new reader", () => {
  test("who has read half of the opening continues there, until they skip it", async () => {
    const page = await openPage("index.html");
    await expectOffer(page, /^Start with chapter 01$/);
    await page.goto(`${book.base}01-first-node.html`);
    await page.evaluate("document.fonts.ready.then(() => scrollTo(0, 600))");
    await page.waitForFunction('localStorage["/course/#bookmark"]');
    await page.goto(book.base);
    await expectOffer(page, /^Continue with chapter 01$/);
    await page.locator("#begin").click();
    await expect.poll(() => page.evaluate<number>("scrollY")).toBeGreaterThan(400);
    await page.goto(book.base);
    await page.getByRole("button", { name: "Skip this reading" }).click();
    await expectOffer(page, /^Continue with 01.1/);
  });

  test("keeps the opening after starting on 01.1, and moves past a lesson that they only read", async () => {
    const page = await openPage("guide.html");
    await page.clock.pauseAt(Date.now() + 3_600_000);
    await page.evaluate(buildProgressScript({ "01.1": 100 }));
    await page.goto(book.base);
    await expectOffer(page, /^Continue with chapter 01$/);
    await expect.poll(() => page.locator("#exercise").innerText()).toMatch(/^Work on 01.2/);
    await page.getByRole("button", { name: "Skip this reading" }).dblclick();
    await expectOffer(page, /^Continue with 01.2/);
    await page.locator("#begin").click();
    await lookAtEnd(page, 1000);
    await page.locator("#next").click();
    await lookAtEnd(page, 150_000);
    await page.goto(book.base);
    await expectOffer(page, /^Continue with 01.3/);
    await expect.poll(() => page.locator("#exercise").innerText()).toMatch(/^Work on 01.2/);
  });

  test("has read an opening only after time on its first page, and on its last down to the end", async () => {
    const page = await openPage("index.html");
    await page.clock.pauseAt(Date.now() + 3_600_000);
    const visit = async (hash: string, read: () => Promise<void>, offer: RegExp) => {
      await page.goto(`${book.base}01-first-node.html${hash}`);
      await read();
      await page.goto(book.base);
      await expectOffer(page, offer);
    };
    await visit("", () => readFirstPage(page), /^Continue with chapter 01$/);
    await visit("#what-youll-build", () => lookAtEnd(page, 3000), /^Continue with chapter 01$/);
    await visit("#what-youll-build", () => page.clock.runFor(60_000), /^Continue with chapter 01$/);
    await visit("#nodes-and-messages", () => lookAtEnd(page, 3000), /^Continue with 01.1/);
    await page.evaluate("localStorage.clear()");
    await visit("#nodes-and-messages", () => lookAtEnd(page, 60_000), /^Continue with chapter 01$/);
  });
});

describeBook("a returning reader", () => {
  test("is offered the same reading after looking ahead, until they read or skip it", async () => {
    const page = await openAfterFirstChapter("01.4");
    // Time passes only when the test says so, or a glance could become a reading on a busy machine.
    await page.clock.pauseAt(Date.now() + 3_600_000);
    const protocol = /chapter 01: The whole protocol/;
    await expectOffer(page, protocol);
    for (const url of ["02-why-distribute.html#puzzle-a-crowd-of-one", "01-first-node.html#recap"]) {
      await page.goto(book.base + url);
      await lookAtEnd(page, 3000);
    }
    await page.goto(book.base);
    await expectOffer(page, protocol);
    await page.locator("#begin").click();
    await page.waitForURL(/the-whole-protocol/);
    await lookAtEnd(page, 60_000);
    await page.goto(book.base);
    for (const reading of [/System models/, /Run it for real/, /chapter 01: Recap/]) {
      await expectOffer(page, reading);
      await page.getByRole("button", { name: "Skip this reading" }).click();
    }
    await page.reload();
    await expectOffer(page, /chapter 02$/);
  });

  test("keeps their reading after regrading an earlier part, and continues at the same paragraph", async () => {
    const page = await openAfterFirstChapter("01.1");
    await expectOffer(page, /chapter 01: The whole protocol/);
    await page.locator("#begin").click();
    await page.locator("#page-title", { hasText: "The whole protocol" }).waitFor();
    await page.evaluate("document.fonts.ready.then(() => scrollTo(0, 300))");
    await page.waitForFunction('localStorage["/course/#bookmark"]');
    const later = await page.context().newPage();
    await page.close();
    await later.goto(book.base);
    await later.locator("#begin").click();
    await expect.poll(async () => Math.abs((await later.evaluate<number>("scrollY")) - 300)).toBeLessThan(40);
  });

  test("continues on the page of a chapter's opening that they had reached", async () => {
    const page = await openAfterFirstChapter("01.4");
    for (const reading of [/The whole protocol/, /System models/, /Run it for real/, /chapter 01: Recap/]) {
      await expectOffer(page, reading);
      await page.getByRole("button", { name: "Skip this reading" }).click();
    }
    await expectOffer(page, /chapter 02$/);
    await page.clock.install();
    await page.goto(`${book.base}02-why-distribute.html`);
    await readFirstPage(page);
    await page.goto(`${book.base}02-why-distribute.html#puzzle-a-crowd-of-one`);
    await page.locator("#page-title", { hasText: "crowd of one" }).waitFor();
    const scrollAndRead = `dispatchEvent(new Event("scroll")), localStorage["/course/#bookmark"] ?? ""`;
    await expect.poll(() => page.evaluate(scrollAndRead), { interval: 500 }).toContain("crowd-of-one");
    await page.goto(book.base);
    await page.locator("#begin").click();
    await page.locator("#page-title", { hasText: "crowd of one" }).waitFor();
  });

  test("finds a quiz round where it was, answers nothing by a double click, and can retry a quiz that didn't load", async () => {
    const page = await openPage("guide.html");
    await page.route("**/questions/*", (route) => route.abort(), { times: 1 });
    await page.goto(`${book.base}01-first-node.html#quiz`);
    const quiz = page.locator(".quiz");
    await quiz.getByText("The quiz couldn't be loaded").waitFor();
    await quiz.getByRole("button", { name: "Retry" }).click();
    for (let i = 0; i < 2; i++) {
      await quiz.locator(".answer-choices button").first().click();
      if (i === 1) await page.reload();
      await quiz.getByRole("button", { name: "Next question" }).click();
    }
    // This is the second click of a double click on that button, where a choice now is.
    await quiz.locator(".answer-choices button").first().dispatchEvent("click", { detail: 2 });
    await expect.poll(() => quiz.getByText("Your answer").count()).toBe(0);
    await quiz.getByText("Question 3 of 5").waitFor();
    const choices = await quiz.locator(".answer-choices").innerText();
    await page.reload();
    await quiz.getByText("Question 3 of 5").waitFor();
    await expect.poll(() => quiz.locator(".answer-choices").innerText()).toBe(choices);
  });

  test("is promised only what the short course builds", async () => {
    const page = await openPage("index.html");
    const readCover = () => page.locator("main").innerText();
    await expect.poll(readCover).toMatch(/Build a database.*Try the finished database/s);
    await choosePath(page, "short");
    await expect.poll(readCover).not.toMatch(/Build a database|finished database/);
  });
});
