import { type Actor, machineOf } from "./actor.ts";
import type { Effect, SimEvent } from "./events.ts";
import { Heap } from "./heap.ts";
import { app, type NodeId } from "./node.ts";

/** A planned event. All kinds have the same shape, because the heap holds millions of them. */
export interface Entry {
  ms: number;
  order: number;
  readonly kind: "start" | "message" | "timer" | "action";
  readonly actor: Actor | undefined;
  /** `message`: who sent it. */
  readonly from: Actor | undefined;
  /** The message, the timer or the action. */
  readonly value: unknown;
  /** `timer`: its key. */
  readonly key: string;
  /** `start`, and `message` inside a machine: the life to which it belongs, or −1. */
  readonly life: number;
  /** The row of the trace that led to it. */
  readonly cause: number;
}

/** The sender of a message, as the receiver sees it. Its own application is `app`. */
function senderOf(from: Actor, to: Actor): NodeId {
  if (from !== to.colocated) return from.id;
  return to.inApp ? to.id : app;
}

/** An event while it happens. The kernel adds the effects when the handler has returned. */
export type QueuedEvent = { -readonly [field in keyof SimEvent]: SimEvent[field] };

const none: readonly Effect[] = [];

/** `next` returns this event, and the invariants see it when its effects are known. */
export function happeningOf(
  kind: SimEvent["kind"],
  ms: number,
  actor: Actor,
  from?: Actor,
  message?: unknown,
  timer?: unknown,
): QueuedEvent {
  const sender = from && senderOf(from, actor);
  // One literal, so that all events have one shape: this runs once an event.
  return {
    index: -1,
    ms,
    kind,
    node: actor.id,
    inApp: actor.inApp,
    from: sender,
    message,
    timer,
    effects: none,
  };
}

/** The planned events, in the order in which they will happen, and the virtual time. */
export class EventQueue {
  now = 0;
  readonly #heap = new Heap<Entry>();
  #order = 0;

  /** The first entry, if its time has come by then. */
  pop(untilMs: number): Entry | undefined {
    const first = this.#heap.first;
    return first === undefined || first.ms > untilMs ? undefined : this.#heap.pop();
  }

  /** A message between machines. `cause` is the row of the trace that led to it, here and below. */
  message(ms: number, to: Actor, from: Actor, message: unknown, cause: number): void {
    this.#push(ms, "message", to, from, message, "", -1, cause);
  }

  /** A message inside one machine. It arrives at once, unless the machine has crashed by then. */
  localMessage(to: Actor, from: Actor, message: unknown, cause: number): void {
    this.#push(this.now, "message", to, from, message, "", machineOf(from).incarnation, cause);
  }

  /** The timer runs out only if the actor's `timers` still have this entry under its key. */
  timer(ms: number, of: Actor, timer: unknown, key: string, cause: number): Entry {
    return this.#push(ms, "timer", of, undefined, timer, key, -1, cause);
  }

  /** The start of the next life. */
  start(ms: number, actor: Actor): void {
    this.#push(ms, "start", actor, undefined, undefined, "", actor.incarnation, -1);
  }

  action(ms: number, call: () => void): void {
    this.#push(Math.max(ms, this.now), "action", undefined, undefined, call, "", -1, -1);
  }

  /** An event that had to wait happens now. */
  again(entry: Entry): void {
    entry.ms = this.now;
    entry.order = this.#order++;
    this.#heap.push(entry);
  }

  #push(
    ms: number,
    kind: Entry["kind"],
    actor: Actor | undefined,
    from: Actor | undefined,
    value: unknown,
    key: string,
    life: number,
    cause: number,
  ): Entry {
    const entry = { ms, order: this.#order++, kind, actor, from, value, key, life, cause };
    this.#heap.push(entry);
    return entry;
  }
}
