import type { Effect } from "./events.ts";
import type { PendingEvent } from "./options.ts";

/** The event that a handler is about to receive. */
export type ObservedEvent = Pick<PendingEvent, "kind" | "node"> &
  Partial<Pick<PendingEvent, "from" | "message" | "timer">>;

/** Watches the handlers of all nodes, whether a simulation, the model checker or a `NodeHarness` runs them. */
export interface HandlerObserver {
  /** Called before a handler runs, with the true time in ms. */
  onEnter(event: ObservedEvent, ms: number): void;
  /** Called after the handler has returned or thrown, with the effects that it requested. */
  onExit(effects: readonly Effect[]): void;
  /** Called when a test crashes a `NodeHarness`, with the number of effects applied if it interrupted a handler. */
  onCrash(node: string, lostWrites: number, appliedEffects: number | undefined): void;
}

/** The current observer, if any. */
export let handlerObserver: HandlerObserver | undefined;

/** Sets or removes the observer. Replays use it to follow tests that record no trace of their own. */
export function setHandlerObserver(observer: HandlerObserver | undefined): void {
  handlerObserver = observer;
}
