import { type Anomaly, app, type Node, type NodeHarness, type NodeId } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import { fail } from "./assert.ts";
import { NodeDriver } from "./node-driver.ts";
import { maxBatchMs } from "./node-model.ts";

/**
 * A size, or a number of retries, that exceeds the limits that people tend to choose, such as 100, 1,000 and 1,024. It
 * is still small enough for a design that takes quadratic time.
 */
export const largeCount = 1_100;

/** Returns `create(0)`, `create(1)` and so on, {@link largeCount} times by default. */
export function createMany<T>(create: (index: number) => T, count = largeCount): T[] {
  return Array.from({ length: count }, (_, i) => create(i));
}

/** The node of a {@link LargeRun}, and the behavior of its peers. */
export interface LargeRunSetup<Message> {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  createNode(): Node<Message, unknown>;
  /** Runs when one of the node's messages reaches a peer, and returns the peer's reply, if any. */
  respond(peer: NodeId, message: Message): Message | undefined;
}

/**
 * Drives one node through a directed run with thousands of messages. It has no rules of its own, because a model's
 * checks after every event would take quadratic time. The test judges the outcome instead.
 *
 * @example
 * const run = new LargeRun<ReaderMessage>({ self: "r1", peers: ["db"], createNode, respond });
 * for (const request of requests) run.deliver(app, request);
 * run.runHealthy(1000, () => run.results.length >= requests.length);
 */
export class LargeRun<Message> extends NodeDriver<Message> {
  /** The messages that the node has sent to its application. */
  readonly results: Message[] = [];

  constructor({ self, peers, createNode, respond }: LargeRunSetup<Message>) {
    super();
    const onSend = (to: NodeId, message: Message) => void (to === app && this.results.push(message));
    const onPeerReceive = (peer: NodeId, message: Message) => {
      const reply = respond(peer, message);
      if (reply) this.enqueue(peer, reply);
    };
    const model = { self, peers, createNode, onSend, onPeerReceive, timeScaleMs: 1, events: {} };
    this.start(model, { seed: 1, clockMs: 0 });
  }

  /** Delivers every reply from a peer once more, oldest first. */
  repeatReplies(): void {
    for (const envelope of this.network.delivered.filter(({ to }) => to === this.harness.self))
      this.transmit(envelope);
    this.settle();
  }

  /**
   * Asserts that the application has had exactly one result for each `seq`, of the given type, and removes all results.
   *
   * @param situation Says what happened, in full sentences. It follows the anomaly's name.
   * @returns The results, in the order of `seqs`.
   */
  takeResults<Type extends string>(
    seqs: readonly number[],
    type: Type,
    situation: string,
    anomaly: Anomaly,
  ): Extract<Message, { type: Type }>[] {
    const bySeq = new Map<unknown, Message[]>();
    for (const result of this.results.splice(0)) {
      const { seq } = result as { seq?: number };
      bySeq.set(seq, [...(bySeq.get(seq) ?? []).slice(0, 2), result]);
    }
    return seqs.map((seq) => {
      const results = bySeq.get(seq) ?? [];
      if (results.length === 1 && (results[0] as { type?: string }).type === type)
        return results[0] as Extract<Message, { type: Type }>;
      const actual = results.map((result) => formatMessage(result)).join(" and ") || "none";
      const { citations = [] } = anomaly;
      const wrong = results.slice(-1).map((result) => ({ ...result, isLast: true }) as const);
      return fail(
        { ...anomaly, citations: [...citations, { seq }, ...wrong] },
        `${situation} Expected one ${type} with seq ${seq}, got ${actual}`,
      );
    });
  }
}

/** How long a test waits before it checks that a node still remembers what it must remember forever. It is a week. */
export const longWaitMs = 7 * 86_400_000;

/** The number of times that a node wakes up during a long wait before it is paused for the rest. */
const maxWakeUps = 200;

/** What {@link waitLong} needs in order to run a node. A `NodeDriver` has all of it. */
interface WaitingNode {
  readonly harness: Pick<NodeHarness<unknown, unknown>, "nowMs" | "nextTimerMs" | "firedTimerCount">;
  advance(ms: number): unknown;
  /** Without this, a pause just moves the harness's time. */
  pause?(ms: number): void;
}

/**
 * Lets {@link longWaitMs} pass, so that whatever the node would forget after a while is gone. A node with a periodic timer
 * would take too long to simulate, so it is paused for most of that time. Its timers then fire late.
 *
 * A node that makes up for every tick that it has missed would take just as long after the pause, so its wait is cut short.
 */
export function waitLong(node: WaitingNode): void {
  const { harness } = node;
  const startMs = harness.nowMs;
  const untilMs = startMs + longWaitMs;
  /** Returns the number of timers that fire when the pause ends. */
  const pauseUntil = (endMs: number): number => {
    const { firedTimerCount } = harness;
    if (harness.nowMs < endMs) node.pause?.(endMs - harness.nowMs);
    harness.nowMs = Math.max(harness.nowMs, endMs);
    node.advance(0);
    return harness.firedTimerCount - firedTimerCount;
  };
  for (let count = 0; count < maxWakeUps && harness.nowMs < untilMs; count++)
    node.advance(Math.max(0, Math.min(harness.nextTimerMs, untilMs) - harness.nowMs));
  // Pauses that double in length reveal such a node while it has little to make up for: each makes it fire twice as many timers.
  const [first = 0, second = 0] = [1, 2].map(() =>
    pauseUntil(Math.min(untilMs, 2 * harness.nowMs - startMs)),
  );
  const isCatchingUp = first >= maxWakeUps / 4 && second > 1.5 * first;
  if (!isCatchingUp) pauseUntil(untilMs);
  node.advance(maxBatchMs);
}
