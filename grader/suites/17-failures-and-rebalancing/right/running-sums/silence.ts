export function falseAlarms(gapsMs: readonly number[], timeoutMs: number): number {
  let alarms = 0;
  for (const gap of gapsMs) if (gap > timeoutMs) alarms += 1;
  return alarms;
}

/** Tries each timeout that can be the answer. */
export function shortestTimeout(gapsMs: readonly number[], mostAlarms: number): number {
  let best = Number.POSITIVE_INFINITY;
  for (const timeout of [0, ...gapsMs]) {
    if (timeout < best && falseAlarms(gapsMs, timeout) <= mostAlarms) best = timeout;
  }
  return best;
}
