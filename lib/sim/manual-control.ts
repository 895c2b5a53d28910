import { type Actor, getLink } from "./actor.ts";
import type { ActorRegistry } from "./actor-registry.ts";
import type { DiskImage, DiskWrite } from "./disk.ts";
import type { EventQueue, QueueEntry } from "./event-queue.ts";
import type { Network } from "./network.ts";
import type { NodeId } from "./node-id.ts";

/** A network message or a timer that stays out of the simulation's queue until it is released. */
export interface HeldEvent {
  readonly kind: "message" | "timer";
  /** The name of the node or application that would handle it, such as "n1" or "n1's app". */
  readonly to: string;
  /** The sender of a message, or "" for a timer. */
  readonly from: NodeId;
  /** The message or the timer. */
  readonly value: unknown;
  /** The virtual time at which it would have happened, in ms. */
  readonly dueMs: number;
  /** A number that is unique in the run, and grows with each event that is scheduled. */
  readonly order: number;
}

/** The state of a node or an application. The caller must not modify it. */
export interface ActorSnapshot {
  /** The ID of a node or a client, or a name such as "n1's app". */
  readonly name: string;
  /** A `"node"` runs the code under test, a `"client"` is on the network, and an `"app"` is on a node's machine. */
  readonly role: "node" | "client" | "app";
  /** The live object, or `undefined` while the node is down. */
  readonly node: object | undefined;
  readonly isUp: boolean;
  readonly isPaused: boolean;
  readonly durable: DiskImage;
  readonly unsynced: readonly DiskWrite[];
}

/**
 * Takes the choice of what happens next away from a simulation. Network messages and timers are held until the caller
 * releases them, while messages within a machine still arrive at once. `ClusterHarness` in `#lib/harness` is built on
 * this class, and is what tests should use.
 */
export class ManualControl {
  readonly #actors: ActorRegistry;
  readonly #queue: EventQueue;
  readonly #network: Network;
  readonly #held = new Map<HeldEvent, QueueEntry>();
  /** The timers among them, which must be quick to find even if thousands of messages are waiting. */
  readonly #timers = new Set<HeldEvent>();

  /** Holds everything that is scheduled. A restart that was scheduled for later is canceled. */
  constructor(actors: ActorRegistry, queue: EventQueue, network: Network) {
    this.#actors = actors;
    this.#queue = queue;
    this.#network = network;
    for (const actor of actors.all()) {
      for (const entry of actor.deferred ?? []) this.#hold(entry);
      // A local message stays, and arrives when the pause ends.
      actor.deferred &&= actor.deferred.filter((entry) => !isHoldable(entry));
    }
    queue.intercept((entry) => this.#hold(entry) || (entry.kind === "start" && entry.ms > queue.now));
  }

  /** The messages and the pending timers that are being held, oldest first. */
  get held(): HeldEvent[] {
    const messages = [...this.#held.keys()].filter(({ kind }) => kind === "message");
    return [...messages, ...this.timers].sort((a, b) => a.order - b.order);
  }

  /** The pending timers that are being held, in no particular order. */
  get timers(): HeldEvent[] {
    for (const event of this.#timers) {
      const entry = this.#held.get(event);
      if (entry && entry.actor?.timers.get(entry.key) === entry) continue;
      this.#held.delete(event);
      this.#timers.delete(event);
    }
    return [...this.#timers];
  }

  /** The nodes, followed by the applications. */
  get actors(): ActorSnapshot[] {
    return [...this.#actors.all()].map(toSnapshot);
  }

  /** Returns the node or application with a name, if there is one. */
  findActor(name: string): ActorSnapshot | undefined {
    for (const actor of this.#actors.all()) if (actor.name === name) return toSnapshot(actor);
    return undefined;
  }

  /** Returns whether the one-way link from `from` to `to` is blocked. */
  isBlocked(from: NodeId, to: NodeId): boolean {
    return getLink(this.#actors.get(from), this.#actors.get(to)).blockCount > 0;
  }

  /** Makes an event the next one that the simulation handles. With `keepsCopy`, a message also stays held. */
  release(event: HeldEvent, keepsCopy = false): void {
    const entry = this.#held.get(event) as QueueEntry;
    if (!keepsCopy) this.#held.delete(event);
    this.#queue.requeue(keepsCopy ? { ...entry } : entry);
  }

  /** Discards a message, and records its loss. */
  drop(event: HeldEvent): void {
    this.#network.drop(this.#held.get(event) as QueueEntry);
    this.#held.delete(event);
  }

  /** Makes a node crash after `effectCount` of the effects of its next handler, or after all of them if it has fewer. */
  interruptNextHandler(id: NodeId, effectCount: number): void {
    this.#actors.get(id).crashAfter = effectCount;
  }

  /** Gives control back to the simulation. Each held event happens when it is due, or now if it is overdue. */
  end(): void {
    const held = this.held.sort((a, b) => a.dueMs - b.dueMs);
    this.#queue.intercept(undefined);
    for (const event of held) this.#queue.requeue(this.#held.get(event) as QueueEntry, event.dueMs);
    this.#held.clear();
  }

  #hold(entry: QueueEntry): boolean {
    if (!isHoldable(entry)) return false;
    const event: HeldEvent = {
      kind: entry.kind === "timer" ? "timer" : "message",
      to: (entry.actor as Actor).name,
      from: entry.from?.name ?? "",
      value: entry.value,
      dueMs: entry.ms,
      order: entry.order,
    };
    this.#held.set(event, entry);
    if (event.kind === "timer") this.#timers.add(event);
    return true;
  }
}

function toSnapshot({ name, inApp, createNode, node, isUp, deferred, disk }: Actor): ActorSnapshot {
  return {
    name,
    role: createNode ? "node" : inApp ? "app" : "client",
    node,
    isUp,
    isPaused: deferred !== undefined,
    durable: disk.durable,
    unsynced: disk.unsynced,
  };
}

function isHoldable({ kind, incarnation }: QueueEntry): boolean {
  return kind === "timer" || (kind === "message" && incarnation < 0);
}
