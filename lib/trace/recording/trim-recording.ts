import { applyChanges, listChanges } from "./json-changes.ts";
import type { RecordedEvent, RecordedOperation, Recording } from "./recording.ts";

/**
 * Returns a recording with only the events that pass the test. Causes are renumbered, and those that were removed are
 * left out. The send of a delivery or loss that is kept is always kept too, because it has the message. So is
 * the first delivery of a duplicate.
 */
export function filterRecording(
  recording: Recording,
  isKept: (event: RecordedEvent, index: number) => boolean,
): Recording {
  const kept = recording.events.map(isKept);
  for (const [i, { kind, cause }] of recording.events.entries())
    if (kept[i] && (kind === "message" || kind === "lost") && cause !== undefined) kept[cause] = true;
  const keptSends = new Set(
    recording.events.flatMap(({ kind, cause }, i) => (kept[i] && kind === "message" ? [cause] : [])),
  );
  for (const [i, { kind, cause }] of recording.events.entries())
    if (kind === "message" && keptSends.delete(cause)) kept[i] = true;
  const indexes = new Map<number | undefined, number>();
  const events = recording.events.flatMap(({ cause: oldCause, ...event }, i) => {
    if (!kept[i]) return [];
    indexes.set(i, indexes.size);
    const cause = indexes.get(oldCause);
    return [cause === undefined ? event : { ...event, cause }];
  });
  return { ...recording, events };
}

/**
 * Trims a recording to what is needed to draw the events with the given numbers. It ends with the last of them, and
 * omits routine traffic between them, such as heartbeats. Every node's memory and disk at those events stay the same.
 * What only a debugger needs, such as the lines that the handlers executed, is left out.
 */
export function trimRecording(recording: Recording, numbers: ReadonlySet<number>): Recording {
  const { events: all, failure, ...rest } = recording;
  const isShown = (event: RecordedEvent | undefined) => numbers.has(event?.number ?? 0);
  const end = all.findLastIndex(
    (event) => isShown(event) || (isEffect(event) && isShown(all[event.cause ?? -1])),
  );
  const routine = findRoutineEvents(all.slice(0, end + 1), isShown);
  const isFailing = all.slice(0, end + 1).some(({ kind }) => kind === "violation");
  const drawn = all
    .slice(0, end + 1)
    .map(({ executed: _executed, effectCount: _effectCount, decisive, ...event }) =>
      decisive && isFailing ? { ...event, decisive } : event,
    );
  const events = deferMemoryChanges(drawn, routine);
  const endMs = events.at(-1)?.ms ?? 0;
  const trimmed = filterRecording(
    { ...rest, events, endMs, faults: [], operations: trimOperations(recording.operations, endMs) },
    (event, i) => isShown(event) || !routine.has(isEffect(event) ? (event.cause ?? -1) : i),
  );
  return failure && isFailing ? { ...trimmed, failure } : trimmed;
}

/** Returns whether a handler caused this event directly, as opposed to through the network or a timer. */
export function isEffect({ kind, cause }: RecordedEvent): boolean {
  return cause !== undefined && ["send", "write", "sync", "log", "setTimer", "cancelTimer"].includes(kind);
}

/** Before each shown event, this many events of a type are kept for each link, even if they differ only in detail. */
const maxSimilarEvents = 12;

/**
 * Returns the indexes of the events that write nothing to disk, and that recur before the next shown event or crash.
 * The last of each series isn't among them, so timers and the latest message of each type remain correct.
 */
function findRoutineEvents(
  events: readonly RecordedEvent[],
  isShown: (event: RecordedEvent) => boolean,
): Set<number> {
  const writers = new Set(
    events.flatMap(({ kind, cause }) => (kind === "write" || kind === "sync" ? [cause] : [])),
  );
  const routine = new Set<number>();
  const counts = new Map<string, number>();
  const count = (...parts: unknown[]) => {
    const key = JSON.stringify(parts);
    return counts.set(key, (counts.get(key) ?? 0) + 1).get(key) ?? 0;
  };
  for (const [i, event] of [...events.entries()].reverse()) {
    const { kind, actor, peer, cause = -1 } = event;
    if (isShown(event) || kind === "crash") counts.clear();
    else if ((kind === "message" || kind === "lost" || kind === "timer") && !writers.has(i)) {
      const { payload } = (kind === "timer" ? event : events[cause]) ?? {};
      const type = (payload as { type?: unknown } | null | undefined)?.type;
      if (count(kind, actor, peer, payload) > 1 || count(kind, actor, peer, "type", type) > maxSimilarEvents)
        routine.add(i);
    }
  }
  return routine;
}

/** Moves the memory changes of the omitted events to the next event that the same node handles. */
function deferMemoryChanges(events: readonly RecordedEvent[], omitted: ReadonlySet<number>): RecordedEvent[] {
  const memories = new Map<string, { readonly actual: object; readonly recorded: object }>();
  return events.map((original, i) => {
    const { memory = [], ...event } = original;
    if (event.kind === "crash") memories.delete(event.actor);
    if (!["start", "restart", "message", "timer"].includes(event.kind) && memory.length === 0)
      return original;
    const { actual: before = {}, recorded = {} } = memories.get(event.actor) ?? {};
    const actual = applyChanges(before, memory);
    memories.set(event.actor, { actual, recorded: omitted.has(i) ? recorded : actual });
    const changes = omitted.has(i) ? [] : listChanges(recorded, actual);
    return changes.length > 0 ? { ...event, memory: changes } : event;
  });
}

function trimOperations(operations: readonly RecordedOperation[], endMs: number): RecordedOperation[] {
  return operations
    .filter(({ invokedMs }) => invokedMs <= endMs)
    .map((operation) => {
      const { output: _output, returnedAt: _returnedAt, returnedMs = 0, ...request } = operation;
      return returnedMs <= endMs ? operation : { ...request, outcome: "open" };
    });
}
