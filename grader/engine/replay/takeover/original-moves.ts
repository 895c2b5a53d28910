/* Divides a recorded run into the moves by which a player can follow it. The page uses this too, so it loads no engine. */
import { isEffect, type RecordedEvent, type Recording } from "#lib/trace";

/** One move of the original run: a delivery, a timer, a crash or a restart, with whatever follows without a decision. */
export interface OriginalMove {
  /** The points of takeover before and after it. */
  readonly from: number;
  readonly to: number;
  /** The index in the recording of its first event, which may be a fault that leads up to the main one. */
  readonly firstIndex: number;
  /** The event that it is named after. It is undefined for the wait with which a run ends. */
  readonly event: RecordedEvent | undefined;
  /** The message or the timer. */
  readonly value: unknown;
  /** The virtual time that passes before the event, in ms. */
  readonly waitMs: number;
  /** The node that crashes in the same instant, if one does. */
  readonly crashes?: string;
}

const inputKinds = new Set(["start", "restart", "message", "timer", "crash"]);
/** A shorter wait at the end of a run isn't worth a move. */
const minWaitMs = 20;

/** Returns whether an event is a node's or a client's own. A point of takeover is a number of these. */
export function isInput({ kind }: RecordedEvent): boolean {
  return inputKinds.has(kind);
}

/** Returns whether an event is a timer of a client or an application. Those only pace the test, so a player never sees them. */
export function isTestTimer({ actors }: Recording, { kind, actor }: RecordedEvent): boolean {
  return kind === "timer" && actors.some(({ id, kind }) => id === actor && kind !== "server");
}

/** Returns the message of a delivery or a loss, and the payload of any other event. */
export function readPayload({ events }: Recording, { kind, cause = -1, payload }: RecordedEvent): unknown {
  return kind === "message" || kind === "lost" ? events[cause]?.payload : payload;
}

/** Lists a run's moves in order. The list is empty if the run ends as soon as its nodes have started. */
export function listOriginalMoves(recording: Recording): OriginalMove[] {
  const { events, endMs } = recording;
  const polls = findPolls(recording);
  const moves: OriginalMove[] = [];
  let count = 0;
  let lastMs = 0;
  let firstIndex = 0;
  for (const [index, event] of events.entries()) {
    if (!isInput(event)) {
      const isConsequence = event.ms === lastMs && event.kind !== "fault" && event.cause !== undefined;
      if (index === firstIndex && isConsequence) firstIndex++;
      continue;
    }
    const last = moves.at(-1);
    const from = count++;
    const waitMs = event.ms - lastMs;
    const move = { from, to: count, firstIndex, event, value: readPayload(recording, event), waitMs };
    if (needsNoDecision(event, waitMs)) {
      const crash = event.kind === "crash" && { crashes: event.actor };
      if (last) moves[moves.length - 1] = { ...last, to: count, ...crash };
    } else addMove(moves, move, polls);
    lastMs = event.ms;
    firstIndex = index + 1;
  }
  const waitMs = endMs - lastMs;
  const wait = { from: count, to: count + 1, firstIndex, event: undefined, value: undefined, waitMs };
  if (waitMs >= minWaitMs) addMove(moves, wait, polls);
  return moves;
}

/** Appends a move. It absorbs a poll just before it, or a design that ticks every few ms would take hundreds of clicks. */
function addMove(moves: OriginalMove[], move: OriginalMove, polls: ReadonlySet<unknown>): void {
  const last = moves.at(-1);
  if (last && polls.has(last.event) && last.crashes === undefined) {
    const { from, firstIndex, waitMs } = last;
    moves[moves.length - 1] = { ...move, from, firstIndex, waitMs: waitMs + move.waitMs };
  } else moves.push(move);
}

/** Finds the timers whose handlers only set timers, and those of the test that send nothing. */
function findPolls(recording: Recording): Set<RecordedEvent | undefined> {
  const { events } = recording;
  const effects = events.filter(isEffect);
  const findHandler = ({ cause = -1 }: RecordedEvent) => events[cause];
  const setters = effects.filter(({ kind }) => kind === "setTimer").map(findHandler);
  const busy = new Set(effects.filter(({ kind }) => kind !== "setTimer").map(findHandler));
  const senders = new Set(effects.filter(({ kind }) => kind === "send").map(findHandler));
  return new Set([
    ...setters.filter((handler) => handler?.kind === "timer" && !busy.has(handler)),
    ...events.filter((event) => isTestTimer(recording, event) && !senders.has(event)),
  ]);
}

/** A run can't be stopped just before a first start, a crash inside a handler, or a simulated message within a machine. */
function needsNoDecision(event: RecordedEvent, waitMs: number): boolean {
  const { kind, actor, peer, interrupted } = event;
  if (kind === "start" || interrupted) return true;
  if (kind === "crash") return waitMs === 0;
  return kind === "message" && (actor === peer || actor === `${peer}'s app` || peer === `${actor}'s app`);
}

/** Returns whether to offer the controls of a run. It only reads the recording, so no verdict has to wait for it. */
export function canTakeOver(recording: Recording): boolean {
  return recording.takeover !== undefined && listOriginalMoves(recording).length > 0;
}
