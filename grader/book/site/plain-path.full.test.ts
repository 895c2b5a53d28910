import { cpSync, existsSync, readFileSync, realpathSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { exercisePath, projectRoot, solutionPath, statePath } from "#engine/course/paths.ts";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";
import { readOutput } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";
import {
  copyBookCache,
  copyProject,
  gradeCode,
  logIn,
  openUntilLive,
  startBook,
} from "../server/test-checkout.ts";
import { BookSite } from "./site.ts";

/** Windows doesn't allow "?" in a name. */
const prefix = `C# 100% %41 [x] ${process.platform === "win32" ? "" : "why? "}`;
const slug = "01-first-node";

describe.skipIf(missingBrowserReason !== undefined && !process.env.CI)(
  `in a folder named "${prefix}"`,
  () => {
    let copy: string;

    beforeAll(() => {
      copy = realpathSync(createTestFolder(prefix));
      copyProject(copy);
      // The packages must be in that folder too, and Node would follow a link out of it.
      const packages = join(copy, "node_modules");
      unlinkSync(packages);
      cpSync(realpathSync(join(projectRoot, "node_modules")), packages, {
        recursive: true,
        verbatimSymlinks: true,
      });
    });

    test("npm start builds the book, grades a part and follows the reader's files", async () => {
      const server = await startBook(copy);
      onTestFinished(async () => void (await server.stop()));
      const browser = await openBrowser();
      onTestFinished(() => browser.close());
      const page = await browser.newPage();
      await logIn(page, server.address);
      await openUntilLive(page, `${server.base}${slug}.html`);
      await page.locator('.your-turn[data-editor="01.1"]').dispatchEvent("click");
      await gradeCode(page, readFileSync(solutionPath(copy, slug, "server.ts"), "utf8"));
      await page.locator("#contents [data-state=full]", { hasText: "01.1" }).waitFor({ state: "attached" });
      await page.getByText("No type errors").waitFor();
      const response = await page.request.get(`${server.base}traces/01-1.json`);
      expect(response.status()).toBe(200);

      await page.evaluate(
        'addEventListener("workbook:saved", ({ detail }) => { window.saved = detail.file; })',
      );
      cpSync(solutionPath(copy, slug, "client.ts"), exercisePath(copy, slug, "client.ts"));
      await page.waitForFunction(`window.saved === "exercises/${slug}/client.ts"`);
    });

    test("the scripts and the recordings are the same as anywhere else", async () => {
      const sites = [new BookSite(copy), new BookSite(projectRoot)];
      onTestFinished(async () => void (await Promise.all(sites.map((site) => site.close()))));
      const [actual, expected] = await Promise.all(
        sites.map(async (site) => [
          // A chunk is named after a hash of its content.
          [...(await site.getBundle("client/main.ts")).keys()].sort(),
          await site.getRecordings("figures", slug),
          await site.getRecordings("traces", slug),
        ]),
      );
      expect(actual).toEqual(expected);
    });

    test("npm run class book writes the book", async () => {
      copyBookCache(copy);
      await readOutput(process.execPath, ["grader/cli.mjs", "class", "book"], { cwd: copy });
      expect(existsSync(statePath(copy, "book", "offline.json"))).toBe(true);
    });
  },
);
