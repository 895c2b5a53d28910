/* Relates the events of a recording to the handlers of its servers. */
import type { Recording } from "./recording.ts";
import { isEffect } from "./trim-recording.ts";

type Run = Pick<Recording, "events">;

/**
 * Returns the index of the handler or the crash that an event belongs to. An effect belongs to its handler, and so does a message
 * that no server gets to handle. The violation belongs to the decisive handler. Other events belong to none.
 */
export function findHandler(run: Run, index: number): number | undefined {
  const event = run.events[index];
  if (!event) return undefined;
  if (event.effectCount !== undefined || event.decisive === "threw" || event.kind === "crash") return index;
  if (event.kind === "violation")
    return findHandler(
      run,
      run.events.findIndex(({ decisive }) => decisive),
    );
  const isArrival = event.kind === "message" || event.kind === "lost";
  return isEffect(event) || isArrival ? findHandler(run, event.cause ?? -1) : undefined;
}

/** Returns the number of the event on which a failing run opens, unless no handler ran. */
export function findOpeningEvent(run: Run): number | undefined {
  const index = run.events.findIndex(({ decisive }) => decisive);
  // A node's first start has no number, but the messages that it sends do.
  return run.events[findHandler(run, index) ?? -1]?.number ?? run.events[index]?.number;
}
