import { Stream } from "#lib/random";
import { type Actor, createActor } from "./actor.ts";
import { drawMonotonicOrigin } from "./clock.ts";
import { RecordingContext, watchClock } from "./context.ts";
import { copyAndFreeze, MisuseError } from "./json.ts";
import { app } from "./node.ts";
import type { NodeId } from "./node-id.ts";
import type { SimulationOptions } from "./options.ts";
import { type RandomRedraw, RedrawnStream } from "./redrawn-stream.ts";

/** Creates and holds all nodes and applications of a run. */
export class ActorRegistry {
  readonly #actors = new Map<string, Actor>();
  readonly #seed: number;
  readonly #redraw: RandomRedraw | undefined;
  readonly #onClockRead: SimulationOptions["onClockRead"];
  readonly #getNowMs: () => number;

  constructor(
    { nodes, applications = {}, disks = {}, seed, redraw, onClockRead }: SimulationOptions,
    getNowMs: () => number,
  ) {
    this.#redraw = redraw;
    this.#onClockRead = onClockRead;
    this.#getNowMs = getNowMs;
    this.#seed = seed;
    for (const [id, createNode] of Object.entries(nodes))
      this.#add(createActor(id, this.#actors.size, createNode));
    for (const [id, writes] of Object.entries(disks))
      for (const write of writes)
        this.get(id).disk.durable.apply(copyAndFreeze(write, `${id}'s disk has`, () => ""));
    for (const [id, application] of Object.entries(applications)) {
      const colocated = this.#actors.get(id);
      const actor = createActor(id, this.#actors.size, undefined, colocated);
      actor.node = application;
      if (colocated) colocated.colocated = actor;
      this.#add(actor);
    }
    for (const actor of this.all()) {
      for (let i = 0; i < this.#actors.size; i++) actor.links.push({ sentCount: 0, blockCount: 0 });
    }
  }

  /** Returns all actors, nodes first. */
  all(): Iterable<Actor> {
    return this.#actors.values();
  }

  /**
   * Returns the actor with this ID. If a node has a local application, the ID refers to the node.
   *
   * @throws {@link MisuseError} if there is no such actor.
   */
  get(id: NodeId): Actor {
    const actor = this.#actors.get(id);
    if (actor) return actor;
    throw new MisuseError(`Unknown node "${id}": expected one of ${[...this.#actors.keys()].join(", ")}`);
  }

  /**
   * Starts the given incarnation (0 for the first) with a fresh context. Returns false and does nothing if
   * the actor is already up or that incarnation has already run.
   */
  startIncarnation(actor: Actor, incarnation: number): boolean {
    if (actor.isUp || actor.isDestroyed || actor.incarnation !== incarnation) return false;
    actor.isUp = true;
    actor.incarnation++;
    const { id, name, inApp } = actor;
    const key: ConstructorParameters<typeof Stream> = [this.#seed, "random", name, actor.incarnation];
    // Applications keep their numbers, because they are the workload.
    const random =
      this.#redraw && actor.createNode
        ? new RedrawnStream(key, this.#redraw, this.#getNowMs)
        : new Stream(...key);
    actor.clock.setMonotonicOrigin(drawMonotonicOrigin(this.#seed, name, actor.incarnation));
    const isKnownNode = (to: NodeId) =>
      to === app ? !inApp && actor.colocated !== undefined : this.#actors.has(to);
    actor.ctx = new RecordingContext(id, random, actor.disk.durable.copy(), isKnownNode);
    if (this.#onClockRead && actor.createNode) watchClock(actor.ctx, this.#onClockRead);
    return true;
  }

  #add(actor: Actor): void {
    actor.runToken = this;
    this.#actors.set(actor.name, actor);
  }
}
