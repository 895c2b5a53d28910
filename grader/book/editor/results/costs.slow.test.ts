import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  openEditor,
  pollOptions,
  replaceCode,
  slug,
  useFreshProfile,
} from "#book/editor/storage/test-editor.ts";
import { describeBook, waitForVerdict } from "#book/test-server.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";

const solution = readFileSync(join(solutionPath(projectRoot, slug), "server.ts"), "utf8");

describeBook("the table of costs", () => {
  useFreshProfile();

  test("follows a pass, opens its runs, is withdrawn by an edit, and says how the figures moved", async () => {
    const page = await openEditor({ canGrade: true });
    const table = page.locator("#outcome .costs table");
    const row = table.getByRole("row", { name: /^10 clients/ });
    const readRow = async () => (await row.innerText()).replace(/\s+/g, " ");
    const grade = async (code: string) => {
      await replaceCode(page, code);
      await table.waitFor({ state: "detached" });
      await page.keyboard.press("ControlOrMeta+Enter");
      await waitForVerdict(page);
    };
    await grade(solution);
    await expect.poll(readRow, pollOptions).toBe("10 clients 2 ours 2 1 ours 1 18.3 ms ours 18.3");

    await row.getByRole("button", { name: "18.3 ms" }).click();
    await expect.poll(() => page.locator("#results .run").innerText(), pollOptions).toContain("c10");

    await grade(solution.replace("ctx.disk.sync();", "ctx.disk.sync(); ctx.disk.sync();"));
    await expect
      .poll(readRow, pollOptions)
      .toBe("10 clients 2 ours 2 2 was 1 ours 1 36 ms was 18.3 ours 18.3");
    await expect.poll(() => page.locator("#results").count()).toBe(0);
    await page.reload();
    await expect.poll(readRow, pollOptions).toContain("2 was 1");
  });
});
