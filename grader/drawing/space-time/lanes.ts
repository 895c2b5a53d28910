/* Gives each actor of a run a lane. */

import type { RecordedActor, Recording } from "#lib/trace";
import { clamp } from "../geometry.ts";
import { shorten } from "../summarize.ts";
import type { DiagramEvent } from "./diagram-events.ts";

/** A vertical line of the diagram. */
export interface DiagramLane {
  /** The ID of its actor, or "" for the lane that the least active actors share when there are too many. */
  readonly id: string;
  readonly kind: RecordedActor["kind"] | "application";
  /** The heading. It is empty for an application whose lane is squeezed in beside its server's. */
  readonly label: string;
  readonly x: number;
}

/** The lanes of a diagram. Lengths are in pixels. */
export interface LaneLayout {
  readonly lanes: readonly DiagramLane[];
  readonly width: number;
  /** The distance between neighboring lanes. */
  readonly pitch: number;
  /** Whether the headings are too long to stand side by side. */
  readonly isSlanted: boolean;
  getX(actor: string): number;
}

const minPitch = 18;
const maxPitch = 56;
/** The width of one character of a heading. */
export const headingCharWidth = 7.2;
const maxHeadingLength = 9;
/** An application that has no heading sits this fraction of the pitch to the left of its server. */
const applicationShare = 0.45;

/**
 * Lays out the lanes in at most about `maxWidth` pixels. Every server gets one, even if that takes more.
 *
 * @param keyEvents The events whose actors keep lanes of their own in preference to others.
 */
export function layOutLanes(
  { actors }: Recording,
  events: readonly DiagramEvent[],
  keyEvents: ReadonlySet<number>,
  maxWidth: number,
): LaneLayout {
  const weights = new Map<string, number>();
  for (const { number, source, arrow } of events)
    for (const id of arrow ? [arrow.from, arrow.to] : [source.actor])
      weights.set(id, (weights.get(id) ?? 0) + (keyEvents.has(number) ? events.length : 1));
  const active = actors.filter(({ id, kind }) => kind === "server" || weights.has(id));
  const servers = active.filter(({ kind }) => kind === "server");
  const applications = active.filter(({ host }) => servers.some(({ id }) => id === host));
  const isSqueezed = applications.length > 1;
  const ownCount = servers.length + applications.length * (isSqueezed ? applicationShare : 1);
  const others = active.filter((actor) => !servers.includes(actor) && !applications.includes(actor));
  const room = Math.max(3, Math.floor(maxWidth / minPitch - ownCount));
  const busiest = others.toSorted((a, b) => (weights.get(b.id) ?? 0) - (weights.get(a.id) ?? 0));
  const kept = new Set(others.length <= room ? others : busiest.slice(0, room - 1));
  const { left, right } = chooseSides([...kept].sort((a, b) => others.indexOf(a) - others.indexOf(b)));
  const toLane = ({ id, kind }: RecordedActor) => ({ id, kind, label: shorten(id, maxHeadingLength) });
  const lanes: Omit<DiagramLane, "x">[] = [
    ...left.map(toLane),
    ...servers.flatMap((server) => [
      ...applications
        .filter(({ host }) => host === server.id)
        .map(({ id }) => ({ id, kind: "application", label: isSqueezed ? "" : "app" }) as const),
      toLane(server),
    ]),
    ...right.map(toLane),
    ...(kept.size < others.length ? [{ id: "", kind: "peer", label: "others" } as const] : []),
  ];
  return placeLanes(lanes, maxWidth);
}

/** Puts clients on the left and peers on the right. Without peers, two clients get a side each, so that no arrow crosses a lane. */
function chooseSides(actors: readonly RecordedActor[]) {
  const clients = actors.filter(({ kind }) => kind === "client");
  const peers = actors.filter(({ kind }) => kind !== "client");
  if (peers.length === 0 && clients.length === 2)
    return { left: clients.slice(0, 1), right: clients.slice(1) };
  return { left: clients, right: peers };
}

function placeLanes(unplaced: readonly Omit<DiagramLane, "x">[], maxWidth: number): LaneLayout {
  const getShare = ({ label }: Pick<DiagramLane, "label">) => (label === "" ? applicationShare : 1);
  const totalShare = unplaced.reduce((sum, lane) => sum + getShare(lane), 0);
  const pitch = Math.floor(clamp(maxWidth / Math.max(1, totalShare), minPitch, maxPitch));
  let next = pitch / 2;
  const lanes = unplaced.map((lane) => {
    const x = Math.round(next);
    next += pitch * getShare(lane);
    return { ...lane, x };
  });
  const headed = lanes.filter(({ label }) => label !== "");
  const isSlanted = headed.some(({ label, x }, i) => {
    const previous = headed[i - 1];
    return previous && ((previous.label.length + label.length) / 2) * headingCharWidth + 3 > x - previous.x;
  });
  const xs = new Map(lanes.map(({ id, x }) => [id, x]));
  const width = Math.ceil(totalShare * pitch);
  return { lanes, width, pitch, isSlanted, getX: (actor) => xs.get(actor) ?? xs.get("") ?? width / 2 };
}
