import type { DurabilityWatcher } from "#lib/harness";
import type { Anomaly, Effect, Node, NodeId } from "#lib/sim";
import type { ModelEvent } from "./generated.ts";

/** The longest that a node may postpone an action in order to batch it. "How a node works" states this bound. */
export const maxBatchMs = 5;

/**
 * The events that `checkNode` adds to every model, with their default weights as a percentage of the total weight of
 * the model's own events.
 */
export const defaultFaultWeights = {
  /** A message in flight arrives, often not the oldest. */
  deliver: 400,
  /** A message in flight is lost. */
  drop: 20,
  /** A message that another node sent earlier, even before a crash, arrives again. */
  duplicate: 25,
  /** Up to three times `timeScaleMs` passes. */
  wait: 25,
  /** The network delivers everything promptly for a while, which lets a run reach the later stages of a protocol. */
  healthyPeriod: 15,
  /** Nothing arrives, and everything sent is lost, for up to 300 times `timeScaleMs`. */
  outage: 2,
  /** The node's clock jumps forward or back, by up to a day. */
  clockJump: 6,
  /** The node crashes between handlers, and restarts. */
  crash: 6,
  /** The node crashes partway through the effects of a later handler, and restarts. */
  crashInHandler: 10,
} as const;

/**
 * The contract of one node, and the behavior of everything around it.
 *
 * A model follows the run through its `on…` methods, and asserts in `onSend` that the contract allows each message. It
 * must accept every correct design, so it never predicts what the node will send, or in which handler.
 */
export interface NodeModel<Message> {
  readonly self: NodeId;
  /** The IDs that the node may send to, in addition to itself and `app`. */
  readonly peers: readonly NodeId[];
  /** The protocol's typical timeout, in ms. Waits, outages and downtime are multiples of it. */
  readonly timeScaleMs: number;
  /** The protocol's own events, such as a client's request or a rival's takeover. */
  readonly events: { readonly [name: string]: ModelEvent };
  /** Names the events that must not postpone a retry for good. A few runs end with a steady stream of each. */
  readonly busyEvents?: readonly string[];
  /** Overrides {@link defaultFaultWeights}. Use 0 only for a fault that the stub rules out. */
  readonly faultWeights?: { readonly [name in keyof typeof defaultFaultWeights]?: number };
  /** Delivers the node's messages to itself immediately and exactly once. Set it if the stub guarantees that. */
  readonly hasReliableLoopback?: boolean;
  /**
   * The types of the replies to the node's own requests. Repeating one must not make the node send to `app`, unless the
   * node has repeated the request.
   */
  readonly replyTypes?: readonly string[];
  /** Makes every outage check that a node with unfinished work is still retrying at the end of it. */
  readonly retries?: {
    /** The longest that the stub's pace lets the node stay silent, in ms. */
    readonly paceMs: number;
    /** The anomaly that giving up is. */
    readonly anomaly: Anomaly;
    /** Returns what the node should be retrying, as a noun phrase such as "the write of x", or undefined. */
    describeWork(): string | undefined;
  };
  /** Names the effects after which to try a crash. The run fails only if the restarted node has forgotten something. */
  readonly watcher?: DurabilityWatcher<Message> | undefined;
  /** Creates a new incarnation of the submission's node. */
  createNode(): Node<Message, unknown>;
  /** Runs before each start, including the first. */
  onStart?(): void;
  /** Runs just before the node handles a message, including a duplicate. */
  onDeliver?(from: NodeId, message: Message): void;
  /** Runs for each message that the node sends, in order. */
  onSend(to: NodeId, message: Message): void;
  /** Runs for each disk write and sync, in order with `onSend`. Use it only for a layout that the stub fixes. */
  onDiskEffect?(effect: Extract<Effect, { effect: "write" | "sync" }>): void;
  /** Runs when one of the node's messages reaches a peer, which may be late, twice or never. Reply with `enqueue`. */
  onPeerReceive?(peer: NodeId, message: Message): void;
  /** Runs after a crash. The node may have applied any prefix of its last handler's effects. */
  onCrash?(): void;
  /** Runs after every event. */
  check?(): void;
  /** Runs after the last event, once crashes have stopped. Check liveness here, with `runHealthy`. */
  finish?(): void;
}
