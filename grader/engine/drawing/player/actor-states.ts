/* Replays a recording's events to find what every actor holds before and after each of them. */

import type { DiskWrite } from "#lib/sim";
import {
  applyChanges,
  type DiskContents,
  type RecordedActor,
  type RecordedEvent,
  type RecordedOperation,
  type Recording,
} from "#lib/trace";
import type { ActorState, SceneData, SceneEvent } from "../scene.ts";

/** Returns the last item whose key is at most `max`. The items must be sorted by that key. */
export function findLatest<Item>(
  items: readonly Item[],
  max: number,
  getKey: (item: Item) => number,
): Item | undefined {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = low + ((high - low) >>> 1);
    if (getKey(items[middle] as Item) <= max) low = middle + 1;
    else high = middle;
  }
  return items[low - 1];
}

const emptyDisk: DiskContents = { records: {}, log: [], logStart: 0 };
const maxRecentKeys = 8;

/** Follows one actor through a run. */
class ActorReplay {
  readonly #actor: RecordedActor;
  readonly #operations: readonly RecordedOperation[];
  readonly #sent: SceneData[] = [];
  readonly #received: SceneData[] = [];
  #sentBeforeCrash = 0;
  #isUp = true;
  #isPaused = false;
  #memory: SceneData = {};
  #durable = emptyDisk;
  /** The disk as the node sees it, with its unsynced writes. */
  #written = emptyDisk;
  #unsynced: SceneData = {};
  #recentKeys: readonly string[] = [];
  /** The state after the latest event. */
  state: ActorState;

  constructor(actor: RecordedActor, operations: readonly RecordedOperation[]) {
    this.#actor = actor;
    this.#operations = operations.filter(({ process }) => process === actor.id);
    this.state = this.#takeSnapshot(-1);
  }

  apply({ kind, ms, memory, disk }: RecordedEvent, payload: SceneData): void {
    if (memory) this.#memory = applyChanges(this.#memory, memory);
    if (kind === "send") this.#sent.push(payload);
    if (kind === "message") this.#received.push(payload);
    if (kind === "write") this.#write(payload as DiskWrite);
    if (kind === "pause" || kind === "resume" || kind === "crash") this.#isPaused = kind === "pause";
    if (kind === "crash" || kind === "restart" || kind === "start") this.#isUp = kind !== "crash";
    if (kind === "crash") {
      this.#memory = {};
      this.#sentBeforeCrash = this.#sent.length;
    }
    if (kind === "sync" || kind === "crash") {
      this.#durable = kind === "sync" ? this.#written : (disk ?? this.#durable);
      this.#written = this.#durable;
      this.#unsynced = {};
    }
    this.state = this.#takeSnapshot(ms);
  }

  #write(change: DiskWrite): void {
    const { records, log, logStart } = this.#written;
    if (change.write === "set" || change.write === "delete") {
      const [set, deleted] = change.write === "set" ? [change.records, []] : [change.set, change.records];
      const kept: Record<string, unknown> = { ...records, ...set };
      for (const key of deleted) delete kept[key];
      this.#written = { records: kept, log, logStart };
      this.#unsynced = {
        ...this.#unsynced,
        ...Object.fromEntries(deleted.map((key) => [key, null])),
        ...set,
      };
      this.#recentKeys = [...new Set([...Object.keys(set), ...this.#recentKeys])].slice(0, maxRecentKeys);
    } else if (change.write === "append") {
      this.#written = { records, log: [...log, change.entry], logStart };
    } else {
      const position = Math.max(0, change.index - logStart);
      this.#written =
        change.write === "truncate"
          ? { records, log: log.slice(0, position), logStart }
          : { records, log: log.slice(position), logStart: logStart + position };
    }
  }

  #takeSnapshot(ms: number): ActorState {
    const [sent, received, durable] = [this.#sent, this.#received, this.#durable];
    const [sentCount, receivedCount] = [sent.length, received.length];
    const { log, logStart } = this.#written;
    return {
      ...this.#actor,
      isUp: this.#isUp,
      isPaused: this.#isPaused,
      memory: this.#memory,
      disk: durable.records,
      unsynced: this.#unsynced,
      recentKeys: this.#recentKeys,
      log: log as readonly SceneData[],
      logStart,
      sentBeforeCrash: this.#sentBeforeCrash,
      operation: findOperation(this.#operations, ms),
      // These are computed on demand, since doing it for every event would take quadratic time.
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
export function createInitialState(recording: Recording, id: string): ActorState {
  return new ActorReplay(recording.actors.find((actor) => actor.id === id) ?? { id, kind: "peer" }, []).state;
}

/** Returns the recording's events, each with its message and with the states that surround it. */
export function replayEvents(recording: Recording): SceneEvent[] {
  const actors = new Map<string, { replay: ActorReplay; events: SceneEvent[] }>();
  for (const actor of [...recording.actors, { id: "", kind: "peer" } as const])
    actors.set(actor.id, { replay: new ActorReplay(actor, recording.operations), events: [] });
  const events: SceneEvent[] = [];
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
    const sceneEvent: SceneEvent = {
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
    actor.events.push(sceneEvent);
    events.push(sceneEvent);
  }
  return events;
}

function toSceneData(payload: unknown): SceneData {
  if (typeof payload === "object" && payload !== null) return payload as SceneData;
  return payload === undefined ? {} : { type: String(payload) };
}
