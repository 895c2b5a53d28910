import type { QueueEntry } from "./event-queue.ts";
import type { SimEvent } from "./events.ts";
import { getTypeName } from "./json.ts";

/** Completes the error message for a node that exceeded its send limit while handling `event`. */
export function describeFlood(flood: string, event: SimEvent | undefined): string {
  const when = event === undefined ? "" : `, ${describeTrigger(event)}`;
  return `${flood}${when}: check for an endless chain of messages or timers`;
}

/** Returns the error message for a run in which events keep occurring but virtual time doesn't advance. */
export function describeLivelock({ actor, ms, kind, value }: QueueEntry): string {
  const at = `${actor?.name} reached 50,000 events at ${ms} ms without time advancing`;
  if (kind === "timer")
    return `${at}, most recently ${describeTimer(value)}: check for a 0 ms timer that keeps setting itself`;
  return `${at}, most recently ${getTypeName(value)}: check for an endless exchange between a node and its application`;
}

/** Returns a phrase for a timer, such as "the timer Retry", or "a timer" if it has no name. */
export function describeTimer(timer: unknown): string {
  const name = typeof timer === "string" ? timer : getTypeName(timer, "");
  return name === "" ? "a timer" : `the timer ${name}`;
}

function describeTrigger({ kind, from, message, timer }: SimEvent): string {
  if (kind === "message") return `while handling ${getTypeName(message)} from ${from}`;
  return kind === "timer" ? `when ${describeTimer(timer)} fired` : "during startup";
}
