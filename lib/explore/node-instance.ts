import { Stream } from "#lib/random";
import {
  type AnyNode,
  createActor,
  type DiskImage,
  type HandlerResult,
  type InspectedState,
  inspectState,
  type NodeId,
  type PendingEvent,
  RecordingContext,
  runHandler,
} from "#lib/sim";

/** A node of the configuration. */
export interface Machine {
  readonly id: NodeId;
  readonly number: number;
  readonly make: () => AnyNode;
  readonly canCrash: boolean;
  knows(id: NodeId): boolean;
}

/**
 * One life of a node: the object, and what it sees of the world. Its clock stands still, and its random numbers begin anew at each
 * event, so that neither tells a state from an equal one that was reached on another path.
 */
export class NodeInstance {
  readonly #actor;
  readonly #random: EventRandom;

  /** `safe` is the disk as the node finds it. */
  constructor(machine: Machine, safe: DiskImage) {
    const { id, number, make } = machine;
    this.#random = new EventRandom(1, id);
    this.#actor = createActor(id, number, make);
    this.#actor.isUp = true;
    this.#actor.incarnation = 1;
    this.#actor.ctx = new RecordingContext(id, this.#random, safe.copy(), (to) => machine.knows(to));
  }

  handle(event: PendingEvent): HandlerResult {
    this.#random.begin();
    return runHandler(this.#actor, event, 0, 0);
  }

  /** The object itself, once it has started. */
  get node(): object {
    return this.#actor.node as object;
  }

  get snapshot(): InspectedState {
    return inspectState(this.node);
  }

  get className(): string {
    return this.#actor.node?.constructor.name ?? this.#actor.id;
  }
}

class EventRandom extends Stream {
  #drawn = 0;

  begin(): void {
    this.#drawn = 0;
  }

  override next(): number {
    return this.at(this.#drawn++);
  }
}
