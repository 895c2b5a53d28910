/* Plays the moves of a takeover on the reader's code. It runs in a worker, and gives the page only plain data. */
import type { Scene } from "#drawing/scene.ts";
import { describeCast } from "#drawing/stage/recorded-cast.ts";
import { formatMoveReplay, type MoveReplay } from "#engine/replay/move-replay.ts";
import { startRecordingOutput } from "#engine/replay/record-output.ts";
import {
  explainFailure,
  loadOriginalRun,
  playOrSkip,
  type SkippedMove,
} from "#engine/replay/takeover/load-run.ts";
import { listOriginalMoves, type OriginalMove } from "#engine/replay/takeover/original-moves.ts";
import type { OriginalRun } from "#engine/replay/takeover/original-run.ts";
import { findHandlingNode, type Move, type RunDriver } from "#lib/harness";
import { MisuseError } from "#lib/sim";
import { buildRecording, type Recording, Trace, trimRecording } from "#lib/trace";
import { findRowIndex } from "./compare-runs.ts";
import { describeOffer, listCrashPoints, listSentSince, narrateSince } from "./describe-board.ts";
import type { PositionRequest, PositionResult, TakeoverPosition } from "./position.ts";

interface LiveRun {
  readonly driver: RunDriver;
  readonly trace: Trace;
  readonly moveRows: number[];
  readonly skipped: SkippedMove[];
  played: MoveReplay;
}

/** Laying out a longer recording would stall the page. */
const maxRecordedEvents = 6_000;
/** Copying the nodes' memory after more events than this would hold up the playback of a finished run. */
const maxEventsWithMemory = 5_000;

/** Keeps the latest run alive, so that a further move of the player's costs only its own events. Anything else replays from the start. */
export class TakeoverSession {
  readonly #slug: string;
  readonly #submission: unknown;
  readonly #scene: Scene | undefined;
  #loaded: { readonly replay: string; readonly original: OriginalRun } | undefined;
  #live: LiveRun | undefined;
  #trace: Trace | undefined;

  constructor(slug: string, submission: unknown, scene?: Scene) {
    this.#scene = scene;
    this.#slug = slug;
    this.#submission = submission;
  }

  /** Computes a position. It calls `onMove` with the index of each move before playing it, which locates a hang. */
  async getPosition(
    { played, mode }: PositionRequest,
    onMove: (index: number) => void = () => {},
  ): Promise<PositionResult> {
    const stopRecording = startRecordingOutput(() => this.#trace);
    try {
      const original = await this.#load(played.replay);
      const isFollowing = played.moves.length === 0 && mode !== "finish";
      const position = isFollowing
        ? await this.#follow(original, played, mode === "open")
        : await this.#depart(original, { played, mode }, onMove);
      if (mode !== "save") return position;
      const savesMoves = !isFollowing && original.judgesMoves;
      const failure = savesMoves ? await this.#finish(original, played, onMove) : original.failure;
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
  async #follow(original: OriginalRun, requested: MoveReplay, needsNext: boolean): Promise<TakeoverPosition> {
    const whole = original.record(requested.eventCount);
    const moves = listOriginalMoves(whole);
    const lastPoint =
      (needsNext ? findLastAction(whole, moves)?.from : undefined) ?? Number.POSITIVE_INFINITY;
    const next = moves.find(({ to }) => to > Math.min(requested.eventCount, lastPoint));
    const latest = next ? moves[moves.indexOf(next) - 1] : moves.at(-1);
    const played = { ...requested, eventCount: next?.from ?? latest?.to ?? requested.eventCount };
    const repeated =
      latest && (await this.#findOwnMove(original, { ...played, eventCount: latest.from }, latest));
    const { driver, trace } = await this.#play(original, played, () => {});
    const failure = next ? undefined : original.failure;
    const verb = original.failure ? "fails" : "passes";
    const recording = buildRecording(trace, { virtualMs: next ? driver.now : whole.endMs });
    const firstIndex = latest?.firstIndex ?? recording.events.length;
    const offer = failure
      ? { next: undefined, tiles: [], wait: undefined, faults: [] }
      : describeOffer(driver, next);
    const wait =
      latest && !latest.event ? ({ kind: "advance", ms: Math.round(latest.waitMs) } as const) : undefined;
    const before = { ...played, eventCount: latest?.from ?? 0 };
    return {
      ...{ played, recording, firstIndex, failure, ...offer },
      ...this.#describeRun(original, { played, recording, firstIndex }, wait),
      checks: `This is ${next ? "" : "the end of "}the original run, with all of its checks. It ${verb} on this code.`,
      interruptions: failure ? [] : listInterruptions(driver, recording, firstIndex, before, repeated),
      moveRows: [],
      skipped: [],
      earlierEventCount: latest?.from,
      failingEventCount: original.failure && moves.at(-1)?.to,
      brokenAssumption: undefined,
    };
  }

  /** Returns the move with which the player could deliver the same message, or fire the same timer, as an original move. */
  async #findOwnMove(
    original: OriginalRun,
    before: MoveReplay,
    move: OriginalMove,
  ): Promise<Move | undefined> {
    if (move.event?.kind === "restart") return { kind: "restart", node: move.event.actor };
    const live = this.#live;
    const isThere = live && formatMoveReplay(live.played) === formatMoveReplay(before);
    const driver = isThere ? live.driver : await original.takeOver(before.eventCount);
    return describeOffer(driver, move).next?.moves[0];
  }

  /** Describes the run after the player's own moves. */
  async #depart(
    original: OriginalRun,
    { played, mode }: PositionRequest,
    onMove: (index: number) => void,
  ): Promise<TakeoverPosition> {
    // The board shows only the latest state, whereas a finished run can be inspected at any event.
    if (mode === "finish")
      this.#live = await this.#start(original, played, played.eventCount <= maxEventsWithMemory);
    const { driver, trace, moveRows, skipped } = await this.#play(original, played, onMove);
    if (mode === "finish") await this.#finish(original, played, onMove);
    const whole = buildRecording(trace, { failure: driver.failure, virtualMs: driver.now });
    const recording = mode === "finish" ? shorten(whole) : whole;
    const firstIndex = findRowIndex(recording, moveRows.at(-1));
    const latest = skipped.at(-1)?.index === moveRows.length - 1 ? undefined : driver.moves.at(-1);
    const before = { ...played, moves: played.moves.slice(0, -1) };
    return {
      ...{ played, recording, firstIndex, ...describeOffer(driver, undefined) },
      ...this.#describeRun(original, { played, recording, firstIndex }, latest),
      checks: `You have left the original run. ${original.checks}`,
      interruptions: listInterruptions(driver, recording, firstIndex, before, latest),
      moveRows: [...moveRows],
      skipped: [...skipped],
      earlierEventCount: undefined,
      failingEventCount: undefined,
      failure: driver.failure && explainFailure(driver.failure),
      brokenAssumption: driver.brokenAssumption,
    };
  }

  /** Lets the simulator finish the run after the moves, and returns its failure, if any. */
  async #finish(original: OriginalRun, played: MoveReplay, onMove: (index: number) => void) {
    const { driver } = await this.#play(original, played, onMove);
    this.#live = undefined;
    onMove(played.moves.length);
    driver.runToEnd();
    return driver.failure && explainFailure(driver.failure);
  }

  #describeRun(
    original: OriginalRun,
    { played, recording, firstIndex }: Pick<TakeoverPosition, "played" | "recording" | "firstIndex">,
    latest: Move | undefined,
  ) {
    const { judgesMoves, setup } = original;
    // The peers that have yet to speak are drawn too, so that the cast stays put.
    const peers = judgesMoves
      ? []
      : original.record(played.eventCount).actors.filter(({ kind }) => kind !== "server");
    const actors = [...new Map([...peers, ...recording.actors].map((actor) => [actor.id, actor])).values()];
    // The cast and the caption share one recording, so that its events are replayed only once.
    const shown = { ...recording, actors };
    return {
      judgesMoves,
      setup,
      cast: describeCast(shown, this.#scene),
      caption: narrateSince(shown, firstIndex, latest),
      sent: judgesMoves ? [] : listSentSince(recording, firstIndex),
    };
  }

  async #play(original: OriginalRun, played: MoveReplay, onMove: (index: number) => void): Promise<LiveRun> {
    const known = this.#live?.played;
    const start = { ...played, moves: played.moves.slice(0, known?.moves.length) };
    const isContinued = known && formatMoveReplay(known) === formatMoveReplay(start);
    const live = (isContinued && this.#live) || (await this.#start(original, played, "latest"));
    this.#live = live;
    this.#trace = live.trace;
    for (const [index, move] of played.moves.entries()) {
      if (index < live.moveRows.length || live.driver.isOver) continue;
      onMove(index);
      live.moveRows.push(live.trace.length);
      live.skipped.push(...playOrSkip(live.driver, move, index));
    }
    live.played = played;
    return live;
  }

  async #start(original: OriginalRun, played: MoveReplay, states: boolean | "latest"): Promise<LiveRun> {
    const trace = new Trace({ states });
    this.#trace = trace;
    return {
      driver: await original.takeOver(played.eventCount, trace),
      trace,
      moveRows: [],
      skipped: [],
      played,
    };
  }
}

/** Finds the last move that is more than a wait or a silent timer. Tests often wait a while before they look at a reply. */
function findLastAction({ events }: Recording, moves: readonly OriginalMove[]): OriginalMove | undefined {
  const lastSender = events[events.findLast(({ kind }) => kind === "send")?.cause ?? -1];
  return (
    moves.findLast(({ event }) => event && (event.kind !== "timer" || event === lastSender)) ?? moves.at(-1)
  );
}

/** Lists the runs in which `latest` follows `before`, but is cut short by a crash. */
function listInterruptions(
  driver: RunDriver,
  recording: Recording,
  firstIndex: number,
  before: MoveReplay,
  latest: Move | undefined,
): TakeoverPosition["interruptions"] {
  const node = latest && findHandlingNode(latest);
  if (!latest || node === undefined || driver.explainRefusal({ kind: "crash", node }) !== undefined)
    return [];
  return listCrashPoints(recording, firstIndex, latest).map(({ text, move }) => ({
    text,
    played: { ...before, moves: [...before.moves, move] },
  }));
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
