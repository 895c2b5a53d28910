import type { DiskImage, DiskWrite } from "./disk.ts";
import type { NodeId } from "./node.ts";
import type { Simulation } from "./simulation.ts";

/** The effects that a handler asked for, in their order, as plain data. */
export type Effect =
  | { readonly effect: "send"; readonly to: NodeId; readonly message: unknown; readonly fingerprint: number }
  | {
      readonly effect: "setTimer";
      readonly timer: unknown;
      readonly key: string;
      readonly delayMs: number;
      readonly fingerprint: number;
    }
  | { readonly effect: "cancelTimer"; readonly timer: unknown; readonly key: string }
  | { readonly effect: "write"; readonly change: DiskWrite; readonly fingerprint: number }
  | { readonly effect: "sync" }
  | { readonly effect: "log"; readonly text: string };

/** One step of a run, after it happened: the event at a node, and the node's reaction. */
export interface SimEvent {
  /** 0, 1, 2 … in the order in which the events happened. */
  readonly index: number;
  /** Virtual time. */
  readonly ms: number;
  readonly kind: "start" | "message" | "timer" | "crash" | "restart";
  readonly node: NodeId;
  /** True if this happened to the application beside the node, not to the node. */
  readonly inApp: boolean;
  /** `message`: the sender, and the message. */
  readonly from: NodeId | undefined;
  readonly message: unknown;
  /** `timer`: the timer. */
  readonly timer: unknown;
  /** The effects that really happened. If the node crashed, the last ones are missing. */
  readonly effects: readonly Effect[];
}

/**
 * A promise about every state of a run. It sees each event with its effects, and may remember what it needs, so that
 * a check costs little. Make a new one for each run.
 */
export interface Invariant {
  /** The promise as a sentence, with its number in the chapter: "at most one owner serves a key (invariant 2)". */
  readonly name: string;
  /** Called after every event. Returns undefined if the promise holds. */
  onEvent?(event: SimEvent, sim: Simulation): Violation | undefined;
  /** Called when the run is over. */
  onEnd?(sim: Simulation): Violation | undefined;
}

/**
 * How a claim was broken: a sentence with real values, alone or with more for those who tell it. `claim`: its name, if the invariant
 * stands for several. `about`: the keys, numbers and names
 * that the story is about; it tells what mentions one of them, and what befell the machines. `earlier`: the indexes of the events before
 * this one that show it too, so that the story leads to all of them. `operations`: the ids of those
 * operations of the run's history that show it. `isUndecided`: nothing is known to be wrong, but a checker could not find out
 * within its budget, and the text says why.
 */
export type Violation =
  | string
  | {
      readonly text: string;
      readonly invariant?: string;
      readonly about?: readonly string[];
      readonly earlier?: readonly number[];
      readonly operations?: readonly number[];
      readonly isUndecided?: boolean;
    };

/** Why a run was stopped. */
export interface Failure {
  /**
   * `invariant`: a claim was broken. `eventually`: something that must come did not. `misuse`: the library was used in
   * a way that cannot work. `exception`: a handler threw. `flood`: too many messages or events. `undecided`: a checker's budget was too small for the run, and
   * the work isn't at fault.
   */
  readonly kind: "invariant" | "eventually" | "misuse" | "exception" | "flood" | "undecided";
  /** The name of the broken promise, or what the node should have done. */
  readonly invariant: string;
  /** What happened instead, with real values. */
  readonly message: string;
  /** What the story is about, if the claim said so. */
  readonly about?: readonly string[];
  /** The indexes of earlier events that show it, if the claim named any. */
  readonly earlier?: readonly number[];
  /** The operations that show it, if the claim named any. */
  readonly operations?: readonly number[];
  /** The error, if one was thrown. Its stack shows the place. */
  readonly error?: unknown;
  readonly eventIndex: number;
  readonly ms: number;
}

/** What happens to one message. */
export interface MessageFate {
  lost: boolean;
  /** Added to the link's delay. */
  extraMs: number;
  /** A copy arrives this much after the delay of the link, or −1 for no copy. */
  duplicateMs: number;
}

/** Decides which faults happen. Without an adversary, there are none. */
export interface Adversary {
  /** What happens to the n-th message from one node to another (n = 0, 1, …). If undefined, it arrives after the link's delay. */
  decideFate(from: NodeId, to: NodeId, n: number, ms: number): Readonly<MessageFate> | undefined;
  /** How many effects of the node's n-th handler happen before it crashes, or undefined for no crash. */
  decideCrash(node: NodeId, n: number, effectCount: number, ms: number): number | undefined;
  /** How long the n-th crash lasts. */
  decideDownMs(node: NodeId, n: number): number;
  /** Which unsynced writes survive the n-th crash: bit i is the i-th of them. */
  decideSurvivingWrites(node: NodeId, n: number, unsyncedCount: number): number;
}

/** The kernel reports a run to this. `cause` is the number that an earlier call returned, or −1. */
export interface Recorder {
  add(
    kind: RowKind,
    ms: number,
    actor: string,
    cause: number,
    peer?: string,
    payload?: unknown,
    note?: string,
  ): number;
  /**
   * Called after each event of a node, with the row of the event. The node is the object itself: read it at once, and don't keep it.
   * It is undefined after a crash.
   */
  state?(row: number, actor: string, node: object | undefined, disk: DiskImage): void;
}

/** `send` … `mend`: see `Recorder`. A message has a row when it is sent, and one each time it arrives or is lost. */
export type RowKind =
  | "start"
  | "restart"
  | "crash"
  | "send"
  | "message"
  | "lost"
  | "timer"
  | "write"
  | "sync"
  | "log"
  | "fault"
  | "violation";
