/* Interactions with figures. That every figure renders, fits a phone and is accessible is checked in pages/. */

import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from "vitest";
import { compile, readSubmissionSource } from "#engine/compiler/compile-folder.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import type { Recording } from "#lib/trace";
import { readOutput } from "#support/subprocess.ts";
import { browser, describeInBrowser } from "#support/test-browser.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { getContentType } from "../server/pages.ts";
import { copyBookCache, copyProject, logIn, startBook } from "../server/test-checkout.ts";
import { addDatabaseSolution } from "../site/write-book.ts";
import { buildAndServeBook, onPageError } from "../test-server.ts";
import { computeResult } from "./compute.ts";
import { instantiate } from "./load-code.ts";
import type { FigureRequest } from "./worker-protocol.ts";

const root = join(import.meta.dirname, "../../..");

const waitForCaption = (container: Locator, text: string) =>
  container.locator(".card-caption", { hasText: text }).waitFor();

describeInBrowser("the figures in a browser", () => {
  /** The tests write to exercises/, so they run in a copy of the project. */
  const copy = createTestFolder();
  let server: Awaited<ReturnType<typeof startBook>>;
  let page: Page;
  let base = "";
  let problems: string[] = [];

  beforeAll(async () => {
    copyProject(copy);
    copyBookCache(copy);
    server = await startBook(copy);
    base = server.base;
  });
  afterAll(() => server?.stop());

  async function open(
    slug: string,
    options: Parameters<Browser["newPage"]>[0] = {},
    site = base,
  ): Promise<void> {
    page = await browser.newPage({
      viewport: { width: 1280, height: 900 },
      reducedMotion: "reduce",
      ...options,
    });
    await logIn(page, server.address);
    problems = [];
    page.on("console", (message) => message.type() === "error" && problems.push(message.text()));
    onPageError(page, (message) => problems.push(message));
    await page.goto(`${site}${slug}.html?all`, { waitUntil: "load" });
  }
  /** Scrolls to a figure and waits for its first result. */
  async function figure(name: string): Promise<Locator> {
    const container = page.locator(`[data-live="${name}"]`);
    await container.evaluate((element) => element.closest("details")?.setAttribute("open", ""));
    await container.scrollIntoViewIfNeeded();
    await container.and(page.locator(".is-live")).waitFor({ timeout: 120_000 });
    return container;
  }
  async function closePage(): Promise<void> {
    await page.close();
    expect(problems).toEqual([]);
  }

  test("a run opens on its initial keyframe, plays on request, and can be stepped through with the keyboard", async () => {
    await open("10-two-phase-commit", { reducedMotion: "no-preference" });
    const container = await figure("10/crash");
    await waitForCaption(container, "crashes in the middle of the transfer");
    await container.getByRole("button", { name: "Play" }).click();
    await waitForCaption(container, "The coordinator restarts");
    await container.getByRole("button", { name: "Pause" }).click();
    const timeline = container.getByRole("slider", { name: "Timeline" });
    await timeline.press("Home");
    await waitForCaption(container, "Ann and Cat have");
    for (let i = 0; i < 3; i++) await timeline.press("ArrowRight");
    await waitForCaption(container, "locks its account");
    await closePage();
  });

  test("a caption follows the playhead", async () => {
    await open("01-first-node", { reducedMotion: "no-preference" });
    const container = await figure("01/lost-message");
    await waitForCaption(container, "the server sells 4 seats");
    await container.getByRole("button", { name: "Play", exact: true }).click();
    await container.locator(".figure-card", { hasText: /10 seats left.*The client asks for/ }).waitFor();
    await container.locator(".figure-card", { hasText: /6 seats left.*sells 4 seats/ }).waitFor();
    await closePage();
  });

  test.each([
    ["index", 1440],
    ["01-first-node", 390],
    ["12-raft", 1280],
  ])("the static page %s has its first frame without scripts, at %i pixels", async (slug, width) => {
    const book = await buildAndServeBook();
    onTestFinished(() => book.close());
    const frames = [];
    for (const javaScriptEnabled of [false, true]) {
      const viewport = { width, height: 720 };
      await open(
        slug,
        { javaScriptEnabled, viewport, reducedMotion: "no-preference", serviceWorkers: "block" },
        book.base,
      );
      const container = page.locator("[data-live]").first();
      if (javaScriptEnabled) await container.and(page.locator(".is-live")).waitFor();
      await expect.poll(() => page.evaluate("document.fonts.status")).toBe("loaded");
      const card = container.locator(".figure-card:visible");
      frames.push([
        await card.boundingBox(),
        await card.locator(".card-caption, .puzzle-caption").textContent(),
      ]);
      await closePage();
    }
    expect(frames[0]).toEqual(frames[1]);
  });

  test("dropping a reply with the keyboard causes a duplicate booking", async () => {
    await open("01-first-node");
    const container = await figure("01/lost-message");
    await container.getByRole("button", { name: "Replay with no loss" }).click();
    await container.getByText("Nothing is lost, and the server sells 2 seats").waitFor();
    await container.getByRole("button", { name: "Drop the reply of attempt 1" }).press("Enter");
    await container.getByText("the server sells 4 seats").waitFor();
    await closePage();
  });

  test("faults can be combined and undone, and the terminal replays the result", async () => {
    await open("10-two-phase-commit");
    const container = await figure("10/crash");
    await container.getByRole("button", { name: "Next step" }).click();
    await waitForCaption(container, "A participant in doubt");
    await container.getByRole("button", { name: "Inject a fault" }).press("Enter");
    await container.getByRole("button", { name: "Drop Inquire from p1 to c" }).press("Enter");
    await waitForCaption(container, "Inquire from p1 to c is lost");
    await container.locator('[data-edit="Crash p2"]').click();
    await waitForCaption(container, "p2 crashes");
    const replay = "10/transfer:1:crash.c.3=3+down.c.0=300+drop.p1-to-c.1+stop.p2.217=300";
    const command = (await container.locator(".code-source").getAttribute("title")) ?? "";
    const shown = /npm run replay (\S+)/.exec(command)?.[1] ?? "";
    expect(shown.split(/[:+]/).sort()).toEqual(replay.split(/[:+]/).sort());
    const args = ["grader/cli.mjs", "replay", shown, "--against", "solutions"];
    const replayed = await readOutput("node", args, { cwd: copy });
    expect(replayed).toMatch(/p2 is down for\s+300 ms/);
    await container.getByRole("button", { name: "Undo" }).click();
    await container.getByTitle(/drop.p1-to-c.1$/).waitFor();
    await closePage();
  });

  test("a run of live code can be taken over at the current step", async () => {
    await open("10-two-phase-commit");
    const container = await figure("10/crash");
    const press = (name: string) => container.getByRole("button", { name }).click();
    const timeline = container.getByRole("slider", { name: "Timeline" });
    for (const key of ["Home", "ArrowRight", "ArrowRight"]) await timeline.press(key);
    await press("Inject a fault");
    await press("Take the controls");
    await container.getByRole("button", { name: /: Deliver .* from c to p2$/ }).click();
    await waitForCaption(container, "p2 receives");
    await press("Finish without faults");
    await container.getByText("No safety violation was found, but liveness wasn't checked").waitFor();
    await press("Back to the figure");
    await waitForCaption(container, "crashes in the middle of the transfer");
    await closePage();
  });

  test("the static book downloads an edited run only when the reader asks for it", async () => {
    const book = await buildAndServeBook();
    onTestFinished(() => book.close());
    const listFollowUps = () => book.served.filter((path) => /figures.10.crash.\w+\.json$/.test(path));
    await open("10-two-phase-commit", { serviceWorkers: "block" }, book.base);
    const container = await figure("10/crash");
    expect(listFollowUps()).toEqual([]);
    await container.getByRole("button", { name: "Inject a fault" }).click();
    await container.getByRole("button", { name: "Inject a fault", expanded: true }).waitFor();
    await expect.poll(() => container.getByRole("button", { name: "Take the controls" }).count()).toBe(0);
    await page.keyboard.press("Escape");
    await container.getByRole("button", { name: "Crash the coordinator" }).click();
    await waitForCaption(container, "and so is the unsynced record");
    expect(listFollowUps()).toHaveLength(1);
    await container.getByRole("button", { name: "Undo" }).click();
    await waitForCaption(container, "The fsync returns");
    const timeline = container.getByRole("slider", { name: "Timeline" });
    for (const key of ["Home", "ArrowRight", "ArrowRight"]) await timeline.press(key);
    await container.locator('[data-edit="Drop Prepare from c to p2"]').click();
    await waitForCaption(container, "from c to p2 is lost");
    await container.locator('[data-edit="Cut the link between c and p1"]').dispatchEvent("click");
    await waitForCaption(container, "The link between c and p1 is cut");
    await closePage();
  });

  test("typed keys land in the LSM tree, and can be read back", async () => {
    await open("16-nosql-models", { viewport: { width: 1440, height: 900 }, reducedMotion: "reduce" });
    const container = await figure("16/lsm");
    await container.getByRole("button", { name: "Write" }).click();
    await container.getByRole("button", { name: "ann" }).click();
    await page.keyboard.type("c");
    await container.getByText("compaction merges").waitFor();
    await container.getByRole("button", { name: "Read" }).click();
    await container.getByRole("button", { name: "cat" }).press("Enter");
    await container.getByText(/first hit, version\s3/).waitFor();
    await closePage();
  });

  async function openConsole(site?: string) {
    await open("19-your-database", { serviceWorkers: "block" }, site);
    const container = await figure("19/console");
    return {
      container,
      async click(name: string) {
        // An experiment suggests its first statement only once it has looked for a saved database.
        if (name === "Run")
          await expect.poll(() => container.getByRole("textbox", { name: "SQL" }).inputValue()).not.toBe("");
        await container.getByRole("button", { name, exact: true }).click();
      },
      waitForReply: (text: string | RegExp) =>
        container.locator(".entry:last-child", { hasText: text }).waitFor(),
      async type(sql: string) {
        await container.getByRole("textbox", { name: "SQL" }).fill(sql);
        await page.keyboard.press("Enter");
      },
    };
  }

  test("the console loads PostgreSQL on demand, and a transfer survives its leader", async () => {
    const { container, click, type, waitForReply } = await openConsole();
    await expect
      .poll(() => page.evaluate('performance.getEntriesByType("resource").map(({ name }) => name).join()'))
      .not.toContain("postgres");
    await click("Kill a leader");
    for (const reply of ["will be killed", "is killed"]) {
      await click("Run");
      await waitForReply(reply);
    }
    await type("SELECT min(balance), sum(balance) FROM accounts");
    await waitForReply("400 | 1000");
    await container.getByText("Running our solution").waitFor();
    // Restart keeps even the commits that an experiment suggested.
    await click("Restart");
    await type("SELECT sum(balance), min(balance) FROM accounts");
    await waitForReply("1000 | 400");
    await closePage();
  });

  test.runIf(inject("tier") === "full")(
    "the console keeps its tables until the reader erases them",
    async () => {
      const context = await browser.newContext({ serviceWorkers: "block" });
      onTestFinished(() => context.close());
      const first = await context.newPage();
      const second = await context.newPage();
      await logIn(first, server.address);
      const url = `${base}19-your-database.html?console`;
      const run = async (tab: Page, sql: string, reply: string) => {
        // Until this button appears, the page may still be the static first frame.
        await tab.getByRole("button", { name: "Restart", exact: true }).waitFor();
        await tab.getByRole("textbox", { name: "SQL" }).fill(sql);
        await tab.keyboard.press("Enter");
        await tab
          .locator(".entry:last-of-type", { hasText: sql })
          .locator("[data-output]", { hasText: reply })
          .waitFor();
      };
      await first.goto(url);
      await run(first, "CREATE TABLE notes (body text); INSERT INTO notes VALUES ('kept')", "INSERT 0 1");
      await second.goto(url);
      await run(second, "DROP TABLE accounts", "DROP");
      await second.getByRole("alert").getByText("Another tab has the saved database open").waitFor();
      await second.close();
      await first.evaluate("void (IDBObjectStore.prototype.put = function () { this.transaction.abort(); })");
      await run(first, "DELETE FROM notes", "DELETE 1");
      await first.getByRole("alert").getByText("storage is full").waitFor();
      await first.reload();
      // Playwright declines the question unless a listener accepts it.
      await first.getByRole("button", { name: "A conflict" }).click();
      await run(first, "SELECT DISTINCT body FROM notes, accounts", "kept");
      first.once("dialog", (dialog) => dialog.accept());
      await first.getByRole("button", { name: "Start over" }).click();
      await first.getByRole("log").getByText("CREATE TABLE", { exact: true }).waitFor();
      await run(first, "SELECT 6 * 7", "42");
      await first.reload();
      await run(first, "TABLE notes", "does not exist");
      await first.addInitScript(
        'Object.defineProperty(window, "indexedDB", { get() { throw new Error("blocked"); } })',
      );
      await first.reload();
      await run(first, "DELETE FROM accounts", "DELETE 2");
      await first.getByRole("alert").getByText("storage is unavailable").waitFor();
    },
  );

  test.runIf(inject("tier") === "full")("the console survives runaway queries and broken code", async () => {
    const { container, click, type, waitForReply } = await openConsole();
    page.on("dialog", (dialog) => dialog.accept());
    const endless = "WITH RECURSIVE t AS (SELECT 1 UNION ALL TABLE t) SELECT count(*) FROM t";
    await type("DELETE FROM accounts WHERE id = 'A'");
    await type(endless);
    await waitForReply("ran for more than 10 s");
    await type(endless);
    await click("Stop");
    await waitForReply("due to user request");
    await type("TABLE accounts");
    await waitForReply("(1 row)");
    // Chapters 05 and 12 are left to their substitutes.
    for (const slug of ["14-distributed-sql", "19-your-database"]) {
      const folder = join(copy, "exercises", slug);
      cpSync(join(root, "solutions", slug), folder, { recursive: true });
      onTestFinished(() => cpSync(join(root, "exercises", slug), folder, { recursive: true }));
    }
    await type(endless);
    await click("Start over");
    await waitForReply("CREATE TABLE");
    await type("TABLE accounts");
    await waitForReply("(2 rows)");
    await container.getByText("Running your code").waitFor();
    await type("CREATE TABLE mine (id int)");
    await waitForReply("CREATE TABLE mine");
    const path = join(copy, "exercises/19-your-database/database.ts");
    const working = readFileSync(path, "utf8");
    writeFileSync(path, "export class Database { onMessage() {} }");
    await click("Restart");
    await container.getByRole("alert").getByText("can’t be read, and is unchanged").waitFor();
    writeFileSync(path, working);
    await click("Restart");
    await waitForReply("mine");
    for (const [body, problem] of [
      ['throw new Error("no route");', "on n1 threw Error: no route"],
      ["for (;;);", "loop"],
      ["", "timed out"],
    ] as const) {
      writeFileSync(path, `export class Database { onMessage() { ${body} } }`);
      await click("Start over");
      await container.getByRole("alert").getByText(problem).waitFor();
    }
    await closePage();
  });

  test.runIf(inject("tier") === "full")(
    "the static book's console is live only with --with-solution",
    async () => {
      const book = await buildAndServeBook();
      onTestFinished(() => book.close());
      const { container, click, type, waitForReply } = await openConsole(book.base);
      await click("Lose a majority");
      await click("Run");
      await waitForReply("is killed");
      await type("SELECT 6 * 7");
      await container.getByRole("alert").getByText("doesn’t include our solution").waitFor();
      expect(book.served.filter((path) => path.includes("postgres-"))).toEqual([]);
      const files = new Map([["19-your-database.html", await (await fetch(page.url())).text()]]);
      await addDatabaseSolution(root, files);
      for (const [path, body] of files)
        await page.route(`**/${path}*`, (route) =>
          route.fulfill({ body, contentType: getContentType(path) }),
        );
      await page.goto(book.base);
      await page.getByRole("link", { name: "Try the finished database" }).first().click();
      await type("SELECT 6 * 7");
      await waitForReply("42");
      await closePage();
    },
  );

  test.runIf(inject("tier") === "full")("a chapter's opener shows the reader's bug", async () => {
    const folder = join(copy, "exercises/10-two-phase-commit");
    for (const source of buildVariantOverlay(root, "10-two-phase-commit", "decision-not-synced").toReversed())
      cpSync(source, folder, { recursive: true });
    onTestFinished(() => cpSync(join(root, "exercises/10-two-phase-commit"), folder, { recursive: true }));
    await open("10-two-phase-commit");
    const opener = await figure("10/crash");
    await waitForCaption(opener, "Conflicting outcomes");
    // Polling would accept a tick that disappears as the run plays on.
    const textAtFailure = await opener.innerText();
    expect(textAtFailure).not.toContain("✓");
    await closePage();
  });

  test("a figure reruns when its exercise is saved", async () => {
    await open("01-first-node");
    const container = await figure("01/lost-message");
    await container.getByText("Running our solution until you finish 01.1").waitFor();
    const exercise = join(copy, "exercises/01-first-node/server.ts");
    const solution = readFileSync(join(root, "solutions/01-first-node/server.ts"), "utf8");
    writeFileSync(exercise, solution);
    await container.getByText("Running your code").waitFor();
    const endless = solution.replace(
      "    const value = readCounter",
      "    for (;;) {}\n    const value = readCounter",
    );
    const line = endless.split("\n").indexOf("    for (;;) {}") + 1;
    writeFileSync(exercise, endless);
    await container.getByText(`exercises/01-first-node/server.ts:${line}`).waitFor();
    writeFileSync(exercise, solution.replace("+ amount", "+ Math.max(amount, -1)"));
    await container.getByText("8 seats left").waitFor();
    await closePage();
  });

  test("the quiz can be taken with the keyboard", async () => {
    await open("15-htap");
    const container = page.locator(".quiz");
    await container.scrollIntoViewIfNeeded();
    await container.locator("li > button").first().press("Enter");
    await expect
      .poll(() => container.getByRole("status").getByRole("link").getAttribute("href"))
      .toMatch(/^#15\d-/);
    const next = container.getByRole("button", { name: "Next question" });
    // The explanation comes first, with its own links and controls.
    for (let i = 0; i < 30 && !(await next.evaluate((button) => button.matches(":focus"))); i++)
      await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await container.locator("li > button:not([aria-disabled])").first().waitFor();
    await closePage();
  });

  test("ten runs are the same in a browser and in Node", async () => {
    const runs: readonly (readonly [slug: string, replay: string])[] = [
      ["01-first-node", "01/once:1"],
      ["01-first-node", "01/chain:2"],
      ["04-quorum-store", "04/quorum:1"],
      ["04-quorum-store", "04/everything:2"],
      ["05-partitioning", "05/move:1"],
      ["08-clocks", "08/store:1"],
      ["08-clocks", "08/transactions:2"],
      ["10-two-phase-commit", "10/bank:1"],
      ["12-raft", "12/five:1"],
      ["12-raft", "12/figure-8:1"],
    ];
    await open("01-first-node");
    // A worker has no address to start it by, so the test takes over the port of the page's own.
    await page.addInitScript(`const post = MessagePort.prototype.postMessage;
      MessagePort.prototype.postMessage = function (message) {
        if (message.targets) window.worker = this;
        if (!message.figure) post.call(this, message);
      };`);
    await page.evaluate('caches.delete("workbook-figures")');
    await page.reload();
    await page.locator('[data-live="01/lost-message"]').scrollIntoViewIfNeeded();
    await page.waitForFunction("window.worker");
    for (const [slug, replay] of runs) {
      const request: FigureRequest = { slug, figure: "", name: "record", input: { replay, untilMs: 4_000 } };
      const submission = await instantiate(compile(slug, [join(root, "solutions", slug)]));
      const inNode = (await computeResult(submission, request)) as Recording;
      const editorSource = readSubmissionSource(slug, [join(root, "solutions", slug)]);
      const message = { ...request, id: -1, targets: ["exercises"], editorSource };
      const script = `new Promise((resolve, reject) => {
        worker.onmessage = ({ data }) => data.result ? resolve(JSON.stringify(data.result.value)) : data.error && reject(data.error);
        worker.postMessage(${JSON.stringify(message)});
      })`;
      const inBrowser = JSON.parse((await page.evaluate(script)) as string);
      expect(inBrowser, replay).toEqual(inNode);
      expect(inNode.events.length).toBeGreaterThan(50);
    }
    await closePage();
  });
});
