import type { DiskWrite } from "./disk.ts";
import type { Adversary, Invariant, Recorder, SimEvent } from "./events.ts";
import type { SafetyProperty } from "./invariants/safety-property.ts";
import type { Context, Node } from "./node.ts";
import type { NodeId } from "./node-id.ts";
import type { RandomRedraw } from "./redrawn-stream.ts";
import type { Simulation } from "./simulation.ts";

/** A node with any message and timer types. */
export type AnyNode = Node<unknown, unknown>;

/**
 * Trusted test code that takes part in a simulation, usually as a client. Unlike a node, it never crashes.
 *
 * If it is registered under a node's ID, it is that node's local application: it sends to the node's ID, the
 * node sends to `app`, and their messages bypass the network. Under any other ID, it is a client on the
 * network.
 */
export interface Application<Message = never, Timer = never> extends Node<Message, Timer> {
  /** Called when the node on the same machine crashes. Undelivered messages between the two are lost. */
  onCrash?(ctx: Context<Message, Timer>): void;
}

/** An application with any message and timer types. */
export type AnyApplication = Application<unknown, unknown>;

/** The configuration of a {@link Simulation}. */
export interface SimulationOptions {
  /** The seed of every node's `ctx.random`, an integer from 0 to 2⁵³ − 1. */
  readonly seed: number;
  /** Changes the nodes' random numbers partway through the run. */
  readonly redraw?: RandomRedraw | undefined;
  /** A factory for each node. It is called with 0 at startup, with 1 after the first crash, and so on. */
  readonly nodes: { readonly [id: NodeId]: (incarnation: number) => AnyNode };
  /** The writes that are already durable on some nodes' disks when the run starts. Other disks start empty. */
  readonly disks?: { readonly [id: NodeId]: readonly DiskWrite[] } | undefined;
  /** The clients and local applications, by ID. */
  readonly applications?: { readonly [id: NodeId]: AnyApplication };
  /** The source of message and crash faults. Without one, only scripted faults occur. */
  readonly adversary?: Adversary;
  /** The invariants to check after every event, such as those from `never` in `#lib/check`. */
  readonly invariants?: Iterable<Invariant | SafetyProperty>;
  /**
   * Whether `step`, `runUntil` and `finish` throw once a handler has thrown or an invariant is violated. If not, the
   * caller must read {@link Simulation.failure}.
   *
   * @default true
   */
  readonly throwsOnFailure?: boolean;
  /**
   * A callback that runs after every event that passes the invariants. Use it to inject faults at exact
   * points.
   */
  readonly script?: (sim: Simulation, event: SimEvent) => void;
  /** Is called whenever a node's handler reads one of its clocks. */
  readonly onClockRead?: (() => void) | undefined;
  /** The destination for the run's trace. Without one, no trace is kept. */
  readonly recorder?: Recorder;
  /**
   * The one-way network latency in whole ms, as a constant or as a function of the link.
   *
   * @default 10
   */
  readonly delayMs?: number | ((from: NodeId, to: NodeId) => number);
  /**
   * The time for which a sync keeps its node busy, in whole ms. The handler's later messages and timers start when the
   * sync ends, and the node's other events wait until then. The writes are durable at once, so this is only for
   * measuring, and not for testing crashes.
   *
   * @default 0
   */
  readonly syncMs?: number | undefined;
  /** The time for which a message keeps a node busy in the same way, in ms, unless the node sent it to itself. @default 0 */
  readonly handlingMs?: number | ((message: unknown) => number) | undefined;
  /**
   * The minimum half-width of the interval returned by `ctx.clock()`, in ms.
   *
   * @default 0
   */
  readonly uncertaintyMs?: number;
  /** Returns whether to drop the n-th message (counting from 0) sent from `from` to `to`. */
  readonly shouldDrop?: (from: NodeId, to: NodeId, message: unknown, n: number) => boolean;
}

/** An event whose handler has not run yet, as returned by {@link Simulation.next}. */
export interface PendingEvent {
  /** The type of event, which determines the handler. Both `"start"` and `"restart"` go to `onStart`. */
  readonly kind: "start" | "restart" | "message" | "timer";
  /** The node at which the event occurs. */
  readonly node: NodeId;
  /** Whether the event is for the node's local application rather than for the node itself. */
  readonly inApp: boolean;
  /** The sender, if `kind` is `"message"`. */
  readonly from: NodeId | undefined;
  /** The message, if `kind` is `"message"`. */
  readonly message: unknown;
  /** The timer, if `kind` is `"timer"`. */
  readonly timer: unknown;
}
