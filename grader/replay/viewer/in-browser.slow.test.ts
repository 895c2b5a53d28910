import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { missingBrowserReason, openBrowser } from "./chromium.ts";
import type { ViewerData } from "./data.ts";
import { barsOfEachOutcome, buildLongRun, getSampleRun, type SampleName } from "./sample-runs.ts";
import { viewerLimits } from "./serialize.ts";
import { renderTraceHtml } from "./trace-html.ts";
import { buildHostileData, hostileStrings } from "./xss-fixtures.ts";

if (missingBrowserReason !== undefined) {
  if (!process.env.CI) console.log(`skipped: ${missingBrowserReason}`);
  test.skipIf(!process.env.CI)(`the trace viewer in a browser (${missingBrowserReason})`, () => {
    throw new Error(missingBrowserReason);
  });
}

describe.skipIf(missingBrowserReason !== undefined)("the trace viewer in a browser", () => {
  let browser: Browser;
  let folder: string;
  /** Console output, page errors and network requests, none of which the viewer may produce. */
  let problems: string[] = [];

  beforeAll(async () => {
    browser = await openBrowser();
    folder = mkdtempSync(join(tmpdir(), "workbook-viewer-"));
  });

  afterAll(async () => {
    await browser.close();
    rmSync(folder, { recursive: true, force: true });
  });

  async function open(data: ViewerData, options: Parameters<Browser["newPage"]>[0] = {}): Promise<Page> {
    problems = [];
    const path = join(folder, "trace.html");
    writeFileSync(path, await renderTraceHtml(data));
    const page = await browser.newPage({ viewport: { width: 1400, height: 900 }, ...options });
    page.on("console", (message) => problems.push(message.text()));
    page.on("pageerror", (error) => problems.push(String(error)));
    page.on("request", (request) => request.url().startsWith("file:") || problems.push(request.url()));
    await page.goto(pathToFileURL(path).href);
    return page;
  }

  async function openSample(name: SampleName, options?: Parameters<Browser["newPage"]>[0]): Promise<Page> {
    return await open(await getSampleRun(name), options);
  }

  /** Returns the number of the selected event. */
  async function getSelectedNumber(page: Page): Promise<number> {
    return Number((await page.locator(".row.selected .number").innerText()).replace(",", ""));
  }

  async function press(page: Page, ...keys: readonly string[]): Promise<void> {
    for (const key of keys) await page.keyboard.press(key);
  }

  test("opens at the violation, and shows the invariant, the faults and the replay command", async () => {
    const data = await getSampleRun("done-twice");
    const page = await open(data);
    expect(await page.title()).toBe(`${data.part}: ${data.invariant}`);
    expect(await page.locator("h1").innerText()).toBe(`Invariant violated: ${data.invariant}`);
    expect(await page.locator("header").innerText()).toContain(data.message);
    expect(await page.locator(".faults").innerText()).toContain(`${data.faults.length} injected faults`);
    expect(await page.locator(".replay code").innerText()).toBe(`npm run replay ${data.replay}`);
    expect(await page.locator(".row.violation").getAttribute("class")).toContain("selected");
    const [row, diagram] = [
      await page.locator(".row.violation").boundingBox(),
      await page.locator(".diagram").boundingBox(),
    ];
    expect(row?.y).toBeGreaterThan(diagram?.y ?? 0);
    expect((row?.y ?? 0) + 24).toBeLessThan((diagram?.y ?? 0) + (diagram?.height ?? 0));
    expect((diagram?.y ?? 0) + (diagram?.height ?? 0)).toBeLessThanOrEqual(900);
    expect(problems).toEqual([]);
    await page.close();
  });

  test("supports keyboard navigation by event, by lane, to either end and to the violation", async () => {
    const page = await openSample("done-twice");
    const last = await getSelectedNumber(page);
    await press(page, "ArrowLeft", "k", "ArrowUp");
    expect(await getSelectedNumber(page)).toBe(last - 3);
    await press(page, "ArrowRight", "j");
    expect(await getSelectedNumber(page)).toBe(last - 1);
    const who = await page.locator(".panel h2").innerText();
    await press(page, "p");
    const before = await getSelectedNumber(page);
    expect(before).toBeLessThan(last - 1);
    await press(page, "n");
    expect(await page.locator(".panel h2").innerText()).toBe(who);
    await press(page, "Home");
    expect(await getSelectedNumber(page)).toBe(1);
    await press(page, "ArrowLeft");
    expect(await getSelectedNumber(page)).toBe(1);
    await press(page, "End");
    expect(await getSelectedNumber(page)).toBe(last);
    await press(page, "Home", "v");
    expect(await getSelectedNumber(page)).toBe(last);
    await press(page, "Escape");
    expect(await page.locator(".row.selected, .row.dim").count()).toBe(0);
    expect(problems).toEqual([]);
    await page.close();
  });

  test("has a focusable button for each keyboard shortcut", async () => {
    const page = await openSample("forgets-what-it-told");
    const last = await getSelectedNumber(page);
    await page.getByRole("button", { name: /previous event \(/ }).click();
    expect(await getSelectedNumber(page)).toBe(last - 1);
    await page.getByRole("button", { name: /first event/ }).click();
    expect(await getSelectedNumber(page)).toBe(1);
    await page.getByRole("button", { name: /go to the violation/ }).click();
    expect(await getSelectedNumber(page)).toBe(last);
    const reached = new Set<string>();
    for (let i = 0; i < 40; i++) {
      await press(page, "Tab");
      reached.add(
        (await page.evaluate(
          "document.activeElement.getAttribute('aria-label') ?? document.activeElement.id",
        )) as string,
      );
    }
    for (const name of ["previous event", "next event", "in time", "keys and symbols", "Space-time"]) {
      expect([...reached].join("; ")).toContain(name);
    }
    await press(page, "?");
    expect(await page.locator("dialog").isVisible()).toBe(true);
    await press(page, "Escape");
    expect(await page.locator("dialog").isVisible()).toBe(false);
    await page.close();
  });

  test("filters by text, lane and kind without renumbering events", async () => {
    const page = await openSample("done-twice");
    const all = await page.locator(".count").innerText();
    await press(page, "/");
    await page.keyboard.type("request k5");
    expect(await page.locator(".count").innerText()).toMatch(/^\d+ of 404 events$/);
    const numbers = (await page.locator(".row .number").allInnerTexts()).map(Number).sort((a, b) => a - b);
    expect(numbers.length).toBeGreaterThan(3);
    expect(numbers.length).toBeLessThan(60);
    expect(numbers.at(-1)).toBeGreaterThan(numbers.length * 3);
    // The filter matches the sending event as well as the receiving one.
    expect(await page.locator(".row", { hasText: "Request" }).count()).toBe(numbers.length / 2);
    expect(await page.locator(".row.start").count()).toBe(0);
    await press(page, "Escape");
    expect(await page.locator(".count").innerText()).toBe(all);
    await page.locator(".choices summary").click();
    await page.getByLabel("timers", { exact: true }).uncheck();
    await page.getByLabel("c1", { exact: true }).uncheck();
    expect(await page.locator(".row.timer").count()).toBe(0);
    expect(await page.locator(".head", { hasText: "c1" }).count()).toBe(0);
    await press(page, "v");
    expect(await page.locator(".row.violation.selected").count()).toBe(1);
    await page.close();
  });

  test("highlights the causal past of a clicked event and shows its node's state", async () => {
    const page = await openSample("done-twice");
    await page.locator(".row", { hasText: "Request" }).last().click();
    expect(await page.locator(".row.selected .words").innerText()).toContain("Request");
    expect(await page.locator(".row:not(.dim)").count()).toBeGreaterThan(2);
    expect(await page.locator(".row.dim").count()).toBeGreaterThan(2);
    const panel = page.locator(".panel");
    expect(await panel.innerText()).toContain("What the handler did");
    expect(await panel.locator("dt.changed, dt.new").count()).toBeGreaterThan(0);
    expect(await panel.locator("del").first().innerText()).not.toBe(
      await panel.locator("ins").first().innerText(),
    );
    await panel.getByText(/^sent in /).click();
    expect(await page.locator("[aria-live]").innerText()).toMatch(/^Event \d+ at \d+ ms: /);
    await page.close();
  });

  test("links operation bars and failure trace lines to their events", async () => {
    const data = await getSampleRun("done-twice");
    const page = await open({ ...data, operations: barsOfEachOutcome });
    expect(await page.locator(".bar").count()).toBe(4);
    expect(await page.locator(".clients").innerText()).toMatch(/hatched.*dashed.*open to the right.*◆/s);
    await page.locator(".bar.witness").click();
    const times = (await page.locator(".row:not(.dim) .ms").allInnerTexts()).map(Number);
    expect(times.length).toBeGreaterThan(1);
    expect(Math.min(...times)).toBeGreaterThanOrEqual(500);
    expect(Math.max(...times)).toBeLessThanOrEqual(560);
    await page.locator(".bar.witness").press("ArrowRight");
    expect(await page.evaluate("document.activeElement.className")).toBe("bar fail");
    const first = await getSelectedNumber(page);
    await page.locator(".failure-trace button").last().click();
    expect(await getSelectedNumber(page)).toBeGreaterThan(first);
    expect(await page.locator(".failure-trace ol li").count()).toBe(data.trace.length);
    await page.close();
  });

  test("keeps the selected event visible when the layout mode changes", async () => {
    const page = await openSample("never-ends");
    await press(page, "k", "k", "t");
    expect(await page.getByRole("button", { name: /spaced in time/ }).getAttribute("aria-pressed")).toBe(
      "true",
    );
    for (const key of ["+", "+", "-", "-", "-", "t"]) {
      await press(page, key);
      const [row, diagram] = [
        await page.locator(".row.selected").boundingBox(),
        await page.locator(".diagram").boundingBox(),
      ];
      expect(row?.y).toBeGreaterThan(diagram?.y ?? 0);
      expect(row?.y).toBeLessThan((diagram?.y ?? 0) + (diagram?.height ?? 0));
    }
    await page.close();
  });

  test("preserves the scroll position when nothing is selected", async () => {
    const page = await openSample("never-ends");
    await press(page, "Home", ...Array.from({ length: 60 }, () => "j"), "Escape", "t", "+", "+", "+", "t");
    const numbers = (await page.locator(".row .number").allInnerTexts()).map((text) =>
      Number(text.replace(",", "")),
    );
    expect(numbers).toContain(60);
    await page.close();
  });

  test("renders hostile strings as plain text", async () => {
    const page = await open(buildHostileData());
    await press(page, "Home", ...hostileStrings.flatMap(() => ["j", "j"]), "t", "t");
    expect(await page.locator("script").count()).toBe(2);
    expect(await page.locator("img").count()).toBe(0);
    expect(await page.title()).not.toBe("taken over");
    const lines = await page.locator(".failure-trace ol li").allInnerTexts();
    expect(lines.length).toBe(hostileStrings.length);
    for (const [i, text] of hostileStrings.entries()) {
      // Compare only up to the first non-printable character, which the viewer shows as an escape sequence.
      expect(lines[i]).toContain(text.replace(/[^ -~].*/su, "").trim());
      expect(/[\p{Cc}\p{Bidi_C}\p{Zl}\p{Zp}]/u.test(lines[i] as string)).toBe(false);
    }
    expect(await page.locator(".failure-trace").innerText()).toContain("\\u{202e}right to left");
    expect(problems).toEqual([]);
    await page.close();
  });

  test("follows the system color scheme until the user overrides it", async () => {
    const page = await openSample("forgets-what-it-told", { colorScheme: "dark" });
    const getBackground = () =>
      page.evaluate("getComputedStyle(document.body).backgroundColor") as Promise<string>;
    const brightness = async () => (await getBackground()).match(/\d+/g)?.map(Number)[0] ?? -1;
    expect(await brightness()).toBeLessThan(60);
    await page.getByRole("button", { name: "light" }).click();
    expect(await brightness()).toBeGreaterThan(200);
    await page.close();
  });

  test("prints the invariant, the faults and the failure trace, but not the diagram", async () => {
    const page = await openSample("done-twice");
    await page.emulateMedia({ media: "print" });
    for (const part of ["h1", ".faults", ".failure-trace"])
      expect(await page.locator(part).isVisible(), part).toBe(true);
    for (const part of [".diagram", ".toolbar", ".theme"])
      expect(await page.locator(part).isVisible(), part).toBe(false);
    // The page expands the list asynchronously, in response to the print media query.
    await page.locator(".faults li").last().waitFor();
    await page.close();
  });

  test.each([360, 700, 2000])("fits into %i pixels", async (width) => {
    const page = await openSample("done-twice", { viewport: { width, height: 800 } });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(width);
    const words = await page.locator(".row.selected .words").boundingBox();
    expect(words?.width).toBeGreaterThan(80);
    expect(problems).toEqual([]);
    await page.close();
  });

  test("reports the omitted events of an oversized run and renders only visible rows", async () => {
    const page = await open(buildLongRun(viewerLimits.maxEvents + 500));
    expect(await page.locator(".count").innerText()).toMatch(/^10,000 events; the first [\d,]+ are omitted$/);
    expect(await getSelectedNumber(page)).toBeGreaterThan(10_000);
    await press(page, "Home");
    expect(await getSelectedNumber(page)).toBeGreaterThan(500);
    expect(await page.locator(".row").count()).toBeLessThan(120);
    await press(page, "t", "End", "Escape");
    expect(problems).toEqual([]);
    await page.close();
  });
});
