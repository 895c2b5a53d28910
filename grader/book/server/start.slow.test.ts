import { once } from "node:events";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import type { Page } from "playwright-core";
import { beforeAll, beforeEach, expect, inject, onTestFinished, test } from "vitest";
import { listCoreChapters } from "#engine/course/chapters.ts";
import { exercisePath, projectRoot, solutionPath } from "#engine/course/paths.ts";
import { readProgress } from "#engine/progress/progress-file.ts";
import { runProcess } from "#support/subprocess.ts";
import { browser, describeInBrowser } from "#support/test-browser.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { chooseFromMenu, turnToPage } from "../test-server.ts";
import { copyBookCache, copyProject, gradeCode, logIn, openUntilLive, startBook } from "./test-checkout.ts";

const coreChapters = await listCoreChapters(projectRoot);
const isFull = inject("tier") === "full";

describeInBrowser("under npm start", () => {
  let copy: string;
  let base: string;
  let address: string;
  let page: Page;

  beforeAll(async () => {
    copy = createTestFolder();
    copyProject(copy);
    copyBookCache(copy);
    const server = await startBook(copy);
    ({ base, address } = server);
    return server.stop;
  });
  beforeEach(async () => {
    page = await browser.newPage();
    await logIn(page, address);
    return () => page.close();
  });

  function edit(path: string, from: string | RegExp, to: string): void {
    const text = readFileSync(join(copy, path), "utf8");
    expect(text).toMatch(from);
    writeFileSync(join(copy, path), text.replace(from, to));
  }

  // Chapter 03 makes the most requests.
  const names = ["index", ...(isFull ? coreChapters : ["03-leader-follower", "19-your-database"])];
  test.each(names)("%s takes at most 50 requests with an empty browser cache", async (name) => {
    const requests: string[] = [];
    page.on("request", (request) => {
      // An isolated worker imports each fetched script from a blob in memory, which would count the script twice.
      if (!request.url().startsWith("blob:")) requests.push(request.url());
    });
    await openUntilLive(page, `${base}${name}.html`);
    expect(requests.length, requests.join("\n")).toBeLessThanOrEqual(50);
  });

  test("the printed address opens the cover in a new browser, which then needs no key", async () => {
    await page.context().clearCookies();
    await page.goto(base);
    await page.getByText("Open the whole address that npm start printed").waitFor();
    const connected = page.waitForEvent("websocket").then((socket) => socket.waitForEvent("framereceived"));
    await Promise.all([page.goto(address), connected]);
    expect(page.url()).toBe(base);
    const response = await page.goto(`${base}01-first-node.html`);
    expect(response?.status()).toBe(200);
  });

  test("slides are connected to the server, like any other page", async () => {
    const response = await page.request.get(`${base}01-first-node.slides.html`);
    const html = await response.text();
    expect(html).toContain("<html data-local ");
  });

  test("a second visit reuses the solution's run, until the reader has written the code", async () => {
    const url = `${base}05-partitioning.html`;
    const requests: string[] = [];
    page.on("request", (request) => requests.push(request.url()));
    const loadsComputations = async () => {
      requests.length = 0;
      await openUntilLive(page, url);
      return requests.some((name) => name.includes("/compute-"));
    };
    const isComputedAtFirst = await loadsComputations();
    expect(isComputedAtFirst).toBe(true);
    await expect.poll(loadsComputations, { timeout: 300_000 }).toBe(false);
    for (const file of ["hash.ts", "ring.ts"])
      cpSync(solutionPath(copy, "05-partitioning", file), exercisePath(copy, "05-partitioning", file));
    await page.getByText("Running your code").first().waitFor();
  });

  test.runIf(isFull)(
    "a regrade sends at most 10 requests to the server, and shares its progress with the terminal",
    async () => {
      // The browser also reports the requests that its cache answers, so a proxy does the counting.
      const requests: string[] = [];
      const proxy = createServer((socket) => {
        socket.on("data", (data) => requests.push(...(String(data).match(/^\w+ \S+(?= HTTP)/) ?? [])));
        pipeline(socket, connect(Number(new URL(base).port), "127.0.0.1"), socket, () => {});
      }).listen(0, "127.0.0.1");
      onTestFinished(() => void proxy.close());
      await once(proxy, "listening");
      await openUntilLive(
        page,
        `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/01-first-node.html`,
      );
      await page.locator('.your-turn[data-editor="01.1"]').dispatchEvent("click");
      const solution = readFileSync(solutionPath(projectRoot, "01-first-node", "server.ts"), "utf8");
      const unsynced = solution.replace(/.*\.sync\(\).*/g, "");
      await gradeCode(page, unsynced);
      // A grading's last requests follow its verdict.
      const waitForQuiet = async () => {
        for (let count = -1; count !== requests.length; await page.waitForTimeout(1000))
          count = requests.length;
      };
      await waitForQuiet();
      requests.length = 0;
      await gradeCode(page, `${unsynced}// Edited.\n`);
      await expect
        .poll(() => requests, { timeout: 300_000 })
        .toContain("PUT /exercises/01-first-node/server.ts");
      await waitForQuiet();
      expect(requests.length, requests.join("\n")).toBeLessThanOrEqual(10);

      const run = async (...args: string[]) =>
        (await runProcess(process.execPath, ["grader/cli.mjs", ...args], { cwd: copy })).stdout;
      await expect
        .poll(() => readProgress(copy).results["01.1"]?.status, { timeout: 300_000 })
        .toBe("failed");
      const hint = await run("hint", "01.1");
      expect(hint).toMatch(/About this failure|Where to look/);
      await turnToPage(page, "01.3");
      await chooseFromMenu(page, "All tests");
      const path = ["01-first-node", "histories.ts"] as const;
      cpSync(solutionPath(copy, ...path), exercisePath(copy, ...path));
      await run("grade", "01.3");
      await page.locator("#contents [data-state=full]", { hasText: "01.3" }).waitFor({ state: "attached" });
      await page.locator(".checklist .passed").first().waitFor({ state: "attached" });
    },
  );

  test.runIf(isFull)(
    "an open page follows edits to its text, its script, its renderer and the server",
    async () => {
      await openUntilLive(page, `${base}05-partitioning.html`);
      edit("chapters/05-partitioning.md", "# 05 ", "# 05 Edited ");
      await page.getByRole("heading", { name: "Edited" }).waitFor();
      edit("grader/book/client/main.ts", /$/, "document.body.id = ;");
      await page.getByRole("alert").getByText("Could not build client/main.ts").first().waitFor();
      edit("grader/book/client/main.ts", "id = ;", 'id = "script";');
      edit("grader/book/pages/document.tsx", "<body", "<body data-renderer");
      edit("grader/book/server/local-api.ts", "<html data-local", "<html data-server data-local");
      await page.locator("[data-server] #script[data-renderer]").waitFor();
    },
  );
});
