import type { Page } from "playwright-core";
import { expect, inject, test } from "vitest";
import { openPage } from "#book/client/reading/test-reader.ts";
import { describeBook, editorWorkersUrl, stallWorkers } from "#book/test-server.ts";
import { loadRubrics, readPristineStubs } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { listStepHeadings } from "#engine/course/rubric.ts";
import { listChapterRules } from "./step-rules.ts";

const rubrics = (await loadRubrics(projectRoot)).filter(
  ({ chapter }) => inject("tier") === "full" || chapter.startsWith("01-"),
);

/** Says which of these are wholly in the editor's window, and whether a line straddles its top. */
const inspect = (page: Page) =>
  page.locator("#code .cm-scroller").evaluate((scroller) => {
    const { top, bottom } = scroller.getBoundingClientRect();
    const list = (selector: string) =>
      [...scroller.querySelectorAll(selector)].map((each) => each.getBoundingClientRect());
    const isInSight = (selector: string) =>
      list(selector).some((box) => box.top >= top - 1 && box.bottom <= bottom + 1);
    return {
      line: isInSight(".cm-activeLine"),
      rule: isInSight(".step-rule, .rule-quote"),
      // The last two pixels of a line are below its letters.
      isCut: list(".cm-line, .rule-quote").some((box) => box.top < top - 1 && box.bottom > top + 2),
    };
  });

describeBook("the editor opens on the current step", () => {
  test.each(
    rubrics.flatMap((rubric) => [1280, 375].map((width) => [rubric.chapter, width, rubric] as const)),
  )(
    "in %s, %i pixels wide, each step's line and its labeled rule are in sight",
    async (chapter, width, { parts }) => {
      const page = await openPage("guide.html", { viewport: { width, height: 720 } });
      await stallWorkers(page, editorWorkersUrl);
      await page.goto(page.url().replace("guide", chapter));
      const rules = listChapterRules(parts, readPristineStubs(projectRoot, chapter));
      for (const rubric of parts)
        for (const step of listStepHeadings(rubric).map((_, i) => i + 1)) {
          const id = `${rubric.part}-step-${step}`;
          await page.locator(`[id="${id}"] .edit-step`).dispatchEvent("click");
          await page
            .locator(`.lesson-step[id="${id}"]:not([data-other-passage])`)
            .waitFor({ state: "attached" });
          await page.locator(".cm-content:focus").waitFor();
          await page.evaluate(
            "new Promise((resolve) => setTimeout(() => requestAnimationFrame(resolve), 150))",
          );
          const rule = rules.some(({ part, steps }) => part === rubric.part && steps.includes(step));
          await expect
            .poll(() => inspect(page), { message: id, timeout: 10_000 })
            .toEqual({ line: true, rule, isCut: false });
        }
    },
  );

  test("the tab of a step's second file opens on its edit too", async () => {
    const page = await openPage("04-quorum-store.html?editor#04.2-step-1");
    await page.locator('.cm-content[aria-label="storage.ts"]').waitFor();
    await page.getByRole("tab", { name: "replica.ts" }).click();
    await page.locator(".cm-line", { hasText: "#onReplicaRead(ctx: ReplicaContext" }).waitFor();
    await expect.poll(() => inspect(page)).toEqual({ line: true, rule: true, isCut: false });
  });

  test("later rules are a click away, and the file doesn't change", async () => {
    const page = await openPage("01-first-node.html?editor#01.1-step-1");
    const code = page.locator(".cm-content");
    await code.getByText("Step 1").first().waitFor();
    await expect.poll(() => code.innerText()).not.toMatch(/Step [234]/);
    await code.getByRole("button", { name: "Show the rules of other steps" }).first().click();
    await expect.poll(() => code.innerText()).toContain("Step 2");
    await expect.poll(() => page.evaluate("Object.keys(localStorage).join()")).not.toContain("#work/");
  });
});
