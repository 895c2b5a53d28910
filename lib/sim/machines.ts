import { Stream } from "#lib/random";
import { type Actor, createActor } from "./actor.ts";
import { RecordingContext } from "./context.ts";
import { MisuseError } from "./json.ts";
import { app, type NodeId } from "./node.ts";
import type { SimulationOptions } from "./options.ts";

/** All nodes and applications of a run. */
export class Machines {
  readonly #actors = new Map<string, Actor>();
  readonly #seed: number;

  constructor({ nodes, applications = {}, seed }: SimulationOptions) {
    this.#seed = seed;
    for (const [id, make] of Object.entries(nodes)) this.#add(createActor(id, this.#actors.size, make));
    for (const [id, program] of Object.entries(applications)) {
      const beside = this.#actors.get(id);
      const actor = createActor(id, this.#actors.size, undefined, beside);
      actor.node = program;
      if (beside) beside.colocated = actor;
      this.#add(actor);
    }
    for (const actor of this.all()) {
      for (let i = 0; i < this.#actors.size; i++) actor.links.push({ sent: 0, cut: 0 });
    }
  }

  all(): Iterable<Actor> {
    return this.#actors.values();
  }

  get(id: NodeId): Actor {
    const actor = this.#actors.get(id);
    if (actor) return actor;
    throw new MisuseError(
      `There is no node "${id}" in this run: there are ${[...this.#actors.keys()].join(", ")}`,
    );
  }

  /** Begins the next life. Returns false if the actor is up, or has begun another life since. */
  begin(actor: Actor, life: number): boolean {
    if (actor.isUp || actor.incarnation !== life) return false;
    actor.isUp = true;
    actor.incarnation++;
    const { id, name, inApp } = actor;
    const random = new Stream(this.#seed, "random", name, actor.incarnation);
    const knows = (to: NodeId) =>
      to === app ? !inApp && actor.colocated !== undefined : this.#actors.has(to);
    actor.ctx = new RecordingContext(id, random, actor.disk.durable.copy(), knows);
    return true;
  }

  #add(actor: Actor): void {
    actor.runToken = this;
    this.#actors.set(actor.name, actor);
  }
}
