import { execFile, spawn } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { promisify } from "node:util";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { compile } from "../../compiler/compile-folder.ts";
import { listChapters } from "../../course/chapters.ts";
import { missingBrowserReason, openBrowser } from "../../replay/viewer/chromium.ts";
import { computeResult, instantiate } from "./compute.ts";
import type { FigureRequest, RecordedRun } from "./worker-protocol.ts";

const root = join(import.meta.dirname, "../../..");
const axe = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

if (missingBrowserReason !== undefined) {
  if (!process.env.CI) console.log(`skipped: ${missingBrowserReason}`);
  test.skipIf(!process.env.CI)(`the figures in a browser (${missingBrowserReason})`, () => {
    throw new Error(missingBrowserReason);
  });
}

describe.skipIf(missingBrowserReason !== undefined)("the figures in a browser", () => {
  /** A copy of the course: the tests write exercises, and nobody's own may be lost. */
  const copy = mkdtempSync(join(tmpdir(), "workbook-figures-"));
  let server: ReturnType<typeof spawn>;
  let browser: Browser;
  let page: Page;
  let base = "";
  let problems: string[] = [];

  beforeAll(async () => {
    const isLeft = /^(node_modules|\.git|\.workbook)($|\/)/;
    cpSync(root, copy, { recursive: true, filter: (path) => !isLeft.test(relative(root, path)) });
    symlinkSync(realpathSync(join(root, "node_modules")), join(copy, "node_modules"));
    server = spawn("node", ["grader/cli.mjs", "start"], { cwd: copy, stdio: ["ignore", "pipe", "inherit"] });
    const said = await new Promise<string>((done) =>
      server.stdout?.once("data", (data) => done(String(data))),
    );
    base = /http:\S+/.exec(said)?.[0] ?? said;
    browser = await openBrowser();
  });
  afterAll(async () => {
    await browser?.close();
    server?.kill();
    rmSync(copy, { recursive: true, force: true });
  });

  async function open(slug: string, options: Parameters<Browser["newPage"]>[0] = {}): Promise<void> {
    page = await browser.newPage({ viewport: { width: 1280, height: 900 }, ...options });
    problems = [];
    page.on("console", (message) => message.type() === "error" && problems.push(message.text()));
    page.on("pageerror", (error) => problems.push(error.message));
    await page.goto(`${base}/${slug}.html`, { waitUntil: "load" });
  }
  /** A figure that has had its first answer. */
  async function figure(name: string): Promise<Locator> {
    const place = page.locator(`[data-live="${name}"]`);
    await place.scrollIntoViewIfNeeded();
    await place.locator("footer").waitFor({ timeout: 120_000 });
    return place;
  }
  async function end(): Promise<void> {
    await page.close();
    expect(problems).toEqual([]);
  }
  const replayOf = (place: Locator) => place.getByRole("textbox", { name: "replay" });

  test.each(listChapters(root))(
    "%s: every figure shows itself, on a phone and in the dark, too",
    async (slug) => {
      await open(slug, { viewport: { width: 390, height: 844 }, colorScheme: "dark" });
      const names = await page
        .locator("[data-live]")
        .evaluateAll((all) => all.map((it) => it.getAttribute("data-live")));
      for (const name of names) {
        const place = await figure(name as string);
        expect(
          await place.locator("svg, table, .keys, .calls, .machines").count(),
          `${name}`,
        ).toBeGreaterThan(0);
        expect(await place.locator("p.says, p.fallen").innerText(), `${name}`).toMatch(/\w/);
      }
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(390);
      if (names.length === 0) return await end();
      await page.addScriptTag({ path: axe });
      for (const colorScheme of ["dark", "light"] as const) {
        await page.emulateMedia({ colorScheme });
        expect(await page.evaluate(seriousViolations(".live")), colorScheme).toEqual([]);
      }
      await end();
    },
  );

  test("a run is played, and stepped through with the arrow keys", async () => {
    await open("12-raft");
    const place = await figure("12/cut-leader");
    const time = place.getByRole("slider", { name: "Time" });
    await place.getByRole("button", { name: "Play" }).click();
    await place.getByRole("button", { name: "Pause" }).click();
    const moment = async () => Number(/\d+/.exec((await time.getAttribute("aria-valuetext")) ?? "")?.[0]);
    const before = await moment();
    expect(before).toBeGreaterThan(190);
    await time.press("ArrowRight");
    expect(await moment()).toBeGreaterThan(before);
    await time.press("ArrowLeft");
    await time.press("ArrowLeft");
    expect(await moment()).toBeLessThanOrEqual(before);
    await end();
  });

  test("a lost reply costs a seat, and a server that remembers costs none", async () => {
    await open("01-first-node");
    const place = await figure("01/lost-message");
    await place.getByRole("button", { name: "Lose Counted from s1 to c1" }).nth(1).dispatchEvent("click");
    await place.getByRole("alert").getByText("at most once").waitFor();
    await place.getByRole("button", { name: "a server that remembers" }).click();
    await place.getByRole("status").getByText("hears that 8 are left").waitFor();
    await end();
  });

  test("with the keyboard alone, a reader finds the crash that parts two participants", async () => {
    await open("10-two-phase-commit");
    const place = await figure("10/log-first");
    await place.getByRole("button", { name: "c syncs, then speaks" }).focus();
    await page.keyboard.press("Tab");
    const focused = () =>
      page.evaluate("document.activeElement.getAttribute('aria-label')") as Promise<string>;
    // Right after its first Commit: the third thing that c sends.
    for (let sends = 0; sends < 3; ) {
      await page.keyboard.press("ArrowRight");
      if ((await focused()) === "Crash c after it sends") sends++;
    }
    await page.keyboard.press("Enter");
    await place.getByRole("alert").getByText("one outcome").waitFor();
    await end();
  });

  test("a run is told step by step, and follows what the reader does to it", async () => {
    await open("10-two-phase-commit");
    const place = await figure("10/crash");
    const told = (text: string) => place.locator("[aria-live]").getByText(text).waitFor();
    await place.getByRole("button", { name: "Step through" }).press("Enter");
    await told("c starts.");
    await page.keyboard.press("ArrowRight");
    await told("sends “Prepare” to p1 and p2");
    expect(await place.locator(".arrow").count()).toBe(2);
    await page.keyboard.press("ArrowRight");
    await told("p1 gets “Prepare” from c");
    await place.getByRole("button", { name: "Crash p1 after it writes" }).dispatchEvent("click");
    await told("p1 writes to its disk.");
    await place.getByRole("button", { name: "Next" }).click();
    await told("p1 crashes before it can sync");
    await end();
  });

  test("a message that is dragged arrives later", async () => {
    await open("08-clocks");
    const place = await figure("08/letters");
    const grip = place.locator(".grip").first();
    const { x = 0, y = 0 } = (await grip.boundingBox()) ?? {};
    await page.mouse.move(x + 13, y + 13);
    await page.mouse.down();
    await page.mouse.move(x + 150, y + 13, { steps: 5 });
    await page.mouse.up();
    await place.getByText(/^Letter from n1 to n2 is \d+ ms late/).waitFor();
    expect(await replayOf(place).inputValue()).toMatch(/^08\/letters-by-number:1:delay\(n1>n2,0\)=\d+$/);
    await end();
  });

  test("a figure's run opens in the terminal, and a replay string from there in the figure", async () => {
    await open("12-raft");
    const place = await figure("12/cut-leader");
    await place.getByRole("button", { name: /^n3, leader/ }).dispatchEvent("click");
    await place.getByText("n3 is cut off from 190 to 1600 ms").waitFor();
    const replay = await replayOf(place).inputValue();
    expect(replay).toBe("12/five:1:cut(n3,190)=1410");
    const told = await promisify(execFile)(
      "node",
      ["grader/cli.mjs", "replay", replay, "--against", "solutions"],
      { cwd: copy, maxBuffer: 1e8 },
    );
    expect(told.stdout).toContain("n3 and the others cannot reach each other for 1410 ms");
    await replayOf(place).fill("12/five:1:stop(n3,300)=200");
    await page.keyboard.press("Enter");
    await place.getByText("n3 is down from 300 to 500 ms").waitFor();
    await replayOf(place).fill("five:1");
    await page.keyboard.press("Enter");
    await place.getByText(/isn't a replay string/).waitFor();
    await end();
  });

  test("an exercise is edited while its figure is open", async () => {
    await open("01-first-node");
    const place = await figure("01/lost-message");
    await place.getByText("your 01.2 is not written yet").waitFor();
    const exercise = join(copy, "exercises/01-first-node/server.ts");
    const solution = readFileSync(join(root, "solutions/01-first-node/server.ts"), "utf8");
    writeFileSync(exercise, solution);
    await place.getByText("Runs your code").waitFor();
    const endless = solution.replace(
      "    const value = countOf",
      "    for (;;) {}\n    const value = countOf",
    );
    const line = endless.split("\n").indexOf("    for (;;) {}") + 1;
    writeFileSync(exercise, endless);
    await place.getByText(`exercises/01-first-node/server.ts:${line}`).waitFor();
    writeFileSync(exercise, solution);
    await place.getByRole("status").getByText("hears that 8 are left").waitFor();
    await end();
  });

  test("with the keyboard alone, a reader claims what must hold, and sees which wrong answers that catches", async () => {
    const file = join(copy, "exercises/05-partitioning/properties.ts");
    await open("05-partitioning");
    await page.getByRole("button", { name: "Say what must hold in 05.1" }).press("Enter");
    // The list of claims ends with the line in which the cursor stands.
    await page.locator(".cm-content:focus").waitFor();
    await page.locator(".cm-activeLine").getByText("];", { exact: true }).waitFor();
    await page.keyboard.insertText(
      'example("no hash is below 0", () => keys.every((key) => hashKey(key) >= 0)),\n',
    );
    await page.keyboard.insertText(
      'example("all keys have one hash", () => hashKey("a") === hashKey("b")),\n',
    );
    await page.keyboard.press("Control+Enter");
    const place = page.locator("#bench .claims");
    await place.getByText(/^Caught so far: /).waitFor();
    const text = await place.innerText();
    expect(text).toMatch(/no hash is below 0\s+catches 1 of 11 wrong answers: 7\n/);
    expect(text).toMatch(
      /✗ all keys have one hash\s+This claim refuses a right design, which did this:\s+hashKey\(a\) = \d+/,
    );
    expect(text).toContain("negative hash");
    expect(text).not.toMatch(/eight.bit.hash/);
    expect(readFileSync(file, "utf8")).toContain("all keys have one hash");
    await page.getByText("trying…").waitFor({ state: "detached" });
    await page.addScriptTag({ path: axe });
    for (const [width, colorScheme] of [
      [1280, "light"],
      [390, "dark"],
    ] as const) {
      await page.setViewportSize({ width, height: 844 });
      await page.emulateMedia({ colorScheme });
      expect(await page.evaluate(seriousViolations("#bench")), colorScheme).toEqual([]);
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(width);
    }
    // The file is the one that `npm run properties` tries, and another program may write it too.
    writeFileSync(file, "export const properties = () => 4;");
    await page.locator(".cm-content").getByText("() => 4").waitFor();
    await page.getByRole("button", { name: "Try claims" }).click();
    await place.getByText(/should give a list of claims, but it gives 4/).waitFor();
    await end();
  });

  test("with the keyboard alone, a reader answers a question, and goes on to the next one", async () => {
    await open("15-htap");
    const place = page.locator(".ask");
    await place.scrollIntoViewIfNeeded();
    await place.locator("li > button").first().press("Enter");
    expect(await place.getByRole("status").getByRole("link").getAttribute("href")).toMatch(/^#15\d-/);
    await page.keyboard.press("Enter");
    await place.locator("li > button:enabled").first().waitFor();
    await end();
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
    await open("12-raft");
    await figure("12/majority");
    for (const [slug, replay] of runs) {
      const request: FigureRequest = { slug, figure: "", name: "run", input: { replay, untilMs: 4_000 } };
      const work = await instantiate(compile(slug, [join(root, "solutions", slug)]));
      const own = (await computeResult(work, request)) as RecordedRun;
      const answer = `import("/figures/worker-client.ts").then(({ ask }) => ask(${JSON.stringify(request)}))`;
      const { answer: its } = (await page.evaluate(answer)) as { answer: { value: RecordedRun } };
      expect([its.value.hash, its.value.eventCount], replay).toEqual([own.hash, own.eventCount]);
      expect(own.eventCount).toBeGreaterThan(50);
    }
    await end();
  });
});

/** What keeps readers out of a place on the page, as far as axe-core can tell. */
const seriousViolations = (place: string) => `axe.run("${place}").then(({ violations }) => violations
  .filter(({ impact }) => impact === "serious" || impact === "critical")
  .map(({ id, nodes }) => id + ": " + nodes.slice(0, 3).map((it) => it.target + " " + it.failureSummary).join(" | ")))`;
