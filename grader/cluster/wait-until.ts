import { setTimeout as pause } from "node:timers/promises";

const pollMs = 20;

/** Polls a condition, and returns whether it came true in time. */
export async function waitUntil(
  isDone: () => boolean | Promise<boolean>,
  timeoutMs: number,
): Promise<boolean> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await isDone())) {
    if (performance.now() > deadlineMs) return false;
    await pause(pollMs);
  }
  return true;
}
