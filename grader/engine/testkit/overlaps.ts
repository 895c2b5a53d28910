/*
 * Makes something else happen to a node while it is waiting to sync. A node with group commit has acted on a request a few
 * milliseconds before the result is durable. Its classic bug is to answer a duplicate or a query from that state at once.
 *
 * A node that syncs in the handler that writes has no such moment, so it gets none of these runs.
 */

import { app, type Effect } from "#lib/sim";
import type { HandlerEffects, WorkloadCrash } from "./crash-points.ts";
import type { Envelope } from "./model-network.ts";
import type { NodeDriver } from "./node-driver.ts";
import { maxBatchMs } from "./node-model.ts";

/** Something that happens between one of a workload's deliveries and the sync that it leads to. */
export interface Overlap {
  /** The delivery's position among those of the workload, from 0. */
  readonly delivery: number;
  readonly kind: "duplicate" | "query" | "timer";
}

/** A handler of a workload, with its place in the run. */
export interface TracedHandler extends HandlerEffects {
  readonly atMs: number;
  /** The position of the delivery that it handles. A timer and a start have none. */
  readonly delivery: number | undefined;
}

/** The longest that a node may take to sync: it may queue a request, and then batch the write. */
export const maxSyncDelayMs = 2 * maxBatchMs;

/** A workload has its overlaps at no more than this many deliveries, which bounds the time to grade it. */
const maxDeliveries = 40;

const isSync = ({ effect }: Effect) => effect === "sync";

/** Returns the position of the handler that syncs from a timer soon after handler `start`, or -1. */
function findDeferredSync(handlers: readonly TracedHandler[], start: number): number {
  const untilMs = (handlers[start]?.atMs ?? 0) + maxSyncDelayMs;
  return handlers.findIndex(
    ({ atMs, delivery, effects }, i) =>
      i > start && atMs <= untilMs && delivery === undefined && effects.some(isSync),
  );
}

/** Lists each kind of overlap for each delivery after which the node deferred a sync. */
export function planOverlaps(handlers: readonly TracedHandler[]): Overlap[] {
  const waiting = handlers.flatMap(({ delivery }, i) =>
    delivery !== undefined && findDeferredSync(handlers, i) >= 0 ? [delivery] : [],
  );
  const deliveries = [...new Set(waiting)];
  const stride = Math.ceil(deliveries.length / maxDeliveries);
  return (["duplicate", "query", "timer"] as const).flatMap((kind) =>
    deliveries.filter((_, i) => i % stride === 0).map((delivery) => ({ delivery, kind })),
  );
}

/**
 * Lists a crash just after the last message of each handler from the overlap until the sync. Each loses every unsynced write.
 *
 * @param handlers The handlers of a trial run that had the overlap.
 */
export function planOverlapCrashes(handlers: readonly TracedHandler[], overlap: Overlap): WorkloadCrash[] {
  const start = handlers.findIndex(({ delivery }) => delivery === overlap.delivery);
  if (start < 0) return [];
  const sync = findDeferredSync(handlers, start);
  const untilMs = (handlers[start] as TracedHandler).atMs + maxSyncDelayMs;
  return handlers.flatMap(({ effects, atMs }, handler) => {
    if (handler <= start || (sync < 0 ? atMs > untilMs : handler > sync)) return [];
    const early = handler === sync ? effects.slice(0, effects.findIndex(isSync)) : effects;
    const appliedCount = early.findLastIndex(({ effect }) => effect === "send") + 1;
    if (appliedCount === 0) return [];
    return {
      handler,
      skippedCount: effects.length - appliedCount,
      survivingWrites: 0,
    };
  });
}

/** Follows a workload's deliveries, and causes at most one overlap. Call its methods from the node's `crashHooks`. */
export class OverlapInjector<Message> {
  /** The position of the delivery that the node is handling, if it is handling one. */
  delivery: number | undefined;
  /** Whether the overlap has happened. A duplicate or a timer isn't always possible. */
  hasOverlapped = false;
  readonly #node: NodeDriver<Message>;
  readonly #overlap: Overlap | undefined;
  readonly #query: (() => void) | undefined;
  readonly #recordStep: (text: string) => void;
  #deliveryCount = 0;
  #envelope: Envelope<Message> | undefined;

  constructor(
    node: NodeDriver<Message>,
    overlap: Overlap | undefined,
    query: (() => void) | undefined,
    recordStep: (text: string) => void,
  ) {
    this.#node = node;
    this.#overlap = overlap;
    this.#query = query;
    this.#recordStep = recordStep;
  }

  beforeDelivery(envelope: Envelope<Message>): void {
    const delivery = this.#deliveryCount++;
    if (delivery === this.#overlap?.delivery) {
      if (this.#overlap.kind === "timer") this.#awaitTimer(envelope);
      else this.#envelope = envelope;
    }
    this.delivery = delivery;
  }

  onIdle(): void {
    const envelope = this.#envelope;
    this.delivery = undefined;
    this.#envelope = undefined;
    if (!envelope) return;
    const { self, faultWeights } = this.#node.model;
    if (this.#overlap?.kind === "query" && this.#query) {
      this.#begin(`more requests reached ${self} just after ${describeEnvelope(envelope)}`);
      this.#query();
    } else if (
      this.#overlap?.kind === "duplicate" &&
      envelope.from !== app &&
      faultWeights?.duplicate !== 0
    ) {
      this.#begin(`${describeEnvelope(envelope)} reached ${self} twice in the same millisecond`);
      this.#node.transmit(envelope);
    }
  }

  /** Holds a message back until the node's next timer, such as a retransmission, is about to fire. */
  #awaitTimer(envelope: Envelope<Message>): void {
    const node = this.#node;
    const { self, timeScaleMs } = node.model;
    const delayMs = node.harness.nextTimerMs - node.nowMs;
    if (delayMs <= maxBatchMs || delayMs > 3 * timeScaleMs) return;
    this.#begin(`${describeEnvelope(envelope)} reached ${self} 1 ms before one of its timers was due`);
    node.advance(delayMs - 1);
  }

  #begin(step: string): void {
    this.hasOverlapped = true;
    this.#recordStep(step);
  }
}

function describeEnvelope({ from, message }: Envelope<unknown>): string {
  return `${from === app ? "the application" : from}'s ${(message as { readonly type?: string }).type}`;
}
