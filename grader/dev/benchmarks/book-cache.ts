/* Measures what the book's cache saves. Times are the CPU time of the server, its builders and the browser together. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { Browser, Page } from "playwright-core";
import { preview } from "vite";
import { chapterPath, projectRoot, solutionPath, statePath } from "../../course/paths.ts";
import { missingBrowserReason, openBrowser } from "../../replay/viewer/chromium.ts";
import { withTempFolder } from "../../runner/load-in-process.ts";
import { copyProject, gradeCode, openUntilLive, startBook } from "../../web/server/test-checkout.ts";
import { type BenchmarkResult, SideBySideResult } from "./result.ts";

const unit = "ms of CPU time";
const missingProcReason = existsSync("/proc/self/stat")
  ? undefined
  : "it reads CPU times from Linux's /proc.";

/** Returns the CPU time so far of this process and all its descendants, including those that have exited. */
function readCpuMs(): number {
  const processes = readdirSync("/proc").flatMap((pid) => {
    try {
      const fields = readFileSync(`/proc/${Number(pid)}/stat`, "utf8")
        .replace(/.*\) /s, "")
        .split(" ")
        .map(Number);
      return { pid: Number(pid), parent: fields[1], ms: 10 * fields.slice(11, 15).reduce((a, b) => a + b) };
    } catch {
      return [];
    }
  });
  const tree = processes.filter(({ pid }) => pid === process.pid);
  for (const { pid } of tree) tree.push(...processes.filter(({ parent }) => parent === pid));
  return tree.reduce((sum, { ms }) => sum + ms, 0);
}

async function measureCpuMs(action: () => unknown): Promise<number> {
  const start = readCpuMs();
  await action();
  return readCpuMs() - start;
}

/** Runs an action once to fill the caches, and returns the median of three more runs. */
async function measureWarmMs(action: () => Promise<unknown>): Promise<number> {
  const times = [];
  // The pause lets the work that an action leaves behind count toward its own time.
  while (times.length < 4) times.push(await measureCpuMs(() => action().then(() => setTimeout(1_000))));
  return times.slice(1).sort((a, b) => a - b)[1] as number;
}

async function withPage<T>(browser: Browser, use: (page: Page) => Promise<T>): Promise<T> {
  // The service worker would add work to the static book only.
  const page = await browser.newPage({ serviceWorkers: "block", reducedMotion: "reduce" });
  page.setDefaultTimeout(300_000);
  return await use(page).finally(() => page.close());
}

async function measureGradingMs(page: Page, base: string): Promise<number> {
  const solution = readFileSync(solutionPath(projectRoot, "01-first-node", "server.ts"), "utf8");
  await openUntilLive(page, `${base}01-first-node.html`);
  await page.locator('.your-turn[data-editor="01.1"]').dispatchEvent("click");
  await gradeCode(page, solution);
  await page.getByText("No type errors").waitFor();
  let edits = 0;
  return await measureWarmMs(() => gradeCode(page, `${solution}// ${edits++}\n`));
}

/** Measures the very first `npm start`, and compares later page loads and gradings with those of the static book. */
export async function* benchmarkStart(): AsyncGenerator<BenchmarkResult> {
  const reason = missingProcReason ?? missingBrowserReason;
  if (reason) return console.error(`Skipping the benchmark of npm start: ${reason}`);
  execFileSync(process.execPath, ["grader/cli.mjs", "build:book"], { cwd: projectRoot });
  const built = await preview({
    configFile: false,
    build: { outDir: statePath(projectRoot, "book") },
    preview: { headers: { "cache-control": "max-age=3600" } },
  });
  const baseline = { name: "the static book", implementation: built.resolvedUrls?.local[0] ?? "" };
  const browser = await openBrowser();
  yield* await withTempFolder(async (clone) => {
    copyProject(clone);
    const start = readCpuMs();
    const server = await startBook(clone);
    const compare = (name: string, input: string, measure: (page: Page, base: string) => Promise<number>) =>
      SideBySideResult.measure({
        ...{ name: `start: ${name}`, input, unit, data: undefined, ours: server.base, baseline },
        measure: (base) => withPage(browser, (page) => measure(page, base)),
      });
    try {
      await withPage(browser, (page) => openUntilLive(page, server.base));
      const results: BenchmarkResult[] = [
        {
          name: "start: until the cover's figure has run",
          input: "a fresh clone",
          value: readCpuMs() - start,
          unit,
        },
      ];
      // From here on, no build may run in the background.
      cpSync(statePath(projectRoot, "book-cache"), statePath(clone, "book-cache"), { recursive: true });
      for (const slug of ["01-first-node", "12-raft", "17-failures-and-rebalancing", "19-your-database"])
        results.push(
          await compare("opening a chapter", slug, (page, base) =>
            measureWarmMs(() => openUntilLive(page, `${base}${slug}.html`)),
          ),
        );
      return [...results, await compare("grading in the tab", "the solution of 01.1", measureGradingMs)];
    } finally {
      await server.stop();
    }
  }).finally(() => Promise.all([browser.close(), built.close()]));
}

/** Compares a handout after a one-word change to one chapter with the first handout of a fresh clone. */
export async function* benchmarkHandout(): AsyncGenerator<BenchmarkResult> {
  if (missingProcReason) return console.error(`Skipping the benchmark of handouts: ${missingProcReason}`);
  yield await withTempFolder(async (clone) => {
    copyProject(clone);
    const build = (out: string) =>
      measureCpuMs(() =>
        execFileSync(process.execPath, ["grader/cli.mjs", "handout", "--out", join(clone, out)], {
          cwd: clone,
        }),
      );
    const firstMs = await build("first");
    const chapter = chapterPath(clone, "12-raft.md");
    writeFileSync(chapter, readFileSync(chapter, "utf8").replace(" the ", " that "));
    return await SideBySideResult.measure({
      name: "handout: after a one-word change to one chapter",
      input: "all chapters",
      unit,
      data: undefined,
      ours: await build("second"),
      baseline: { name: "the first handout", implementation: firstMs },
      measure: (ms) => ms,
    });
  });
}
