/* Plays the moves of a takeover on the reader's code. It runs in a worker, and gives the page only plain data. */
import { formatMoveReplay, type MoveReplay } from "#engine/replay/move-replay.ts";
import { startRecordingOutput } from "#engine/replay/record-output.ts";
import {
  explainFailure,
  loadOriginalRun,
  type OriginalRun,
  playOrSkip,
  type SkippedMove,
} from "#engine/replay/takeover/load-run.ts";
import { isTestTimer, listOriginalMoves, type OriginalMove } from "#engine/replay/takeover/original-moves.ts";
import type { ClusterDriver, Move } from "#lib/harness";
import { MisuseError } from "#lib/sim";
import { buildRecording, type Recording, Trace, trimRecording } from "#lib/trace";
import { countRowsBefore, findRowIndex } from "./compare-runs.ts";
import {
  describeNextMove,
  describeTakeoverStage,
  findHandlerIndex,
  findSameMove,
  narrateSince,
} from "./describe-position.ts";
import type { PositionRequest, PositionResult, TakeoverPosition } from "./position.ts";

interface LiveRun {
  readonly driver: ClusterDriver;
  readonly trace: Trace;
  readonly moveRows: number[];
  readonly skipped: SkippedMove[];
  played: MoveReplay;
}

/** Laying out a longer recording would stall the page. */
const maxRecordedEvents = 6_000;
/** Copying the nodes' memory after more events than this would hold up the playback of a finished run. */
const maxEventsWithMemory = 5_000;
/** Each position repeats the run from its start, so beyond this point, memory is copied in full only for the latest move. */
const maxEventsWithHistory = 300;

/** Keeps the latest run alive, so that a further move of the player's costs only its own events. Anything else replays from the start. */
export class TakeoverSession {
  readonly #slug: string;
  readonly #submission: unknown;
  #loaded: { readonly replay: string; readonly original: OriginalRun } | undefined;
  #live: LiveRun | undefined;
  #trace: Trace | undefined;

  constructor(slug: string, submission: unknown) {
    this.#slug = slug;
    this.#submission = submission;
  }

  /** Computes a position. It calls `onMove` with the index of each move before playing it, which locates a hang. */
  async getPosition(
    { played, mode, isSimilar }: PositionRequest,
    onMove: (index: number) => void = () => {},
  ): Promise<PositionResult> {
    const stopRecording = startRecordingOutput(() => this.#trace);
    try {
      const original = await this.#load(played.replay);
      const isFollowing = played.moves.length === 0 && mode !== "finish";
      const position = isFollowing
        ? this.#follow(original, played, mode === "open", isSimilar)
        : this.#depart(original, { played, mode, isSimilar }, onMove);
      if (mode !== "save") return position;
      const failure = isFollowing ? original.failure : this.#finish(original, played, onMove);
      return { ...position, savedOutcome: failure ?? { status: "passed", message: "" } };
    } catch (error) {
      this.#live = undefined;
      if (error instanceof MisuseError) return { refusal: error.message };
      // A scenario's clients and invariants read whatever the reader's code sends them.
      return { refusal: `The test couldn't follow this run (${error}). Do your messages match protocol.ts?` };
    } finally {
      this.#trace = undefined;
      stopRecording();
    }
  }

  async #load(replay: string): Promise<OriginalRun> {
    if (this.#loaded?.replay !== replay)
      this.#loaded = { replay, original: await loadOriginalRun(replay, this.#slug, this.#submission) };
    return this.#loaded.original;
  }

  /** Describes a point of the original run, where only the test's own verdict counts. */
  #follow(
    original: OriginalRun,
    requested: MoveReplay,
    needsNext: boolean,
    isSimilar = false,
  ): TakeoverPosition {
    const whole = original.record(requested.eventCount);
    const moves = listOriginalMoves(whole);
    const lastPoint =
      (needsNext ? findLastAction(whole, moves)?.from : undefined) ?? Number.POSITIVE_INFINITY;
    const next = moves.find(({ to }) => to > Math.min(requested.eventCount, lastPoint));
    const latest = next ? moves[moves.indexOf(next) - 1] : moves.at(-1);
    const played = { ...requested, eventCount: next?.from ?? latest?.to ?? requested.eventCount };
    const previous = { ...played, eventCount: latest?.from ?? 0 };
    const repeated = latest && this.#findOwnMove(original, previous, latest);
    this.#live = this.#start(original, played, countRowsBefore(whole, latest?.firstIndex ?? 0));
    const { driver, trace } = this.#live;
    const failure = next ? undefined : original.failure;
    const verb = original.failure ? "fails" : "passes";
    const name = isSimilar
      ? "a similar run, with other IDs and times than the verdict"
      : "the original run, with all of its checks";
    const recording = buildRecording(trace, { virtualMs: next ? driver.now : whole.endMs });
    const firstIndex = latest?.firstIndex ?? recording.events.length;
    const isWait = latest && (!latest.event || isTestTimer(whole, latest.event)) && latest.waitMs >= 1;
    const wait = isWait ? ({ kind: "advance", ms: Math.round(latest.waitMs) } as const) : undefined;
    const isOver = failure !== undefined || driver.isOver;
    const stage = describeTakeoverStage({ driver, recording, firstIndex, latest: repeated, next, isOver });
    return {
      played,
      previous,
      recording,
      firstIndex,
      failure,
      setup: original.setup,
      hasHistory: hasHistory(played),
      handlerIndex: findHandlerIndex(recording, firstIndex, repeated),
      stage: { ...stage, caption: narrateSince(recording, firstIndex, wait) },
      next: next && { ...describeNextMove(driver, whole, next), isLast: next === moves.at(-1) },
      checks: `This is ${next ? "" : "the end of "}${name}. It ${verb} on this code.`,
      checksLiveness: true,
      moveRows: [],
      skipped: [],
      earlierEventCount: latest?.from,
      failingEventCount: original.failure && moves.at(-1)?.to,
      brokenAssumption: undefined,
    };
  }

  /** Returns the move with which the player could deliver the same message, or fire the same timer, as an original move. */
  #findOwnMove(original: OriginalRun, before: MoveReplay, move: OriginalMove): Move | undefined {
    const live = this.#live;
    const isThere = live && formatMoveReplay(live.played) === formatMoveReplay(before);
    return findSameMove(isThere ? live.driver : original.takeOver(before.eventCount), move);
  }

  /** Describes the run after the player's own moves. */
  #depart(
    original: OriginalRun,
    { played, mode, isSimilar }: PositionRequest,
    onMove: (index: number) => void,
  ): TakeoverPosition {
    // Unlike the stage, a finished run can be inspected at any event.
    if (mode === "finish")
      this.#live = this.#start(original, played, 0, played.eventCount <= maxEventsWithMemory);
    const { driver, trace, moveRows, skipped } = this.#play(original, played, onMove);
    if (mode === "finish") this.#finish(original, played, onMove);
    const whole = buildRecording(trace, { failure: driver.failure, virtualMs: driver.now });
    const recording = mode === "finish" ? shorten(whole) : whole;
    const firstIndex = findRowIndex(recording, moveRows.at(-1));
    const latest = skipped.at(-1)?.index === moveRows.length - 1 ? undefined : driver.moves.at(-1);
    const stage = describeTakeoverStage({ driver, recording, firstIndex, latest, isOver: driver.isOver });
    return {
      played,
      recording,
      firstIndex,
      setup: original.setup,
      next: undefined,
      previous: { ...played, moves: played.moves.slice(0, -1) },
      hasHistory: hasHistory(played),
      handlerIndex: findHandlerIndex(recording, firstIndex, latest),
      stage: { ...stage, caption: narrateSince(recording, firstIndex, latest) },
      checks: `You have left the ${isSimilar ? "similar" : "original"} run. ${original.describeChecks(driver)}`,
      checksLiveness: driver.checksLiveness,
      moveRows: [...moveRows],
      skipped: [...skipped],
      earlierEventCount: undefined,
      failingEventCount: undefined,
      failure: driver.failure && explainFailure(driver.failure),
      brokenAssumption: driver.brokenAssumption,
    };
  }

  /** Lets the simulator finish the run after the moves, and returns its failure, if any. */
  #finish(original: OriginalRun, played: MoveReplay, onMove: (index: number) => void) {
    const { driver } = this.#play(original, played, onMove);
    this.#live = undefined;
    onMove(played.moves.length);
    driver.runToEnd();
    return driver.failure && explainFailure(driver.failure);
  }

  #play(original: OriginalRun, played: MoveReplay, onMove: (index: number) => void): LiveRun {
    const known = this.#live?.played;
    const start = { ...played, moves: played.moves.slice(0, known?.moves.length) };
    const isContinued = known && formatMoveReplay(known) === formatMoveReplay(start);
    const live = (isContinued && this.#live) || this.#start(original, played);
    this.#live = live;
    this.#trace = live.trace;
    for (const [index, move] of played.moves.entries()) {
      if (index < live.moveRows.length || live.driver.isOver) continue;
      onMove(index);
      if (index === played.moves.length - 1) live.trace.exactFromRow = live.trace.length;
      live.moveRows.push(live.trace.length);
      live.skipped.push(...playOrSkip(live.driver, move, index));
    }
    live.played = played;
    return live;
  }

  #start(original: OriginalRun, played: MoveReplay, exactFromRow?: number, hasMemory = true): LiveRun {
    const trace = new Trace({ states: hasMemory && (hasHistory(played) || "latest") });
    trace.exactFromRow = exactFromRow;
    this.#trace = trace;
    return {
      driver: original.takeOver(played.eventCount, trace),
      trace,
      moveRows: [],
      skipped: [],
      played,
    };
  }
}

function hasHistory({ eventCount }: MoveReplay): boolean {
  return eventCount <= maxEventsWithHistory;
}

/** Finds the last move that is more than a wait or a silent timer. Tests often wait a while before they look at a reply. */
function findLastAction({ events }: Recording, moves: readonly OriginalMove[]): OriginalMove | undefined {
  const lastSender = events[events.findLast(({ kind }) => kind === "send")?.cause ?? -1];
  return (
    moves.findLast(({ event }) => event && (event.kind !== "timer" || event === lastSender)) ?? moves.at(-1)
  );
}

/** Keeps the start of a long run or, if it fails, its end. */
function shorten(recording: Recording): Recording {
  const { events, failure } = recording;
  if (events.length <= maxRecordedEvents) return recording;
  if (failure)
    return trimRecording(recording, new Set(events.slice(-1_000).flatMap(({ number }) => number ?? [])));
  const kept = events.slice(0, maxRecordedEvents);
  return { ...recording, events: kept, endMs: kept.at(-1)?.ms ?? 0 };
}
