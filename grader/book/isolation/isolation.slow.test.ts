import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { deflateRawSync } from "node:zlib";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from "vitest";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { packWork } from "#engine/course/work-archive.ts";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";
import {
  type BookServer,
  buildAndServeBook,
  builtBookFolder,
  gradePart,
  languageWorkerUrl,
  serveBook,
} from "../test-server.ts";
import { escapeCompiler, prepareAttack } from "./test-attack.ts";

const slug = "01-first-node";
const solution = readFileSync(solutionPath(projectRoot, slug, "server.ts"), "utf8");

// Skipping is safe: in CI, ../book.slow.test.ts fails if there is no browser.
if (missingBrowserReason !== undefined) console.log(`skipped: ${missingBrowserReason}`);

describe.skipIf(missingBrowserReason !== undefined)("someone else's code", () => {
  let browser: Browser;
  let book: BookServer;
  beforeAll(async () => {
    [browser, book] = await Promise.all([openBrowser(), buildAndServeBook()]);
  });
  afterAll(async () => {
    await browser.close();
    book.close();
  });

  async function open(url: string, serviceWorkers: "allow" | "block" = "block") {
    const page = await browser.newPage({ serviceWorkers });
    onTestFinished(() => page.close());
    await page.route(languageWorkerUrl, () => {});
    await page.goto(url);
    return page;
  }

  test("isn't taken from a link", async () => {
    const run = { texts: { "server.ts": "// from the link" }, replay: "01/retry:1" };
    const page = await open(
      `${book.base}${slug}.html#run=${deflateRawSync(JSON.stringify(run)).toString("base64url")}`,
    );
    await page.getByText("no longer opens links that carry code").waitFor();
    expect(await page.locator(".cm-content").textContent()).not.toContain("from the link");
  });

  test("reaches neither the network nor storage from an archive, in the grader or in a figure", async () => {
    const attack = await prepareAttack(book.base);
    const page = await open(`${book.base}${slug}.html?editor#011-a-durable-rpc-server`);
    const files = new Map([[`exercises/${slug}/server.ts`, solution + escapeCompiler(attack.script)]]);
    const imported = page.waitForEvent("dialog").then((dialog) => dialog.accept());
    await page.locator("input[type=file]").setInputFiles({
      name: "work.zip",
      mimeType: "application/zip",
      buffer: Buffer.from(packWork({ files })),
    });
    await imported;
    await gradePart(page, "01.1");
    expect(await page.locator("#results").getByText("Attack over").textContent()).toContain(
      "reached: nothing",
    );
    await page.goto(`${book.base}${slug}.html`);
    expect(await page.locator(".opening").getByText("Attack over").first().textContent()).toContain(
      "reached: nothing",
    );

    // If its output ever became markup, that could neither run nor send anything.
    const markup = `<img id="injected" src="${attack.otherSite}" onerror="window.hasRun = true">`;
    await page.evaluate(`document.body.insertAdjacentHTML("beforeend", ${JSON.stringify(markup)});
      new Promise((resolve) => injected.addEventListener("error", () => resolve()))`);
    expect(await page.evaluate("window.hasRun")).toBeUndefined();
    expect(attack.countConnections()).toBe(0);
    expect(book.requested.filter((url) => url.includes("stolen"))).toEqual([]);
  });

  test("doesn't survive in a cache of an earlier edition", async () => {
    const folder = mkdtempSync(join(inject("sharedFolder"), "edition-"));
    cpSync(builtBookFolder, folder, { recursive: true });
    const site = await serveBook(folder);
    onTestFinished(() => site.close());
    const page = await open(`${site.base}glossary.html`, "allow");
    const isCached = (path: string) => page.evaluate(`caches.match("${path}").then(Boolean)`);
    await expect.poll(() => isCached("glossary.html")).toBe(true);
    for (const name of [`workbook ${site.base}`, `workbook ${site.base} 1.0`, "workbook-postgres"])
      await page.evaluate(
        `caches.open("${name}").then((cache) => cache.put("assets/planted.js", new Response()))`,
      );
    await page.evaluate('caches.open("another site").then((cache) => cache.put("/theirs", new Response()))');

    const { version } = JSON.parse(readFileSync(join(folder, "offline.json"), "utf8"));
    const script = join(folder, "offline.js");
    writeFileSync(script, readFileSync(script, "utf8").replace(version, "the next one"));
    await page.reload();
    await expect.poll(() => isCached("assets/planted.js")).toBe(false);
    await expect.poll(() => isCached("glossary.html")).toBe(true);
    expect(await isCached("/theirs")).toBe(true);
  });
});
