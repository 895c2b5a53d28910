import type { Entry } from "./event-queue.ts";
import type { SimEvent } from "./events.ts";
import { typeOf } from "./json.ts";

/** What is said of a node that has sent too much, with the event in which it did. */
export function floodText(flood: string, event: SimEvent | undefined): string {
  const when = event === undefined ? "" : `, ${whenOf(event)}`;
  return `${flood}${when}: does each message or timer lead to the next one without end?`;
}

/** What is said where time stands still, with the event that is next. */
export function stuckText({ actor, ms, kind, value }: Entry): string {
  const at = `${actor?.name} is at its 50,000th event at ${ms} ms`;
  if (kind === "timer") return `${at}, ${timerName(value)}: does a timer of 0 ms set itself again?`;
  return `${at}, ${typeOf(value)}: do a node and its application send each other messages without end?`;
}

/** "the timer Again". */
export function timerName(timer: unknown): string {
  const name = typeof timer === "string" ? timer : typeOf(timer, "");
  return name === "" ? "a timer" : `the timer ${name}`;
}

function whenOf({ kind, from, message, timer }: SimEvent): string {
  if (kind === "message") return `when ${typeOf(message)} came from ${from}`;
  return kind === "timer" ? `when ${timerName(timer)} ran out` : "when it started";
}
