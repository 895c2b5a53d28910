/*
 * Runs the learner's commands with Node for Windows, under Wine. Each is typed into cmd.exe as the documentation shows
 * it. Run this file with `.ci/run windows`.
 */

import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { logIn } from "#book/server/test-checkout.ts";
import { gradePart } from "#book/test-server.ts";
import { connect, runSql } from "#cluster/test-cluster.ts";
import { expectTranscript, readExperiment } from "#cluster/test-experiment.ts";
import { readPristineStubs } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import type { ChapterVerdict } from "#engine/runner/score.ts";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";
import { missingWineReason, type WindowsProcess, WineMachine } from "./wine.ts";

const skipReason = missingWineReason ?? missingBrowserReason;
if (skipReason !== undefined) console.log(`skipped: ${skipReason}`);

test.runIf(process.env.CI === "true")("Wine and a browser are installed", () => {
  expect(skipReason).toBeUndefined();
});

/** This only catches hangs. In `.ci/run`, the other tests keep every core busy meanwhile. */
const timeout = 300_000;

const slug = "05-partitioning";
const exercise = `exercises/${slug}/hash.ts`;
const stub = readPristineStubs(projectRoot, slug)["hash.ts"] as string;
const solution = readFileSync(solutionPath(projectRoot, slug, "hash.ts"), "utf8");
/** This has a type error on line 1, and throws on line 3. */
const buggy = `export const count: number = "one";
export function hashKey(key: string): number {
  throw new Error("no hash for " + key.length);
}
${solution.replace("export function hashKey", "export function unused")}`;

/** Waits until the process has printed the pattern, and fails at once if it exits without doing so. */
async function waitForOutput(running: WindowsProcess, pattern: RegExp): Promise<RegExpExecArray> {
  const isDone = () => pattern.test(running.output) || running.status !== undefined;
  await vi.waitUntil(isDone, { timeout }).catch(() => {});
  expect(running.output).toMatch(pattern);
  return pattern.exec(running.output) as RegExpExecArray;
}

async function waitForExit(running: WindowsProcess, status: number): Promise<string> {
  await vi.waitUntil(() => running.status !== undefined, { timeout }).catch(() => {});
  expect(running.status, running.output).toBe(status);
  return running.output;
}

describe.skipIf(skipReason !== undefined)("on Windows", () => {
  let machine: WineMachine;
  beforeAll(async () => {
    machine = new WineMachine();
    await machine.install();
  });
  afterEach(() => machine.stopProcesses());
  afterAll(() => machine.remove());

  const run = async (line: string, status: number) => await waitForExit(await machine.start(line), status);
  /** Saves the exercise as a Windows editor might, with a byte order mark and CRLF. */
  const save = (text: string) =>
    writeFileSync(machine.coursePath(exercise), `\ufeff${text.replaceAll("\n", "\r\n")}`);

  test("grade locates errors, and the replay command that it prints works", async () => {
    save(buggy);
    const verdict = await run("npm run grade 05.1", 1);
    expect(verdict).toContain(`${exercise}:1`);
    expect(verdict).toContain(`${exercise}:3`);
    const [replay = "no replay command"] = /npm run replay .*/.exec(verdict) ?? [];
    const replayed = await run(replay, 1);
    expect(replayed).toContain("no hash for");
  });

  test("flags work when PowerShell drops the -- before them", async () => {
    save(stub);
    const advice = await run("npm run grade 05.1 --against solutions", 2);
    const [, command = "no advice"] = /^ +(npm run grade .*)/m.exec(advice) ?? [];
    const withoutDashes = await run(command.replace(" -- ", " "), 0);
    expect(withoutDashes).toContain("Full marks");
  });

  test("grade --watch regrades after a save", async () => {
    save(buggy);
    const watch = await machine.start("npm run grade 05.1 -- --watch");
    await waitForOutput(watch, /no hash for/);
    save(solution);
    await waitForOutput(watch, /Full marks/);
  });

  test("hint reveals a hint", async () => {
    const hint = await run("npm run hint 05.2", 0);
    expect(hint).toMatch(/A question for step 1/);
  });

  test("pack writes an archive of the changed files", async () => {
    save(solution);
    const packed = await run("npm run pack 05", 0);
    expect(packed).toContain(`exercises/${slug}/hash.ts`);
    expect(readFileSync(machine.coursePath("submission-05.zip"), "latin1")).toContain(
      `exercises/${slug}/hash.ts`,
    );
  });

  test("reset restores a file that is named with backslashes, and keeps a backup", async () => {
    save(solution);
    const output = await run(`npm run reset .\\exercises\\${slug}\\hash.ts`, 0);
    const [backup = "no backup"] = /\.workbook\/backups\/[\w-]+/.exec(output) ?? [];
    expect(readFileSync(machine.coursePath(exercise), "utf8")).toBe(stub);
    expect(readFileSync(machine.coursePath(backup, exercise), "utf8")).toContain(
      solution.replaceAll("\n", "\r\n"),
    );
  });

  test("update merges a changed stub into a file with CRLF, and removes what the release has dropped", async () => {
    const release = machine.coursePath("../New Release");
    cpSync(machine.coursePath(), release, {
      recursive: true,
      filter: (path) => !/(node_modules|\.workbook)$/.test(path),
    });
    const addition = "\nexport const supplied = 1;\n";
    writeFileSync(join(release, exercise), stub + addition);
    rmSync(join(release, "solutions/problems"), { recursive: true });
    save(solution);
    const updated = await run('npm run update "..\\New Release"', 0);
    expect(updated).toContain("Merged the new stubs into 1 file");
    expect(readFileSync(machine.coursePath(exercise), "utf8")).toBe(
      `\ufeff${(solution + addition).replaceAll("\n", "\r\n")}`,
    );
    expect(existsSync(machine.coursePath("solutions/problems"))).toBe(false);
  });

  test("the program that npx runs fills a folder whose name has a space and an accent", async () => {
    await run('node grader\\update\\create-main.mjs "..\\mon café"', 0);
    expect(readFileSync(machine.coursePath(`../mon café/${exercise}`), "utf8")).toBe(
      readFileSync(machine.coursePath(exercise), "utf8"),
    );
  });

  test("check:history finds a stale read in a file that PowerShell wrote", async () => {
    const rows = [
      { client: "a", input: { type: "put", key: "x", value: 1 }, from: 0, to: 4 },
      { client: "b", input: { type: "get", key: "x" }, from: 5, to: 6, answer: null },
    ];
    const text = rows.map((row) => `${JSON.stringify(row)}\r\n`).join("");
    writeFileSync(machine.coursePath("my history.jsonl"), `\ufeff${text}`, "utf16le");
    const checked = await run('npm run check:history ".\\my history.jsonl"', 1);
    expect(checked).toMatch(/^Invalid: /m);
  });

  test("a cluster replaces a paused leader, which steps down when it resumes", async () => {
    const cluster = await machine.start("npm run cluster 12 -- --against=solutions --nodes=3");
    await waitForOutput(cluster, /Type help/);
    cluster.type("load 2", "pause leader");
    const [, paused] = await waitForOutput(cluster, /leads.* after the loss of (n\d)/);
    cluster.type(`resume ${paused}`);
    // The clients may still be waiting for the old leader, and a history without a response can't be judged.
    const recovered = new RegExp(`${paused} +port \\d+ +follows.*clients, [1-9][\\d,]* responses? in`, "s");
    const resumedAt = cluster.output.length;
    const hasRecovered = () => {
      cluster.type("status");
      expect(cluster.output.slice(resumedAt)).toMatch(recovered);
    };
    await vi.waitFor(hasRecovered, { timeout, interval: 500 });
    cluster.type("kill all", "start all", "quit");
    const output = await waitForExit(cluster, 0);
    expect(output).toMatch(/^(> )?Valid: /m);
    expect(output).not.toContain("crashed");
  });

  test("chapter 01's experiment goes as the book prints it", async () => {
    const experiment = readExperiment("01-first-node")!;
    const cluster = await machine.start("npm run cluster 01 -- --temporary --against=solutions");
    cluster.type(...experiment.commands, "quit");
    expectTranscript(await waitForExit(cluster, 0), experiment);
  });

  test("chapter 14's cluster runs SQL", async () => {
    const cluster = await machine.start("npm run cluster 14 -- --against=solutions --nodes=3");
    const [url] = await waitForOutput(cluster, /postgresql:\S+?\/postgres/);
    const client = await connect(url);
    const insert = "CREATE TABLE t (id SERIAL PRIMARY KEY, v DECIMAL); INSERT INTO t (v) VALUES (0.1), (0.2)";
    const inserted = await runSql(client, insert);
    expect(inserted).toBe("INSERT");
    const sum = await runSql(client, "SELECT sum(v) FROM t");
    expect(sum).toBe("0.3");
    cluster.type("quit");
    await waitForExit(cluster, 0);
  });

  test("the book grades a file that was saved while it was open", async () => {
    save(stub);
    // Windows ignores case, so this path differs from Vite's spelling of it in more than its separators.
    const server = await machine.start('node "c:\\my workbook (1)\\grader\\cli.mjs" start');
    const [login, address] = await waitForOutput(server, /(http:\/\/127\.0\.0\.1:\d+)\/\?key=\w+(?= )/);
    const browser = await openBrowser();
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    await logIn(page, login);
    // The first page waits for its bundles, and Wine's file access is slow.
    page.setDefaultTimeout(3 * timeout);
    await page.addInitScript(`
      addEventListener("graded", ({ detail }) => { window.verdict = detail; });
      addEventListener("workbook:saved", ({ detail }) => { window.saved = detail.file; });`);
    const connected = page.waitForEvent("websocket").then((socket) => socket.waitForEvent("framereceived"));
    await Promise.all([page.goto(`${address}/${slug}.html`), connected]);
    save(solution);
    await page.waitForFunction(`window.saved === "${exercise}"`);
    await gradePart(page, "05.1");
    // A grader that crashes gives no verdict, so report its message instead of waiting for one.
    const alert = page.locator("#outcome").getByRole("alert");
    await page.waitForFunction('window.verdict || document.querySelector("#outcome [role=alert]")');
    await expect.poll(() => alert.allInnerTexts()).toEqual([]);
    const verdict = await page.waitForFunction("window.verdict");
    const { tests = [] } = ((await verdict.jsonValue()) as ChapterVerdict).parts[0] ?? {};
    expect(new Set(tests.map(({ status }) => status))).toEqual(new Set(["passed"]));
    const spoiler = encodeURI(`${address}/@fs/C:/My Workbook (1)/solutions/${slug}/hash.ts?raw`);
    const response = await page.request.get(spoiler);
    expect(response.status()).toBe(404);
  });
});
