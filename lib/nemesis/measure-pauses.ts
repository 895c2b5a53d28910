import type { NodeId, SimEvent } from "#lib/sim";

/**
 * Estimates how long a node has been paused in all, in ms, from how late its timers fired. A slow clock adds a little.
 *
 * @param events The events of a run, from its start.
 */
export function measurePauses(node: NodeId, events: readonly SimEvent[]): number {
  const dueTimes = new Map<unknown, number>();
  let pausedMs = 0;
  let lastMs = 0;
  for (const { kind, timer, ms, effects } of events.filter((event) => event.node === node && !event.inApp)) {
    if (kind === "timer") pausedMs += Math.max(0, ms - Math.max(lastMs, dueTimes.get(timer) ?? ms));
    for (const effect of effects)
      if (effect.effect === "setTimer") dueTimes.set(effect.timer, ms + effect.delayMs);
    lastMs = ms;
  }
  return pausedMs;
}
