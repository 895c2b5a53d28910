import { Stream } from "#lib/random";
import {
  type AnyNode,
  app,
  createActor,
  type Effect,
  type HandlerFailure,
  installTraps,
  type NodeId,
  type PendingEvent,
  RecordingContext,
  runHandler,
} from "#lib/sim";
import type { FileDisk } from "./file-disk.ts";

type Actor = ReturnType<typeof createActor>;

/** Hears what the learner's code is called for, before; and undefined when it has come back. */
export type ActivityListener = (description: string | undefined) => void;

type Event = Pick<PendingEvent, "kind"> & Partial<PendingEvent>;

export interface NodeRuntimeOptions {
  readonly self: NodeId;
  /** The nodes to which it may send, besides itself and its application. */
  readonly peers: readonly NodeId[];
  /** Brings the node's files to life, with module variables of their own, and gives what makes the node. */
  readonly loadNode: () => Promise<() => AnyNode>;
  readonly disk: FileDisk;
  /** To another node, or to the application. */
  readonly send: (to: NodeId, message: unknown) => void;
  /** Whether all events that wait are handled together, so that one sync serves them all. */
  readonly groupCommit?: boolean;
  /** Asked before each effect: true is a crash at that moment. */
  readonly crashesBefore?: (effect: Effect) => boolean;
  readonly onCrash?: () => void;
  readonly onActivity?: ActivityListener;
  /** The node threw, or misused the library; it is down from then on. */
  readonly onFault: (fault: HandlerFailure) => void;
}

/**
 * A node class on real time and a real disk. As in the simulator, the handler of an event records effects, and when it has returned they
 * happen one after another; a crash falls between two of them.
 */
export class NodeRuntime {
  /** How many messages it has sent, to its application too. */
  sentCount = 0;
  readonly #options: NodeRuntimeOptions;
  readonly #seed = Date.now();
  readonly #timers = new Map<string, NodeJS.Timeout>();
  #actor: Actor | undefined;
  #incarnation = 0;
  /** Events that wait for the handlers before them, and for the effects of those. */
  #inbox: Event[] = [];
  #isBusy = false;

  constructor(options: NodeRuntimeOptions) {
    installTraps();
    this.#options = options;
  }

  get isUp(): boolean {
    return this.#actor !== undefined;
  }

  /** The first start, or the next after a crash: a new object, and what the file says. */
  async start(): Promise<void> {
    const { self, peers, loadNode, disk } = this.#options;
    const createNode = await loadNode();
    this.#incarnation++;
    const actor = createActor(self, 0, createNode);
    actor.incarnation = this.#incarnation;
    const known = new Set([...peers, self, app]);
    const random = new Stream(this.#seed, "random", self, this.#incarnation);
    actor.ctx = new RecordingContext(self, random, disk.open(), (id) => known.has(id));
    this.#actor = actor;
    this.#enqueue({ kind: this.#incarnation === 1 ? "start" : "restart" });
  }

  /** A message arrives; a machine that is down does not hear it. */
  receive(from: NodeId, message: unknown): void {
    this.#enqueue({ kind: "message", from, message });
  }

  /** The end of this life: the object, its timers, and the writes without a sync are gone. */
  crash(): void {
    if (!this.#actor) return;
    this.#actor = undefined;
    this.#inbox = [];
    for (const timer of this.#timers.values()) clearTimeout(timer);
    this.#timers.clear();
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
      // What has arrived by then shares the sync.
      setImmediate(() => {
        this.#process(this.#inbox.splice(0));
        this.#isBusy = false;
        if (this.#inbox.length > 0) this.#drain();
      });
      return;
    }
    // A loop: a machine that sends itself messages without end is busy, and must not fill the stack.
    while (this.#inbox.length > 0) this.#process(this.#inbox.splice(0, 1));
    this.#isBusy = false;
  }

  #process(events: readonly Event[]): void {
    const effects = events.flatMap((event) => this.#handle(event));
    for (const effect of this.#options.groupCommit ? coalesceSyncs(effects) : effects) {
      if (this.#actor && this.#options.crashesBefore?.(effect)) this.crash();
      if (this.#actor) this.#perform(effect);
    }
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
    const handled = runHandler(actor, pending, Date.now(), 0);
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
      this.#enqueue({ kind: "timer", timer });
    };
    this.#timers.set(key, setTimeout(fire, Math.min(delayMs, 2 ** 31 - 1)));
  }

  #cancelTimer(key: string): void {
    clearTimeout(this.#timers.get(key));
    this.#timers.delete(key);
  }
}

/**
 * The same effects with a single sync, as databases do it (group commit): first all writes up to the last sync, then this sync, and then
 * the rest, so that no message leaves before what it may speak of is safe.
 */
export function coalesceSyncs(effects: readonly Effect[]): readonly Effect[] {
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

/** "onMessage with Vote from p1" */
function describeCall({
  kind,
  from,
  message,
  timer,
}: Pick<PendingEvent, "kind"> & Partial<PendingEvent>): string {
  const getType = (value: unknown) => (value as { type?: unknown } | null)?.type ?? "something";
  if (kind === "message") return `onMessage with ${getType(message)} from ${from}`;
  return kind === "timer" ? `onTimer with ${getType(timer)}` : "onStart";
}
