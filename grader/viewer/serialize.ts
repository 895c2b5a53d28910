import { type ReplayedState, replayEvents } from "#drawing/player/actor-states.ts";
import type { ViewerData } from "#engine/replay/viewer-data.ts";
import { filterRecording, type RecordedEvent, type Recording } from "#lib/trace";

/** Size limits that keep the viewer responsive on very long runs. */
export interface ViewerLimits {
  /** The maximum number of events. The most recent ones are kept. */
  readonly maxEvents: number;
  /** The maximum size of the data, in characters of JSON. */
  readonly maxCharacters: number;
  /** The length beyond which a string is truncated. */
  readonly maxStringLength: number;
}

/** The default size limits. */
export const viewerLimits: ViewerLimits = {
  maxEvents: 10_000,
  maxCharacters: 16_000_000,
  maxStringLength: 20_000,
};

/**
 * Serializes the data as JSON that is safe to embed in a script element. An oversized run is truncated at the start,
 * because the violation is at the end. Its events keep their numbers, and its nodes their state.
 */
export function packViewerData(data: ViewerData, limits: ViewerLimits = viewerLimits): string {
  function truncate(this: unknown, _key: string, value: unknown): unknown {
    // The last lines of a file matter as much as its first.
    if (typeof value !== "string" || value.length <= limits.maxStringLength || this === data.sources)
      return value;
    return `${value.slice(0, limits.maxStringLength)}… (${value.length} characters, truncated)`;
  }
  for (let count = limits.maxEvents; ; count = Math.floor(count / 2)) {
    const json = JSON.stringify({ ...data, recording: keepLastEvents(data.recording, count) }, truncate);
    if (json.length <= limits.maxCharacters || count <= 1) return escapeJsonForScript(json);
  }
}

/** Escapes JSON so that it can't close an enclosing script element or introduce a line terminator. */
function escapeJsonForScript(json: string): string {
  return json.replace(
    /[<>&\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Keeps the last numbered events, and replaces the others with a few that put each server in the same state. */
function keepLastEvents(recording: Recording, count: number): Recording {
  const firstNumber = recording.events.reduce((max, { number = 0 }) => Math.max(max, number), 0) - count + 1;
  const first = recording.events.findIndex(
    ({ kind, number = 0 }) => number >= firstNumber && kind !== "send",
  );
  if (firstNumber <= 1 || first <= 0) return recording;
  const lastOmitted = replayEvents({ ...recording, events: recording.events.slice(0, first) }).at(-1);
  const servers = recording.actors.filter(({ kind }) => kind === "server");
  const prelude = servers.flatMap(({ id }) => (lastOmitted ? restoreState(lastOmitted.getState(id)) : []));
  // An earlier event that has to stay, such as the first delivery of a duplicate, is covered by the prelude.
  const muted = recording.events.map((event, i) => {
    const { memory: _memory, number = 0, ...rest } = event;
    return i >= first || number >= firstNumber ? event : rest;
  });
  const { events } = filterRecording(
    { ...recording, events: muted },
    ({ links }, i) => i >= first || links !== undefined,
  );
  const shift = (event: RecordedEvent) =>
    event.cause === undefined ? event : { ...event, cause: event.cause + prelude.length };
  return { ...recording, events: [...prelude, ...events.map(shift)] };
}

function restoreState(state: ReplayedState): RecordedEvent[] {
  const common = { ms: 0, actor: state.id };
  const write = (payload: object): RecordedEvent => ({ ...common, kind: "write", payload });
  const appends = state.log.map((entry) => write({ write: "append", entry }));
  return [
    {
      ...common,
      kind: "start",
      memory: Object.entries(state.memory).map(([name, value]) => [[name], value]),
    },
    write({ write: "set", records: state.disk }),
    write({ write: "dropHead", index: state.logStart }),
    ...appends.slice(0, state.durableLogLength),
    { ...common, kind: "sync" },
    ...appends.slice(state.durableLogLength),
    ...Object.entries(state.unsynced).map(([key, value]) =>
      write(
        value === null
          ? { write: "delete", records: [key], set: {} }
          : { write: "set", records: { [key]: value } },
      ),
    ),
    ...(state.isUp ? [] : [{ ...common, kind: "crash" } as const]),
  ];
}
