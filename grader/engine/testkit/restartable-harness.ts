import {
  type Node,
  NodeHarness,
  type NodeHarnessOptions,
  type NodeId,
  type SentMessage,
  type SurvivingWrites,
} from "#lib/sim";
import { type CrashPoint, crashPoints } from "./crash-points.ts";
import { maxBatchMs } from "./node-model.ts";

/**
 * Delivers a message and then advances the time by {@link maxBatchMs}, because a node may act from a timer instead of
 * in the handler. Returns the messages that it sent in that time.
 */
export function receiveAndSettle<Message, Timer>(
  node: NodeHarness<Message, Timer>,
  from: NodeId,
  message: Message,
): SentMessage<Message>[] {
  return [...node.receive(from, message), ...node.advance(maxBatchMs)];
}

/**
 * The base class for a suite's single-node harness. It pairs a {@link NodeHarness} with a node factory, so that every
 * restart gets a new object and only the disk survives. Subclasses add the vocabulary of their protocol.
 *
 * The constructor starts the node before a subclass's fields are initialized, so the first start calls no hook. A
 * subclass that needs the messages from that start reads `this.node.sent` in its own constructor.
 *
 * @example
 * const create = () => new RestartableHarness(() => new Server(), { self: "n1", peers: ["c1"] });
 * for (const crash of create().listCrashPoints("c1", put)) {
 *   const n1 = create();
 *   const { before } = n1.receiveCrashAndRestart("c1", put, crash);
 *   // If `before` contains an acknowledgment, check that n1 still has the value.
 * }
 */
export class RestartableHarness<Message, Timer = unknown> {
  /** The node under test. Calling its methods directly bypasses the hooks. */
  readonly node: NodeHarness<Message, Timer>;
  readonly #createNode: () => Node<Message, Timer>;

  /** Creates a node on an empty disk and starts it, unless `options.startsDown` is set. */
  constructor(createNode: () => Node<Message, Timer>, options: NodeHarnessOptions) {
    this.#createNode = createNode;
    this.node = new NodeHarness(createNode(), options);
  }

  /** Delivers a message and lets the node finish any batch. Returns the messages that it sent in that time. */
  receiveAndSettle(from: NodeId, message: Message): SentMessage<Message>[] {
    return receiveAndSettle(this.node, from, message);
  }

  /** Starts a new incarnation from the durable disk contents, and returns the messages that `onStart` sent. */
  restart(): SentMessage<Message>[] {
    const sent = this.node.restart(this.#createNode());
    this.onRestart?.(sent);
    return sent;
  }

  /** Crashes the node between handlers and restarts it. Returns the messages that `onStart` sent. */
  crashAndRestart(survivingWrites: SurvivingWrites = "none"): SentMessage<Message>[] {
    this.node.crash(survivingWrites);
    return this.restart();
  }

  /** Starts a new incarnation and crashes it after `effectCount` effects of `onStart`. The node stays down. */
  crashDuringStart(effectCount: number, survivingWrites: SurvivingWrites = "none"): void {
    const sent = this.node.restartAndCrash(this.#createNode(), effectCount, survivingWrites);
    this.onInterrupted?.(sent);
  }

  /**
   * Lists the ways in which the node can crash while handling a message. This delivers the message, so try each crash
   * point on a new harness.
   */
  listCrashPoints(from: NodeId, message: Message): CrashPoint[] {
    this.node.receive(from, message);
    return crashPoints(this.node.self, this.node.effects);
  }

  /**
   * Delivers a message, crashes the node at the given point in the handler, and restarts it. Returns the messages
   * sent `before` the crash, and those that `onStart` sent `after` it.
   */
  receiveCrashAndRestart(
    from: NodeId,
    message: Message,
    { count, kept }: Pick<CrashPoint, "count" | "kept">,
  ): { before: SentMessage<Message>[]; after: SentMessage<Message>[] } {
    const before = this.node.receiveAndCrash(from, message, count, kept);
    this.onInterrupted?.(before);
    return { before, after: this.restart() };
  }

  /** A hook that runs after a crash interrupts a handler, with the messages that the handler had sent. */
  protected onInterrupted?(sent: readonly SentMessage<Message>[]): void;

  /** A hook that runs after each restart, with the messages that `onStart` sent. */
  protected onRestart?(sent: readonly SentMessage<Message>[]): void;
}
