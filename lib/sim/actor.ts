import { Clock } from "./clock.ts";
import type { RecordingContext } from "./context.ts";
import { DurableDisk } from "./disk.ts";
import type { Entry } from "./event-queue.ts";
import { MisuseError } from "./json.ts";
import { app, type NodeId } from "./node.ts";
import type { AnyApplication, AnyNode } from "./options.ts";

/** Everything that the kernel knows about one node or application. */
export interface Actor {
  readonly id: NodeId;
  /** The name for people: "n1", or "n1's app". */
  readonly name: string;
  readonly index: number;
  readonly inApp: boolean;
  /** Makes a new object for each life of the node. Undefined for a program of the kernel, which can't crash. */
  readonly createNode: ((life: number) => AnyNode) | undefined;
  /** The application of this node, or the node of this application. */
  colocated: Actor | undefined;
  /** The living object. */
  node: AnyApplication | undefined;
  ctx: RecordingContext | undefined;
  readonly disk: DurableDisk;
  readonly clock: Clock;
  /** The timers that are set, by their keys. */
  readonly timers: Map<string, Entry>;
  /** To each actor, by its number. */
  readonly links: Link[];
  /** Stands for the run that it is in, if it is in one. */
  runToken: object | undefined;
  /** How many lives have begun. */
  incarnation: number;
  isUp: boolean;
  /** The events that arrived while the node was paused, or undefined if it isn't paused. */
  deferred: Entry[] | undefined;
  slowMs: number;
  handlerCount: number;
  crashCount: number;
  sentCount: number;
  sentSecond: number;
}

/** One direction between two actors. */
export interface Link {
  /** How many messages were sent. */
  sent: number;
  /** How many faults cut it now. */
  cut: number;
}

export function createActor(
  id: NodeId,
  index: number,
  createNode: ((life: number) => AnyNode) | undefined,
  colocated?: Actor,
): Actor {
  if (id === app) throw new MisuseError(`"${app}" names a node's own application: give the node another id`);
  return {
    id,
    name: colocated ? `${id}'s app` : id,
    index,
    inApp: colocated !== undefined,
    createNode,
    colocated,
    node: undefined,
    ctx: undefined,
    disk: new DurableDisk(),
    clock: new Clock(),
    timers: new Map(),
    links: [],
    runToken: undefined,
    incarnation: 0,
    isUp: false,
    deferred: undefined,
    slowMs: 0,
    handlerCount: 0,
    crashCount: 0,
    sentCount: 0,
    sentSecond: -1,
  };
}

/** The node whose life a message inside one machine shares. */
export function machineOf(actor: Actor): Actor {
  return actor.inApp ? (actor.colocated as Actor) : actor;
}

export function linkOf(from: Actor, to: Actor): Link {
  return from.links[to.index] as Link;
}
