import type { Locator, Page } from "playwright-core";
import { expect, inject, onTestFinished, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { loadPuzzle, readIntendedRepair, readRepairs } from "#puzzles/puzzle-files.ts";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";
import { listSeriousViolations } from "#support/test-accessibility.ts";
import { buildAndServeBook, onPageError } from "../test-server.ts";

const place = [projectRoot, "01-first-node", "one-seat-two-charges"] as const;
const repairPath = "steps/01-first-node.one-seat-two-charges.json";

/** Reaches a control with the Tab key, and presses it. */
async function activate(page: Page, control: Locator): Promise<void> {
  await control.waitFor();
  const focused = control.and(page.locator(":focus"));
  for (let i = 0; i < 30 && (await focused.count()) === 0; i++) await page.keyboard.press("Tab");
  await expect.poll(() => focused.count(), { message: String(control) }).toBe(1);
  await page.keyboard.press("Enter");
}

async function checkCode(page: Page, text: string, verdict: string | RegExp): Promise<void> {
  await page.keyboard.press("ControlOrMeta+a");
  await page.keyboard.insertText(text);
  await page.keyboard.press("ControlOrMeta+Enter");
  await page.locator(".puzzle-verdict", { hasText: verdict }).waitFor();
}

/** This phone places a new order on its 125th try, which takes more timeouts than the check has. */
async function beatAcceptedRepair(page: Page, original: string): Promise<void> {
  const text = original
    .replace("++this.order", "Number(this.order === 125)")
    .replace('ctx.send("shop"', "if (++this.order < 3 || this.order === 125) $&");
  const readProgress = () =>
    page.evaluate('localStorage.getItem("/course/#progress/puzzles/01/one-seat-two-charges")');
  await checkCode(page, text, "No attack within these limits");
  await expect.poll(readProgress).toContain('"isRepaired":true');
  for (const [i, name] of [/Buy #0/, ...Array(124).fill(/retry/), /Buy #1/].entries()) {
    await page
      .locator(".puzzle-play:not(.is-moving)")
      .getByRole("button", { name })
      .first()
      .dispatchEvent("click");
    await page.locator(".gauge", { hasText: String(i + 1) }).waitFor();
  }
  await page.locator(".puzzle-verdict.is-bad", { hasText: "You found this attack yourself" }).waitFor();
  await expect.poll(readProgress).toContain('"isRepaired":false');
  await page.locator(".cm-content").focus();
  await checkCode(page, `${text}// Again.`, /network wins.*It takes/);
}

/** Wins the cover's puzzle on a small screen, where the controls stick to the bottom. */
async function winOnPhone(page: Page, url: string): Promise<void> {
  await page.setViewportSize({ width: 390, height: 664 });
  await page.goto(url);
  for (const name of [/retry/, "Play 2 forced moves"]) {
    await page.locator(".is-live").getByRole("button", { name }).click();
  }
  const isUncovered = (element: Element) => {
    const { x, y, height } = element.getBoundingClientRect();
    return element.contains(document.elementFromPoint(x + 5, y + height - 5));
  };
  for (const selector of [".puzzle-anomaly", ".puzzle-next"])
    await expect.poll(() => page.locator(selector).evaluate(isUncovered)).toBe(true);
}

/** Opens puzzles by their links, and checks that nothing has to be scrolled to. */
async function openPuzzles(page: Page, urls: readonly string[]): Promise<void> {
  for (const url of urls) {
    await page.goto(url);
    const card = page.locator(".page:not([hidden]) .is-live .puzzle");
    await card.getByText("You are the network").waitFor();
    const findBottom = (element: Element) => element.getBoundingClientRect().bottom + scrollY;
    await expect.poll(() => card.evaluate(findBottom), { message: url }).toBeLessThanOrEqual(720);
  }
}

/** Gives the cover what `--with-solution` would, and asks for help with the defense. */
async function askForOurRepair(page: Page, base: string): Promise<void> {
  const html = await (await page.request.get(base)).text();
  const body = html.replace("<html ", "<html data-solution ");
  await page.route(base, (route) => route.fulfill({ body, contentType: "text/html" }), { times: 1 });
  await page.route(base + repairPath, (route) => route.fulfill({ json: readIntendedRepair(...place) }));
  await page.goto(base);
  for (const name of ["Switch sides", "Hint"])
    await page.locator(".is-live").getByRole("button", { name }).click();
  await page.getByText("Which number should a retry carry?").waitFor();
  await page.getByRole("button", { name: "Our repair" }).click();
  await page.locator('[data-sign="+"]', { hasText: "order: this.order" }).waitFor();
}

// Skipping is safe: in CI, ../book.slow.test.ts fails if there is no browser.
test.skipIf(missingBrowserReason !== undefined)(
  "a visitor wins the cover's puzzle by keyboard, switches sides, and finds both remembered in the chapter",
  async () => {
    const [browser, book] = await Promise.all([openBrowser(), buildAndServeBook()]);
    onTestFinished(() => browser.close().then(book.close));
    const viewport = { width: 1280, height: 720 };
    const context = await browser.newContext({ viewport, reducedMotion: "reduce", serviceWorkers: "block" });
    const page = await context.newPage();
    const errors: string[] = [];
    onPageError(page, (message) => errors.push(message));
    const getButton = (name: string | RegExp) => page.getByRole("button", { name });
    const listTools = () =>
      ["code-mirror", "check-repair", ".wasm"].filter((name) =>
        book.served.some((path) => path.includes(name)),
      );

    await page.goto(book.base);
    const { y, height } = (await page.locator(".is-live .puzzle").boundingBox()) ?? expect.fail();
    expect(y + height).toBeLessThanOrEqual(viewport.height);
    for (const [i, move] of [/Buy #1/, /retry/, /Buy #2/].entries()) {
      await activate(page, getButton(move));
      await page.locator(".gauge", { hasText: `${i + 1} move` }).waitFor();
    }
    await page.getByText("You did it in 3 moves, the fewest possible").waitFor();
    expect(listTools()).toEqual([]);
    expect(book.served.length, book.served.join("\n")).toBeLessThanOrEqual(50);
    await expect
      .poll(() => page.locator(".hero .puzzle-victory :is(a, button)").allInnerTexts())
      .toEqual(["Start with chapter 01"]);

    await activate(page, getButton(/^Switch sides/));
    await page.locator(".cm-content:focus").waitFor();
    await page.locator(".current-line").first().waitFor({ state: "detached" });
    const { text: original } = await loadPuzzle(...place);
    await checkCode(page, original.replace("++this.order", "this.order++"), /network wins.*3 moves/);
    await page.locator(".puzzle-caption", { hasText: /Buy #1.*Ann paid \$100/ }).waitFor();
    await page.locator(".current-line", { hasText: "const dollars" }).waitFor();
    expect(listTools()).toHaveLength(3);
    await expect.poll(() => listSeriousViolations(page, ".puzzle")).toEqual([]);
    if (inject("tier") === "full") await beatAcceptedRepair(page, original);
    await checkCode(
      page,
      `${readRepairs(...place).get("intended")}// Mine.`,
      "No attack within these limits",
    );

    await page.locator(".puzzle .card-footer a.button").waitFor();
    await expect.poll(() => getButton("Our repair").count()).toBe(0);
    const response = await page.request.get(`${book.base}${repairPath}`);
    expect(response.status()).toBe(404);

    await page.getByRole("link", { name: "Play the puzzles" }).click();
    await page.getByText(/You have won 1 of \d+, and repaired 1/).waitFor();
    const rows = page.locator("[data-puzzle]");
    await expect.poll(() => rows.first().getAttribute("data-points")).toBe("3 moves, repaired");

    const urls = await rows.evaluateAll((links) => links.map((link) => (link as HTMLAnchorElement).href));
    await openPuzzles(page, inject("tier") === "full" ? urls : urls.slice(1, 2));

    await page.goto(`${book.base}01-first-node.html`);
    await page
      .locator('#contents [data-state="full"][data-points="3 moves, repaired"]')
      .dispatchEvent("click");
    await getButton("Switch sides").click();
    const ownLine = page.locator(".cm-line", { hasText: "// Mine." });
    await ownLine.waitFor();
    await expect
      .poll(() => page.locator(".puzzle-verdict.is-good").innerText())
      .not.toContain("haven't been checked");
    await page.locator(".puzzle .card-footer").getByRole("link", { name: /^Next/ }).waitFor();
    await getButton("Reset the code").click();
    await ownLine.waitFor({ state: "detached" });
    await getButton("Check my repair").click();
    await page.locator(".puzzle-verdict", { hasText: "network wins" }).waitFor();
    await getButton("Undo the reset").click();
    await ownLine.waitFor();

    const otherTab = await context.newPage();
    await otherTab.goto(page.url());
    await otherTab.getByRole("button", { name: "Switch sides" }).first().click();
    await otherTab.getByRole("textbox", { name: "Your repair" }).focus();
    await otherTab.keyboard.insertText("// From another tab.\n");
    const otherLine = page.locator(".cm-line", { hasText: "// From another tab." });
    await otherLine.waitFor();
    await otherTab.close();
    await page.getByRole("textbox", { name: "Your repair" }).press("ControlOrMeta+End");
    await page.keyboard.insertText("// Typed here.");
    for (let i = 0; i < 2; i++) await page.keyboard.press("ControlOrMeta+z");
    await page.locator(".cm-line", { hasText: "// Typed here." }).waitFor({ state: "detached" });
    await expect
      .poll(() => page.evaluate('localStorage["/course/#progress/repairs/01/one-seat-two-charges"]'))
      .toContain("// From another tab.");
    // The check of the reset code, which the network won, hasn't taken the repair away.
    await page.goto(`${book.base}puzzles.html`);
    await page.getByText(/You have won 1 of \d+, and repaired 1/).waitFor();
    await askForOurRepair(page, book.base);
    await winOnPhone(page, book.base);
    expect(errors).toEqual([]);
  },
);
