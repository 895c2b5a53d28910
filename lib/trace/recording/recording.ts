import type { Operation } from "#lib/history";
import type { InjectedFault } from "#lib/nemesis";
import type { ComponentEvent, EffectSource, Failure, RowDetail, RowKind, Rule } from "#lib/sim";
import type { DecisiveReason } from "./decisive-row.ts";
import type { InterruptedHandler } from "./effect-sources.ts";
import type { ExecutedCode } from "./executed-code.ts";
import type { JsonChange } from "./json-changes.ts";

/** A run as plain JSON, with everything that is needed to draw it at any point in time. */
export interface Recording {
  /** The replay string that reproduces the run, if it has one. */
  readonly replay?: string;
  /** The replay string with which the run can be taken over, if it can be. It survives an edit of the code. */
  readonly takeover?: string;
  /** Everyone who takes part: first the servers, and then the others in order of appearance. */
  readonly actors: readonly RecordedActor[];
  /** The events and their effects, in the order in which they happened. */
  readonly events: readonly RecordedEvent[];
  /** Set if the events don't say what they changed in memory, because the run was too long to record that. */
  readonly lacksMemory?: true;
  /** The clients' operations, if the scenario keeps a history. */
  readonly operations: readonly RecordedOperation[];
  /** The faults that were injected. */
  readonly faults: readonly InjectedFault[];
  /** The virtual time from which the scenario ignores injected faults, in ms. It is 0 if it accepts none. */
  readonly faultsEndMs: number;
  /** The nodes that the scenario protects from crashes. */
  readonly immuneNodes?: readonly string[];
  /** The virtual time at which the recording ends, in ms. */
  readonly endMs: number;
  /** The reason that the run failed, if it did, with the actors that the failure concerns. */
  readonly failure?: Pick<Failure, "message" | "ms"> & {
    /** The rule that was violated, unless it goes without saying. */
    readonly rule?: Rule;
    /** The name of the anomaly, such as "Lost write". */
    readonly anomalyName?: string;
    readonly actors: readonly string[];
    /** The keys, IDs, values and field names that the failure is about. */
    readonly subjects?: readonly string[];
    /** The injected faults, in the order in which they took effect. A script's own faults aren't among them. */
    readonly faults?: readonly RecordedFault[];
    /** What a drawing says in place of the message, where that is shown next to it. */
    readonly caption?: string;
  };
}

/** An injected fault of a failing run, or a group of related ones. */
export interface RecordedFault {
  /** One sentence without a final period, such as "the 3rd message from n1 to n2 is lost". */
  readonly text: string;
  /** The numbers of the events that show it: a crash, a fault's own event, or the deliveries and losses of messages. */
  readonly events: readonly number[];
  /** The time by which it delayed the message of each of those events, in ms. */
  readonly delaysMs?: readonly number[];
}

/** One participant in a recorded run. */
export interface RecordedActor {
  /** The name that events use, such as "n1", "c1" or "n1's app". */
  readonly id: string;
  /** A `"server"` runs the code under test. A `"peer"` is a server that a test plays, so its state is unknown. */
  readonly kind: "server" | "client" | "peer";
  /** The server on whose machine a local application runs. */
  readonly host?: string;
}

/** An event, one effect of its handler, or a change to the network. */
export interface RecordedEvent {
  /** A `"cut"` or `"heal"` blocks or restores `links`. The other kinds are those of trace rows and annotations. */
  readonly kind: RowKind | "setTimer" | "cancelTimer" | "cut" | "heal" | "pause" | "resume";
  /**
   * The event number that text traces print. A send has the number of its message's first delivery or loss, and any
   * other effect has the number of its handler's event. It is absent if text traces don't show the event.
   */
  readonly number?: number;
  /** The virtual time, in ms. */
  readonly ms: number;
  /** The actor at which it happened, or "" if it concerns the whole run. A loss happens at the receiver. */
  readonly actor: string;
  /** The receiver of a `"send"`, or the sender of a `"message"` or `"lost"` event. */
  readonly peer?: string;
  /** The index in `events` of the send of a delivery or loss, or of the event whose handler had this effect. */
  readonly cause?: number;
  /** The message, timer or disk write. A delivery or loss has none, because its send has the message. */
  readonly payload?: unknown;
  /** Free text: a log line, a description of a fault, or the reason that a message was lost. */
  readonly note?: string;
  /** Why a message was lost, or what a fault announces. A fault that a scenario scripts has none. */
  readonly reason?: RowDetail["reason"];
  /** Set if a fault's note says only what happens to the actor, without naming it. */
  readonly lacksSubject?: RowDetail["lacksSubject"];
  /** The virtual time at which a timer that was set will fire, in ms. */
  readonly dueMs?: number;
  /** The one-way links that are cut or healed. */
  readonly links?: readonly (readonly [from: string, to: string])[];
  /**
   * The changes that the whole handler made to the server's fields. Maps appear as objects, sets as arrays, and private
   * fields without their `#`. One that starts out undefined is listed as removed. A crash clears the memory without listing changes.
   */
  readonly memory?: readonly JsonChange[];
  /** What the server's components received and emitted. A message to or from another server has only its `type`. */
  readonly components?: readonly ComponentEvent[];
  /** The lines that the handler printed to the console. */
  readonly printed?: readonly string[];
  /** The number of effects that the handler requested. It is absent unless a handler ran and returned. */
  readonly effectCount?: number;
  /** The code that the handler ran, if it was compiled for a replay and didn't run in a sandbox. */
  readonly executed?: ExecutedCode;
  /** Marks the one handler or send of a failing run from which to start looking for the bug. */
  readonly decisive?: DecisiveReason;
  /** The disk after a crash in which unsynced writes survived. Otherwise the disk follows from the writes and syncs. */
  readonly disk?: DiskContents;
  /** The statement of the learner's code that requested this effect, if the code was compiled for a replay. */
  readonly source?: EffectSource;
  /** The handler that a crash interrupted, with the effects that it did and didn't get to apply. */
  readonly interrupted?: InterruptedHandler;
}

/** The contents of a disk, as JSON. */
export interface DiskContents {
  /** The key-value store. */
  readonly records: { readonly [key: string]: unknown };
  /** The retained log entries. */
  readonly log: readonly unknown[];
  /** The log index of the first retained entry. */
  readonly logStart: number;
}

/** A client's operation. `isWitness` is set if it is one of those that demonstrate the run's failure. */
export type RecordedOperation = Operation<unknown, unknown> & { readonly isWitness?: true };
