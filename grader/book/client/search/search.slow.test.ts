import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { expect, inject, test } from "vitest";
import { book, describeBook, getBuiltBookFolder } from "#book/test-server.ts";
import { Stream } from "#lib/random";
import { choosePath, openPage } from "../reading/test-reader.ts";

/** Waits for the figures and players near the window, which can move the text as they load. */
async function waitForFigures(page: Page): Promise<void> {
  await page.waitForFunction(`[...document.querySelectorAll("[data-live]:not(.is-live), [data-trace]:not(:has(button))")]
    .filter((figure) => figure.checkVisibility())
    .map((figure) => figure.getBoundingClientRect())
    .every(({ top, bottom }) => bottom < -500 || top > innerHeight + 500)`);
}

/** Returns whether a phrase is marked and in the window, with nothing over it. */
function isOnScreen(page: Page, phrase: string): Promise<boolean> {
  return page.evaluate(`(() => {
    const squash = (text) => text.toLowerCase().replace(/[^\\p{L}\\p{N}]/gu, "");
    const isSeen = (mark) => [...mark.getClientRects()].some(({ left, top, height }) =>
      document.elementFromPoint(left + 1, top + height / 2) === mark);
    const seen = [...document.querySelectorAll("main mark")].filter(isSeen);
    return squash(seen.map((mark) => mark.textContent).join("")).includes(squash(${JSON.stringify(phrase)}));
  })()`);
}

/** Searches, and opens the first result with Enter. */
async function lookUp(page: Page, query: string): Promise<void> {
  await page.keyboard.press("ControlOrMeta+k");
  await page.keyboard.insertText(query);
  await page.keyboard.press("Enter");
  await page.locator("mark.found:focus").waitFor();
}

/** Lists the lines of text in the open document, as rendered. That makes the test independent of the index. */
const listLines = `(() => {
  for (const fold of document.querySelectorAll(".fold")) fold.open = true;
  const generated = ".pager, .page-list, .eyebrow, .your-turn, [data-live], [data-trace], " +
    ".quiz, #quiz + p, .road, .figure-link, svg, .margin-notes, button";
  for (const element of document.querySelectorAll("main :is(" + generated + ")")) element.remove();
  return [...document.querySelectorAll("main :is(p, li, td, pre, h2, h3)")]
    .filter((block) => block.checkVisibility() && !block.querySelector("p, li, pre"))
    .flatMap((block) => block.innerText.split("\\n"));
})()`;

async function drawPhrases(page: Page, count: number, random: Stream): Promise<string[]> {
  const entries: { id: string }[] = JSON.parse(
    readFileSync(join(getBuiltBookFolder(), "search.json"), "utf8"),
  );
  // A document is drawn as often as it has sections.
  const names = Array.from({ length: count }, () => random.pick(entries).id.split("#")[0]);
  const phrases: string[] = [];
  for (const name of new Set(names)) {
    await page.goto(`${book.base}${name}?all`);
    const candidates = (await page.evaluate<string[]>(listLines)).flatMap((line) => {
      const words = line.split(/\s+/).filter((word) => /[\p{L}\p{N}]/u.test(word));
      return words.slice(4).map((_, i) => words.slice(i, i + 5).join(" "));
    });
    for (const _ of names.filter((each) => each === name)) phrases.push(random.pick(candidates));
  }
  return phrases;
}

describeBook("the search", () => {
  test("finds the answer to a Predict box once the reader has revealed it, and not before", async () => {
    const page = await openPage("01-first-node.html");
    const phrase = "which it must retry, from a lost reply";
    await page.keyboard.press("/");
    await page.getByRole("searchbox").fill("retry");
    await page.getByRole("option").first().waitFor();
    await page.getByRole("searchbox").fill(phrase);
    await expect
      .poll(async () => (await page.getByRole("option").allInnerTexts()).join())
      .not.toContain(phrase);
    await page.keyboard.press("Escape");
    await page.locator(".predict .answer-choices button").first().click();
    await page.goto(`${book.base}guide.html`);
    await lookUp(page, phrase);
    await expect.poll(() => isOnScreen(page, phrase)).toBe(true);
  });

  test.each([
    ["R + W > N", "W + R > N"],
    ["R + W ≤ N", "R + W ≤ N"],
  ])("finds %s as the book writes it, and not its opposite", async (query, written) => {
    const page = await openPage("guide.html");
    await lookUp(page, query);
    await expect
      .poll(async () => (await page.locator("mark.found").allInnerTexts()).join(""))
      .toContain(written);
  });

  test("keeps the words on screen while a trace above them becomes a diagram", async () => {
    const page = await openPage("guide.html");
    const phrase = "the commit point but its";
    await lookUp(page, phrase);
    await waitForFigures(page);
    await expect.poll(() => isOnScreen(page, phrase)).toBe(true);
  });

  test.each(["main", "short"])(
    "opens random phrases on screen, on the %s path",
    async (path) => {
      const page = await openPage("index.html");
      await choosePath(page, path);
      const count = inject("tier") === "full" ? 200 : 2;
      const missed: string[] = [];
      const phrases = await drawPhrases(page, count, new Stream(inject("baseSeed"), "phrases", path));
      // The results open in a second tab, so that the index is loaded only once.
      const result = await page.context().newPage();
      await page.keyboard.press("/");
      for (const [i, phrase] of phrases.entries()) {
        await page.getByRole("searchbox").fill(phrase);
        await page
          .locator("#search-dialog [role=status]", { hasNotText: "Loading" })
          .waitFor({ state: "attached" });
        if ((await page.locator("#search-result-0").count()) === 0) {
          missed.push(`${phrase} (no result)`);
          continue;
        }
        const hasEditor = i % 4 === 1;
        await page.evaluate(`localStorage["/course/#workspace"] = "${hasEditor ? "open" : ""}"`);
        await result.goto(book.base + (await page.locator("#search-result-0").getAttribute("href")));
        await result.evaluate("document.fonts.ready.then(() => new Promise(requestAnimationFrame))");
        if (hasEditor && (await result.locator(".page[data-part]:not([hidden])").count()) > 0)
          await result.locator(".cm-content").waitFor();
        await waitForFigures(result);
        if (!(await isOnScreen(result, phrase)))
          missed.push(`${phrase} (${result.url()}, editor: ${hasEditor})`);
      }
      expect(missed).toEqual([]);
    },
    3_600_000,
  );

  test("opens a passage far below its heading, and Back returns to the paragraph beside the editor", async () => {
    const page = await openPage("01-first-node.html?editor#011-a-durable-rpc-server");
    await page.locator(".cm-content").press("ControlOrMeta+End");
    await page.keyboard.insertText("// Mine.");
    const paragraph = page.locator(".page:not([hidden]) > .instruction:visible").last();
    await paragraph.evaluate((element) => element.scrollIntoView({ block: "center" }));
    const readTop = async () => Math.round(((await paragraph.boundingBox())?.y ?? 0) / 10);
    const top = await readTop();
    for (const phrase of ["agree on who came first", "one room, two keys"]) {
      await lookUp(page, phrase);
      await expect.poll(() => isOnScreen(page, phrase)).toBe(true);
      await page.goBack();
      await page.locator(".cm-content").waitFor();
      await expect.poll(readTop).toBe(top);
      await page.locator(".cm-activeLine", { hasText: "// Mine." }).waitFor();
    }
  });

  test("selects the old query, follows the arrows, and quotes only the path's wording", async () => {
    const page = await openPage("01-first-node.html");
    const input = page.getByRole("searchbox");
    await lookUp(page, "jitter");
    await page.keyboard.press("/");
    await expect.poll(() => input.inputValue()).toBe("jitter");
    await page.keyboard.type("quorum");
    await expect.poll(() => input.inputValue()).toBe("quorum");
    // This page loads the index again, and until then the arrows have nothing to select.
    await page.locator("#search-result-2").waitFor();
    for (const key of ["ArrowDown", "ArrowDown", "ArrowUp"]) await page.keyboard.press(key);
    await page.locator('#search-result-1[aria-selected="true"]').waitFor();

    const readResults = () => page.locator("#search-results").innerText();
    const wordings = {
      full: "keep them on several machines",
      short: "box office closed whenever its server",
    };
    await input.fill(wordings.short);
    await expect.poll(readResults).not.toContain(wordings.short);
    await input.fill(wordings.full);
    await expect.poll(readResults).toContain(wordings.full);
    await page.keyboard.press("Escape");
    await choosePath(page, "short");
    await page.keyboard.press("/");
    await expect.poll(readResults).not.toContain(wordings.full);
    await input.fill(wordings.short);
    await expect.poll(readResults).toContain(wordings.short);
  });
});
