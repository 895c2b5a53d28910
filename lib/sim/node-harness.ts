import { resetStepBudget } from "#lib/exercise";
import { Stream } from "#lib/random";
import { drawMonotonicOrigin } from "./clock.ts";
import { RecordingContext } from "./context.ts";
import { type DiskImage, type DiskWrite, DurableDisk } from "./disk.ts";
import type { Effect } from "./events.ts";
import { dispatch } from "./handler.ts";
import { handlerObserver, type ObservedEvent } from "./handler-observer.ts";
import { copyAndFreeze, MisuseError } from "./json.ts";
import { app, type Node } from "./node.ts";
import type {
  NodeHarnessOptions,
  ScheduledTimer,
  SentMessage,
  SurvivingWrites,
} from "./node-harness-types.ts";
import type { NodeId } from "./node-id.ts";
import { installTraps, setRunningNode, takeMisuse } from "./nondeterminism-traps.ts";
import type { AnyNode } from "./options.ts";
import { describeTimer } from "./runaway-messages.ts";

/** Ends a test that keeps answering a node that never stops asking. */
const maxMessages = 500_000;

/** Ends a run in which retry timers multiply. Timers that only poll aren't counted. */
const maxSendingTimers = 1_000_000;

const noEffects: readonly Effect[] = [];

/**
 * Runs a single node for a unit test, in which the test plays the role of every peer. Methods that run a
 * handler return the messages that it sent, in order. No faults occur unless the test causes them.
 *
 * Exceptions from a handler propagate to the caller. API misuse throws a {@link MisuseError} even if the
 * handler catches it, as does delivering an event to a crashed node.
 *
 * @example
 * ```ts
 * const n1 = new NodeHarness(new Server(), { self: "n1", peers: ["c1"] });
 * n1.receive("c1", { type: "Put", key: "x", value: 7 });
 * n1.crash();
 * n1.restart(new Server());
 * const [response] = n1.receive("c1", { type: "Get", key: "x" });
 * console.log(response?.message);
 * ```
 */
export class NodeHarness<Message, Timer = never> {
  /** The ID of the node under test. */
  readonly self: NodeId;
  /** The true virtual time, in ms. Assigning to it changes the time without firing timers, as a pause does. */
  nowMs: number;
  /** The offset of the node's wall clock from the true time, in ms. A positive value means that it is ahead. */
  clockErrorMs = 0;
  /** The minimum half-width of the interval returned by `ctx.clock()`, in ms. */
  uncertaintyMs = 0;
  /** All messages sent since the harness was created or {@link clearSent} was last called. */
  sent: SentMessage<Message>[] = [];
  /** The effects of the most recent handler call, in order. */
  effects: readonly Effect[] = [];
  /** The further effects that it requested, but that a crash kept from being applied. */
  skippedEffects = noEffects;
  /** The number of timers that have fired since the harness was created. */
  firedTimerCount = 0;
  readonly #options: NodeHarnessOptions;
  readonly #disk = new DurableDisk();
  readonly #timers = new Map<string, ScheduledTimer<Timer>>();
  /** The timer that is due first, or undefined if it has to be found again. */
  #earliest: { readonly key: string; readonly atMs: number } | undefined;
  #node: Node<Message, Timer> | undefined;
  #ctx: RecordingContext | undefined;
  #incarnationCount = 0;
  #messageCount = 0;
  #sendingTimerCount = 0;
  #monotonicOriginMs = 0;

  /** Creates a harness and calls the node's `onStart`, unless `startsDown` is set. */
  constructor(node: Node<Message, Timer>, options: NodeHarnessOptions) {
    installTraps();
    this.#options = options;
    this.self = options.self;
    this.nowMs = options.nowMs ?? 0;
    if (options.disk) {
      this.#disk.durable = options.disk.durable.copy();
      this.#disk.unsynced = [...options.disk.unsynced];
    }
    if (!options.startsDown) this.restart(node);
  }

  /** The durable contents of the disk. */
  get disk(): DiskImage {
    return this.#disk.durable;
  }

  /** A copy of the disk as the node sees it, including unsynced writes. */
  get bufferedDisk(): DiskImage {
    const image = this.#disk.durable.copy();
    for (const change of this.#disk.unsynced) image.apply(change);
    return image;
  }

  /** The writes that a crash could lose now, oldest first. */
  get unsyncedWrites(): readonly DiskWrite[] {
    return [...this.#disk.unsynced];
  }

  /** The unsynced writes that the last crash lost, oldest first. */
  get lostWrites(): readonly DiskWrite[] {
    return this.#disk.lost;
  }

  /** The pending timers, earliest first. */
  get timers(): ScheduledTimer<Timer>[] {
    return [...this.#timers.values()].sort((a, b) => a.atMs - b.atMs);
  }

  /** The time at which the next timer is due, or infinity if none is pending. */
  get nextTimerMs(): number {
    return this.#findEarliest().atMs;
  }

  #findEarliest(): { readonly key: string; readonly atMs: number } {
    if (this.#earliest) return this.#earliest;
    const earliest = { key: "", atMs: Number.POSITIVE_INFINITY };
    this.#timers.forEach(({ atMs }, key) => {
      if (atMs >= earliest.atMs) return;
      earliest.key = key;
      earliest.atMs = atMs;
    });
    this.#earliest = earliest;
    return earliest;
  }

  #cancelTimer(key: string): void {
    this.#timers.delete(key);
    if (this.#earliest?.key === key) this.#earliest = undefined;
  }

  /** The number of writes that a crash could lose. */
  get unsyncedCount(): number {
    return this.#disk.unsynced.length;
  }

  /** Removes the next timer if it is due by `untilMs`, and advances the time to it. Pass it to {@link fire}. */
  takeTimer(untilMs: number): ScheduledTimer<Timer> | undefined {
    const { key, atMs } = this.#findEarliest();
    if (atMs > untilMs) return undefined;
    const next = this.#timers.get(key);
    this.#cancelTimer(key);
    this.nowMs = Math.max(this.nowMs, atMs);
    return next;
  }

  /** Delivers a message from `from`, and returns the messages sent in response. */
  receive(from: NodeId, message: Message): SentMessage<Message>[] {
    return this.#run({ kind: "message", node: this.self, from, message: this.#copyMessage(message) });
  }

  #copyMessage(message: Message): Message {
    // Tests often forward a message that the node sent earlier, so a missing one is the node's fault.
    if (message === undefined) {
      throw new MisuseError(
        `${this.self} did not send a message that the test expected earlier, so the test can't continue`,
      );
    }
    return copyAndFreeze(message, "The test sent", () => `to ${this.self}`);
  }

  /** Calls `onTimer` immediately, whether or not the timer is pending. A pending timer stays pending. */
  fire(timer: Timer): SentMessage<Message>[] {
    this.firedTimerCount++;
    const sent = this.#run({ kind: "timer", node: this.self, timer });
    if (sent.length > 0 && ++this.#sendingTimerCount > maxSendingTimers) {
      throw new MisuseError(
        `${this.self} sent messages from 1,000,000 timers in one run, ` +
          `most recently from ${describeTimer(timer)}: check for timers that multiply`,
      );
    }
    return sent;
  }

  /**
   * Advances time by `ms`, firing each timer when it is due, and returns the messages sent.
   *
   * @throws {@link MisuseError} if more than 10,000 timers fire.
   */
  advance(ms: number): SentMessage<Message>[] {
    const untilMs = this.nowMs + ms;
    const sent: SentMessage<Message>[] = [];
    for (let firedCount = 0; ; firedCount++) {
      const next = this.takeTimer(untilMs);
      if (!next) break;
      if (firedCount > 10_000) {
        throw new MisuseError(
          `${this.self} fired 10,000 timers within ${ms} ms, ` +
            `and ${describeTimer(next.timer)} is due again: check for a timer that keeps setting itself`,
        );
      }
      sent.push(...this.fire(next.timer));
    }
    this.nowMs = untilMs;
    return sent;
  }

  /** Crashes the node. It loses its memory, its timers and, by default, all unsynced writes. Returns how many. */
  crash(survivingWrites: SurvivingWrites = "none"): number {
    this.#timers.clear();
    this.#earliest = undefined;
    this.#node = undefined;
    // A mask can't name more than 30 writes.
    if (survivingWrites === "all") this.#disk.sync();
    const lostCount = this.#disk.crash(typeof survivingWrites === "number" ? survivingWrites : 0);
    handlerObserver?.onCrash?.(this, lostCount);
    return lostCount;
  }

  /** Delivers a message, applies the handler's first `effectCount` effects, and crashes the node. */
  receiveAndCrash(
    from: NodeId,
    message: Message,
    effectCount: number,
    survivingWrites: SurvivingWrites = "none",
  ): SentMessage<Message>[] {
    const copy = this.#copyMessage(message);
    const sent = this.#run({ kind: "message", node: this.self, from, message: copy }, effectCount);
    this.crash(survivingWrites);
    return sent;
  }

  /** Fires a timer, applies the handler's first `effectCount` effects, and crashes the node. */
  fireAndCrash(
    timer: Timer,
    effectCount: number,
    survivingWrites: SurvivingWrites = "none",
  ): SentMessage<Message>[] {
    const sent = this.#run({ kind: "timer", node: this.self, timer }, effectCount);
    this.crash(survivingWrites);
    return sent;
  }

  /** Starts `node`, which should be a new object, with the durable disk contents, and calls its `onStart`. */
  restart(node: Node<Message, Timer>): SentMessage<Message>[] {
    return this.#start(node);
  }

  /** Restarts the node, applies the first `effectCount` effects of `onStart`, and crashes it again. */
  restartAndCrash(
    node: Node<Message, Timer>,
    effectCount: number,
    survivingWrites: SurvivingWrites = "none",
  ): SentMessage<Message>[] {
    const sent = this.#start(node, effectCount);
    this.crash(survivingWrites);
    return sent;
  }

  /** Empties {@link sent}. */
  clearSent(): void {
    this.sent = [];
  }

  #start(node: Node<Message, Timer>, effectCount?: number): SentMessage<Message>[] {
    this.#node = node;
    const { seed = 1 } = this.#options;
    const random = new Stream(seed, "random", this.self, ++this.#incarnationCount);
    this.#monotonicOriginMs = drawMonotonicOrigin(seed, this.self, this.#incarnationCount);
    const known = new Set([...this.#options.peers, this.self, app]);
    this.#ctx = new RecordingContext(this.self, random, this.#disk.durable.copy(), (id) => known.has(id));
    return this.#run(
      { kind: this.#incarnationCount > 1 ? "restart" : "start", node: this.self },
      effectCount,
    );
  }

  #run(event: ObservedEvent, effectCount?: number): SentMessage<Message>[] {
    if (!this.#node || !this.#ctx) throw new MisuseError(`${this.self} has crashed: call restart first`);
    if (event.kind === "message" && ++this.#messageCount > maxMessages) {
      throw new MisuseError(
        `${this.self} received 500,000 messages in one run: check for an endless exchange, in which each reply triggers another request`,
      );
    }
    const { nowMs } = this;
    this.#ctx.begin(
      nowMs + this.clockErrorMs,
      nowMs,
      this.uncertaintyMs,
      this.#monotonicOriginMs + Math.floor(nowMs),
    );
    resetStepBudget();
    // Discard any misuse left over from before this handler.
    takeMisuse();
    handlerObserver?.onEnter(event, this.nowMs, this);
    setRunningNode(this.self);
    let returned: unknown;
    try {
      returned = dispatch(this.#node as AnyNode, this.#ctx, event);
    } finally {
      setRunningNode(undefined);
      this.effects = this.#ctx.end();
      handlerObserver?.onExit?.(this.effects);
    }
    const misuse = takeMisuse();
    if (misuse) throw misuse;
    if (typeof (returned as { then?: unknown } | undefined)?.then === "function") {
      throw new MisuseError(
        `A handler of ${this.self} returned a promise: handlers can't be async. Continue in the handler for the response`,
      );
    }
    const appliedCount = effectCount ?? this.#options.decideCrash?.(this.effects) ?? this.effects.length;
    this.skippedEffects = appliedCount < this.effects.length ? this.effects.slice(appliedCount) : noEffects;
    if (this.skippedEffects.length > 0) this.effects = this.effects.slice(0, appliedCount);
    const previousCount = this.sent.length;
    for (const effect of this.effects) this.#perform(effect);
    handlerObserver?.onApply?.(this, this.#node);
    // Time may pass before the caller completes the crash, and the skipped effects may have canceled a timer.
    if (this.skippedEffects.length > 0) for (const key of this.#timers.keys()) this.#cancelTimer(key);
    return this.sent.slice(previousCount);
  }

  #perform(effect: Effect): void {
    switch (effect.effect) {
      case "send":
        this.sent.push({ to: effect.to, message: effect.message as Message });
        return;
      case "setTimer": {
        const atMs = this.nowMs + Math.ceil(effect.delayMs);
        this.#timers.set(effect.key, { timer: effect.timer as Timer, atMs });
        if (this.#earliest && (this.#earliest.key === effect.key || atMs <= this.#earliest.atMs))
          this.#earliest = undefined;
        return;
      }
      case "cancelTimer":
        this.#cancelTimer(effect.key);
        return;
      case "write":
        this.#disk.write(effect.change);
        return;
      case "sync":
        this.#disk.sync();
        return;
      case "log":
        return;
    }
  }
}
