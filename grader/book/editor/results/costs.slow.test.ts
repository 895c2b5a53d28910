import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { openEditor, replaceCode, slug, useFreshProfile } from "#book/editor/storage/test-editor.ts";
import { describeBook, turnToPage, waitForVerdict } from "#book/test-server.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";

const solution = readFileSync(join(solutionPath(projectRoot, slug), "server.ts"), "utf8");

describeBook("a part's costs", () => {
  useFreshProfile();

  test("open from one line, lead to their runs and lines, show in a new tab, and are labeled after an edit", async () => {
    const page = await openEditor({ canGrade: true });
    const line = page.locator("#outcome .cost-line");
    const openChart = () => line.getByRole("button", { name: "See where the time goes" }).click();
    const row = page.locator("#costs").getByRole("row", { name: /^Syncs when quiet/ });
    const readRow = async () => (await row.innerText()).replace(/\s+/g, " ");
    const grade = async (code: string) => {
      await replaceCode(page, code);
      await line.waitFor({ state: "detached" });
      await page.keyboard.press("ControlOrMeta+Enter");
      await waitForVerdict(page);
    };
    await grade(solution);
    await expect.poll(() => line.innerText()).toContain("A request takes 4.3 ms");
    await expect.poll(() => page.locator("#costs").count()).toBe(0);

    await replaceCode(page, `// A comment.\n${solution}`);
    await openChart();
    await page
      .getByRole("row", { name: /^Messages when quiet/ })
      .getByRole("button")
      .click();
    await expect.poll(() => page.locator("#results .row-number mark").count()).toBe(2);
    await expect
      .poll(() => page.locator("#results .cost-line").innerText())
      .toContain("Messages when quiet: 2.");

    await grade(solution.replace("ctx.disk.sync();", "ctx.disk.sync(); ctx.disk.sync();"));
    await expect.poll(readRow).toBe("Syncs when quiet 2 1 1");
    await expect.poll(() => page.locator("#costs path.curve").count()).toBe(3);
    await page.reload();
    await openChart();
    await expect.poll(readRow).toBe("Syncs when quiet 2 1 1");

    await page
      .locator("#costs")
      .getByRole("button", { name: /^syncs \d+%$/ })
      .click();
    await expect.poll(() => page.locator(".cm-activeLine").innerText()).toContain("ctx.disk.sync();");

    const newTab = await openEditor();
    await turnToPage(newTab, "01.1");
    await expect
      .poll(() => newTab.locator("#outcome .cost-line").innerText())
      .toContain("A request takes 6.3 ms");
    await newTab.close();

    await replaceCode(page, solution.replace("ctx.disk.sync();", ""));
    await page.locator("#costs").getByText("This is the code from before your edit").waitFor();
    await row.getByRole("button").click();
    await page.locator("#results").getByText("This is the code from before your edit").waitFor();
  });
});
