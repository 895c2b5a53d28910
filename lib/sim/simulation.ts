import { hashString } from "#lib/random";
import { type Actor, getLink } from "./actor.ts";
import { ActorRegistry } from "./actor-registry.ts";
import { EffectExecutor } from "./apply-effects.ts";
import type { Clock } from "./clock.ts";
import { type ComponentEvent, collectComponentEvents } from "./component-events.ts";
import type { DiskImage, DiskWrite } from "./disk.ts";
import { createEvent, EventQueue, type MutableSimEvent, type QueueEntry } from "./event-queue.ts";
import type { Annotation, Effect, Failure, Invariant, Recorder, RowDetail, Violation } from "./events.ts";
import { resolveViolation } from "./events.ts";
import { type HandlerResult, runHandler } from "./handler.ts";
import { InvariantList, rejectMisplacedInvariants } from "./invariants/validate-invariants.ts";
import { copyAndFreeze, MisuseError } from "./json.ts";
import { ManualControl } from "./manual-control.ts";
import { Network } from "./network.ts";
import type { NodeId } from "./node-id.ts";
import { installTraps } from "./nondeterminism-traps.ts";
import type { AnyNode, PendingEvent, SimulationOptions } from "./options.ts";
import { type Anomaly, simulatorAnomalies } from "./rules.ts";
import { RunHash } from "./run-hash.ts";
import { describeFlood, describeLivelock } from "./runaway-messages.ts";

/** The maximum number of events at a single virtual time. Exceeding it indicates a livelock. */
const maxEventsPerInstant = 50_000;

/**
 * One deterministic run of a cluster in virtual time.
 *
 * Each step takes the earliest event from a queue, calls the node's handler, applies the resulting effects
 * and checks the invariants. Events due at the same time run in the order in which they were scheduled.
 * Methods that take a node ID throw a {@link MisuseError} if they need to look it up and it is unknown.
 *
 * If a handler throws or an invariant is violated, `step`, `runUntil` and `finish` throw an error whose `cause` is the
 * handler's exception, if any. See {@link SimulationOptions.throwsOnFailure}.
 *
 * @example
 * ```ts
 * const sim = new Simulation({ seed: 1, nodes: { n1: () => new Server(), c1: () => new Client() } });
 * sim.at(100, () => sim.crash("n1"));
 * sim.at(300, () => sim.restart("n1"));
 * sim.runUntil(1000);
 * sim.finish();
 * ```
 */
export class Simulation {
  /** The number of events completed so far. */
  eventCount = 0;
  /** Suspends the run, and its time, at this `eventCount`. Unlike a condition of `runUntil`, it also applies after a scheduled crash. */
  maxEventCount = Number.POSITIVE_INFINITY;
  /** The failure that stopped the run, or `undefined` if it hasn't failed. */
  failure: Failure | undefined;
  /**
   * Returns the failure with which to stop the run, or `undefined` to carry on. `source` is the invariant that reported
   * it, if one did. A run that is played by hand uses this to suspend some checks.
   */
  reviewFailure: (failure: Failure, source?: Invariant) => Failure | undefined = (failure) => failure;
  /** The IDs of all nodes, followed by those of the clients on the network. */
  readonly ids: readonly NodeId[];
  /** The IDs in `options.nodes`. Only these can crash. */
  readonly nodeIds: readonly NodeId[];
  readonly #options: SimulationOptions;
  readonly #actors: ActorRegistry;
  readonly #queue = new EventQueue();
  readonly #runHash: RunHash;
  readonly #network: Network;
  readonly #executor: EffectExecutor;
  readonly #invariants: InvariantList;
  /** The event that `next` returned and that is waiting for `apply`. */
  #event: MutableSimEvent | undefined;
  #entry: QueueEntry | undefined;
  /** The node that is about to crash, whose memory may reflect effects that never happened. */
  #crashing: Actor | undefined;
  /** The time of the latest event. `now` is later if the caller has advanced the clock since. */
  #lastEventMs = 0;
  #eventsThisInstant = 0;

  /**
   * Creates a simulation in which every node and application is scheduled to start at time 0.
   *
   * @throws {@link MisuseError} if an invariant is malformed.
   */
  constructor(options: SimulationOptions) {
    installTraps();
    this.#options = options;
    rejectMisplacedInvariants(options, ["invariants"]);
    this.#invariants = new InvariantList(options.invariants ?? []);
    this.#runHash = new RunHash(options.recorder);
    this.#actors = new ActorRegistry(options, () => this.now);
    this.#network = new Network(this.#actors, this.#queue, this.#runHash, options);
    this.#executor = new EffectExecutor(this.#queue, this.#runHash, this.#network, options.syncMs ?? 0);
    const actors = [...this.#actors.all()];
    this.ids = actors.filter((actor) => !actor.inApp).map((actor) => actor.id);
    this.nodeIds = actors.filter((actor) => actor.createNode).map((actor) => actor.id);
    for (const actor of actors) this.#queue.pushStart(0, actor);
  }

  /** The true virtual time, in ms. The nodes' clocks may differ from it. */
  get now(): number {
    return this.#queue.now;
  }

  /** The virtual time by which all network messages sent so far, and their duplicates, are due, in ms. */
  get lastDeliveryMs(): number {
    return this.#queue.lastDeliveryMs;
  }

  /** A hash of the run so far. Identical runs have the same hash on every JavaScript engine. */
  get hash(): string {
    return this.#runHash.hash;
  }

  /** The destination of the run's trace, if it is being recorded. */
  get recorder(): Recorder | undefined {
    return this.#runHash.recorder;
  }

  /** Returns the durable contents of a node's disk. The caller must not modify them. */
  disk(id: NodeId): DiskImage {
    return this.#actors.get(id).disk.durable;
  }

  /** Returns the unsynced writes that a node's latest crash lost, oldest first. */
  lostWrites(id: NodeId): readonly DiskWrite[] {
    return this.#actors.get(id).disk.lost;
  }

  /** Returns a node's object, or `undefined` if it is down or crashes in the current event. The caller must not modify it. */
  node(id: NodeId): AnyNode | undefined {
    const actor = this.#actors.get(id);
    return actor === this.#crashing ? undefined : actor.node;
  }

  /** Returns whether a node is running. A paused node counts as running. */
  isUp(id: NodeId): boolean {
    return this.#actors.get(id).isUp;
  }

  /** Returns whether a node has been crashed permanently with {@link destroy}. */
  isDestroyed(id: NodeId): boolean {
    return this.#actors.get(id).isDestroyed;
  }

  /** Handles the next event. Returns false if no event is due by `untilMs`, or if the run has failed. */
  step(untilMs = Number.POSITIVE_INFINITY): boolean {
    const pending = this.next(untilMs);
    if (pending !== undefined) this.#handle(pending);
    this.#throwIfFailed();
    return pending !== undefined && this.failure === undefined;
  }

  #handle(pending: PendingEvent): void {
    const actor = (this.#entry as QueueEntry).actor as Actor;
    const uncertaintyMs = this.#options.uncertaintyMs ?? 0;
    const { recorder, currentRow } = this.#runHash;
    recorder?.clock?.(currentRow, actor.clock.read(this.now) - this.now, uncertaintyMs);
    const result = recorder?.components
      ? this.#traceHandler(actor, pending, uncertaintyMs)
      : runHandler(actor, pending, this.now, uncertaintyMs);
    if ("effects" in result) this.apply(result.effects);
    else this.#fail(result.failure);
  }

  /** Runs until virtual time `ms`. Stops early if the run fails, or if `done` returns true after an event. */
  runUntil(ms: number, done?: () => boolean): void {
    while (this.step(ms)) if (done?.()) return this.#throwIfFailed();
    if (!this.failure && this.now < ms && this.eventCount < this.maxEventCount) this.#queue.now = ms;
  }

  /** Runs the end-of-run checks of the given invariants, by default all of the simulation's. */
  finish(invariants?: Iterable<Invariant>): void {
    // A violation found now has no single event as its cause.
    this.#runHash.currentRow = -1;
    for (const invariant of (invariants ? new InvariantList(invariants) : this.#invariants).current) {
      if (this.failure) break;
      const violation = invariant.onEnd?.(this);
      if (violation !== undefined) this.reportViolation(invariant.anomaly, violation, "invariant", invariant);
    }
    this.#throwIfFailed();
  }

  /**
   * Advances to the next event without calling its handler, for callers that run handlers themselves and pass
   * the effects to {@link apply}. Returns `undefined` if no event is due by `untilMs`, or if the run has
   * failed.
   */
  next(untilMs = Number.POSITIVE_INFINITY): PendingEvent | undefined {
    while (this.failure === undefined && this.eventCount < this.maxEventCount) {
      const entry = this.#queue.pop(untilMs);
      if (entry === undefined) return undefined;
      this.#eventsThisInstant = entry.ms === this.#lastEventMs ? this.#eventsThisInstant + 1 : 0;
      this.#lastEventMs = entry.ms;
      this.#queue.now = entry.ms;
      if (this.#eventsThisInstant > maxEventsPerInstant) return this.#failOnLivelock(entry);
      this.#entry = entry;
      this.#event = this.#prepareEvent(entry);
      if (this.#event) return this.#event as PendingEvent;
    }
    return undefined;
  }

  /**
   * Completes the event returned by {@link next}: applies its effects and checks the invariants. The
   * adversary may crash the node partway through the effects.
   */
  apply(effects: readonly Effect[]): void {
    const event = this.#event as MutableSimEvent;
    const { order, actor } = this.#entry as QueueEntry & { actor: Actor };
    this.#event = undefined;
    // Applications never crash.
    const adversary = actor.createNode && this.#options.adversary;
    const ordered = actor.crashAfter;
    actor.crashAfter = undefined;
    const unsyncedCount = actor.disk.unsynced.length;
    const crashAfter =
      adversary?.decideCrash(
        actor.id,
        actor.handlerCount++,
        effects.length,
        this.now,
        effects,
        unsyncedCount,
      ) ?? ordered;
    let applied = crashAfter === undefined ? effects : effects.slice(0, crashAfter);
    for (const invariant of actor.createNode ? this.#invariants.current : []) {
      const count = invariant.interrupt?.(event, applied, actor);
      if (count !== undefined) applied = applied.slice(0, count);
    }
    this.#runHash.mix(actor.index, order ^ this.now);
    this.#runHash.recorder?.effects?.(this.#runHash.currentRow, effects, applied.length);
    this.#perform(actor, applied, event);
    this.#runHash.addState(actor);
    event.effects = applied;
    if (crashAfter !== undefined) this.#crashing = actor;
    this.#publish(event);
    this.#crashing = undefined;
    if (crashAfter === undefined || this.failure) return;
    const note = `after ${applied.length} of the ${effects.length} effects of its handler`;
    this.#crash(actor.id, applied.length < effects.length ? note : "", ordered === undefined);
  }

  /**
   * Crashes a node immediately. It loses its memory and timers, and stays down until {@link restart}.
   * Unsynced writes are lost too, unless the adversary keeps them.
   */
  crash(id: NodeId): void {
    this.#crash(id, "", false);
  }

  /** Crashes a node permanently. Neither {@link restart} nor a restart that is already scheduled revives it. */
  destroy(id: NodeId): void {
    this.#actors.get(id).isDestroyed = true;
    this.crash(id);
  }

  /** Schedules a crashed node to restart at the current time. Does nothing if the node is up. */
  restart(id: NodeId): void {
    const actor = this.#actors.get(id);
    if (!actor.isUp && actor.incarnation > 0) this.#queue.pushStart(this.now, actor);
  }

  /**
   * Drops all messages from `from` to `to`, including those that are in flight and come due while the link is
   * blocked. The opposite direction is unaffected. Each call must be undone by its own {@link unblockLink}.
   */
  blockLink(from: NodeId, to: NodeId): void {
    const link = getLink(this.#actors.get(from), this.#actors.get(to));
    if (++link.blockCount === 1) this.#annotate("block", from, to);
  }

  /** Undoes one call of {@link blockLink}. Does nothing if the link isn't blocked. */
  unblockLink(from: NodeId, to: NodeId): void {
    const link = getLink(this.#actors.get(from), this.#actors.get(to));
    if (link.blockCount > 0 && --link.blockCount === 0) this.#annotate("unblock", from, to);
  }

  /**
   * Suspends a node, as a long garbage collection pause would. Its messages and timers wait until {@link
   * resume}.
   */
  pause(id: NodeId): void {
    const actor = this.#actors.get(id);
    if (!actor.isUp || actor.deferred) return;
    actor.deferred = [];
    this.#annotate("pause", id);
  }

  /** Resumes a paused node and delivers the events that came due during the pause. */
  resume(id: NodeId): void {
    const actor = this.#actors.get(id);
    const deferred = actor.deferred ?? [];
    if (actor.deferred) this.#annotate("resume", id);
    actor.deferred = undefined;
    for (const entry of deferred) this.#queue.requeue(entry);
  }

  /** Adds `byMs` of latency to network messages subsequently sent to a node. Pass 0 to restore normal latency. */
  slowDown(id: NodeId, byMs: number): void {
    this.#actors.get(id).extraDelayMs = byMs;
  }

  /** Holds back all network messages and timers, so that the caller decides what happens next. */
  takeControl(): ManualControl {
    return new ManualControl(this.#actors, this.#queue, this.#network);
  }

  /** Returns a node's clock, so that the caller can make it jump or drift. */
  clock(id: NodeId): Clock {
    return this.#actors.get(id).clock;
  }

  /** Schedules `action` to run at virtual time `ms`, or at the current time if `ms` is in the past. */
  at(ms: number, action: () => void): void {
    this.#queue.pushAction(ms, action);
  }

  /**
   * Fires `timer` at the current time in a client or in a node's local application, which lets one script act on several machines.
   *
   * @throws {@link MisuseError} if the node has no local application.
   */
  wakeApplication(id: NodeId, timer: string): void {
    const actor = this.#actors.get(id);
    const application = actor.createNode ? actor.colocated : actor;
    if (!application) throw new MisuseError(`${id} has no local application to wake`);
    this.#perform(application, [{ effect: "setTimer", timer, key: timer, delayMs: 0, fingerprint: 0 }]);
  }

  /** Sends a message from a client, or from a node's local application, without an event that causes it. */
  sendAsClient(from: NodeId, to: NodeId, message: unknown): void {
    const actor = this.#actors.get(from);
    const frozen = copyAndFreeze(message, `${from} sent`, () => "");
    this.#runHash.currentRow = -1;
    this.#perform(actor.colocated ?? actor, [{ effect: "send", to, message: frozen, fingerprint: 0 }]);
  }

  /** Puts a message that was delivered earlier on the network again, as a duplicate that was delayed until now. */
  redeliver(from: NodeId, to: NodeId, message: unknown): void {
    this.#perform(this.#actors.get(from), [{ effect: "send", to, message, fingerprint: 0 }]);
  }

  /**
   * Adds a description of a fault to the trace. Pass `""` as `node` if the fault isn't specific to one node.
   */
  note(node: NodeId, text: string, detail?: RowDetail): void {
    this.#runHash.addRow("fault", this.now, node, -1, undefined, undefined, text, detail);
  }

  /** Fails the run with a violation, whose default anomaly is given. Does nothing if the run has already failed. */
  reportViolation(
    anomaly: Anomaly,
    violation: Violation,
    kind: Failure["kind"] = "invariant",
    source?: Invariant,
  ): void {
    const { isUndecided, ...failure } = resolveViolation(violation, anomaly);
    this.#fail({ kind: isUndecided ? "undecided" : kind, ...failure }, source);
  }

  /**
   * Turns a queue entry into an event for a handler. Returns `undefined` if there is no handler to call,
   * because the entry is an action, is stale or undeliverable, or is deferred by a pause or a busy node.
   */
  #prepareEvent(entry: QueueEntry): MutableSimEvent | undefined {
    if (entry.kind === "action") {
      (entry.value as () => void)();
      return undefined;
    }
    const actor = entry.actor as Actor;
    const { kind, value } = entry;
    if (kind === "start") return this.#start(actor, entry.incarnation);
    if (this.#queue.waitForTurn(entry, actor)) return undefined;
    const isDue =
      kind === "message" ? this.#network.checkDelivery(entry) : this.#isTimerPending(entry, actor);
    if (!isDue) return undefined;
    if (actor.deferred) {
      actor.deferred.push(entry);
      return undefined;
    }
    if (kind === "message" && actor.createNode && entry.from !== actor) {
      const { handlingMs = 0 } = this.#options;
      actor.busyUntilMs = this.now + (typeof handlingMs === "number" ? handlingMs : handlingMs(value));
    }
    this.#runHash.currentRow = this.#runHash.addRow(
      kind,
      this.now,
      actor.name,
      entry.cause,
      entry.from?.name,
      value,
    );
    if (kind === "message") return createEvent(kind, this.now, actor, entry.from, value);
    actor.timers.delete(entry.key);
    return createEvent(kind, this.now, actor, undefined, undefined, value);
  }

  #traceHandler(actor: Actor, pending: PendingEvent, uncertaintyMs: number): HandlerResult {
    const events: ComponentEvent[] = [];
    const result = collectComponentEvents(events, () => runHandler(actor, pending, this.now, uncertaintyMs));
    if (events.length > 0) this.recorder?.components?.(this.#runHash.currentRow, events);
    return result;
  }

  #annotate(kind: Annotation["kind"], actor: NodeId, peer?: NodeId): void {
    this.#runHash.recorder?.annotate?.({ kind, ms: this.now, actor, ...(peer && { peer }) });
  }

  #isTimerPending(entry: QueueEntry, actor: Actor): boolean {
    return actor.isUp && actor.timers.get(entry.key) === entry;
  }

  #start(actor: Actor, incarnation: number): MutableSimEvent | undefined {
    if (!this.#actors.startIncarnation(actor, incarnation)) return undefined;
    const kind = incarnation > 0 ? "restart" : "start";
    this.#runHash.currentRow = this.#runHash.addRow(kind, this.now, actor.name, -1);
    return createEvent(kind, this.now, actor);
  }

  /** Crashes a node. If `shouldRestart` is true, the adversary decides when it restarts. */
  #crash(id: NodeId, note: string, shouldRestart = true): void {
    const actor = this.#actors.get(id);
    if (!actor.isUp || !actor.createNode) return;
    const { adversary } = this.#options;
    const n = actor.crashCount++;
    const unsynced = actor.disk.unsynced.length;
    actor.disk.crash(unsynced > 0 ? (adversary?.decideSurvivingWrites(id, n, unsynced) ?? 0) : 0);
    actor.isUp = false;
    actor.node = undefined;
    actor.deferred = undefined;
    actor.timers.clear();
    const runHash = this.#runHash;
    runHash.currentRow = runHash.addNote("crash", this.now, actor.name, note);
    runHash.recorder?.loss?.(runHash.currentRow, actor.disk.lost);
    runHash.mix(hashString("crash", actor.index), this.now);
    runHash.addState(actor);
    this.#publish(createEvent("crash", this.now, actor));
    this.#notifyOfCrash(actor.colocated);
    const downMs = shouldRestart ? (adversary?.decideDownMs(id, n) ?? 0) : 0;
    if (downMs > 0) this.#queue.pushStart(this.now + downMs, actor);
  }

  #perform(actor: Actor, effects: readonly Effect[], event?: MutableSimEvent): void {
    for (let i = 0; i < effects.length; i++) {
      const flood = this.#executor.perform(actor, effects[i] as Effect);
      if (flood)
        this.#fail({
          kind: "flood",
          anomaly: simulatorAnomalies.flood,
          message: describeFlood(flood, event),
        });
    }
  }

  #notifyOfCrash(application: Actor | undefined): void {
    if (!application?.ctx || !application.node?.onCrash || this.failure) return;
    application.ctx.begin(this.now, this.now, 0, application.clock.readMonotonic(this.now));
    application.node.onCrash(application.ctx);
    this.#perform(application, application.ctx.end());
  }

  #publish(event: MutableSimEvent): void {
    event.index = this.eventCount++;
    for (const invariant of this.#invariants.current) {
      const violation = invariant.onEvent?.(event, this);
      if (violation !== undefined) this.reportViolation(invariant.anomaly, violation, "invariant", invariant);
      if (this.failure) return;
    }
    this.#options.script?.(this, event);
  }

  #throwIfFailed(): void {
    if (this.failure && this.#options.throwsOnFailure !== false)
      throw new Error(this.failure.message, { cause: this.failure.error });
  }

  #failOnLivelock(entry: QueueEntry): undefined {
    this.#fail({ kind: "flood", anomaly: simulatorAnomalies.flood, message: describeLivelock(entry) });
  }

  #fail(failure: Omit<Failure, "eventIndex" | "ms"> & { readonly ms?: number }, source?: Invariant): void {
    if (this.failure) return;
    const { ms = this.now } = failure;
    this.failure = this.reviewFailure({ ...failure, eventIndex: this.eventCount, ms }, source);
    if (!this.failure) return;
    const { kind, message } = this.failure;
    this.#runHash.addNote(kind === "assumption" ? "fault" : "violation", ms, "", message);
  }
}
