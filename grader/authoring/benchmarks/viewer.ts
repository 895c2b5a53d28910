import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { missingBrowserReason, openBrowser } from "#support/chromium.ts";
import { buildLongRun } from "#viewer/sample-runs.ts";
import { viewerLimits } from "#viewer/serialize.ts";
import { renderTraceHtml } from "#viewer/trace-html.tsx";
import type { BenchmarkResult } from "./result.ts";

/** Users notice the delay if stepping to the next event takes longer than this. */
const maxStepMs = 50;
/** The maximum time that generating a viewer page should add to a verdict. */
const maxRenderMs = 100;

/** A browser script that steps backward 100 times, and returns the sorted times in milliseconds, including layout. */
const stepScript = `(async () => {
  const times = [];
  const readPosition = () => document.querySelector(".player-transport").innerText;
  for (let i = 0; i < 100; i++) {
    // Let the effects of the previous step run.
    await new Promise((resolve) => setTimeout(resolve, 50));
    const before = readPosition();
    const start = performance.now();
    document.body.dispatchEvent(new KeyboardEvent("keydown", { key: "k", bubbles: true }));
    await new Promise((resolve) => setTimeout(resolve));
    if (readPosition() === before) throw new Error("The selected event didn't change.");
    times.push(performance.now() - start);
  }
  return times.sort((a, b) => a - b);
})()`;

/** Measures how long the trace viewer takes to generate and to respond, on the longest trace that it supports. */
export async function* benchmarkViewer(): AsyncGenerator<BenchmarkResult> {
  const data = buildLongRun(viewerLimits.maxEvents);
  const html = await renderTraceHtml(data);
  let renderMs = Number.POSITIVE_INFINITY;
  for (let i = 0; i < 5; i++) {
    const start = performance.now();
    await renderTraceHtml(data);
    renderMs = Math.min(renderMs, performance.now() - start);
  }
  const input = "a trace of 10,000 events";
  yield {
    name: "viewer: time to generate the page",
    input,
    value: renderMs,
    unit: "ms",
    budget: maxRenderMs,
  };
  if (missingBrowserReason !== undefined) {
    console.error(`Skipping the viewer's browser benchmarks: ${missingBrowserReason}`);
    return;
  }
  const folder = mkdtempSync(join(tmpdir(), "workbook-viewer-"));
  const browser = await openBrowser();
  try {
    const path = join(folder, "trace.html");
    writeFileSync(path, html);
    const page = await browser.newPage({ viewport: { width: 1400, height: 900 }, reducedMotion: "reduce" });
    await page.goto(pathToFileURL(path).href);
    const times = (await page.evaluate(stepScript)) as number[];
    const name = "viewer: time to step to the next event";
    yield {
      name: `${name}, median`,
      input,
      value: times[50] as number,
      unit: "ms",
      budget: maxStepMs,
    };
    yield {
      name: `${name}, worst of 100`,
      input,
      value: times[99] as number,
      unit: "ms",
      budget: maxStepMs,
    };
  } finally {
    await browser.close();
    rmSync(folder, { recursive: true, force: true });
  }
}
