import type { Locator } from "playwright-core";
import { expect, test } from "vitest";
import { describeBook } from "#book/test-server.ts";
import { openPage } from "./reading/test-reader.ts";

const phone = { viewport: { width: 375, height: 667 } };

const isUncovered = (control: Locator) =>
  control.evaluate((element) => {
    const { x, top, bottom } = element.getBoundingClientRect();
    return [top + 3, bottom - 3].every((y) => element.contains(document.elementFromPoint(x + 20, y)));
  });

describeBook("the way on", () => {
  test.each([1280, 375])(
    "the cover, %i pixels wide, has the title once, the choice before the button, and no code",
    async (width) => {
      const page = await openPage("index.html", { viewport: { width, height: 720 } });
      await page.locator(".is-live .puzzle-story").getByText("Ann's phone asks for a seat").waitFor();
      await expect
        .poll(() => page.getByText("The Distributed Databases Workbook").filter({ visible: true }).count())
        .toBe(1);
      await expect.poll(() => page.locator(".hero pre").filter({ visible: true }).count()).toBe(0);
      const [choice, button] = await Promise.all(
        [".path-offer", "#begin"].map((each) => page.locator(each).boundingBox()),
      );
      expect(choice?.y).toBeLessThan(button?.y ?? 0);
      await expect.poll(() => isUncovered(page.locator("#begin"))).toBe(true);
    },
  );

  test("after an optional puzzle, the button leads to the next chapter, and another puzzle names its own", async () => {
    const page = await openPage("04-quorum-store.html");
    const link = page.locator('#contents .page-list a.optional[href^="#puzzle-"]').first();
    await link.dispatchEvent("click");
    const puzzle = page.locator(".page:not([hidden]) .is-live .puzzle");
    await puzzle.getByText("You are the network").waitFor();
    await puzzle.evaluate((card) =>
      card.dispatchEvent(new CustomEvent("show-solution", { detail: Infinity })),
    );
    await expect
      .poll(() => puzzle.locator(".puzzle-next .button").getAttribute("href"))
      .toBe("./05-partitioning.html");
    const other = puzzle.locator(".puzzle-next a:not(.button)");
    await expect
      .poll(() => other.innerText())
      .toBe(`Another puzzle, from chapter ${(await other.getAttribute("href"))?.slice(2, 4)}`);
  });

  test("on a phone, a puzzle's controls don't cover the message that has the focus", async () => {
    const page = await openPage("01-first-node.html#puzzle-one-seat-two-charges", phone);
    const item = page.locator(".page:not([hidden]) .is-live .stage-item").first();
    await item.evaluate((element) => element.scrollIntoView({ block: "end" }));
    await page.keyboard.press("Shift");
    await item.focus();
    await expect.poll(() => isUncovered(item)).toBe(true);
  });

  test("on a phone, nothing covers the caret in a puzzle's editor", async () => {
    const page = await openPage("guide.html", phone);
    await page.evaluate(
      `localStorage["/course/#progress/puzzles/01/one-seat-two-charges"] = '{"fewestMoves":3}'`,
    );
    await page.goto(page.url().replace("guide.html", "01-first-node.html#puzzle-one-seat-two-charges"));
    await page.locator(".page:not([hidden])").getByRole("button", { name: "Switch sides" }).click();
    await page.locator(".cm-content:focus").waitFor();
    for (const key of ["ControlOrMeta+End", "Enter", "Enter", "ControlOrMeta+Home"]) {
      await page.keyboard.press(key);
      await expect.poll(() => isUncovered(page.locator(".cm-activeLine")), { message: key }).toBe(true);
    }
  });

  test("in a quiz, Space after an answer skips nothing, and the last button leads to the next chapter", async () => {
    const page = await openPage("01-first-node.html#quiz", phone);
    const quiz = page.locator(".quiz");
    for (let i = 1; i <= 5; i++) {
      await quiz.locator(".answer-choices button").first().press("Space");
      await expect.poll(() => isUncovered(page.locator(":focus"))).toBe(true);
      await page.keyboard.press("Space");
      await quiz.getByText(`Question ${i} of 5`).waitFor();
      await quiz.getByRole("button", { name: /Next question|See your score/ }).click();
    }
    await quiz.locator(".button").click();
    await page.waitForURL(/02-why-distribute/);
  });
});
