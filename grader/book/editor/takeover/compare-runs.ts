/* Locates moves in a recording, and finds where two recordings part ways. */
import type { MoveReplay } from "#engine/replay/move-replay.ts";
import { isInput } from "#engine/replay/takeover/original-moves.ts";
import { formatEffect, formatMessage, type RecordedEvent, type Recording } from "#lib/trace";
import type { TakeoverPosition } from "./position.ts";

/** The first thing that happens in one run but not in another. A side is undefined if that run ends there. */
interface RunDifference {
  /** The index of the trace row at which the second run differs. */
  readonly row: number;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

const handlerKinds = new Set(["start", "restart", "message", "timer", "crash"]);
const annotationKinds = new Set(["setTimer", "cancelTimer", "cut", "heal", "pause", "resume"]);
const maxValueLength = 160;

/** Returns the point of takeover that follows the last of a keyframe's events. */
export function countEventsThrough(recording: Recording, keyframe: readonly RecordedEvent[]): number {
  const { events } = recording;
  const end = events.findLastIndex((event) => keyframe.includes(event));
  return events.slice(0, end + 1).filter(isInput).length;
}

/** Removes the last move that was reached. Before the first one, it steps back through the original run. */
export function undoMove(played: MoveReplay, position: TakeoverPosition | undefined): MoveReplay | undefined {
  if (played.moves.length > 0) {
    const count = position?.moveRows.length || played.moves.length;
    return { ...played, moves: played.moves.slice(0, count - 1) };
  }
  const eventCount = position?.earlierEventCount;
  return eventCount === undefined ? undefined : { ...played, eventCount };
}

function listRows({ events }: Recording): RecordedEvent[] {
  return events.filter(({ kind }) => !annotationKinds.has(kind));
}

/** Returns the events and effects of the latest move. */
export function listMoveEvents({ recording, firstIndex }: TakeoverPosition): RecordedEvent[] {
  return recording.events.slice(firstIndex);
}

/** Returns the number of rows of a recording's trace that come before the event at an index. */
export function countRowsBefore(recording: Recording, index: number): number {
  return listRows({ ...recording, events: recording.events.slice(0, index) }).length;
}

/** Returns the index in a recording of a row of its trace, or the recording's length if it has no such row. */
export function findRowIndex(recording: Recording, row = -1): number {
  const event = listRows(recording)[row];
  return event ? recording.events.indexOf(event) : recording.events.length;
}

function describeEvent({ events }: Recording, event: RecordedEvent, maxLength: number): string {
  const { kind, actor, peer, cause = -1, note } = event;
  const { payload } = (kind === "message" || kind === "lost" ? events[cause] : event) ?? {};
  const value = formatMessage(payload, maxLength);
  if (kind === "send") return `${actor} sends ${value} to ${peer}`;
  if (kind === "message") return `${actor} receives ${value} from ${peer}`;
  if (kind === "lost") return `${value} from ${peer} to ${actor} is lost`;
  if (kind === "timer") return `${actor}'s timer ${value} fires`;
  if (kind === "write" || kind === "sync") return `${actor} ${formatEffect({ kind, payload, note })}`;
  return kind === "violation" ? "the run fails" : `${actor} ${kind === "crash" ? "crashes" : `${kind}s`}`;
}

/** Compares what the nodes receive, send and write. */
function findDifference(first: Recording, second: Recording): RunDifference | undefined {
  const [olds = [], news = []] = [first, second].map((recording) =>
    listRows(recording)
      .map((event, row) => ({ recording, event, row }))
      .filter(({ event }) => event.kind !== "log" && event.kind !== "fault"),
  );
  type Entry = (typeof olds)[number] | undefined;
  const identify = (entry: Entry) => {
    const { kind, actor, peer, payload, cause = -1, ms } = entry?.event ?? {};
    const sent = kind === "message" || kind === "lost" ? entry?.recording.events[cause]?.payload : payload;
    return JSON.stringify([kind, actor, peer, sent, ms]);
  };
  const describe = (entry: Entry) =>
    entry && `${describeEvent(entry.recording, entry.event, maxValueLength)} at ${entry.event.ms} ms`;
  const index = (olds.length > news.length ? olds : news).findIndex(
    (_, i) => identify(olds[i]) !== identify(news[i]),
  );
  if (index < 0) return undefined;
  return {
    // If the second run lacks something, the move to blame is the one that should have done it.
    row:
      news[index] && !handlerKinds.has(news[index].event.kind)
        ? news[index].row
        : (news[index - 1]?.row ?? 0),
    before: describe(olds[index]),
    after: describe(news[index]),
  };
}

/** Says what an edit has changed about the same moves. */
export function describeEdit(old: TakeoverPosition, current: TakeoverPosition): string {
  const difference = findDifference(old.recording, current.recording);
  if (!difference)
    return "After your edit, the nodes receive, send and write the same as before, up to here.";
  const { row, before = "nothing more happens", after = "nothing more happens" } = difference;
  const number = current.moveRows.findLastIndex((start) => start <= row) + 1;
  const place = number === 0 ? "" : ` from move ${number} on`;
  return `After your edit, the run differs${place}.\nBefore: ${before}.\nNow: ${after}.`;
}
