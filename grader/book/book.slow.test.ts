import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, inject, test } from "vitest";
import { listFiles } from "#engine/course/list-files.ts";
import { browser, describeInBrowser } from "#support/test-browser.ts";
import { compilerPath } from "./editor/language/compiler-module.ts";
import { buildProgressScript } from "./sample-progress.ts";
import {
  type BookServer,
  buildBook,
  chooseFromMenu,
  getBuiltBookFolder,
  gradePart,
  languageWorkerUrl,
  onPageError,
  serveBook,
  stallWorkers,
  waitForVerdict,
} from "./test-server.ts";

const root = join(import.meta.dirname, "../..");
const book = getBuiltBookFolder();
const files = () =>
  readdirSync(book, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

let server: BookServer;

beforeAll(async () => {
  const output = await buildBook();
  expect(output).toMatch(
    /^The book is in \.workbook\/book: \d+ pages, [\d.]+ MB\. Any web server can host it\.\n$/,
  );
  server = await serveBook(book);
});
afterAll(() => server?.close());

test("the built scripts contain no long identifier that appears only in the solutions", () => {
  const findLongWords = (text: string) => text.match(/[A-Za-z]\w{9,}/g) ?? [];
  const readSources = (folder: string) =>
    listFiles(root, folder)
      .filter((name) => /\.(ts|json|md)$/.test(name) && !/(^|\/)(wrong|right|problems)(\/|$)/.test(name))
      .map((name) => readFileSync(join(root, name), "utf8"));
  const known = new Set(
    ["exercises", "lib", "grader", "chapters"].flatMap(readSources).flatMap(findLongWords),
  );
  const secret = new Set(
    readSources("solutions")
      .flatMap(findLongWords)
      .filter((word) => !known.has(word)),
  );
  expect(secret.size).toBeGreaterThan(20);
  const scripts = files().filter((path) => path.endsWith(".js"));
  // One script is the TypeScript compiler, which happens to share a few names with the solutions.
  const compilerWords = new Set(findLongWords(readFileSync(compilerPath, "utf8")));
  const leaked = scripts.flatMap((path) =>
    findLongWords(readFileSync(path, "utf8")).filter(
      (word) => secret.has(word) && !(path.includes("typescript-js-") && compilerWords.has(word)),
    ),
  );
  expect(leaked).toEqual([]);
});

test("the built book has no compiled solution, and no chapter saves the SQL engine unasked", () => {
  expect(readdirSync(book)).not.toContain("compiled");
  const { sizes, ...saved } = JSON.parse(readFileSync(join(book, "offline.json"), "utf8"));
  expect(JSON.stringify(sizes)).toContain("pglite");
  expect(JSON.stringify(saved)).not.toMatch(/pglite|libpg|postgres-worker/);
});

test("the built book contains no solution notes", () => {
  const heading = "Marking guide";
  expect(readFileSync(join(root, "solutions/problems/01-first-node.md"), "utf8")).toContain(heading);
  expect(files().filter((path) => readFileSync(path).includes(heading))).toEqual([]);
});

test("the built book has link previews, and the licenses of its fonts", () => {
  const html = readFileSync(join(book, "12-raft.html"), "utf8");
  expect(html).toContain('property="og:url" content="https://example.com/course/12-raft.html"');
  expect(html).toContain('property="og:image" content="https://example.com/course/preview.png"');
  expect(files()).toContain(join(book, "preview.png"));
  expect(readFileSync(join(book, "font-licenses.txt"), "utf8").match(/^PREAMBLE/gm)).toHaveLength(3);
});

describeInBrowser("the book in a browser", () => {
  let problems: string[] = [];

  async function open(path: string, options: Parameters<Browser["newPage"]>[0] = {}): Promise<Page> {
    const page = await browser.newPage({
      viewport: { width: 1280, height: 900 },
      reducedMotion: "reduce",
      serviceWorkers: "block",
      ...options,
    });
    if (options.serviceWorkers !== "allow") await stallWorkers(page, languageWorkerUrl);
    problems = [];
    page.on("console", (message) => message.type() === "error" && problems.push(message.text()));
    onPageError(page, (message) => problems.push(message));
    page.on("request", (request) => {
      if (!/^(data|blob):/.test(request.url()) && !request.url().startsWith(server.base))
        problems.push(request.url());
    });
    await page.goto(server.base + path, { waitUntil: "load" });
    return page;
  }
  afterEach(() => {
    server.isDown = false;
  });
  const closePage = async (page: Page) => {
    await page.close();
    expect(problems).toEqual([]);
  };

  test("turns pages, follows links to other pages and back, and tracks reading progress", async () => {
    const page = await open("01-first-node.html#puzzle-one-room-two-keys");
    const heading = page.locator(".page:not([hidden]) :is(h1, h2)").first();
    await page.getByRole("link", { name: "Next", exact: true }).click();
    await expect
      .poll(async () => [await heading.innerText(), await page.evaluate("scrollY")])
      .toEqual([expect.stringMatching(/^01\.1 /), 0]);
    await expect.poll(() => page.title()).toMatch(/^01\.1 /);
    const link = page.getByRole("link", { name: "invariants", exact: true }).first();
    await link.click();
    await expect.poll(() => heading.innerText()).toBe("Invariants");
    await page.goBack();
    await expect.poll(async () => (await link.boundingBox())?.y).toBeLessThan(900);
    await page.goto(`${server.base}05-partitioning.html#recap`);
    await expect
      .poll(async () => (await page.getByRole("heading", { name: "Recap" }).boundingBox())?.y)
      .toBeLessThan(900);
    await expect.poll(() => page.locator("#page-title").innerText()).toBe("Recap");
    await page.waitForFunction("localStorage['/course/#progress/reading/05-partitioning/recap']");
    await page.goto(`${server.base}index.html`);
    await page
      .getByText(/^(\d+ of \d+ sections read|read up to the recap)$/)
      .first()
      .waitFor();
    await closePage(page);
  });

  test("a Predict box reveals its answer only after the reader's, and remembers that", async () => {
    const page = await open("10-two-phase-commit.html?all");
    const typed = page.locator(".predict").nth(0);
    const chosen = page.locator(".predict").nth(1);
    await typed.getByRole("button").click();
    await expect.poll(() => page.locator(".explanation:not(:empty)").count()).toBe(0);
    await typed.getByRole("textbox").fill("Wait <forever>");
    await typed.getByRole("button").click();
    await chosen.getByRole("button", { name: "Yes" }).press("Enter");
    await chosen.getByRole("button", { name: "No" }).press("Enter");
    await page.reload();
    await expect
      .poll(() => typed.innerText())
      .toMatch(/Your answer: Wait <forever>\s+Our answer: Waiting loses no money/);
    await expect
      .poll(() => chosen.innerText())
      .toMatch(/Yes\s+Your answer\s+✓\s+No\s+Not quite.*In either serial order/s);
    await closePage(page);
  });

  test.runIf(inject("tier") === "full")(
    "an experiment unfolds on request or with an answer, and offers its commands and a figure",
    async () => {
      const permissions = ["clipboard-read", "clipboard-write"];
      const page = await open("01-first-node.html#run-it-for-real", { permissions });
      const summary = page.getByText("Try it, and go on");
      const result = page.locator(".continuation .commands").first();
      const expectCopy = async (name: string | RegExp, text: RegExp) => {
        await page.getByRole("button", { name }).first().press("Enter");
        await expect.poll(() => page.evaluate("navigator.clipboard.readText()")).toMatch(text);
      };
      await expectCopy(/^Copy npm/, /^npm run cluster 01 -- --temporary$/);
      await expectCopy(/^Copy all/, /^sell 2\r?\nkill n1\r?\nsold\r?\nstart n1\r?\nsold\r?\n$/);
      // Without HTTPS, a page can't use this.
      await page.evaluate("navigator.clipboard.writeText = undefined");
      await expectCopy("Copy kill n1", /^kill n1$/);
      await result.waitFor({ state: "hidden" });
      await summary.press("Enter");
      await result.waitFor();
      await page.keyboard.press("Tab");
      await result.locator("button:focus").waitFor();
      // A reload would keep the reader's place, with its open fold.
      await page.goto("about:blank");
      await page.goto(`${server.base}01-first-node.html#run-it-for-real`);
      await summary.waitFor();
      await page.getByRole("button", { name: "Both say 3" }).click();
      await result.waitFor();
      await page.reload();
      await result.waitFor();
      await summary.waitFor({ state: "hidden" });
      await page.locator(".continuation > :last-child").scrollIntoViewIfNeeded();
      await page.waitForFunction("localStorage['/course/#progress/reading/01-first-node/run-it-for-real']");
      await page.locator(".figure-link a").click();
      await page.locator(".opening .is-live .figure-card").waitFor();
      await closePage(page);
    },
  );

  test.runIf(inject("tier") === "full")(
    "keeps what has been read for offline use, and the whole book on request",
    async () => {
      const page = await open("01-first-node.html", { serviceWorkers: "allow" });
      const figure = page.locator(".opening .is-live .figure-card:not(:has(.waiting, .retry-notice))");
      await figure.waitFor();
      const countUnsaved = `Promise.all([location, ...performance.getEntriesByType("resource")]
      .map((entry) => caches.match(entry.href ?? entry.name))).then((saved) => saved.filter((file) => !file).length)`;
      await expect.poll(() => page.evaluate(countUnsaved), { timeout: 120_000 }).toBe(0);
      await page.waitForFunction("navigator.serviceWorker.controller");
      server.isDown = true;
      await page.reload();
      await figure.waitFor();
      await page.goto(`${server.base}12-raft.html`);
      await page.getByText("this chapter isn't saved on this device").waitFor();
      server.isDown = false;
      await page.goto(server.base);
      await page.getByRole("button", { name: "Contents" }).click();
      await page.getByText(/It takes [\d.]+ MB/).waitFor();
      await page.getByRole("button", { name: "Download the book" }).click();
      await page.getByText("The whole book is saved").waitFor({ timeout: 300_000 });
      server.isDown = true;
      await page.goto(`${server.base}05-partitioning.html`);
      await gradePart(page, "05.1");
      await page
        .getByText(/Next: write \w+, at hash\.ts/)
        .first()
        .waitFor({ timeout: 300_000 });
      await page.close();
    },
  );

  test("searches the chapters", async () => {
    const page = await open("01-first-node.html");
    await page.keyboard.press("/");
    await page.keyboard.type("sql console");
    const first = page.locator("#search-dialog a").first();
    await expect.poll(() => first.getAttribute("href")).toMatch(/^19-/);
    await expect.poll(() => first.locator("mark").allInnerTexts()).toContain("SQL console");
    await page.getByRole("searchbox").fill("tombstone");
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Enter");
    await page.waitForURL(/\.html#/);
    await expect.poll(() => page.locator(".page:not([hidden])").innerText()).toMatch(/tombstone/i);
    await closePage(page);
  });

  test("shows a card over a glossary term, until Escape", async () => {
    const page = await open("05-partitioning.html#051-hash-partitioning");
    const term = page.locator(".page:not([hidden]) a.term").first();
    await term.hover();
    const card = page.getByRole("tooltip");
    await card.waitFor();
    await expect.poll(async () => (await card.innerText()).length).toBeGreaterThan(20);
    await page.keyboard.press("Escape");
    await card.waitFor({ state: "hidden" });
    await closePage(page);
  });

  test("grades code from the editor and remembers the points", async () => {
    const page = await open("05-partitioning.html#051-hash-partitioning");
    await page.getByRole("link", { name: "hash.ts", exact: true }).click();
    await page.locator(".cm-content").click();
    await page.keyboard.press("Control+a");
    await page.keyboard.insertText(readFileSync(join(root, "solutions/05-partitioning/hash.ts"), "utf8"));
    await page.keyboard.press("Control+Enter");
    await page.getByText("6 of 6 points").first().waitFor({ timeout: 300_000 });
    await chooseFromMenu(page, "All tests");
    await expect.poll(() => page.locator(".checklist").getByLabel("Passed").count()).toBe(4);
    await page.getByRole("button", { name: "See the run" }).click();
    await page.locator(".passing-run .call-view").waitFor();
    for (const name of ["Next: What you just built", "Next: 05.2"])
      await page.locator("#outcome").getByRole("link", { name }).click();
    await page.getByRole("tab", { name: "ring", selected: true }).waitFor();
    expect(page.url()).toContain("#052-");
    await page.locator(".brief").waitFor({ state: "detached" });
    await page.goto(`${server.base}index.html`);
    await page.getByText("Work on 05.2").waitFor();
    await expect
      .poll(() => page.locator(".hero .course-total").innerText())
      .toMatch(/^1 of \d+ parts of the main path$/);
    await expect.poll(() => page.locator(".cover .score", { hasText: "1/4" }).count()).toBe(1);
    await page.goto(`${server.base}05-partitioning.html?editor#051-hash-partitioning`);
    const tab = page.locator('#contents a[href="#051-hash-partitioning"]');
    await page.locator(".cm-content").click();
    await page.keyboard.press("Control+End");
    await page.keyboard.insertText("\nconsole.log(1);");
    await expect.poll(() => tab.getAttribute("data-points")).toBe("changed since it passed");
    await page.keyboard.press("Control+z");
    await expect.poll(() => tab.getAttribute("data-state")).toBe("full");
    await expect.poll(() => page.getByRole("button", { name: "Compare with ours" }).count()).toBe(0);
    await closePage(page);
  });

  test("rechecks changed passes after the next pass", async () => {
    const page = await open("preface.html");
    await page.evaluate(buildProgressScript({ "08.1": 100, "05.1": 100 }));
    await page.goto(`${server.base}08-clocks.html`);
    const gradeAfterEdit = async (statement: string) => {
      const text = readFileSync(join(root, "solutions/05-partitioning/hash.ts"), "utf8") + statement;
      await page.evaluate(
        `localStorage["/course/#work/05-partitioning/hash.ts"] = ${JSON.stringify(JSON.stringify({ text }))}`,
      );
      await page.evaluate("sessionStorage.clear()");
      await page.reload();
      await page.locator('.score[data-chapter^="05"]', { hasText: "1/4?" }).waitFor({ state: "attached" });
      await gradePart(page, "08.1");
      await page.locator("#next").click();
    };
    await gradeAfterEdit("console.log(1);");
    await page.getByText("05.1 passed again.").waitFor({ timeout: 300_000 });
    await expect
      .poll(() => page.locator("#outcome").innerText())
      .toMatch(/2 of \d+ parts of the main path.*Next: Physical clocks/s);
    await gradeAfterEdit("throw 1;");
    await page.getByRole("alert").getByText("no longer passes").waitFor({ timeout: 300_000 });
    await expect
      .poll(() => page.locator("#outcome").innerText())
      .toMatch(/1 of \d+ parts of the main path.*Next: 05\.1/s);
    await closePage(page);
  });

  test("fills in the road from the first part on, and links to the experiments", async () => {
    const page = await open("preface.html");
    const readStatus = () => page.locator('[data-stop="01"] .road-status').innerText();
    const listPassed = () =>
      page.locator(".road .passed").evaluateAll((all) => all.map((each) => each.getAttribute("title")));
    await expect.poll(readStatus).toBe("0 of 4 parts passed");
    await page.evaluate(buildProgressScript({ "01.1": 100, "01.2": 1 }));
    await page.reload();
    await expect.poll(readStatus).toBe("1 of 4 parts passed");
    await expect.poll(listPassed).toEqual(["01.1"]);
    await page.evaluate(buildProgressScript({ "01.1": 100, "01.2": 100, "01.3": 100, "01.4": 100 }));
    await page.goto(`${server.base}index.html`);
    await expect.poll(readStatus).toBe("✓ Ready to run");
    // The optional parts don't count, even for a reader who means to do them.
    await page.locator(".destination").getByLabel("The whole course").check();
    await page.locator(".hero .course-total", { hasText: "whole course" }).waitFor();
    await expect
      .poll(() => page.locator('[data-stop="12"] .road-status').innerText())
      .toBe("0 of 5 parts passed");
    await page.locator(".road .ready").getByRole("link").press("Enter");
    await page.getByRole("heading", { name: "Run it for real", level: 2 }).waitFor();
    await closePage(page);
  });

  test("fills in the map of the database with the parts that have passed, and links to them", async () => {
    const page = await open("19-your-database.html#what-youll-build");
    const findLink = (name: RegExp) => page.locator(".database-map").getByRole("link", { name });
    const passed = page.locator(".database-map .for-page .passed");
    await findLink(/Raft: your code.* 0 of 5$/).waitFor();
    await expect.poll(() => passed.count()).toBe(0);
    const script = buildProgressScript({ "01.1": 100, "05.2": 100, "12.1": 100, "12.2": 1 });
    await page.evaluate(script);
    await page.reload();
    await findLink(/Raft: your code.* 1 of 5$/).waitFor();
    await findLink(/^01 .* 1 of 4$/).waitFor();
    await expect
      .poll(() =>
        passed.evaluateAll((all) => all.map(({ dataset }) => dataset.mapPart ?? `block ${dataset.target}`)),
      )
      .toEqual(["block 05.2", "05.2", "12.1"]);
    await findLink(/Hash ring/).press("Enter");
    await page.getByRole("heading", { name: /Consistent hashing/, level: 2 }).waitFor();
    await closePage(page);
  });

  test.runIf(inject("tier") === "full")(
    "offers a hint about the failure, and keeps it and the verdict across a reload",
    async () => {
      const page = await open("01-first-node.html#012-timeouts-retries-and-backoff");
      await page.getByRole("link", { name: "client.ts", exact: true }).click();
      await page.locator(".cm-content").click();
      await page.keyboard.press("Control+a");
      const solution = readFileSync(join(root, "solutions/01-first-node/client.ts"), "utf8");
      await page.keyboard.insertText(solution.replace("ctx.disk.sync();", ""));
      const grade = async () => {
        await page.getByTitle("Grade 01.2").click();
        await page.locator(".stale").waitFor({ state: "detached" });
        await waitForVerdict(page);
      };
      await grade();
      await page.getByRole("link", { name: "Next: step 6" }).click();
      const openHints = () => page.getByRole("button", { name: "Hint", exact: true }).click();
      await openHints();
      await page.getByRole("button", { name: "Show the next hint (3 left)" }).waitFor();
      const hint = page.locator(".hint");
      await expect.poll(() => hint.innerText()).toMatch(/^About this failure.*this ID is taken/s);
      await expect.poll(() => hint.locator("code").innerText()).toBe("onStart");
      await expect.poll(() => hint.getByRole("link").getAttribute("href")).toBe("#step-6-never-reuse-an-id");
      await page.reload();
      await openHints();
      await hint.waitFor();
      await expect.poll(() => page.locator(".brief").innerText()).toContain("Reused request ID");
      // The verdict must be current as soon as it is shown, so this doesn't wait.
      const staleCount = await page.locator(".stale").count();
      expect(staleCount).toBe(0);
      await page.locator(".cm-content").press("Enter");
      await page.getByText("Edited since grading").waitFor();
      await grade();
      await expect.poll(() => hint.count()).toBe(1);
      await closePage(page);
    },
  );

  test("follows the system color scheme until the reader overrides it", async () => {
    const page = await open("index.html", { colorScheme: "dark" });
    const brightness = async () => {
      const color = (await page.evaluate("getComputedStyle(document.body).backgroundColor")) as string;
      return Number(/\d+/.exec(color)?.[0]);
    };
    await expect.poll(brightness).toBeLessThan(60);
    await page.getByRole("button", { name: "Contents" }).click();
    await page.getByRole("button", { name: "Toggle dark mode" }).click();
    await expect.poll(brightness).toBeGreaterThan(200);
    await page.reload();
    await expect.poll(brightness).toBeGreaterThan(200);
    await closePage(page);
  });

  test("the keyboard leads from the cover into the editor and out of it, and a dragged divider stays put", async () => {
    const page = await open("index.html");
    const focused = () => page.evaluate("document.activeElement.textContent.trim()") as Promise<string>;
    await page.keyboard.press("Tab");
    await expect.poll(focused).toBe("Skip to content");
    await page.keyboard.press("Enter");
    while ((await focused()) !== "Write your first server") await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await page.waitForURL(/01-/);
    await page.locator(".cm-content:focus").waitFor();
    const press = async (...keys: string[]) => {
      for (const key of keys) await page.keyboard.press(key);
    };
    const readSaved = () => page.evaluate('localStorage["/course/#work/01-first-node/server.ts"]');
    await press("Tab");
    await page.locator(".cm-content:not(:focus)").waitFor();
    await press("Shift+Tab", "ControlOrMeta+Home", "Space", "Tab");
    await page.locator(".cm-editor[data-advice] .cm-content:focus").waitFor();
    await press("Shift+Tab", "Backspace", "Escape", "Tab");
    await page.locator(".cm-content:not(:focus)").waitFor();
    await expect.poll(readSaved).toBeUndefined();

    await press("ControlOrMeta+f");
    await page.locator(".cm-search :focus").waitFor();
    await press("Escape", "ControlOrMeta+k");
    await page.locator("#search-dialog :focus").waitFor();
    await page.evaluate('document.querySelector("#search-dialog").close()');

    const readWidth = async () => (await page.locator("#code").boundingBox())?.width ?? 0;
    const width = await readWidth();
    await page.getByRole("separator", { name: "Width of the lesson" }).press("ArrowLeft");
    await expect.poll(readWidth).toBeGreaterThan(width);
    await press("Enter");
    await expect.poll(readWidth).toBe(width);
    await page.locator("#divider").hover();
    await page.mouse.down();
    await page.mouse.move(700, 300);
    await page.mouse.up();
    await page.reload();
    await expect.poll(async () => (await page.locator("#code").boundingBox())?.x).toBeCloseTo(700, 0);
    await press("ControlOrMeta+s");
    await page.getByText("Not started").waitFor();
    await closePage(page);
  });
});
