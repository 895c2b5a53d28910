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
  watchClock,
} from "#lib/sim";
import { TimerFolder, type TimerFolding } from "./fold-timers.ts";

/** The static description of one node or client in the system being checked. */
export interface NodeSpec {
  readonly id: NodeId;
  /** The node's index in a state row. */
  readonly number: number;
  readonly create: () => AnyNode;
  readonly canCrash: boolean;
  readonly folding?: TimerFolding | undefined;
  /** Reports whether the node may send messages to `id`. */
  knows(id: NodeId): boolean;
}

/** The values that one handler call gets in place of the frozen ones. */
export interface HandlerInputs {
  /** The reading of both clocks, in ms. */
  readonly clockMs?: number;
  /** The first few values of the random stream, from 0 to 1. */
  readonly draw?: number;
}

/**
 * One incarnation of a node: the object and its context. Both clocks are frozen at 0 and the random stream restarts at
 * every event, so that the node's behavior depends only on its state and not on the path that led there. Only a
 * {@link TimerFolder} moves the clocks.
 */
export class NodeInstance {
  /** Whether the latest handler read a clock. It stays false unless the clock is watched. */
  hasReadClock = false;
  /** The number of handler calls so far. With folded timers, one event may take many. */
  runCount = 0;
  readonly folder: TimerFolder | undefined;
  readonly #actor;
  readonly #random: EventRandom;

  /** Creates an incarnation that hasn't started yet, with a copy of `durable` as its disk. */
  constructor(spec: NodeSpec, durable: DiskImage, watchesClock = false) {
    const { id, number, create } = spec;
    this.#random = new EventRandom(1, id);
    this.#actor = createActor(id, number, create);
    this.#actor.isUp = true;
    this.#actor.incarnation = 1;
    this.#actor.ctx = new RecordingContext(id, this.#random, durable.copy(), (to) => spec.knows(to));
    this.folder = spec.folding && new TimerFolder(spec.folding, this);
    if (!watchesClock) return;
    watchClock(this.#actor.ctx, () => {
      this.hasReadClock = true;
    });
  }

  handle(event: PendingEvent, inputs?: HandlerInputs): HandlerResult {
    return this.folder?.handle(event) ?? this.run(event, inputs?.clockMs ?? 0, inputs?.draw);
  }

  /** Runs exactly one handler. */
  run(event: PendingEvent, clockMs: number, draw?: number): HandlerResult {
    this.runCount++;
    this.hasReadClock = false;
    this.#random.reset(draw);
    return runHandler(this.#actor, event, clockMs, 0);
  }

  /** Whether the latest handler drew a random number. */
  get hasDrawn(): boolean {
    return this.#random.drawCount > 0;
  }

  /** The node object. It exists only after the start event has been handled. */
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

/** Later draws vary, so that a loop which draws until it gets another value still ends. */
const maxFixedDraws = 16;

/** A random stream that can be rewound to its beginning. */
class EventRandom extends Stream {
  drawCount = 0;
  #fixedDraw: number | undefined;

  reset(fixedDraw?: number): void {
    this.drawCount = 0;
    this.#fixedDraw = fixedDraw;
  }

  override next(): number {
    const index = this.drawCount++;
    return this.#fixedDraw !== undefined && index < maxFixedDraws ? this.#fixedDraw : this.at(index);
  }
}
