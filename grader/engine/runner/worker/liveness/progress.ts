/*
 * Tells a slow test from one that hangs. A test makes progress whenever it has counted more events or steps, or says so
 * itself, and each report restarts the watchdog's timer. Progress can't go on forever, because the counts are limited.
 */

import { commonAnomalies } from "#engine/course/rules.ts";
import { setProgressReporter } from "#engine/testkit/context/progress.ts";
import { defaultRuns, getSettings } from "#engine/testkit/context/settings.ts";
import { getResetCount, getStepCount, setWorkListener, stepsPerCheckpoint } from "#lib/exercise";
import { pluralize } from "#lib/text";
import type { TestOutcome } from "../journal.ts";

/**
 * The maximum number of events, which are handler calls and generated runs, in a test with the default number of runs.
 * A correct node with a 1 ms tick needs 11 million in the longest test.
 */
export const maxEventsPerTest = 30_000_000;

/** The maximum number of steps in a test with the default number of runs. */
export const maxStepsPerTest = 5_000_000_000;

/** The number of events that count as progress. One isn't enough, or every handler could take seconds. */
const eventsPerCheckpoint = 20;

const minReportIntervalMs = 250;

/** A test that took this long to reach a counted limit is one that nobody wants to wait for a second time. */
const longWaitMs = 4000;

/** A single node's limits are reported as misuse, but so are slips that take far fewer events than this to find. */
const minEventsOfEndlessMisuse = 100_000;

/** Reads the wall clock. The simulator shadows `performance.now` with a method that throws while a handler runs. */
const readClock = (): number => Object.getPrototypeOf(performance).now.call(performance);

type ProgressListener = (progress: string | undefined) => void;

interface TestMeter {
  readonly start: { readonly events: number; readonly steps: number; readonly ms: number };
  /** The test's counts at its last checkpoint. */
  events: number;
  steps: number;
  reportedAtMs: number;
  /** The limit that the test has exceeded, such as "30,000,000 events". */
  exceeded?: string;
}

let listener: ProgressListener | undefined;
let meter: TestMeter | undefined;
let hasWaitedForLoop = false;

/**
 * Sets the function that receives a suite's progress reports, which have no text if they come from the counts. Tests
 * are metered only while there is one.
 */
export function setProgressListener(newListener: ProgressListener | undefined): void {
  listener = newListener;
  setProgressReporter(newListener);
  meter = undefined;
  hasWaitedForLoop = false;
  setWorkListener(newListener && checkCounts);
}

/** Starts counting a test's events and steps from zero. */
export function startTestMeter(): void {
  const start = { events: getResetCount(), steps: getStepCount(), ms: readClock() };
  meter = { start, events: 0, steps: 0, reportedAtMs: start.ms };
}

/** Stops counting, and returns the test's outcome: a failure if it exceeded a limit, and otherwise the given one. */
export function stopTestMeter(outcome: TestOutcome): TestOutcome {
  const result = meter?.exceeded === undefined ? outcome : describeExcess(meter.exceeded);
  // The next test probably runs into the same loop, so from now on, counts alone don't hold off the watchdog.
  if (meter && isEndless(result, meter)) hasWaitedForLoop ||= readClock() - meter.start.ms > longWaitMs;
  meter = undefined;
  return result;
}

/** Returns whether the suite has waited so long for a loop that its remaining tests have less time. */
export function isImpatient(): boolean {
  return hasWaitedForLoop;
}

function isEndless({ anomaly }: TestOutcome, { events }: TestMeter): boolean {
  const { runawayLoop, flood, misuse } = commonAnomalies;
  if (anomaly?.name === misuse.name) return events >= minEventsOfEndlessMisuse;
  return anomaly?.name === runawayLoop.name || anomaly?.name === flood.name;
}

function describeExcess(limit: string): TestOutcome {
  return {
    status: "failed",
    kind: "RunawayLoop",
    anomaly: commonAnomalies.runawayLoop.of(),
    message:
      `The test was stopped after ${limit}, far more than it needs. ` +
      "Look for timers or messages that multiply, and for work that every call repeats.",
  };
}

function checkCounts(): void {
  if (!meter) return;
  const events = getResetCount() - meter.start.events;
  const steps = getStepCount() - meter.start.steps;
  if (events - meter.events < eventsPerCheckpoint && steps - meter.steps < stepsPerCheckpoint) return;
  const scale = Math.ceil(getSettings().runs / defaultRuns);
  if (events > scale * maxEventsPerTest) meter.exceeded ??= pluralize(scale * maxEventsPerTest, "event");
  if (steps > scale * maxStepsPerTest) meter.exceeded ??= pluralize(scale * maxStepsPerTest, "step");
  // The name makes the testkit end the test instead of trying another run.
  if (meter.exceeded) throw Object.assign(new Error(meter.exceeded), { name: "RunawayLoop" });
  meter.events = events;
  meter.steps = steps;
  const nowMs = readClock();
  if (hasWaitedForLoop || nowMs - meter.reportedAtMs < minReportIntervalMs) return;
  meter.reportedAtMs = nowMs;
  listener?.(undefined);
}
