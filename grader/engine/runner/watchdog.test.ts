import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { commonAnomalies } from "../course/rules.ts";
import { getDefaultLimits } from "./limits.ts";
import { maxSlowdown, measureSlowdown } from "./machine-speed.ts";
import { Watchdog } from "./watchdog.ts";
import type { JournalEntry } from "./worker/journal.ts";
import { computeChargedMs, getHeartbeatPath } from "./worker/liveness/heartbeat-file.ts";

const suite = "90.1";

/** No real process has this pid, so the tests can fake its heartbeat and the watchdog can safely kill it. */
const pid = 99_999_999;

/** Starts a watchdog over a fake busy worker, and returns a function that appends to the worker's journal. */
function startWatchdog(slowdown: number | "measured" = 1): {
  readonly watchdog: Watchdog;
  writeEntry(entry: JournalEntry): void;
} {
  const folder = createTestFolder();
  const limits = { ...getDefaultLimits(200), testMs: [4000, 2000], partMs: 30_000 };
  const { chapterMs } = limits;
  const testMs = 4000;
  const watchdog = new Watchdog({
    folder,
    limits,
    testMs,
    chapterMs,
    usedMs: new Map(),
    ...(slowdown !== "measured" && { slowdown }),
    onDeadline() {},
  });
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
  onTestFinished(() => {
    watchdog.stop();
    vi.useRealTimers();
  });
  const writeHeartbeat = () => writeFileSync(getHeartbeatPath(folder, pid), `-1 ${performance.now()} 0 0`);
  setInterval(writeHeartbeat, 100);
  watchdog.start();
  const writeEntry = (entry: JournalEntry) =>
    writeFileSync(join(folder, "1.jsonl"), `${JSON.stringify(entry)}\n`, { flag: "a" });
  writeEntry({ event: "worker", pid, suite });
  writeEntry({ event: "start", test: "two and two are four" });
  return { watchdog, writeEntry };
}

test("a slow test isn't killed as long as it reports progress", () => {
  const { watchdog, writeEntry } = startWatchdog();
  for (let runs = 0; runs < 20; runs++) {
    writeEntry({ event: "progress", progress: undefined });
    vi.advanceTimersByTime(1000);
    expect(watchdog.kills.size).toBe(0);
  }
  vi.advanceTimersByTime(5000);
  expect(watchdog.kills.get(suite)?.reason).toBe("unresponsive");
});

test("the time for which the grader was suspended isn't charged", () => {
  const { watchdog } = startWatchdog();
  vi.advanceTimersByTime(1000);
  const readClock = performance.now.bind(performance);
  const clock = vi.spyOn(performance, "now").mockImplementation(() => readClock() + 8 * 3_600_000);
  vi.advanceTimersByTime(1000);
  expect([watchdog.kills.size, watchdog.isPastDeadline]).toEqual([0, false]);
  vi.advanceTimersByTime(5000);
  expect(watchdog.kills.get(suite)?.reason).toBe("unresponsive");
  clock.mockRestore();
});

test("the time limit per part applies even to a test that reports progress", () => {
  const { watchdog, writeEntry } = startWatchdog();
  for (let runs = 0; runs < 200 && watchdog.kills.size === 0; runs++) {
    writeEntry({ event: "progress", progress: `${runs} of 200 runs were done` });
    vi.advanceTimersByTime(1000);
  }
  expect(watchdog.kills.get(suite)?.reason).toBe("part-timeout");
});

test("a machine that is three times slower gets three times as long, for a test and for a part", () => {
  const { watchdog, writeEntry } = startWatchdog(3);
  for (let i = 0; i < 4; i++) {
    writeEntry({ event: "progress", progress: undefined });
    vi.advanceTimersByTime(11_000);
  }
  expect(watchdog.kills.size).toBe(0);
  vi.advanceTimersByTime(2000);
  expect(watchdog.kills.get(suite)?.reason).toBe("unresponsive");
  expect(watchdog.usedMs().get(suite)).toBeCloseTo(15_000, -3);
});

test("the slowdown follows the time of the benchmark, up to a cap", () => {
  const measure = (roundMs: number) => {
    let readings = 0;
    return measureSlowdown(() => roundMs * readings++);
  };
  expect(measure(3)).toBeCloseTo(1.5 * measure(2));
  expect(measure(1000)).toBe(maxSlowdown);
});

test("a slow start of the benchmark doesn't stretch the limits", () => {
  let nowMs = 0;
  expect(measureSlowdown(() => (nowMs += nowMs < 100 ? 50 : 2))).toBeCloseTo(5);
});

test("after a runaway loop, the next test gets the shorter limit", () => {
  const { watchdog, writeEntry } = startWatchdog();
  const outcome = { status: "failed", message: "", anomaly: commonAnomalies.runawayLoop } as const;
  writeEntry({ event: "end", test: "two and two are four", outcome });
  writeEntry({ event: "start", test: "zero changes nothing" });
  vi.advanceTimersByTime(3000);
  expect(watchdog.kills.get(suite)).toMatchObject({ reason: "unresponsive", testMs: 2000 });
});

test("a test that starts while the machine is measured isn't killed for the time of the one before it", () => {
  const { watchdog, writeEntry } = startWatchdog("measured");
  let readings = 0;
  const clock = vi.spyOn(process, "cpuUsage").mockImplementation(() => {
    if (readings === 0) writeEntry({ event: "start", test: "zero changes nothing" });
    return { user: 390 * readings++, system: 0 };
  });
  onTestFinished(() => clock.mockRestore());
  vi.advanceTimersByTime(6000);
  expect(readings).toBeGreaterThan(0);
  expect(watchdog.kills.size).toBe(0);
  vi.advanceTimersByTime(4000);
  expect(watchdog.kills.get(suite)?.reason).toBe("unresponsive");
});

test("the allowance for crossing into a sandbox isn't charged, up to nine tenths of the CPU time", () => {
  const idle = { location: 0, cpuMs: 0, idleMs: 0, residentBytes: 0, hotLocation: -1 };
  const charge = (allowedMs: number) => computeChargedMs(100, idle, { ...idle, cpuMs: 100, allowedMs });
  expect([0, 60, 500].map(charge)).toEqual([100, 40, 10]);
});
