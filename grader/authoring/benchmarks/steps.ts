/* Measures how long a learner waits for the result of their step and for its explanation, in watch mode and in the book. */

import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import type { Browser } from "playwright-core";
import { buildStorageScript } from "#book/sample-progress.ts";
import { logIn, startBook } from "#book/server/test-checkout.ts";
import { gradePart, waitForVerdict } from "#book/test-server.ts";
import { listOverlayFiles } from "#engine/compiler/overlay.ts";
import { findPart, loadRubric } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { listStepHeadings, type PartRubric } from "#engine/course/rubric.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { Grader } from "#engine/runner/grader.ts";
import { canRerun } from "#engine/runner/score.ts";
import {
  quietQuotations,
  readStepSnapshots,
  type StepFiles,
  type StepSnapshot,
} from "#engine/variants/step-patches.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";
import { writeFileAtomic } from "#support/files.ts";
import { Subprocess } from "#support/subprocess.ts";
import { readFailingTests } from "../failing-tests.ts";
import { type BenchmarkResult, SideBySideResult } from "./result.ts";

const measuredParts = { "04-quorum-store": "04.2", "10-two-phase-commit": "10.2", "12-raft": "12.2" };
const rounds = 3;

/** A part, and two versions of its main file, of which one fails an early step and the other passes it. */
interface StepWorkload {
  readonly slug: string;
  readonly part: PartRubric;
  readonly description: string;
  /** The number of the step that fails. */
  readonly step: number;
  /** The chapter's files, apart from index.ts, by name. */
  readonly files: StepFiles;
  readonly wrong: string;
  readonly fixed: string;
}

/** The times from asking for a grade until each of these, in ms. */
interface GradingTimes {
  /** The first result of a step. */
  readonly stepMs: number | undefined;
  /** The explanation of its failure, with the shrunk run and the cause. */
  readonly explanationMs: number | undefined;
  /** The end of every test. */
  readonly totalMs: number;
}

/** Replaces the part's main file, and grades the part. */
type TimedGrading = (text: string) => Promise<GradingTimes>;

/** Compares the waits for a step with the time that all of the failing part's tests take, for a slip and for half-written code. */
export async function* benchmarkSteps(): AsyncGenerator<BenchmarkResult> {
  const workloads: StepWorkload[] = [];
  const grader = await Grader.open();
  try {
    for (const [slug, part] of Object.entries(measuredParts))
      workloads.push(await chooseSlip(grader, slug, part), await chooseHalfWritten(slug, part));
  } finally {
    await grader.close();
  }
  for (const workload of workloads) yield* await measureWatchMode(workload);
  if (missingBrowserReason !== undefined) {
    console.error(`Skipping the steps in the book: ${missingBrowserReason}`);
    return;
  }
  await using browser = await openBrowser();
  await using book = await startBook(projectRoot);
  for (const workload of workloads) yield* await measureBook(browser, book.address, workload);
}

function readSolution(slug: string): StepFiles {
  const names = listOverlayFiles([solutionPath(projectRoot, slug)]).filter((file) => file !== "index.ts");
  return new Map(names.map((file) => [file, readFileSync(solutionPath(projectRoot, slug, file), "utf8")]));
}

/** Finds the wrong answer that changes only the part's main file, and whose first failure is in the earliest step after the first. */
async function chooseSlip(grader: Grader, slug: string, id: string): Promise<StepWorkload> {
  const part = findPart(await loadRubric(projectRoot, slug), id);
  const steps = listStepHeadings(part);
  const findStep = (test: string) => steps.indexOf(part.headings?.[part.tests.indexOf(test)] ?? "");
  const candidates = [...readFailingTests(projectRoot, slug)]
    .filter(([, test]) => findStep(test) > 0)
    .sort(([, a], [, b]) => findStep(a) - findStep(b));
  for (const [name, test] of candidates) {
    const overlay = buildVariantOverlay(projectRoot, slug, name);
    if (listOverlayFiles(overlay.slice(0, 1)).join() !== part.file) continue;
    const { tests } = await grader.tryPart(id, { chapter: slug, overlay, stopAtFirstFailure: true });
    const failure = tests.find(({ status }) => status !== "passed");
    if (!failure || !canRerun(failure) || findStep(failure.name) !== findStep(test)) continue;
    const description = `the wrong answer ${name}, which fails step ${findStep(test) + 1} of ${steps.length} of ${id}`;
    const files = readSolution(slug);
    const wrong = readFileSync(join(overlay[0] as string, part.file), "utf8");
    return {
      slug,
      part,
      description,
      step: findStep(test) + 1,
      files,
      wrong,
      fixed: files.get(part.file) as string,
    };
  }
  throw new Error(`No wrong answer of ${id} changes only ${part.file}, and passes the first step.`);
}

/** Finds the lesson's code after a step near the middle, which fails the next step until the part's main file is edited. */
async function chooseHalfWritten(slug: string, id: string): Promise<StepWorkload> {
  const rubric = await loadRubric(projectRoot, slug);
  const part = findPart(rubric, id);
  const stepCount = listStepHeadings(part).length;
  const snapshots = readStepSnapshots(projectRoot, rubric, id);
  for (let step = Math.floor(stepCount / 2); step > 0; step--) {
    const { files, quotation } = snapshots[step] as StepSnapshot;
    const next = (snapshots[step + 1] as StepSnapshot).files;
    const edited = [...next.keys()].filter((file) => next.get(file) !== files.get(file));
    if (quotation === quietQuotations.todo || edited.join() !== part.file) continue;
    const description = `the lesson's code after step ${step} of ${stepCount} of ${id}, which fails the next step`;
    const versions = { wrong: files.get(part.file) as string, fixed: next.get(part.file) as string };
    const all = new Map([...readSolution(slug), ...files]);
    return { slug, part, description, step: step + 1, files: all, ...versions };
  }
  throw new Error(`No step in the first half of ${id} fails until only ${part.file} is edited.`);
}

/** Fails the step again, fixes it and breaks it, several times. */
async function compareWaits(
  host: string,
  workload: StepWorkload,
  grade: TimedGrading,
): Promise<BenchmarkResult[]> {
  const { description, wrong, fixed } = workload;
  let edits = 0;
  // Every edit changes the code, so that no result is reused.
  const edit = (text: string) => grade(`${text}\nexport const edit${Date.now()}${++edits} = 0;\n`);
  const samples = {
    fails: [] as number[],
    passes: [] as number[],
    "is explained again": [] as number[],
    "is first explained": [] as number[],
    whole: [] as number[],
  };
  const requireTime = (ms: number | undefined) => {
    if (ms === undefined) throw new Error(`${host}: a result of the step is missing for ${description}.`);
    return ms;
  };
  await edit(wrong);
  for (let round = 0; round < rounds; round++) {
    const again = await edit(wrong);
    samples.fails.push(requireTime(again.stepMs));
    samples["is explained again"].push(requireTime(again.explanationMs));
    samples.passes.push(requireTime((await edit(fixed)).stepMs));
    const { explanationMs, totalMs } = await edit(wrong);
    samples["is first explained"].push(requireTime(explanationMs));
    samples.whole.push(totalMs);
  }
  const compare = (outcome: Exclude<keyof typeof samples, "whole">) =>
    SideBySideResult.measure<keyof typeof samples, typeof samples>({
      name: `steps: ${host}, time until the current step ${outcome}, median of ${rounds}`,
      input: description,
      unit: "ms",
      data: samples,
      ours: outcome,
      baseline: { name: "the time until every test of the failing part has run", implementation: "whole" },
      measure: (kind, data) => data[kind].toSorted((a, b) => a - b)[Math.floor(rounds / 2)] as number,
    });
  const results: BenchmarkResult[] = [];
  for (const outcome of ["fails", "passes", "is explained again", "is first explained"] as const)
    results.push(await compare(outcome));
  return results;
}

function measureWatchMode(workload: StepWorkload): Promise<BenchmarkResult[]> {
  const { slug, part, files } = workload;
  return withTempFolder(async (folder) => {
    cpSync(solutionPath(projectRoot, slug), folder, { recursive: true });
    for (const [file, text] of files) writeFileAtomic(join(folder, file), text);
    const args = ["grader/cli.mjs", "grade", part.part, "--against", folder, "--trust", "--watch"];
    const env = { ...process.env, WORKBOOK_STATELESS: "" };
    const watcher = new Subprocess(process.execPath, args, {
      cwd: projectRoot,
      env,
      stdio: ["ignore", "pipe", "inherit"],
    });
    const lines = createInterface(watcher.stdout!)[Symbol.asyncIterator]();
    const readRun = async (): Promise<GradingTimes> => {
      const start = performance.now();
      let stepMs: number | undefined;
      let explanationMs: number | undefined;
      for (let line = await lines.next(); !line.done; line = await lines.next()) {
        if (/held you up now pass|grading the other steps/.test(line.value))
          stepMs ??= performance.now() - start;
        if (line.value.includes("npm run replay")) explanationMs ??= performance.now() - start;
        if (line.value.includes("waiting for a save"))
          return { stepMs, explanationMs, totalMs: performance.now() - start };
      }
      throw new Error("Watch mode ended in the middle of a run.");
    };
    try {
      await readRun();
      return await compareWaits("watch mode", workload, (text) => {
        writeFileAtomic(join(folder, part.file), text);
        return readRun();
      });
    } finally {
      await watcher.kill("SIGTERM");
    }
  });
}

/** Grades the open part alone, and resolves to the `GradingTimes`. It runs in the page, so that no polling adds to them. */
const gradeInPage = `new Promise((resolve) => {
  const start = performance.now();
  let stepMs, explanationMs;
  const observer = new MutationObserver(() => {
    const result = "[data-stage=running] .brief:is(.passed, .failed)";
    if (document.querySelector(result)) stepMs ??= performance.now() - start;
    const failure = document.querySelector(".brief.failed")?.textContent;
    if (failure && !failure.includes("looking for a small example")) explanationMs ??= performance.now() - start;
  });
  observer.observe(document.querySelector("#outcome"), { subtree: true, childList: true, characterData: true });
  addEventListener("graded", () => {
    observer.disconnect();
    resolve({ stepMs, explanationMs, totalMs: performance.now() - start });
  }, { once: true });
  const shortcut = { key: "Enter", ctrlKey: true, metaKey: navigator.platform.startsWith("Mac"), bubbles: true };
  document.activeElement.dispatchEvent(new KeyboardEvent("keydown", shortcut));
})`;

/**
 * Makes the page keep the code in the browser, and leave exercises/ alone. Rewriting the response would turn off the
 * browser's cache, and so slow down every worker.
 */
const removeLocalAttribute = `new MutationObserver((_, observer) => {
  document.documentElement.removeAttribute("data-local");
  observer.disconnect();
}).observe(document, { childList: true })`;

async function measureBook(
  browser: Browser,
  address: string,
  workload: StepWorkload,
): Promise<BenchmarkResult[]> {
  const { slug, part, files } = workload;
  const page = await browser.newPage({ serviceWorkers: "block", reducedMotion: "reduce" });
  await page.addInitScript(removeLocalAttribute);
  const stored = [...files].map(([file, text]) => [`work/${slug}/${file}`, JSON.stringify({ text })]);
  await page.addInitScript(buildStorageScript(Object.fromEntries(stored)));
  await logIn(page, address);
  await page.goto(new URL(`${slug}.html`, address).href);
  if (await page.locator("html[data-local]").count()) throw new Error("The page would write to exercises/.");
  await gradePart(page, part.part);
  await waitForVerdict(page);
  // The result below the code is about the step whose page is open.
  const heading = page.locator(`[data-step-of="${part.part}"] h3`).nth(workload.step - 1);
  await page.evaluate(`location.hash = "${await heading.getAttribute("id")}"`);
  return await compareWaits("the book", workload, async (text) => {
    await page.getByRole("tab", { name: part.file }).click();
    await page.locator(`.cm-content[aria-label="${part.file}"]`).press("ControlOrMeta+a");
    await page.keyboard.insertText(text);
    // The next worker starts while a learner is typing.
    await setTimeout(2000);
    return (await page.evaluate(gradeInPage)) as GradingTimes;
  }).finally(() => page.close());
}
