/* Plays the moves of a takeover on the reader's code. It runs in a worker, and gives the page only plain data. */
import type { Scene } from "#drawing/scene.ts";
import { describeStage } from "#drawing/stage/describe-stage.ts";
import { createSceneLook } from "#drawing/stage/scene-look.ts";
import type { StageItem, StageView } from "#drawing/stage/stage-view.ts";
import { summarize } from "#engine/replay/minimize.ts";
import { formatMoveReplay, type MoveReplay } from "#engine/replay/move-replay.ts";
import { startRecordingOutput } from "#engine/replay/record-output.ts";
import { playOrSkip, type SkippedMove, type Takeover, takeOverRun } from "#engine/replay/takeover.ts";
import { explainError } from "#engine/runner/worker/explain-error.ts";
import type { TestOutcome } from "#engine/runner/worker/journal.ts";
import { NotImplemented } from "#lib/exercise";
import { formatMoves, type RunDriver } from "#lib/harness";
import { app, type Failure, MisuseError } from "#lib/sim";
import { buildRecording, type Recording, Trace, trimRecording } from "#lib/trace";

/** A request for the position that the page wants to show. */
export interface PositionRequest {
  readonly played: MoveReplay;
  /**
   * - `"open"`: the position after the moves. If the run has failed before them, the point of takeover moves back.
   * - `"play"`: the position after the moves.
   * - `"finish"`: the end of the run, after the simulator has finished it.
   * - `"compare"`: the position after the moves, with the original run.
   */
  readonly mode: "open" | "play" | "finish" | "compare";
}

/** A run after its moves. */
export interface TakeoverPosition extends Pick<Takeover, "notes" | "setup"> {
  readonly played: MoveReplay;
  readonly view: StageView;
  /** The whole run so far. */
  readonly recording: Recording;
  /** The number of trace rows before each move. The moves after a failure have no entry. */
  readonly moveRows: readonly number[];
  readonly skipped: readonly SkippedMove[];
  /** The waiting messages, each with its sender and receiver. */
  readonly messages: readonly { readonly id: string; readonly name: string; readonly value: unknown }[];
  /** The point of takeover that undoes the original run's latest delivery, timer or fault, if there is one. */
  readonly earlierEventCount: number | undefined;
  readonly failure: TestOutcome | undefined;
  /** Explains the timing assumption that the moves broke, if that ended the run. */
  readonly brokenAssumption: string | undefined;
  /** The original run on the same code, until a little after this one. */
  readonly original?: Recording;
}

/** A position, or the reason that there is none. */
export type PositionResult = TakeoverPosition | { readonly refusal: string };

interface LiveRun {
  readonly takeover: Takeover;
  readonly trace: Trace;
  readonly moveRows: number[];
  readonly skipped: SkippedMove[];
  played: MoveReplay;
}

/** The number of events by which the original run is recorded beyond the reader's. */
const extraEventCount = 150;
/** Laying out a longer recording would stall the page. */
const maxRecordedEvents = 6_000;

/** Keeps the latest run alive, so that a further move costs only its own events. Anything else replays from the start. */
export class TakeoverSession {
  readonly #slug: string;
  readonly #submission: unknown;
  readonly #scene: Scene | undefined;
  #live: LiveRun | undefined;
  #trace: Trace | undefined;

  constructor(slug: string, submission: unknown, scene?: Scene) {
    this.#scene = scene;
    this.#slug = slug;
    this.#submission = submission;
  }

  /** Computes a position. It calls `onMove` with the index of each move before playing it, which locates a hang. */
  async getPosition(
    request: PositionRequest,
    onMove: (index: number) => void = () => {},
  ): Promise<PositionResult> {
    const stopRecording = startRecordingOutput(() => this.#trace);
    try {
      return await this.#computePosition(request, onMove);
    } catch (error) {
      this.#live = undefined;
      if (error instanceof MisuseError) return { refusal: error.message };
      // A scenario's clients and invariants read whatever the reader's code sends them.
      return { refusal: `The test couldn't follow this run (${error}). Do your messages match protocol.ts?` };
    } finally {
      stopRecording();
    }
  }

  async #computePosition(
    { played, mode }: PositionRequest,
    onMove: (index: number) => void,
  ): Promise<TakeoverPosition> {
    const live = await this.#play(played, onMove);
    const { cluster } = live.takeover;
    const { countsTestSteps } = live.takeover;
    const earlierStep = played.eventCount > 0 ? played.eventCount - 1 : undefined;
    const earlierEventCount = countsTestSteps ? earlierStep : findEarlierPoint(cluster, played.eventCount);
    if (mode === "open" && cluster.failure && played.moves.length === 0 && earlierEventCount !== undefined)
      return await this.#computePosition(
        { played: { ...played, eventCount: earlierEventCount }, mode: "play" },
        onMove,
      );
    if (mode === "finish") {
      this.#live = undefined;
      onMove(played.moves.length);
      cluster.runToEnd();
    }
    const position = { ...describePosition(live, this.#scene), earlierEventCount };
    if (mode === "finish") return { ...position, recording: shorten(position.recording) };
    if (mode !== "compare") return position;
    const eventCount = countsTestSteps ? Number.POSITIVE_INFINITY : cluster.events.length + extraEventCount;
    return { ...position, original: record(await this.#start({ ...played, eventCount, moves: [] })) };
  }

  async #play(played: MoveReplay, onMove: (index: number) => void): Promise<LiveRun> {
    const known = this.#live?.played;
    const start = { ...played, moves: played.moves.slice(0, known?.moves.length) };
    const isContinued = known && formatMoveReplay(known) === formatMoveReplay(start);
    const live = (isContinued && this.#live) || (await this.#start(played));
    this.#live = live;
    this.#trace = live.trace;
    for (const [index, move] of played.moves.entries()) {
      if (index < live.moveRows.length || live.takeover.cluster.isOver) continue;
      onMove(index);
      live.moveRows.push(live.trace.length);
      live.skipped.push(...playOrSkip(live.takeover.cluster, move, index));
    }
    live.played = played;
    return live;
  }

  async #start(played: MoveReplay): Promise<LiveRun> {
    const { replay, eventCount } = played;
    const trace = new Trace({ states: true });
    this.#trace = trace;
    const takeover = await takeOverRun({
      replay,
      eventCount,
      slug: this.#slug,
      submission: this.#submission,
      recorder: trace,
    });
    return { takeover, trace, moveRows: [], skipped: [], played };
  }
}

function record({ takeover: { cluster }, trace }: LiveRun): Recording {
  return buildRecording(trace, { failure: cluster.failure, virtualMs: cluster.now });
}

function describePosition(
  live: LiveRun,
  scene: Scene | undefined,
): Omit<TakeoverPosition, "earlierEventCount"> {
  const { takeover, played, moveRows, skipped } = live;
  const { cluster, notes, setup } = takeover;
  const recording = record(live);
  const rules = { moves: takeover.listMoves(), showsTime: true };
  const view = condense(describeStage(cluster, rules, createSceneLook(recording, scene)), cluster);
  // An interruption replaces the last move in the list, so it must be the one that ran last.
  const isLastPlayed = formatMoves(cluster.moves.slice(-1)) === formatMoves(played.moves.slice(-1));
  return {
    ...{ played, recording, notes, setup },
    view:
      isLastPlayed && skipped.at(-1)?.index !== played.moves.length - 1
        ? view
        : { ...view, interruptions: [] },
    moveRows: [...moveRows],
    skipped: [...skipped],
    messages: cluster.waiting.flatMap(({ id, move, value }) =>
      "from" in move ? { id, name: `${move.from} → ${move.to}`, value } : [],
    ),
    failure: cluster.failure && explainFailure(cluster.failure),
    brokenAssumption: cluster.brokenAssumption,
  };
}

function explainFailure(failure: Failure): TestOutcome {
  return failure.error instanceof NotImplemented ? explainError(failure.error) : summarize(failure);
}

/**
 * Makes a scenario's cluster, which is busier than a puzzle's, fit the stage. An application's timers go below its node,
 * messages come before timers, and a clock appears only if it is wrong.
 */
function condense(view: StageView, cluster: RunDriver): StageView {
  const dueTimes = new Map(cluster.waiting.map(({ id, dueMs = -1 }) => [id, dueMs]));
  const getDueMs = ({ id }: StageItem) => dueTimes.get(id) ?? -1;
  const actors = view.actors.flatMap(({ clock, ...actor }) => {
    if (actor.id.endsWith("'s app")) return [];
    const ofApp = view.actors.find(({ id }) => id === `${actor.id}'s app`)?.items ?? [];
    const items = [...actor.items, ...ofApp.map((item) => ({ ...item, detail: `app's ${item.detail}` }))];
    const isClockWrong = clock !== undefined && cluster.readClock(actor.id) !== cluster.now;
    return {
      ...actor,
      ...(isClockWrong && { clock }),
      items: items.sort((a, b) => getDueMs(a) - getDueMs(b)),
    };
  });
  const actions = view.actions.map((action) => {
    const { move } = action;
    const verb = move.kind === "cut" ? "Cut" : "Repair";
    return "from" in move ? { ...action, text: `${verb} ${move.from}–${move.to}` } : action;
  });
  return { ...view, actors, actions };
}

/** A start or a message within a machine needs no move, so a takeover just before one would repeat it at once. */
function findEarlierPoint({ events, failure, moves }: RunDriver, eventCount: number): number | undefined {
  const isLocal = ({ kind, inApp, from, node }: RunDriver["events"][number]) =>
    kind === "start" || (kind === "message" && (inApp || from === app || from === node));
  const index = events.slice(0, eventCount).findLastIndex((event) => !isLocal(event));
  // An event whose handler threw is missing from the list, and may be the one to undo.
  const hasThrown = moves.length === 0 && failure?.error !== undefined && events.length < eventCount;
  if (hasThrown && events.length > 0) return events.length;
  return index < 0 ? undefined : index;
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
