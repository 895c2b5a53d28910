import { getStepCount, maxLoopIterations } from "#lib/exercise";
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

/** A node, and the requests with which {@link checkSteadyStream} keeps it busy. */
export interface SteadyStream<Message> extends Omit<LargeRunSetup<Message>, "peers" | "respond"> {
  /** The peer that sends the requests. */
  readonly from: NodeId;
  /** Returns a request that the node must make durable before it replies. */
  createRequest(index: number): Message;
  /** What never replying is. */
  readonly anomaly: Anomaly;
}

/**
 * Sends a node a request every millisecond, until it replies to any. One that restarts the timer of its batch with each
 * request keeps every deadline of a model, whose requests come in short bursts, but replies to nobody under a steady load.
 */
export function checkSteadyStream<Message>(stream: SteadyStream<Message>): void {
  const { self, from, createNode, createRequest, anomaly } = stream;
  const node = new LargeRun({ self, peers: [from], createNode, respond: () => undefined });
  for (let i = 0; i < largeCount; i++) {
    node.deliver(from, createRequest(i));
    node.advance(1);
    if (node.network.inFlight.some(({ to }) => to === from)) return;
  }
  fail(
    anomaly,
    `${from} sent ${self} a request every millisecond for ${largeCount} ms. Expected replies, got none. ` +
      "A new request must not postpone the end of a batch",
  );
}

/** How long a test waits before it checks that a node still remembers what it must remember forever. It is a week. */
export const longWaitMs = 7 * 86_400_000;

/** The number of times that a node wakes up during a long wait before it is paused for the rest. */
const maxWakeUps = 200;

/** A long wait ends once a pause makes more timers fire than this. The next would fire twice as many, and 10,000 count as a flood. */
const maxOverdueTimers = 4_000;

/** It also ends once a pause costs this many steps. The next would cost twice as many, and soon look like an endless loop. */
const maxOverdueSteps = maxLoopIterations / 10;

/** The length of the first pause of {@link skipAhead}, in ms. Even a 1 ms tick can be made up for after it. */
const firstPauseMs = 2_000;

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
 * A node that makes up for every tick that it has missed would take just as long after the pause. Its wait ends after about
 * 13,000 ticks, which is less than a week if it ticks more than once a minute. If it makes up for them in a loop, its wait
 * ends after a few million steps.
 */
export function waitLong(node: WaitingNode): void {
  const { harness } = node;
  const startMs = harness.nowMs;
  const untilMs = startMs + longWaitMs;
  for (let count = 0; count < maxWakeUps && harness.nowMs < untilMs; count++)
    node.advance(Math.max(0, Math.min(harness.nextTimerMs, untilMs) - harness.nowMs));
  pauseUntil(node, startMs, untilMs);
  node.advance(maxBatchMs);
}

/**
 * Lets `ms` pass in a few pauses, which keeps a test cheap for a node that polls. Its timers fire late. As in
 * {@link waitLong}, less time passes for a node that makes up for every tick that it has missed.
 */
export function skipAhead(node: Omit<WaitingNode, "pause">, ms: number): void {
  const { harness } = node;
  const waiting = { harness, advance: (ms: number) => node.advance(ms) };
  pauseUntil(waiting, harness.nowMs - firstPauseMs, harness.nowMs + ms);
}

/** Each pause doubles the time since `startMs`, so we notice a node that catches up before it has too much to make up for. */
function pauseUntil(node: WaitingNode, startMs: number, untilMs: number): void {
  const { harness } = node;
  while (harness.nowMs < untilMs) {
    const { nowMs, firedTimerCount } = harness;
    const stepCount = getStepCount();
    const pauseMs = Math.min(untilMs - nowMs, Math.max(1, nowMs - startMs));
    node.pause?.(pauseMs);
    harness.nowMs = Math.max(harness.nowMs, nowMs + pauseMs);
    node.advance(0);
    if (harness.firedTimerCount - firedTimerCount > maxOverdueTimers) return;
    if (getStepCount() - stepCount > maxOverdueSteps) return;
  }
}
