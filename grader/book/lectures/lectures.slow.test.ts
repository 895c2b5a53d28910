/* Gives the lectures of the built book with a clicker's keys, and checks that every slide can be read from the back of a room. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from "vitest";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";
import type { OfflineManifest } from "../site/offline-manifest.ts";
import { listPlannedLectures } from "../syllabus/lectures.ts";
import { termPlans } from "../syllabus/plans.ts";
import { type BookServer, buildAndServeBook, getBuiltBookFolder } from "../test-server.ts";

const isFull = inject("tier") === "full";
const sample = "week-4-of-10-lecture-2.slides";
/** The fourteen-week course mostly repeats the other's topics, so only its lectures with further topics are given. */
const [tenWeeks = [], fourteenWeeks = []] = [...termPlans.values()].map(listPlannedLectures);
const coreTopics = tenWeeks.flatMap(({ plannedTopics }) => plannedTopics);
const lectures = [
  ...tenWeeks.filter(({ plannedTopics }) => plannedTopics.length > 0),
  ...fourteenWeeks.filter(({ plannedTopics }) => plannedTopics.some((topic) => !coreTopics.includes(topic))),
];
const pages = isFull ? lectures.map(({ page }) => page) : [sample];
const current = ".slide:not([inert])";
const slowly = { timeout: 120_000 };

/** This includes the title. A figure's labels don't count. */
const maxWords = 90;
/** The smallest type that can be read from the back of a hall, on a slide that is 7.5 inches, or 540 points, tall. */
const minPoints = 16;

/** Defines `findProblems`, which lists what is wrong with a slide as it is laid out now. */
const defineFindProblems = `window.findProblems = (slide) => {
  const [title, body] = slide.querySelectorAll(":scope > :is(h1, h2), .slide-body");
  const isDrawing = body.querySelector("figure, img") !== null;
  const prose = slide.querySelector(".slide-text");
  const text = title.innerText + " " + prose.innerText;
  const words = text.split(/\\s+/).filter((word) => /\\p{L}/u.test(word)).length;
  const room = body.parentElement.getBoundingClientRect();
  const { top, bottom, left, right } = body.getBoundingClientRect();
  const excess = Math.max(room.top - top, bottom - room.bottom, room.left - left, right - room.right);
  const [smallest] = [...body.querySelectorAll("*")]
    .filter((element) => element.checkVisibility())
    .filter((element) => [...element.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim()))
    .map((element) => {
      const matrix = element.getScreenCTM?.();
      const scale = matrix ? Math.hypot(matrix.a, matrix.b) : Number(body.style.scale);
      return { text: element.textContent, points: (parseFloat(getComputedStyle(element).fontSize) * scale * 540) / 630 };
    })
    .filter(({ points }) => points > 0)
    .sort((a, b) => a.points - b.points);
  const caption = [...slide.querySelectorAll(".card-caption, .alternative-caption, .puzzle-caption, .puzzle-victory")]
    .find((element) => element.checkVisibility())?.getBoundingClientRect();
  const proseBottom = (prose.lastElementChild ?? title).getBoundingClientRect().bottom;
  return [
    words > ${maxWords} && "has " + words + " words",
    (excess > 1 || body.scrollWidth > body.clientWidth + 1) && "overflows",
    smallest && !(smallest.points >= ${minPoints}) && "shows " + smallest.text + " in " + smallest.points.toFixed(1) + " points",
    caption?.top < proseBottom && "has a caption that covers its text",
    title.innerText.trim() === "" && "has no title",
    isDrawing && (prose.offsetHeight > room.height || prose.scrollWidth > prose.clientWidth + 1) && "has too much text for its drawing",
    slide.querySelector(".retry-notice") && "shows an error",
  ].filter(Boolean).map((problem) => slide.ariaLabel + " (" + title.innerText.slice(0, 50) + ") " + problem);
};
window.settle = () => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(resolve))));`;

/** Steps through the current slide until it is left, and returns the problems of all its steps. */
const stepThroughSlide = `(async () => {
  const slide = document.querySelector("${current}");
  const problems = new Set();
  const frames = new Set();
  for (let presses = 0; !slide.inert && !document.querySelector(".is-blank"); presses++) {
    if (presses === 100) return [slide.ariaLabel + " never ends"];
    do await settle(); while (slide.querySelector(".is-moving"));
    // A slide is scaled in the frame after its figure changes, which a worker's reply can make it do at any time.
    for (let tries = 0; tries < 5 && findProblems(slide).length > 0; tries++) await settle();
    for (const problem of findProblems(slide)) problems.add(problem);
    frames.add(slide.querySelector("figure").innerHTML);
    document.body.dispatchEvent(new KeyboardEvent("keydown", { key: "PageDown", bubbles: true }));
    await new Promise((resolve) => setTimeout(resolve));
  }
  if (frames.size < 2) problems.add(slide.ariaLabel + " doesn't step with a clicker");
  return [...problems];
})()`;

describe.skipIf(missingBrowserReason !== undefined)("the lectures", () => {
  let browser: Browser;
  let server: BookServer;

  beforeAll(async () => {
    server = await buildAndServeBook();
    browser = await openBrowser();
  });
  afterAll(async () => {
    server?.close();
    await browser?.close();
  });

  async function openLecture(name: string, suffix = ""): Promise<Page> {
    const page = await browser.newPage({ viewport: { width: 1120, height: 630 }, reducedMotion: "reduce" });
    const errors: string[] = [];
    page.on("pageerror", (error) => errors.push(error.message));
    onTestFinished(async () => {
      await page.close();
      expect(errors).toEqual([]);
    });
    await page.addInitScript(defineFindProblems);
    await page.goto(`${server.base}${name}.html${suffix}`);
    await page.waitForSelector(".slide", { state: "attached" });
    await page.evaluate("settle().then(() => document.fonts.ready).then(settle)");
    return page;
  }

  const listSlides = (page: Page, selector: string) =>
    page.evaluate<number[]>(
      `[...document.querySelectorAll(".slide")].flatMap((slide, i) => slide.matches("${selector}") ? [i + 1] : [])`,
    );

  async function goToSlide(page: Page, number: number | undefined): Promise<void> {
    await page.evaluate(`location.hash = "${number}"`);
    await page.waitForSelector(`${current}[aria-label="Slide ${number}"]:is(.is-diagram, .is-loaded)`);
  }

  test.each(pages)("%s can be read from the back of a hall at every step", async (name) => {
    const page = await openLecture(name);
    await page.evaluate("settle().then(settle)");
    const problems = await page.evaluate<string[]>(
      '[...document.querySelectorAll(".slide:not(.is-figure, .is-puzzle)")].flatMap(findProblems)',
    );
    for (const number of await listSlides(page, ".is-figure, .is-puzzle, :has(.sequence)")) {
      await goToSlide(page, number);
      problems.push(...(await page.evaluate<string[]>(stepThroughSlide)));
    }
    expect(problems, problems.join("\n")).toEqual([]);
  });

  test.each(pages)(
    "%s prints with a page for each slide, and for each of a figure's alternatives",
    async (name) => {
      const page = await openLecture(name, "?print");
      await page.getByRole("button", { name: "Print, or save" }).waitFor(slowly);
      await expect
        .poll(() => page.evaluate('[...document.querySelectorAll(".slide")].flatMap(findProblems)'))
        .toEqual([]);
      const pairs = page.locator(".slide .alternative-switch");
      const seconds = pairs.locator("button:nth-child(2)[aria-pressed=true]");
      await expect.poll(async () => 2 * (await seconds.count())).toBe(await pairs.count());
      const pdf = await page.pdf({ preferCSSPageSize: true });
      expect(pdf.toString("latin1").match(/\/Type \/Page\b/g)).toHaveLength(
        await page.locator(".slide").count(),
      );
    },
  );

  test("a clicker steps through a figure, and blanks the screen", async () => {
    const page = await openLecture(sample);
    const number = (await listSlides(page, ".is-figure")).at(-1) as number;
    await goToSlide(page, number);
    const timeline = page.locator(`${current} .is-live`).getByLabel("Timeline");
    const expectStep = (step: number) =>
      expect.poll(() => timeline.getAttribute("aria-valuetext"), slowly).toMatch(`Step ${step} of`);
    await expectStep(1);
    for (const [key, step] of Object.entries({
      PageDown: 2,
      ArrowDown: 3,
      ArrowRight: 4,
      PageUp: 3,
      ArrowUp: 2,
    })) {
      await page.keyboard.press(key);
      await expectStep(step);
    }
    await page.keyboard.press(".");
    await expect.poll(() => page.locator(".is-blank").count()).toBe(1);
    await page.keyboard.press("PageDown");
    await expect.poll(() => page.locator(".is-blank").count()).toBe(0);
    await expectStep(2);
    await page.keyboard.press("F5");
    await page.waitForFunction("document.fullscreenElement !== null");
    await page.keyboard.press("Shift+PageDown");
    expect(new URL(page.url()).hash).toBe(`#${number + 1}`);
  });

  test("a clicker goes through a figure's alternatives and back, even after a click on its slider", async () => {
    const page = await openLecture("week-1-of-10-lecture-1.slides");
    await goToSlide(page, (await listSlides(page, ":has([data-figure='01/backoff'])"))[0]);
    const figure = page.locator(`${current} .is-live`);
    const slider = figure.getByRole("slider");
    const readState = async () => [
      await figure.locator(".alternative-switch [aria-pressed=true]").innerText(),
      await slider.inputValue(),
    ];
    const first = await slider.inputValue();
    const last = await slider.getAttribute("max");
    await slider.focus();
    for (const [key, ...state] of [
      ["PageDown", "No backoff", last],
      ["PageDown", "Exponential backoff", first],
      ["PageUp", "No backoff", last],
    ]) {
      await page.keyboard.press(String(key));
      await expect.poll(readState).toEqual(state);
    }
  });

  test("the notes have a window of their own, and showing a puzzle's moves is not a win", async () => {
    const page = await openLecture(sample);
    const [notes] = await Promise.all([page.waitForEvent("popup"), page.keyboard.press("n")]);
    await notes.getByText("This lecture takes about").waitFor();
    await notes.keyboard.press("PageDown");
    await notes.getByText("This topic is about isolation").waitFor();
    await notes.keyboard.press("PageDown");
    await notes.getByText("Ask which read is wrong").waitFor();
    await expect.poll(() => page.locator(current).innerText()).toContain("An audit that loses 40");
    await expect.poll(() => page.locator(current).innerText()).not.toContain("Ask which read");

    await goToSlide(page, (await listSlides(page, ".is-puzzle"))[0]);
    for (let move = 0; move < 7; move++) await page.keyboard.press("PageDown");
    await page.locator(current).getByText("The bank paid Bob").waitFor();
    await page.evaluate("settle()");
    await expect.poll(() => page.evaluate("JSON.stringify(localStorage)")).not.toContain("fewestMoves");
  });

  test("a reader who opens the editor doesn't download the slides for offline use", () => {
    const manifest: OfflineManifest = JSON.parse(
      readFileSync(join(getBuiltBookFolder(), "offline.json"), "utf8"),
    );
    const isLecture = (file: string) => file.includes("/deck-") || file === `${sample}.html`;
    expect(Object.keys(manifest.sizes).filter(isLecture)).toHaveLength(3);
    expect([manifest.shared, ...Object.values(manifest.chapters)].flat().filter(isLecture)).toEqual([]);
  });
});
