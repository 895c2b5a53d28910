import { Stream } from "#lib/random";
import {
  type AnyNode,
  app,
  createActor,
  drawMonotonicOrigin,
  type Effect,
  type HandlerFailure,
  installTraps,
  type NodeId,
  type PendingEvent,
  RecordingContext,
  runHandler,
  timerKey,
} from "#lib/sim";
import type { FileDisk } from "./file-disk.ts";

type Actor = ReturnType<typeof createActor>;

/**
 * Called with a description before each call into the submission, and with undefined after it returns. The watchdog
 * uses this to say which call hung.
 */
export type ActivityListener = (description: string | undefined) => void;

/**
 * The limit on one handler's effects. The simulator's is too low here: after a restart, one handler may replay a log of many
 * minutes, and send a reply for each entry. This one still stops an endless loop before that fills the memory.
 */
const maxEffects = 1_000_000;

type Event = Pick<PendingEvent, "kind"> & Partial<PendingEvent>;

/** The configuration of a `NodeRuntime`. */
export interface NodeRuntimeOptions {
  readonly self: NodeId;
  /** The nodes that this one may send to, in addition to itself and its application. */
  readonly peers: readonly NodeId[];
  /** Returns a factory for the node. It is called once per incarnation, so it can load a fresh module instance. */
  readonly loadNode: () => Promise<() => AnyNode>;
  readonly disk: FileDisk;
  /** Delivers a message to another node or to the application. */
  readonly send: (to: NodeId, message: unknown) => void;
  /** Whether to handle all queued events as a batch, with a single sync. */
  readonly groupCommit?: boolean;
  /** Whether a sync first lets the event loop turn, if the transport needs that to write out the messages sent before it. */
  readonly yieldsBeforeSync?: boolean;
  /** Called before each effect. Returning true crashes the node instead of performing the effect. */
  readonly crashesBefore?: (effect: Effect) => boolean;
  readonly onCrash?: () => void;
  readonly onActivity?: ActivityListener;
  /** Called when a handler throws or misuses the API. The node then crashes. */
  readonly onFault: (fault: HandlerFailure) => void;
}

/**
 * Runs a simulator node in real time, on a real disk. The execution model is the simulator's: a handler only records
 * effects, which are performed in order after it returns, and a crash can fall between any two of them.
 */
export class NodeRuntime {
  /** The number of messages sent, including those to the application. */
  sentCount = 0;
  readonly #options: NodeRuntimeOptions;
  readonly #seed = Date.now();
  readonly #timers = new Map<string, Disposable>();
  /** The keys of the timers that are waiting in the inbox, and that no handler has canceled or reset since. */
  readonly #dueTimers = new Set<string>();
  #actor: Actor | undefined;
  #incarnation = 0;
  /** The events waiting for earlier handlers and their effects to finish. */
  #inbox: Event[] = [];
  /** The effects that have yet to be performed, with the next one last. */
  #effects: Effect[] = [];
  #isBusy = false;
  /** The `sentCount` when the event loop last had a turn before a sync. */
  #flushedCount = 0;

  constructor(options: NodeRuntimeOptions) {
    installTraps();
    this.#options = options;
  }

  get isUp(): boolean {
    return this.#actor !== undefined;
  }

  /** Starts a new incarnation of the node from the durable contents of its disk. */
  async start(): Promise<void> {
    const { self, peers, loadNode, disk } = this.#options;
    const createNode = await loadNode();
    this.#incarnation++;
    const actor = createActor(self, 0, createNode);
    actor.incarnation = this.#incarnation;
    actor.clock.setMonotonicOrigin(drawMonotonicOrigin(this.#seed, self, this.#incarnation));
    const known = new Set([...peers, self, app]);
    const random = new Stream(this.#seed, "random", self, this.#incarnation);
    actor.ctx = new RecordingContext(self, random, disk.open(), (id) => known.has(id), maxEffects);
    this.#actor = actor;
    this.#enqueue({ kind: this.#incarnation === 1 ? "start" : "restart" });
  }

  /** Delivers a message to the node, or drops it if the node is down. */
  receive(from: NodeId, message: unknown): void {
    this.#enqueue({ kind: "message", from, message });
  }

  /** Crashes the node, discarding its in-memory state, timers, queued events and unsynced writes. */
  crash(): void {
    if (!this.#actor) return;
    this.#actor = undefined;
    this.#inbox = [];
    this.#effects = [];
    for (const timer of this.#timers.values()) timer[Symbol.dispose]();
    this.#timers.clear();
    this.#dueTimers.clear();
    this.#options.disk.close();
    this.#options.onCrash?.();
  }

  #enqueue(event: Event): void {
    if (!this.#actor) return;
    this.#inbox.push(event);
    if (!this.#isBusy) this.#drain();
  }

  #drain(): void {
    this.#isBusy = true;
    if (this.#options.groupCommit) {
      // Yield first, so that events arriving in the same turn of the event loop join this batch.
      setImmediate(() => {
        this.#handleAll(this.#inbox.splice(0));
        this.#performEffects();
        this.#isBusy = false;
        if (this.#inbox.length > 0) this.#drain();
      });
      return;
    }
    // Loop instead of recursing, or a node that keeps sending to itself would overflow the stack.
    while (this.#performEffects() && this.#inbox.length > 0) this.#handleAll(this.#inbox.splice(0, 1));
    if (this.#effects.length > 0) setImmediate(() => this.#drain());
    else this.#isBusy = false;
  }

  #handleAll(events: readonly Event[]): void {
    const effects = events.flatMap((event) => {
      if (event.kind === "timer" && !this.#dueTimers.delete(timerKey(event.timer))) return [];
      const requested = this.#handle(event);
      // This can't wait until the effects are performed, because the timer may be the next event of the batch.
      for (const effect of requested)
        if (effect.effect === "setTimer" || effect.effect === "cancelTimer")
          this.#dueTimers.delete(effect.key);
      return requested;
    });
    if (this.#actor)
      this.#effects = (this.#options.groupCommit ? coalesceSyncs(effects) : effects).toReversed();
  }

  /** Returns false if it has stopped before a sync, so that the messages before that can leave. */
  #performEffects(): boolean {
    for (let effect = this.#effects.at(-1); effect; effect = this.#effects.at(-1)) {
      if (effect.effect === "sync" && this.#options.yieldsBeforeSync && this.#flushedCount < this.sentCount) {
        this.#flushedCount = this.sentCount;
        return false;
      }
      this.#effects.pop();
      if (this.#options.crashesBefore?.(effect)) this.crash();
      else this.#perform(effect);
    }
    return true;
  }

  #handle(event: Event): readonly Effect[] {
    const actor = this.#actor;
    if (!actor) return [];
    const { self, onActivity, onFault } = this.#options;
    const pending = {
      node: self,
      inApp: false,
      from: undefined,
      message: undefined,
      timer: undefined,
      ...event,
    };
    onActivity?.(describeCall(pending));
    const handled = runHandler(actor, pending, Date.now(), 0, actor.clock.readMonotonic(performance.now()));
    onActivity?.(undefined);
    if ("effects" in handled) return handled.effects;
    onFault(handled.failure);
    this.crash();
    return [];
  }

  #perform(effect: Effect): void {
    switch (effect.effect) {
      case "send":
        this.sentCount++;
        if (effect.to === this.#options.self) return this.receive(effect.to, effect.message);
        return this.#options.send(effect.to, effect.message);
      case "setTimer":
        return this.#setTimer(effect.key, effect.timer, effect.delayMs);
      case "cancelTimer":
        return this.#cancelTimer(effect.key);
      case "write":
        return this.#options.disk.write(effect.change);
      case "sync":
        return this.#options.disk.sync();
      case "log":
        return;
    }
  }

  #setTimer(key: string, timer: unknown, delayMs: number): void {
    this.#cancelTimer(key);
    const fire = () => {
      this.#timers.delete(key);
      this.#dueTimers.add(key);
      this.#enqueue({ kind: "timer", timer });
    };
    // `setTimeout` takes at least 1 ms, whereas a timer of 0 ms should only wait for the messages that have arrived.
    this.#timers.set(
      key,
      delayMs === 0 ? setImmediate(fire) : setTimeout(fire, Math.min(delayMs, 2 ** 31 - 1)),
    );
  }

  #cancelTimer(key: string): void {
    this.#timers.get(key)?.[Symbol.dispose]();
    // It may have fired while its handler's earlier effects were waiting.
    this.#dueTimers.delete(key);
    this.#timers.delete(key);
  }
}

/**
 * Reorders a batch of effects to need only one sync (group commit). The writes before the last sync come first, then
 * that sync, then everything else, so no message is sent before the writes it depends on are durable.
 */
function coalesceSyncs(effects: readonly Effect[]): readonly Effect[] {
  const last = effects.findLastIndex(({ effect }) => effect === "sync");
  if (last < 0) return effects;
  const before = effects.slice(0, last);
  return [
    ...before.filter(({ effect }) => effect === "write"),
    effects[last]!,
    ...before.filter(({ effect }) => effect !== "write" && effect !== "sync"),
    ...effects.slice(last + 1),
  ];
}

/** Describes the handler call for an event, such as "onMessage with Vote from p1". */
function describeCall({ kind, from, message, timer }: Event): string {
  const getType = (value: unknown) => (value as { type?: unknown } | null)?.type ?? "a value without a type";
  if (kind === "message") return `onMessage with ${getType(message)} from ${from}`;
  return kind === "timer" ? `onTimer with ${getType(timer)}` : "onStart";
}
