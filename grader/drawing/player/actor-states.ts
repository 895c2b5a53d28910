/* Replays a recording's events to find what every actor holds before and after each of them. */

import {
  applyChanges,
  type DiskContents,
  type RecordedActor,
  type RecordedEvent,
  type RecordedOperation,
  type Recording,
  ReplayedDisk,
} from "#lib/trace";
import type { ActorState, SceneData, SceneEvent } from "../scene.ts";

type MessageState = "sent" | "sentBeforeCrash" | "received" | "receivedBeforeCrash" | "operation";

/** Everything that an actor holds at one point in a run. The player may quote it, but scenes get only an `ActorState`. */
export interface ReplayedState extends RecordedActor, Pick<ActorState, "isUp" | "isPaused" | MessageState> {
  /** The node's fields. Maps appear as objects, sets as arrays, and private fields without their `#`. */
  readonly memory: SceneData;
  /** The disk as of the last sync. */
  readonly durable: DiskContents;
  /** The disk as the node sees it, with its unsynced writes. */
  readonly written: DiskContents;
  /** The durable records on its disk. */
  readonly disk: SceneData;
  /** The records that were written since the last sync. A deleted record is null. */
  readonly unsynced: SceneData;
  /** The keys of the last few records that it wrote, newest first. */
  readonly recentKeys: readonly string[];
  /** The log on its disk, including unsynced changes. The first entry has the index `logStart`. */
  readonly log: readonly SceneData[];
  readonly logStart: number;
  /** The number of entries at the start of `log` that are durable. */
  readonly durableLogLength: number;
}

/** A recorded event, with everything that its actor holds just before and after it. */
export interface ReplayedEvent extends RecordedEvent, Pick<SceneEvent, "index" | "trigger" | "isDuplicate"> {
  /** The message, timer or disk write, or an empty object. A timer that is a string appears as `{ type }`. */
  readonly message: SceneData;
  readonly before: ReplayedState;
  readonly now: ReplayedState;
  /** Returns the state of any actor just after this event. */
  getState(id: string): ReplayedState;
}

/** Returns the last item whose key is at most `max`. The items must be sorted by that key. */
export function findLatest<Item>(
  items: readonly Item[],
  max: number,
  getKey: (item: Item) => number,
): Item | undefined {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = low + ((high - low) >>> 1);
    if (getKey(items[middle] as Item) <= max) low = middle + 1;
    else high = middle;
  }
  return items[low - 1];
}

/** Follows one actor through a run. */
class ActorReplay {
  readonly #actor: RecordedActor;
  readonly #operations: readonly RecordedOperation[];
  readonly #sent: SceneData[] = [];
  readonly #received: SceneData[] = [];
  #sentBeforeCrash = 0;
  #receivedBeforeCrash = 0;
  #isUp = true;
  #isPaused = false;
  #memory: SceneData = {};
  readonly #disk = new ReplayedDisk();
  /** The state after the latest event. */
  state: ReplayedState;

  constructor(actor: RecordedActor, operations: readonly RecordedOperation[]) {
    this.#actor = actor;
    this.#operations = operations.filter(({ process }) => process === actor.id);
    this.state = this.#takeSnapshot(-1);
  }

  apply(event: RecordedEvent, payload: SceneData): void {
    const { kind, ms, memory } = event;
    if (memory) this.#memory = applyChanges(this.#memory, memory);
    if (kind === "send") this.#sent.push(payload);
    if (kind === "message") this.#received.push(payload);
    if (kind === "pause" || kind === "resume" || kind === "crash") this.#isPaused = kind === "pause";
    if (kind === "crash" || kind === "restart" || kind === "start") this.#isUp = kind !== "crash";
    if (kind === "crash") {
      this.#memory = {};
      this.#sentBeforeCrash = this.#sent.length;
      this.#receivedBeforeCrash = this.#received.length;
    }
    this.#disk.apply(event);
    this.state = this.#takeSnapshot(ms);
  }

  #takeSnapshot(ms: number): ReplayedState {
    const { id, kind, host } = this.#actor;
    const sent = this.#sent;
    const received = this.#received;
    const { durable, written, unsynced, recentKeys } = this.#disk;
    const sentCount = sent.length;
    const receivedCount = received.length;
    const { log, logStart } = written;
    return {
      id,
      kind,
      isUp: this.#isUp,
      isPaused: this.#isPaused,
      memory: this.#memory,
      durable,
      written,
      unsynced,
      recentKeys,
      log: log as readonly SceneData[],
      logStart,
      sentBeforeCrash: this.#sentBeforeCrash,
      receivedBeforeCrash: this.#receivedBeforeCrash,
      ...(host !== undefined && { host }),
      operation: findOperation(this.#operations, ms),
      // These are computed on demand, since doing it for every event would take quadratic time.
      get disk() {
        return durable.records;
      },
      get durableLogLength() {
        const first = log.findIndex((entry, i) => entry !== durable.log[i + logStart - durable.logStart]);
        return first < 0 ? log.length : first;
      },
      get sent() {
        return sent.slice(0, sentCount);
      },
      get received() {
        return received.slice(0, receivedCount);
      },
    };
  }
}

/** Returns the latest operation as it was at `ms`, without the outcome that it got later. */
function findOperation(operations: readonly RecordedOperation[], ms: number): RecordedOperation | undefined {
  const operation = findLatest(operations, ms, ({ invokedMs }) => invokedMs);
  if (!operation || (operation.returnedMs ?? Number.POSITIVE_INFINITY) <= ms) return operation;
  const { id, process, input, invokedAt, invokedMs } = operation;
  return { id, process, input, invokedAt, invokedMs, outcome: "open" };
}

/** Returns the state of an actor to which nothing has happened yet. */
export function createInitialState(recording: Recording, id: string): ReplayedState {
  return new ActorReplay(recording.actors.find((actor) => actor.id === id) ?? { id, kind: "peer" }, []).state;
}

const replays = new WeakMap<Recording, readonly ReplayedEvent[]>();

/**
 * Returns the recording's events, each with its message and with the states that surround it. All views of a recording
 * share the result, so they can compare states by identity.
 */
export function replayEvents(recording: Recording): readonly ReplayedEvent[] {
  const events = replays.get(recording) ?? buildEvents(recording);
  replays.set(recording, events);
  return events;
}

function buildEvents(recording: Recording): ReplayedEvent[] {
  const actors = new Map<string, { replay: ActorReplay; events: ReplayedEvent[] }>();
  for (const actor of [...recording.actors, { id: "", kind: "peer" } as const])
    actors.set(actor.id, { replay: new ActorReplay(actor, recording.operations), events: [] });
  const events: ReplayedEvent[] = [];
  const delivered = new Set<number | undefined>();
  for (const [index, event] of recording.events.entries()) {
    const { kind, cause } = event;
    const actor = actors.get(event.actor);
    if (!actor)
      throw new Error(
        `Event ${index} of the recording happens at ${event.actor}, which isn't one of its actors`,
      );
    const parent = events[cause ?? -1];
    const isArrival = kind === "message" || kind === "lost";
    const message = isArrival && parent ? parent.message : toSceneData(event.payload);
    const before = actor.replay.state;
    if (kind !== "lost") actor.replay.apply(event, message);
    const replayed: ReplayedEvent = {
      ...event,
      index,
      message,
      trigger: isArrival ? parent?.trigger : parent?.kind,
      isDuplicate: kind === "message" && cause !== undefined && delivered.has(cause),
      before,
      now: actor.replay.state,
      getState: (id) =>
        findLatest(actors.get(id)?.events ?? [], index, (other) => other.index)?.now ??
        createInitialState(recording, id),
    };
    if (kind === "message") delivered.add(cause);
    actor.events.push(replayed);
    events.push(replayed);
  }
  return events;
}

function toSceneData(payload: unknown): SceneData {
  if (typeof payload === "object" && payload !== null) return payload as SceneData;
  return payload === undefined ? {} : { type: String(payload) };
}
