import { resetStepBudget } from "#lib/exercise";
import { Stream } from "#lib/random";
import { RecordingContext } from "./context.ts";
import { type DiskImage, DurableDisk } from "./disk.ts";
import type { Effect } from "./events.ts";
import { copyAndFreeze, MisuseError } from "./json.ts";
import { app, type Node, type NodeId } from "./node.ts";
import { installTraps, nowRunning, trapped } from "./nondeterminism-traps.ts";
import { timerName } from "./runaway-messages.ts";

/** A message that the node has sent. */
export interface SentMessage<Message> {
  readonly to: NodeId;
  readonly message: Message;
}

/** A timer that is set. */
export interface ScheduledTimer<Timer> {
  readonly timer: Timer;
  readonly atMs: number;
}

/** The unsynced writes that survive a crash: none, all, or those whose bit is set in the number. */
export type SurvivingWrites = "none" | "all" | number;

export interface NodeHarnessOptions {
  readonly self: NodeId;
  /** The other nodes that it may send to. Its application, `app`, is always there. */
  readonly peers: readonly NodeId[];
  /** The virtual time at the start. */
  readonly nowMs?: number;
  readonly seed?: number;
  /** If true, the node isn't started yet. `restart` or `restartAndCrash` is its first start. */
  readonly startsDown?: boolean;
}

/**
 * One node alone on a bench, while the test plays all the others. Each call returns the messages that the node sent then,
 * in order. There are no faults except those that the test causes.
 *
 * Exceptions of a handler are thrown on. A misuse of the library is thrown when the handler has returned.
 */
export class NodeHarness<Message, Timer = never> {
  readonly self: NodeId;
  /** Virtual time. */
  nowMs: number;
  /** The node's clock is ahead of the true time by this much. */
  clockErrorMs = 0;
  /** Half the width of the interval of `ctx.clock()`, if the clock is no more wrong than that. */
  uncertaintyMs = 0;
  /** Everything sent since `clearSent`. */
  sent: SentMessage<Message>[] = [];
  /** The effects of the last handler, in order. */
  effects: readonly Effect[] = [];
  readonly #options: NodeHarnessOptions;
  readonly #disk = new DurableDisk();
  readonly #timers = new Map<string, ScheduledTimer<Timer>>();
  #node: Node<Message, Timer> | undefined;
  #ctx: RecordingContext | undefined;
  #lives = 0;

  constructor(node: Node<Message, Timer>, options: NodeHarnessOptions) {
    installTraps();
    this.#options = options;
    this.self = options.self;
    this.nowMs = options.nowMs ?? 0;
    if (!options.startsDown) this.restart(node);
  }

  /** What is safe on the disk. */
  get disk(): DiskImage {
    return this.#disk.durable;
  }

  /** The disk as the node itself reads it, with the writes that aren't safe yet. */
  get bufferedDisk(): DiskImage {
    const image = this.#disk.durable.copy();
    for (const change of this.#disk.unsynced) image.apply(change);
    return image;
  }

  /** The timers that are set, the next one first. */
  get timers(): ScheduledTimer<Timer>[] {
    return [...this.#timers.values()].sort((a, b) => a.atMs - b.atMs);
  }

  /** A message arrives. */
  receive(from: NodeId, message: Message): SentMessage<Message>[] {
    const copy = this.#copyOf(message);
    return this.#run((node, ctx) => node.onMessage(ctx, from, copy));
  }

  /** A test often passes on or answers what the node has sent before. If that is missing, there is nothing to pass on. */
  #copyOf(message: Message): Message {
    if (message === undefined) {
      throw new MisuseError(
        `${this.self} has not sent a message that should come first, so the test could not go on`,
      );
    }
    return copyAndFreeze(message, "The test sent", () => `to ${this.self}`);
  }

  /** A timer runs out now, even if the node hasn't set it, as an old timer may. */
  fire(timer: Timer): SentMessage<Message>[] {
    return this.#run((node, ctx) => node.onTimer?.(ctx, timer));
  }

  /** Lets time pass. Each timer runs out at its time. */
  advance(ms: number): SentMessage<Message>[] {
    const until = this.nowMs + ms;
    const sent: SentMessage<Message>[] = [];
    for (let fired = 0; ; fired++) {
      let first: [key: string, ScheduledTimer<Timer>] | undefined;
      for (const entry of this.#timers) if (!first || entry[1].atMs < first[1].atMs) first = entry;
      if (!first || first[1].atMs > until) break;
      if (fired > 10_000) {
        const name = timerName(first[1].timer);
        throw new MisuseError(
          `${this.self} had 10,000 timers run out within ${ms} ms, and now ${name} again: what sets it?`,
        );
      }
      this.#timers.delete(first[0]);
      this.nowMs = Math.max(this.nowMs, first[1].atMs);
      sent.push(...this.fire(first[1].timer));
    }
    this.nowMs = until;
    return sent;
  }

  /** The node crashes. It loses its memory, its timers, and the unsynced writes that don't survive. */
  crash(survive: SurvivingWrites = "none"): void {
    this.#disk.crash(survive === "none" ? 0 : survive === "all" ? -1 : survive);
    this.#timers.clear();
    this.#node = undefined;
  }

  /** A message arrives, and the node crashes when the first `count` effects have happened. */
  receiveAndCrash(
    from: NodeId,
    message: Message,
    count: number,
    survive: SurvivingWrites = "none",
  ): SentMessage<Message>[] {
    const copy = this.#copyOf(message);
    const sent = this.#run((node, ctx) => node.onMessage(ctx, from, copy), count);
    this.crash(survive);
    return sent;
  }

  /** A timer runs out, and the node crashes when the first `count` effects have happened. */
  fireAndCrash(timer: Timer, count: number, survive: SurvivingWrites = "none"): SentMessage<Message>[] {
    const sent = this.#run((node, ctx) => node.onTimer?.(ctx, timer), count);
    this.crash(survive);
    return sent;
  }

  /** Starts the node again: a new object gets the disk, and `onStart` runs. */
  restart(node: Node<Message, Timer>): SentMessage<Message>[] {
    return this.#start(node);
  }

  /** The same, and the node crashes again when the first `count` effects of `onStart` have happened. */
  restartAndCrash(
    node: Node<Message, Timer>,
    count: number,
    survive: SurvivingWrites = "none",
  ): SentMessage<Message>[] {
    const sent = this.#start(node, count);
    this.crash(survive);
    return sent;
  }

  clearSent(): void {
    this.sent = [];
  }

  #start(node: Node<Message, Timer>, effectCount?: number): SentMessage<Message>[] {
    this.#node = node;
    const random = new Stream(this.#options.seed ?? 1, "random", this.self, ++this.#lives);
    const known = new Set([...this.#options.peers, this.self, app]);
    this.#ctx = new RecordingContext(this.self, random, this.#disk.durable.copy(), (id) => known.has(id));
    return this.#run((started, ctx) => started.onStart?.(ctx), effectCount);
  }

  #run(
    handle: (node: Node<Message, Timer>, ctx: RecordingContext) => unknown,
    effectCount?: number,
  ): SentMessage<Message>[] {
    if (!this.#node || !this.#ctx) throw new MisuseError(`${this.self} has crashed: call restart first`);
    this.#ctx.begin(this.nowMs + this.clockErrorMs, this.nowMs, this.uncertaintyMs);
    resetStepBudget();
    // An earlier misuse doesn't belong to this handler.
    trapped();
    nowRunning(this.self);
    let returned: unknown;
    try {
      returned = handle(this.#node, this.#ctx);
    } finally {
      nowRunning(undefined);
      this.effects = this.#ctx.end();
    }
    const misused = trapped();
    if (misused) throw misused;
    if (typeof (returned as { then?: unknown } | undefined)?.then === "function") {
      throw new MisuseError(
        `A handler of ${this.self} returned a promise: a handler can't be async. Go on when the answer comes`,
      );
    }
    if (effectCount !== undefined) this.effects = this.effects.slice(0, effectCount);
    const before = this.sent.length;
    for (const effect of this.effects) this.#perform(effect);
    return this.sent.slice(before);
  }

  #perform(effect: Effect): void {
    switch (effect.effect) {
      case "send":
        this.sent.push({ to: effect.to, message: effect.message as Message });
        return;
      case "setTimer":
        this.#timers.set(effect.key, {
          timer: effect.timer as Timer,
          atMs: this.nowMs + Math.ceil(effect.delayMs),
        });
        return;
      case "cancelTimer":
        this.#timers.delete(effect.key);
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
