import {
  type Node,
  NodeHarness,
  type NodeHarnessOptions,
  type NodeId,
  type SentMessage,
  type SurvivingWrites,
} from "#lib/sim";
import type { CrashHooks } from "./crash-points.ts";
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
 * const n1 = new RestartableHarness(() => new Server(), { self: "n1", peers: ["c1"] });
 * n1.receiveAndSettle("c1", put);
 * n1.crashAndRestart();
 */
export class RestartableHarness<Message, Timer = unknown> {
  /** The node under test. Calling its methods directly bypasses the hooks. */
  readonly node: NodeHarness<Message, Timer>;
  /** Decides which effects happen while `checkCrashSweep` runs a workload. */
  crashHooks: CrashHooks | undefined;
  readonly #createNode: () => Node<Message, Timer>;

  /** Creates a node on an empty disk and starts it, unless `options.startsDown` is set. */
  constructor(createNode: () => Node<Message, Timer>, options: NodeHarnessOptions) {
    this.#createNode = createNode;
    this.node = new NodeHarness(createNode(), {
      ...options,
      decideCrash: (effects) => {
        const crash = this.crashHooks?.decide({ effects, unsyncedCount: this.node.unsyncedCount });
        return crash ? effects.length - crash.skippedCount : options.decideCrash?.(effects);
      },
    });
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
    this.node.restartAndCrash(this.#createNode(), effectCount, survivingWrites);
  }

  /** A hook that runs after each restart, with the messages that `onStart` sent. */
  protected onRestart?(sent: readonly SentMessage<Message>[]): void;
}
