import { readFileSync } from "node:fs";
import { join } from "node:path";

/** What a fork's lifeline notes ten times a second, also when the work never comes back. */
export interface Heartbeat {
  /** The number of the loop or function of the work that ran last; -1 if none did. */
  readonly location: number;
  /** How long the fork has had a processor, in ms. */
  readonly cpuMs: number;
  /** How long it has waited with nothing to do, in ms. A fork that waits for a processor does not count here. */
  readonly idleMs: number;
  /** What it holds in memory. */
  readonly residentBytes: number;
  /** The loop or function that was seen most often in the last two seconds, if the work went from one to another; -1 if it did not. */
  readonly hotLocation: number;
}

export function getHeartbeatPath(folder: string, pid: number): string {
  return join(folder, `${pid}.pulse`);
}

/** The last pulse of a fork; undefined if it has none yet. */
export function readHeartbeat(folder: string, pid: number): Heartbeat | undefined {
  try {
    const numbers = readFileSync(getHeartbeatPath(folder, pid), "utf8").split(" ").map(Number);
    const [site = Number.NaN, processorMs = 0, idleMs = 0, residentBytes = 0, oftenAt = -1] = numbers;
    return Number.isNaN(site)
      ? undefined
      : { location: site, cpuMs: processorMs, idleMs, residentBytes, hotLocation: oftenAt };
  } catch {
    return undefined;
  }
}

const idleShare = 1 / 3;
const leastShare = 1 / 30;

/**
 * How much of the time that has passed counts against a fork: what it computed, and a third of what it idled. A fork that waits for a
 * processor on a busy machine pays next to nothing, so a verdict does not depend on what else runs there.
 */
export function computeChargedMs(
  passedMs: number,
  before: Heartbeat | undefined,
  now: Heartbeat | undefined,
): number {
  const computedMs = (now?.cpuMs ?? 0) - (before?.cpuMs ?? 0);
  const idleMs = (now?.idleMs ?? 0) - (before?.idleMs ?? 0);
  return Math.min(passedMs, Math.max(computedMs, idleMs * idleShare, passedMs * leastShare));
}
