import type { Effect } from "#lib/sim";
import type { Envelope } from "./model-network.ts";

/** A crash, which may wait for a suitable handler to interrupt. */
export interface PlannedCrash {
  /** The number of disk writes that the interrupted handler must have. */
  readonly minWrites: number;
  /**
   * The number of the handler's writes, syncs and messages that happen, modulo the number that it has. So 0 is just before
   * the first of them, and -1 is just before the last.
   */
  readonly position: number;
  /** A bit mask of the unsynced writes that survive. */
  readonly survivingWrites: number;
  /**
   * The time until the restart, in ms.
   *
   * @default 0
   */
  readonly downMs?: number;
}

/** What a crash does to the disk, and how long it lasts. */
export type CrashOutcome = Pick<PlannedCrash, "survivingWrites" | "downMs">;

/** A crash at an exact point of a handler. */
export interface HandlerCrash {
  /** The number of the handler's last effects that don't happen. */
  readonly skippedCount: number;
  /** A bit mask of the unsynced writes that survive. */
  readonly survivingWrites: number;
}

/** The effects that a handler has asked for. */
export interface HandlerEffects {
  readonly effects: readonly Effect[];
  /** The number of earlier handlers' writes that are still unsynced, which a crash can lose too. */
  readonly unsyncedCount: number;
}

/** The hooks through which a sweep crashes the node, and audits it as soon as it has restarted. */
export interface CrashHooks {
  /** Runs for every handler, before its effects are applied. */
  decide(handler: HandlerEffects): HandlerCrash | undefined;
  /** Runs before a message from a peer or the application reaches the node. It may let time pass. */
  beforeDelivery?(envelope: Envelope<unknown>): void;
  /** Runs whenever the node has finished a handler and its messages to itself. It may run the node. */
  onIdle?(): void;
}
