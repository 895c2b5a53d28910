import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The status that a worker's heartbeat thread writes ten times a second, even while the main thread hangs. */
export interface Heartbeat {
  /** The index of the submission's loop or function that ran last, or -1 if none has run. */
  readonly location: number;
  /** The total CPU time of the worker and its sandboxes. */
  readonly cpuMs: number;
  /** The total time that the worker had nothing to do. Time spent waiting for a free core isn't included. */
  readonly idleMs: number;
  /** The resident memory of the worker and its current sandbox. */
  readonly residentBytes: number;
  /** The location sampled most often in the last two seconds, or -1 if the submission is stuck at a single one. */
  readonly hotLocation: number;
  /** The total CPU time that isn't charged, because it pays for crossing into sandboxes. */
  readonly allowedMs?: number;
}

/** Returns the path of a worker's heartbeat file. */
export function getHeartbeatPath(folder: string, pid: number): string {
  return join(folder, `${pid}.heartbeat`);
}

/** Returns a worker's latest heartbeat, or undefined if it hasn't written one yet. */
export function readHeartbeat(folder: string, pid: number): Heartbeat | undefined {
  try {
    const numbers = readFileSync(getHeartbeatPath(folder, pid), "utf8").split(" ").map(Number);
    const [location = Number.NaN, cpuMs = 0, idleMs = 0, residentBytes = 0, hotLocation = -1, allowedMs = 0] =
      numbers;
    return Number.isNaN(location)
      ? undefined
      : { location, cpuMs, idleMs, residentBytes, hotLocation, allowedMs };
  } catch {
    return undefined;
  }
}

/** The most that the allowance for crossing into sandboxes stretches a limit, so that a flood of events still ends. */
export const maxCrossingStretch = 10;

const idleWeight = 1 / 3;
const minWeight = 1 / 30;

/**
 * Returns how much of an interval counts toward a worker's time limits: its CPU time beyond the allowance, or a third
 * of its idle time if that is more. Waiting for a core costs almost nothing, so the load on the machine doesn't affect verdicts. A small
 * minimum charge ensures that even a stopped process eventually times out.
 */
export function computeChargedMs(
  elapsedMs: number,
  previous: Heartbeat | undefined,
  current: Heartbeat | undefined,
): number {
  const cpuMs = (current?.cpuMs ?? 0) - (previous?.cpuMs ?? 0);
  const allowedMs = (current?.allowedMs ?? 0) - (previous?.allowedMs ?? 0);
  const workMs = Math.max(cpuMs - allowedMs, cpuMs / maxCrossingStretch);
  const idleMs = (current?.idleMs ?? 0) - (previous?.idleMs ?? 0);
  return Math.min(elapsedMs, Math.max(workMs, idleMs * idleWeight, elapsedMs * minWeight));
}
