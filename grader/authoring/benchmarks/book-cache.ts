/* Measures what the book's cache saves. Times are the CPU time of the server, its builders and the browser together. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { Browser, Page } from "playwright-core";
import { preview } from "vite";
import { copyProject, gradeCode, openUntilLive, startBook } from "#book/server/test-checkout.ts";
import { chapterPath, projectRoot, solutionPath, statePath } from "#engine/course/paths.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";
import { type BenchmarkResult, SideBySideResult } from "./result.ts";

const unit = "ms of CPU time";
const missingProcReason = existsSync("/proc/self/stat")
  ? undefined
  : "it reads CPU times and memory from Linux's /proc.";

/** Lists a process and its descendants. The CPU time of each includes that of its children that have exited. */
function listProcessTree(rootPid: number) {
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
  const tree = processes.filter(({ pid }) => pid === rootPid);
  for (const { pid } of tree) tree.push(...processes.filter(({ parent }) => parent === pid));
  return tree;
}

/** Returns the CPU time so far of this process and all its descendants. */
function readCpuMs(): number {
  return listProcessTree(process.pid).reduce((sum, { ms }) => sum + ms, 0);
}

function readResidentMb(pid: number): number {
  try {
    const [, kibibytes = 0] = /^VmRSS:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8")) ?? [];
    return (Number(kibibytes) * 1024) / 1e6;
  } catch {
    // The process has just exited.
    return 0;
  }
}

async function measureCpuMs(action: () => unknown): Promise<number> {
  const start = readCpuMs();
  await action();
  return readCpuMs() - start;
}

type Action = () => Promise<unknown>;

/**
 * Runs both actions twice to fill the caches, and compares the medians of five more runs. They take turns, since even
 * CPU time varies with the machine's load.
 */
async function compareWarm(
  name: string,
  input: string,
  ours: Action,
  built: Action,
): Promise<BenchmarkResult> {
  const ourTimes: number[] = [];
  const builtTimes: number[] = [];
  // The pause lets the work that an action leaves behind count toward its own time.
  const measure = (action: Action) => measureCpuMs(() => action().then(() => setTimeout(1_000)));
  while (ourTimes.length < 7) {
    ourTimes.push(await measure(ours));
    builtTimes.push(await measure(built));
  }
  return await SideBySideResult.measure({
    name: `start: ${name}`,
    input,
    unit,
    data: undefined,
    ours: ourTimes,
    baseline: { name: "the static book", implementation: builtTimes },
    measure: (times) => times.slice(2).sort((a, b) => a - b)[2] as number,
  });
}

async function openTab(browser: Browser): Promise<Page> {
  // The service worker would add work to the static book only.
  return await browser.newPage({ serviceWorkers: "block", reducedMotion: "reduce" });
}

/** Opens the editor, and returns an action that edits and grades 01.1. */
async function prepareGrading(page: Page, base: string): Promise<Action> {
  const solution = readFileSync(solutionPath(projectRoot, "01-first-node", "server.ts"), "utf8");
  await openUntilLive(page, `${base}01-first-node.html`);
  await page.locator('.your-turn[data-editor="01.1"]').dispatchEvent("click");
  await gradeCode(page, solution);
  await page.getByText("No type errors").waitFor();
  let edits = 0;
  return () => gradeCode(page, `${solution}// ${edits++}\n`);
}

/** Takes a reader from the very first `npm start` to the first verdict, and samples the memory of the server and its builders. */
async function measurePeakMemory(browser: Browser, clone: string): Promise<BenchmarkResult> {
  copyProject(clone);
  const server = await startBook(clone);
  const page = await openTab(browser);
  let value = 0;
  const sampler = setInterval(() => {
    const total = listProcessTree(server.pid).reduce((sum, { pid }) => sum + readResidentMb(pid), 0);
    value = Math.max(value, total);
  }, 50);
  try {
    await openUntilLive(page, server.base);
    await prepareGrading(page, server.base);
  } finally {
    clearInterval(sampler);
    await Promise.all([page.close(), server.stop()]);
  }
  // With npm's own process, which takes 60 MB, the budget is 800 MB.
  return {
    name: "start: peak memory until 01.1 is graded",
    input: "a fresh clone",
    value,
    unit: "MB",
    budget: 740,
  };
}

/** Measures the memory of the very first `npm start`. */
export async function* benchmarkStartMemory(): AsyncGenerator<BenchmarkResult> {
  const reason = missingProcReason ?? missingBrowserReason;
  if (reason) return console.error(`Skipping the benchmark of npm start's memory: ${reason}`);
  const browser = await openBrowser();
  yield await withTempFolder((clone) => measurePeakMemory(browser, clone)).finally(() => browser.close());
}

/** Measures the very first `npm start`, and compares later page loads and gradings with those of the static book. */
export async function* benchmarkStart(): AsyncGenerator<BenchmarkResult> {
  const reason = missingProcReason ?? missingBrowserReason;
  if (reason) return console.error(`Skipping the benchmark of npm start: ${reason}`);
  execFileSync(process.execPath, ["grader/cli.mjs", "class", "book"], { cwd: projectRoot });
  const built = await preview({
    configFile: false,
    build: { outDir: statePath(projectRoot, "book") },
    preview: { headers: { "cache-control": "max-age=3600" } },
  });
  const builtBase = built.resolvedUrls?.local[0] ?? "";
  const browser = await openBrowser();
  yield* await withTempFolder(async (clone) => {
    copyProject(clone);
    const start = readCpuMs();
    const server = await startBook(clone);
    try {
      const page = await openTab(browser);
      await openUntilLive(page, server.base);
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
      const builtPage = await openTab(browser);
      for (const slug of ["01-first-node", "12-raft", "17-failures-and-rebalancing", "19-your-database"]) {
        const open = (tab: Page, base: string) => () => openUntilLive(tab, `${base}${slug}.html`);
        results.push(
          await compareWarm("opening a chapter", slug, open(page, server.base), open(builtPage, builtBase)),
        );
      }
      const gradings = [
        await prepareGrading(page, server.base),
        await prepareGrading(builtPage, builtBase),
      ] as const;
      return [...results, await compareWarm("grading in the tab", "the solution of 01.1", ...gradings)];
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
        execFileSync(process.execPath, ["grader/cli.mjs", "class", "handout", "--out", join(clone, out)], {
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
