import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { expect, test } from "vitest";
import type { ViewerData } from "#engine/replay/viewer-data.ts";
import { pluralize } from "#lib/text";
import { findOpeningEvent, listRecordedLines } from "#lib/trace";
import { listSeriousViolations } from "#support/test-accessibility.ts";
import { browser, describeInBrowser } from "#support/test-browser.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { buildLongRun, getSampleRun, type SampleName } from "./sample-runs.ts";
import { viewerLimits } from "./serialize.ts";
import { renderTraceHtml } from "./trace-html.tsx";
import { buildHostileData, hostileStrings } from "./xss-fixtures.ts";

describeInBrowser("the trace viewer in a browser", () => {
  const folder = createTestFolder();
  /** Console output, page errors and network requests, none of which the viewer may produce. */
  let problems: string[] = [];

  async function open(data: ViewerData, options: Parameters<Browser["newPage"]>[0] = {}): Promise<Page> {
    problems = [];
    const path = join(folder, "trace.html");
    writeFileSync(path, await renderTraceHtml(data));
    const page = await browser.newPage({
      viewport: { width: 1400, height: 900 },
      reducedMotion: "reduce",
      ...options,
    });
    page.on("console", (message) => problems.push(message.text()));
    page.on("pageerror", (error) => problems.push(String(error)));
    page.on("request", (request) => request.url().startsWith("file:") || problems.push(request.url()));
    await page.goto(pathToFileURL(path).href);
    return page;
  }

  async function openSample(name: SampleName, options?: Parameters<Browser["newPage"]>[0]): Promise<Page> {
    return await open(await getSampleRun(name), options);
  }

  const selectedRow = (page: Page) => page.getByRole("option", { selected: true });

  async function expectEvent(page: Page, number: number): Promise<void> {
    await expect
      .poll(() => selectedRow(page).getAttribute("id"), { timeout: 20_000 })
      .toBe(`event-${number}`);
  }

  const listShown = async (page: Page) =>
    (await page.locator(".row-number").allInnerTexts()).filter(Boolean).map(Number);

  async function press(page: Page, ...keys: readonly string[]): Promise<void> {
    for (const key of keys) await page.keyboard.press(key);
  }

  const getLastNumber = ({ recording }: ViewerData) => recording.events.at(-1)?.number ?? 0;

  test("opens on the decisive handler, with the faults, the replay command and the client history", async () => {
    const data = await getSampleRun("done-twice");
    const { failure, replay, operations } = data.recording;
    const page = await open(data);
    await expect.poll(() => page.title()).toBe(`${data.part}: ${failure?.anomalyName}`);
    await expect.poll(() => page.locator("h1").innerText()).toBe(`✗ ${failure?.anomalyName}`);
    await expect
      .poll(() => page.locator(".failure .rule").innerText())
      .toMatch(/^Rule: .+ \(invariant \d+, .+\)\.$/);
    await expect
      .poll(async () => `${failure?.anomalyName}: ${await page.locator("h1 + p").innerText()}`)
      .toBe(failure?.message);
    await expect
      .poll(() => page.locator(".causes").innerText())
      .toContain(pluralize(data.recording.failure?.faults?.length ?? 0, "injected fault"));
    await expect.poll(() => page.locator(".replay code").innerText()).toBe(`npm run replay ${replay}`);
    await expectEvent(page, findOpeningEvent(data.recording) ?? 0);
    await press(page, "End");
    await expectEvent(page, getLastNumber(data));
    await expect.poll(() => selectedRow(page).getAttribute("class")).toContain("violation");
    await expect.poll(() => page.locator(".history-bar").count()).toBe(operations.length);
    const finished = operations.findIndex(({ outcome }) => outcome === "ok");
    const { invokedMs, returnedMs } = operations[finished] ?? {};
    await page
      .locator(`.history-bar[title$="invoked at ${invokedMs} ms, ok at ${returnedMs} ms"]`)
      .first()
      .click();
    await expect
      .poll(() => selectedRow(page).locator(":scope > :last-child").textContent())
      .toBe(`${returnedMs} ms`);
    await expect.poll(() => listSeriousViolations(page)).toEqual([]);
    await page.emulateMedia({ media: "print" });
    await expect.poll(() => page.locator(".run-debugger").isVisible()).toBe(false);
    await expect
      .poll(async () => (await page.locator(".printed .event-number").allInnerTexts()).map(Number))
      .toEqual(data.keyEvents);
    await page.close();
  });

  test("selects events by keyboard and by pointer", async () => {
    const data = await getSampleRun("forgets-what-it-told");
    const page = await open(data);
    const last = getLastNumber(data);
    await press(page, "End", "ArrowLeft", "k", "k", "ArrowRight");
    await expectEvent(page, last - 2);
    await press(page, "Home", "ArrowLeft");
    await expectEvent(page, 1);
    await page.getByRole("button", { name: "Next step" }).click();
    await expectEvent(page, 2);
    await page.getByRole("option").nth(4).click();
    await press(page, "ArrowDown");
    await expectEvent(page, 6);
    const lines = listRecordedLines(data.recording);
    const getNode = (number: number) => lines[number - 1]?.who.split(" ").at(-1);
    await press(page, "n");
    await expectEvent(
      page,
      lines.find(({ number }) => number > 6 && getNode(number) === getNode(6))?.number ?? 0,
    );
    await press(page, "End");
    await expectEvent(page, last);
    expect(problems).toEqual([]);
    await page.close();
  });

  test("searches without renumbering, and inspects a message, its source line and the node's state", async () => {
    const data = await getSampleRun("done-twice");
    const source = { file: "server.ts", line: 12, callers: [] };
    const events = data.recording.events.map((event) =>
      event.kind === "write" ? { ...event, source } : event,
    );
    const page = await open({ ...data, recording: { ...data.recording, events } });
    const lines = listRecordedLines(data.recording);
    const matches = lines.filter(({ what, note }) => what.startsWith("Request") && note.includes("writes"));
    await press(page, "/");
    await page.keyboard.type("request writes");
    await expect
      .poll(() => page.getByRole("status").innerText())
      .toBe(`${matches.length} of ${lines.length - 1} events`);
    await press(page, "Enter");
    await expectEvent(page, matches[0]?.number ?? 0);
    const details = page.locator(".handler-summary");
    await expect
      .poll(() => details.innerText())
      .toMatch(/receives Request.*writes .*server\.ts:12.*sends Done/s);
    await expect.poll(() => page.locator(".node-field.changed").count()).toBeGreaterThan(0);
    await page.getByRole("searchbox").fill("");
    const link = details.getByRole("button", { name: /^\(sent in event \d+\)$/ });
    const sender = Number(/\d+/.exec(await link.innerText())?.[0]);
    await link.click();
    await expectEvent(page, sender);
    await page.close();
  });

  test("opens a long run on its key events, and expands a gap or follows a fault on request", async () => {
    const data = await getSampleRun("done-twice");
    const page = await open(data);
    await expect.poll(() => listShown(page)).toEqual(expect.arrayContaining([...data.keyEvents]));
    const count = (await listShown(page)).length;
    expect(count).toBeLessThan(getLastNumber(data) / 2);
    await page.locator(".fault-list a").first().click();
    await expect.poll(() => selectedRow(page).locator(".event-fault").count()).toBeGreaterThan(0);
    await page.locator(".diagram-row.gap").first().click();
    await expect.poll(async () => (await listShown(page)).length).toBeGreaterThan(count);
    await page.close();
  });

  test("keeps the selected row in view, and the arrow keys working, after Show all and after a search", async () => {
    const page = await openSample("done-twice", { viewport: { width: 1280, height: 720 } });
    const isInView = (row: Element) => {
      const { x, y, height } = row.getBoundingClientRect();
      return row.contains(document.elementFromPoint(x + 5, y + height / 2));
    };
    const expectUpToWork = async () => {
      await expect.poll(() => selectedRow(page).evaluate(isInView)).toBe(true);
      const id = await selectedRow(page).getAttribute("id");
      await page.keyboard.press("ArrowUp");
      await expect.poll(() => selectedRow(page).getAttribute("id")).not.toBe(id);
    };
    await page.getByRole("button", { name: /^Show all/ }).click();
    await page.getByRole("button", { name: "Show key events" }).waitFor();
    await expectUpToWork();
    await page.getByRole("searchbox").fill("#1");
    await page.getByText(/^1 of \d+ events/).waitFor();
    await page.getByRole("searchbox").fill("");
    await page.getByRole("button", { name: "Show key events" }).waitFor();
    await expectUpToWork();
    await page.close();
  });

  test("renders hostile strings as plain text", async () => {
    const controlCharacter = /[\p{Cc}\p{Bidi_C}\p{Zl}\p{Zp}]/u;
    const page = await open(buildHostileData());
    await press(page, "Home");
    for (const i of hostileStrings.keys()) {
      await expectEvent(page, 2 * i + 1);
      await expect.poll(() => page.locator("main").textContent()).not.toMatch(controlCharacter);
      await press(page, "j", "j");
    }
    await expect.poll(() => page.locator("script").count()).toBe(2);
    await expect.poll(() => page.locator("img").count()).toBe(0);
    await expect.poll(() => page.title()).not.toBe("taken over");
    const rows = await page.getByRole("option").allTextContents();
    // Compare only up to the first non-printable character, which the viewer shows as an escape sequence.
    for (const [i, text] of hostileStrings.entries())
      expect(rows[2 * i]).toContain(
        text
          .replace(/[^ -~].*/su, "")
          .slice(0, 30)
          .trim(),
      );
    expect(rows.join()).toContain("\\u{202e}right to left");
    await expect.poll(() => page.locator("main").textContent()).not.toMatch(controlCharacter);
    expect(problems).toEqual([]);
    await page.close();
  });

  test("fits a phone, and follows the system's color scheme", async () => {
    const page = await openSample("done-twice", {
      viewport: { width: 360, height: 800 },
      colorScheme: "dark",
    });
    await expect.poll(() => page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(360);
    await expect
      .poll(async () => (await selectedRow(page).locator(".row-text").boundingBox())?.width)
      .toBeGreaterThan(80);
    await expect
      .poll(() => page.evaluate("getComputedStyle(document.body).backgroundColor"))
      .toBe("rgb(16, 19, 25)");
    expect(problems).toEqual([]);
    await page.close();
  });

  test("reports the omitted events of an oversized run, and renders only the rows near the screen", async () => {
    const data = buildLongRun(viewerLimits.maxEvents + 500);
    const page = await open(data);
    const last = getLastNumber(data);
    await page.getByText(/leaves out the run’s first [\d,]+ events/).waitFor();
    await press(page, "End");
    await expectEvent(page, last);
    await press(page, "Home");
    await expectEvent(page, last - viewerLimits.maxEvents + 1);
    await expect.poll(() => page.getByRole("option").count()).toBeLessThan(120);
    expect(problems).toEqual([]);
    await page.close();
  });
});
