import { hashString } from "#lib/random";
import { type Actor, linkOf } from "./actor.ts";
import { EffectExecutor } from "./apply-effects.ts";
import type { Clock } from "./clock.ts";
import type { DiskImage } from "./disk.ts";
import { type Entry, EventQueue, happeningOf, type QueuedEvent } from "./event-queue.ts";
import type { Effect, Failure, Invariant, Violation } from "./events.ts";
import { runHandler } from "./handler.ts";
import { Machines } from "./machines.ts";
import { Network } from "./network.ts";
import type { NodeId } from "./node.ts";
import { installTraps } from "./nondeterminism-traps.ts";
import type { PendingEvent, SimulationOptions } from "./options.ts";
import { RunHash } from "./run-hash.ts";
import { floodText, stuckText } from "./runaway-messages.ts";

/** The most events at the same virtual time. */
const eventsAtOneTime = 50_000;

/**
 * One run: nodes on a simulated network, in virtual time, from one seed. Events come from a heap ordered by time and
 * then by the order of planning; a handler turns one event into effects, and the kernel makes the effects happen.
 */
export class Simulation {
  eventCount = 0;
  /** Set once: the run stops at its first failure. */
  failure: Failure | undefined;
  /** Every id, in the order in which they were given. */
  readonly ids: readonly NodeId[];
  /** The ids of the nodes that can crash: those that were given as `nodes`. */
  readonly nodeIds: readonly NodeId[];
  readonly #options: SimulationOptions;
  readonly #machines: Machines;
  readonly #agenda = new EventQueue();
  readonly #journal: RunHash;
  readonly #network: Network;
  readonly #world: EffectExecutor;
  readonly #invariants: readonly Invariant[];
  /** The event that `next` returned and `apply` must finish, and its entry in the agenda. */
  #event: QueuedEvent | undefined;
  #entry: Entry | undefined;
  #atThisTime = 0;

  constructor(options: SimulationOptions) {
    installTraps();
    this.#options = options;
    this.#invariants = options.invariants ?? [];
    this.#journal = new RunHash(options.recorder);
    this.#machines = new Machines(options);
    this.#network = new Network(this.#machines, this.#agenda, this.#journal, options);
    this.#world = new EffectExecutor(this.#agenda, this.#journal, this.#network);
    const actors = [...this.#machines.all()];
    this.ids = actors.filter((actor) => !actor.inApp).map((actor) => actor.id);
    this.nodeIds = actors.filter((actor) => actor.createNode).map((actor) => actor.id);
    for (const actor of actors) this.#agenda.start(0, actor);
  }

  /** True virtual time, in ms. */
  get now(): number {
    return this.#agenda.now;
  }

  /** A hash of everything that has happened. Equal runs have equal hashes on every engine. */
  get hash(): string {
    return this.#journal.hash;
  }

  /** The safe contents of a node's disk. Don't change them. */
  disk(id: NodeId): DiskImage {
    return this.#machines.get(id).disk.durable;
  }

  isUp(id: NodeId): boolean {
    return this.#machines.get(id).isUp;
  }

  /** Handles the next event. Returns false if there is none until this time, or if the run has failed. */
  step(untilMs = Number.POSITIVE_INFINITY): boolean {
    const pending = this.next(untilMs);
    if (pending === undefined) return false;
    const actor = (this.#entry as Entry).actor as Actor;
    const handled = runHandler(actor, pending, this.now, this.#options.uncertaintyMs ?? 0);
    if ("effects" in handled) this.apply(handled.effects);
    else this.#fail(handled.failure);
    return this.failure === undefined;
  }

  /** Runs until this virtual time, or until `done` returns true after an event. */
  runUntil(ms: number, done?: () => boolean): void {
    while (this.step(ms)) if (done?.()) return;
    if (!this.failure && this.now < ms) this.#agenda.now = ms;
  }

  /** Ends the run, and asks the invariants one last time. */
  finish(): void {
    this.#journal.row = -1; // What is found now was brought about by no one event.
    for (const invariant of this.#invariants) {
      if (this.failure) return;
      this.#judge(invariant, invariant.onEnd?.(this));
    }
  }

  /**
   * The next event that a node must handle; `apply` goes on from there with the effects of its handler, wherever that ran.
   * Undefined when nothing is left until then, or the run has failed.
   */
  next(untilMs = Number.POSITIVE_INFINITY): PendingEvent | undefined {
    while (this.failure === undefined) {
      const entry = this.#agenda.pop(untilMs);
      if (entry === undefined) return undefined;
      this.#atThisTime = entry.ms === this.now ? this.#atThisTime + 1 : 0;
      this.#agenda.now = entry.ms;
      if (this.#atThisTime > eventsAtOneTime) return this.#stuck(entry);
      this.#entry = entry;
      this.#event = this.#open(entry);
      if (this.#event) return this.#event as PendingEvent;
    }
    return undefined;
  }

  /** Makes the effects of the event from `next` happen, unless the adversary prevents them, and checks the invariants. */
  apply(effects: readonly Effect[]): void {
    const event = this.#event as QueuedEvent;
    const { order, actor } = this.#entry as Entry & { actor: Actor };
    this.#event = undefined;
    // A program of the kernel does not crash.
    const adversary = actor.createNode && this.#options.adversary;
    const crashAfter = adversary?.decideCrash(actor.id, actor.handlerCount++, effects.length, this.now);
    const happened = crashAfter === undefined ? effects : effects.slice(0, crashAfter);
    this.#journal.mix(actor.index, order ^ this.now);
    this.#perform(actor, happened, event);
    this.#journal.state(actor);
    event.effects = happened;
    this.#report(event);
    if (crashAfter === undefined || this.failure) return;
    const cutShort = happened.length < effects.length;
    this.#crash(
      actor.id,
      cutShort ? `after ${happened.length} of the ${effects.length} effects of its handler` : "",
    );
  }

  /** Crashes a node now. It loses its memory, and stays down until `restart`. */
  crash(id: NodeId): void {
    this.#crash(id, "", false);
  }

  /** Starts a crashed node again now. */
  restart(id: NodeId): void {
    const actor = this.#machines.get(id);
    if (!actor.isUp && actor.incarnation > 0) this.#agenda.start(this.now, actor);
  }

  /** Until `mend`, all messages from one node to the other are lost. Two cuts need two mends. */
  blockLink(from: NodeId, to: NodeId): void {
    linkOf(this.#machines.get(from), this.#machines.get(to)).cut++;
  }

  unblockLink(from: NodeId, to: NodeId): void {
    const link = linkOf(this.#machines.get(from), this.#machines.get(to));
    if (link.cut > 0) link.cut--;
  }

  /** Pauses the node until `resume`. Messages wait, and timers run out late. */
  pause(id: NodeId): void {
    const actor = this.#machines.get(id);
    if (actor.isUp) actor.deferred ??= [];
  }

  resume(id: NodeId): void {
    const actor = this.#machines.get(id);
    const waiting = actor.deferred ?? [];
    actor.deferred = undefined;
    for (const entry of waiting) this.#agenda.again(entry);
  }

  /** Each message to the node takes this much longer. */
  slowDown(id: NodeId, byMs: number): void {
    this.#machines.get(id).slowMs = byMs;
  }

  /** A node's clock, which you can set wrong. */
  clock(id: NodeId): Clock {
    return this.#machines.get(id).clock;
  }

  /** Calls this function at a virtual time. */
  at(ms: number, action: () => void): void {
    this.#agenda.action(ms, action);
  }

  /** Writes a line about a fault into the trace. */
  note(node: NodeId, text: string): void {
    this.#journal.add("fault", this.now, node, -1, undefined, undefined, text);
  }

  /** Stops the run, because a promise is broken. */
  reportViolation(claim: string, message: string, kind: Failure["kind"] = "invariant"): void {
    this.#fail({ kind, invariant: claim, message });
  }

  /** What a node has to handle now; undefined if it is nothing for a node, or must wait. */
  #open(entry: Entry): QueuedEvent | undefined {
    if (entry.kind === "action") {
      (entry.value as () => void)();
      return undefined;
    }
    const actor = entry.actor as Actor;
    const { kind, value } = entry;
    if (kind === "start") return this.#start(actor, entry.life);
    const isDue = kind === "message" ? this.#network.arrives(entry) : this.#runsOut(entry, actor);
    if (!isDue) return undefined;
    if (actor.deferred) {
      actor.deferred.push(entry);
      return undefined;
    }
    this.#journal.row = this.#journal.add(kind, this.now, actor.name, entry.cause, entry.from?.name, value);
    if (kind === "message") return happeningOf(kind, this.now, actor, entry.from, value);
    actor.timers.delete(entry.key);
    return happeningOf(kind, this.now, actor, undefined, undefined, value);
  }

  #runsOut(entry: Entry, actor: Actor): boolean {
    return actor.isUp && actor.timers.get(entry.key) === entry;
  }

  #start(actor: Actor, life: number): QueuedEvent | undefined {
    if (!this.#machines.begin(actor, life)) return undefined;
    const kind = life > 0 ? "restart" : "start";
    this.#journal.row = this.#journal.add(kind, this.now, actor.name, -1);
    return happeningOf(kind, this.now, actor);
  }

  /** The adversary also decides when its crash ends. */
  #crash(id: NodeId, note: string, comesBack = true): void {
    const actor = this.#machines.get(id);
    if (!actor.isUp || !actor.createNode) return;
    const { adversary } = this.#options;
    const n = actor.crashCount++;
    const unsynced = actor.disk.unsynced.length;
    actor.disk.crash(unsynced > 0 ? (adversary?.decideSurvivingWrites(id, n, unsynced) ?? 0) : 0);
    actor.isUp = false;
    actor.node = undefined;
    actor.deferred = undefined;
    actor.timers.clear();
    const journal = this.#journal;
    journal.row = journal.add("crash", this.now, actor.name, journal.row, undefined, undefined, note);
    journal.mix(hashString("crash", actor.index), this.now);
    journal.state(actor);
    this.#report(happeningOf("crash", this.now, actor));
    this.#tellOfCrash(actor.colocated);
    const downMs = comesBack ? (adversary?.decideDownMs(id, n) ?? 0) : 0;
    if (downMs > 0) this.#agenda.start(this.now + downMs, actor);
  }

  #perform(actor: Actor, effects: readonly Effect[], event?: QueuedEvent): void {
    const claim = "a node sends no more than the network can carry";
    for (let i = 0; i < effects.length; i++) {
      const flood = this.#world.perform(actor, effects[i] as Effect);
      if (flood) this.#fail({ kind: "flood", invariant: claim, message: floodText(flood, event) });
    }
  }

  #tellOfCrash(program: Actor | undefined): void {
    if (!program?.ctx || !program.node?.onCrash || this.failure) return;
    program.ctx.begin(this.now, this.now, 0);
    program.node.onCrash(program.ctx);
    this.#perform(program, program.ctx.end());
  }

  #report(event: QueuedEvent): void {
    event.index = this.eventCount++;
    for (const invariant of this.#invariants) {
      const broken = invariant.onEvent?.(event, this);
      if (broken !== undefined) this.#judge(invariant, broken);
      if (this.failure) return;
    }
    this.#options.script?.(this, event);
  }

  #judge({ name }: Invariant, broken?: Violation): void {
    if (broken === undefined) return;
    const { text, isUndecided, ...rest } = typeof broken === "string" ? { text: broken } : broken;
    this.#fail({ kind: isUndecided ? "undecided" : "invariant", invariant: name, message: text, ...rest });
  }

  #stuck(entry: Entry): undefined {
    this.#fail({ kind: "flood", invariant: "time goes on", message: stuckText(entry) });
  }

  #fail(failure: Omit<Failure, "eventIndex" | "ms">): void {
    if (this.failure) return;
    const { now } = this;
    this.failure = { ...failure, eventIndex: this.eventCount, ms: now };
    this.#journal.add("violation", now, "", this.#journal.row, undefined, undefined, failure.message);
  }
}
