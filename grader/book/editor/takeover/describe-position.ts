/* Says what the stage shows of a takeover. The result is plain data, so that a worker can send it to the page. */
import { type Chip, ellipsis } from "#drawing/chip.ts";
import { replayEvents } from "#drawing/player/actor-states.ts";
import { GenericScene } from "#drawing/player/generic-scene.ts";
import {
  describeEffects,
  describeStage,
  narrateEvent,
  narrateMove,
  type StageLook,
  toAction,
} from "#drawing/stage/describe-stage.ts";
import type { StageAction, StageActor, StageView } from "#drawing/stage/stage-view.ts";
import { shorten, summarize } from "#drawing/summarize.ts";
import {
  isInput,
  isTestTimer,
  type OriginalMove,
  readPayload,
} from "#engine/replay/takeover/original-moves.ts";
import {
  type ClusterDriver,
  describeMove,
  findHandlingNode,
  getMoveType,
  type Move,
  type WaitingItem,
} from "#lib/harness";
import { app, type Effect, type SimEvent } from "#lib/sim";
import { joinWords } from "#lib/text";
import { formatMessage, isEffect, type RecordedEvent, type Recording } from "#lib/trace";

/** The original run's next move. */
export interface NextMove {
  /** The point that it leads to. */
  readonly to: number;
  /** Whether the original run ends there. */
  readonly isLast: boolean;
  readonly description: string;
  /** Its message or timer in full, if it has one. */
  readonly contents: string;
  /** The move on the stage that does the same, if there is one. */
  readonly move: Move | undefined;
}

/** The moment that a stage shows. */
interface StageMoment {
  readonly driver: ClusterDriver;
  readonly recording: Recording;
  /** The index in the recording of the latest move's first event. */
  readonly firstIndex: number;
  /** The latest move, as the player made it or could have. */
  readonly latest: Move | undefined;
  /** The original run's next move, until the player departs from it. */
  readonly next?: OriginalMove | undefined;
  /** Whether the run has stopped, so that no move is offered. */
  readonly isOver: boolean;
}

const maxSentences = 3;
const maxDetailLength = 14;
/** Beyond this many clients, only those for whom a message is waiting are drawn. */
const maxIdleClients = 6;
/** The moves that the stage folds away, in the order in which it lists them. */
const faultKinds: readonly Move["kind"][] = ["crash", "pause", "heal", "cut"];
const rows = { memory: 2, disk: 1 };

/** Describes the cluster and the moves that it offers. The caption is left to `narrateSince`. */
export function describeTakeoverStage(moment: StageMoment): Omit<StageView, "caption"> {
  const { driver, recording, firstIndex, latest, next, isOver } = moment;
  const moves = isOver ? [] : driver.listMoves();
  const isFault = ({ kind }: Move) => faultKinds.includes(kind);
  const rules = { moves: moves.filter((move) => !isFault(move)), interruptions: [], showsTime: true };
  const { actors } = describeStage(driver, rules, createLook(recording));
  const { waiting, now } = driver;
  const nextId = next?.crashes === undefined && next && waiting.find((item) => isSameInput(item, next))?.id;
  const dueTimes = new Map(waiting.map(({ id, dueMs = -1 }) => [id, dueMs]));
  const cuts = listCutLinks(recording);
  const adapt = ({ clock: _, ...actor }: StageActor): StageActor => {
    const cutFrom = actors.flatMap(({ id }) =>
      cuts.has(`${id} ${actor.id}`) || cuts.has(`${actor.id} ${id}`) ? id : [],
    );
    // The messages come first, and then the timers in the order in which they are due.
    const items = actor.items.toSorted((a, b) => (dueTimes.get(a.id) ?? 0) - (dueTimes.get(b.id) ?? 0));
    return {
      ...actor,
      ...(cutFrom.length > 0 && { cutFrom }),
      items: items.map((item) => ({ ...item, isNext: item.id === nextId })),
    };
  };
  const isCrowded = actors.filter(({ isPerson }) => isPerson).length > maxIdleClients;
  const isTimerNear = waiting.some(({ dueMs }) => dueMs !== undefined && dueMs < now + 1_000);
  const wait: Move = { kind: "advance", ms: isTimerNear ? 100 : 1_000 };
  const offer = (move: Move) => toAction(move, describeMove(move));
  const activeId = recording.events[findHandlerIndex(recording, firstIndex, latest)]?.actor;
  const faults = faultKinds.flatMap((kind) => moves.filter((move) => move.kind === kind));
  return {
    actors: actors.filter(({ isPerson, items }) => !(isCrowded && isPerson && items.length === 0)).map(adapt),
    rows,
    actions: isOver ? [] : [offer(wait)],
    faults: faults.map(offer),
    interruptions: isOver ? [] : listInterruptions(moment),
    ...(activeId !== undefined && { activeId }),
  };
}

/** Quotes the nodes' own fields and records. A chapter's scene only guesses at those, and a bug can make it wrong. */
function createLook(recording: Recording): StageLook {
  const events = replayEvents(recording);
  const scene = new GenericScene(recording, events);
  return {
    show({ id }) {
      const state = events.at(-1)?.getState(id);
      if (state?.kind !== "server") return {};
      const { memory = [], disk = [] } = scene.show(state);
      return {
        memory: memory.slice(0, rows.memory).map(narrowRow),
        disk: disk.slice(-rows.disk).map(narrowRow),
      };
    },
    label({ type, ...fields }: { readonly type?: unknown }) {
      if (typeof type !== "string") return undefined;
      return Object.keys(fields).length > 0 ? { detail: summarize(fields, maxDetailLength) } : {};
    },
  };
}

/** Keeps what fits into a narrow server: a field without the mark that others follow it, or only the end of a log. */
function narrowRow(row: readonly Chip[]): Chip[] {
  const chips = row.filter(({ text }) => text !== ellipsis.text);
  return chips.length > 3 ? [...chips.slice(0, 1), ellipsis, ...chips.slice(-1)] : chips;
}

/** Returns the one-way links that are cut at the end of a recording, each as its two ends with a space between them. */
function listCutLinks({ events }: Recording): Set<string> {
  const cuts = new Set<string>();
  for (const { kind, links = [] } of events)
    for (const link of links) cuts[kind === "cut" ? "add" : "delete"](link.join(" "));
  return cuts;
}

/** Returns the move with which the player could cause the same event as an original move, apart from any crash that follows. */
export function findSameMove(driver: ClusterDriver, original: OriginalMove): Move | undefined {
  const { event } = original;
  const move =
    event?.kind === "restart" || event?.kind === "crash"
      ? { kind: event.kind, node: event.actor }
      : driver.waiting.find((item) => isSameInput(item, original))?.move;
  return move && driver.explainRefusal(move) === undefined ? move : undefined;
}

function isSameInput({ move, node, value }: WaitingItem, { event, value: expected }: OriginalMove): boolean {
  if (node !== event?.actor) return false;
  const isSameRoute = "from" in move ? move.from === readPeer(event) : event.kind === "timer";
  return isSameRoute && JSON.stringify(value) === JSON.stringify(expected);
}

/** Describes the original run's next move. */
export function describeNextMove(
  driver: ClusterDriver,
  recording: Recording,
  original: OriginalMove,
): Omit<NextMove, "isLast"> {
  const { event, value, to, waitMs, crashes } = original;
  const crash = crashes === undefined ? "" : `, and ${crashes} crashes`;
  if (!event || isTestTimer(recording, event)) {
    const action =
      waitMs >= 1 ? describeMove({ kind: "advance", ms: Math.round(waitMs) }) : "Let the test carry on";
    return { to, description: action + crash, contents: "", move: undefined };
  }
  const { kind, actor: node, note = "" } = event;
  const type = getMoveType(value);
  const named: Move =
    kind === "message"
      ? { kind: "deliver", from: readPeer(event), to: node, type }
      : kind === "timer"
        ? { kind: "fire", node, type }
        : { kind: kind === "crash" ? "crash" : "restart", node };
  return {
    to,
    description: describeMove(named) + (crash || formatDelay(waitMs)),
    contents: "type" in named ? formatMessage(value) : note,
    // If the original move has a crash, the same input without one is another move.
    move: crashes === undefined ? findSameMove(driver, original) : undefined,
  };
}

function formatDelay(ms: number): string {
  return ms >= 1 ? `, in ${Math.round(ms)} ms` : "";
}

function nameValue(value: unknown): string {
  const { type } = Object(value);
  return typeof type === "string"
    ? type
    : shorten(typeof value === "string" ? value : formatMessage(value), 40);
}

function readPeer({ actor, peer = "" }: RecordedEvent): string {
  return peer === `${actor}'s app` ? app : peer;
}

/** Returns the effects of the handler of the event at an index, with the fields that a sentence needs. */
function listEffects({ events }: Recording, index: number): Effect[] {
  const effects = events.slice(index).filter((event) => event.cause === index && isEffect(event));
  return effects.map(
    (event) => ({ effect: event.kind, to: readPeer(event), message: event.payload }) as Effect,
  );
}

/** Says what has happened since an index of the recording, in the markup of `Prose`. */
export function narrateSince(recording: Recording, firstIndex: number, move: Move | undefined): string {
  const events = replayEvents(recording).slice(firstIndex);
  const active = new Set(
    events.flatMap((event) => (isEffect(event) && event.kind !== "setTimer" ? event.cause : [])),
  );
  const lastInput = events.findLast(isInput);
  const name = (value: unknown) => `{ink:${nameValue(value).replace(/[{}]/g, "") || "…"}}`;
  const listClauses = (index: number) => describeEffects(listEffects(recording, index), name);
  const told = events.filter((event) => {
    if (event.kind === "lost") return move?.kind !== "drop";
    if (event.kind === "fault") return !move && event.reason !== "noFaults";
    if (!isInput(event)) return false;
    if (event.kind === "message" && event.actor.endsWith("'s app")) return active.has(event.index);
    // What an application sends is told by the sentence about its node.
    if (isTestTimer(recording, event))
      return (
        !event.actor.endsWith("'s app") && active.has(event.index) && listClauses(event.index).length > 0
      );
    return event.kind !== "timer" || active.has(event.index) || event === lastInput;
  });
  const narrate = (event: (typeof told)[number]) => {
    const { kind, actor, peer, note = "", index } = event;
    const value = readPayload(recording, event);
    if (kind === "lost") return `${name(value)} from ${peer} to ${actor} is {fault:lost}.`;
    if (kind === "crash" && note) return `${actor} {fault:crashes}, ${note}.`;
    if (kind === "fault") return actor ? `${actor}: ${note}.` : `Meanwhile, ${note}.`;
    if (isTestTimer(recording, event)) return `${actor} ${joinWords(listClauses(index))}.`;
    const input = {
      kind: kind as SimEvent["kind"],
      node: actor,
      inApp: false,
      from: readPeer(event),
      message: value,
      timer: value,
    };
    return narrateEvent({ ...input, effects: listEffects(recording, index) }, name);
  };
  const kept = told.length > maxSentences ? told.filter(({ kind }) => kind !== "lost") : told;
  // Earlier timers fire before the one that was chosen.
  const shown = move?.kind === "fire" ? kept.slice(-maxSentences) : kept.slice(0, maxSentences);
  const omitted = told.length > shown.length ? [`(${told.length - shown.length} more not shown.)`] : [];
  return [...(move ? narrateMove(move) : []), ...shown.map(narrate), ...omitted].join(" ");
}

/** Returns the index of the event that a move's node handled, or -1 if the move ran no handler of its own. */
function findOwnHandler({ events }: Recording, firstIndex: number, move: Move | undefined): number {
  const node = move && findHandlingNode(move);
  const kind = move?.kind === "fire" ? "timer" : move?.kind === "restart" ? "restart" : "message";
  const isHandler = (event: RecordedEvent, i: number) =>
    i >= firstIndex && event.actor === node && event.kind === kind;
  // Earlier timers fire before the move's own, and messages from the node's application arrive after it.
  return kind === "timer" ? events.findLastIndex(isHandler) : events.findIndex(isHandler);
}

/** Returns the index of the event with which a server handled the latest move, or else its last since then, or else -1. */
export function findHandlerIndex(recording: Recording, firstIndex: number, move: Move | undefined): number {
  const { events, actors } = recording;
  const isServer = (id: string | undefined) =>
    actors.some((actor) => actor.id === id && actor.kind === "server");
  const own = findOwnHandler(recording, firstIndex, move);
  if (isServer(events[own]?.actor)) return own;
  return events.findLastIndex((event, i) => i >= firstIndex && isInput(event) && isServer(event.actor));
}

/** Lists the variants of the latest move in which its node crashes after a write, a sync or a send. */
function listInterruptions({ driver, recording, firstIndex, latest }: StageMoment): StageAction[] {
  const index = findOwnHandler(recording, firstIndex, latest);
  const node = recording.events[index]?.actor;
  if (!latest || node === undefined || driver.explainRefusal({ kind: "crash", node }) !== undefined)
    return [];
  // A crash after the last effect interrupts nothing.
  return listEffects(recording, index)
    .slice(0, -1)
    .flatMap((effect, i) =>
      describeEffects([effect], getMoveType).map((clause) => ({
        move: { ...latest, crashAfter: i + 1 },
        text: `after it ${clause}`,
        description: `Crash ${node} after it ${clause}`,
      })),
    );
}
