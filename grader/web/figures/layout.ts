import { TimeScale } from "./scale.ts";
import type { MessageFlight, NodeStep, RecordedRun } from "./worker-protocol.ts";

/** A place in a diagram of lanes: how far along, and on which lane. */
export interface LanePosition {
  readonly along: number;
  readonly lane: number;
}

/** One handler of a node: where it begins, and a place behind each of its effects that can be seen. */
export interface HandlerMark extends LanePosition {
  readonly step: NodeStep;
  readonly effects: readonly (LanePosition & { readonly index: number })[];
}

export interface LaneArrow {
  readonly flight: MessageFlight;
  readonly from: LanePosition;
  readonly to: LanePosition;
  readonly sender: HandlerMark | undefined;
  readonly receiver: HandlerMark | undefined;
}

/** Where everything stands that happened on the lanes. */
export interface LaneLayout {
  readonly marks: readonly HandlerMark[];
  readonly arrows: readonly LaneArrow[];
  readonly scale: TimeScale;
  readonly length: number;
}

const seen = new Set(["send", "write", "sync"]);

/**
 * Places a run on lanes, with time along them. What happens to one node at one moment stands side by side, `beadPx` for each effect; a long
 * wait takes little more room than a short one. The diagram fills the length, or is longer if it must be.
 */
export function layOutRun(
  run: RecordedRun,
  lanes: readonly string[],
  length: number,
  effectPx: number,
): LaneLayout {
  const flights = run.flights.filter(({ from, to }) => lanes.includes(from) && lanes.includes(to));
  const busy = new Set(
    flights.flatMap(({ from, sentBy: [sender], to, receivedBy }) => [
      `${from} ${sender}`,
      `${to} ${receivedBy}`,
    ]),
  );
  const moments = [
    ...flights.flatMap((it) => [it.sentMs, endOf(it, run)]),
    ...run.steps.filter(({ kind }) => kind === "crash" || kind === "restart").map(({ ms }) => ms),
  ];
  const isInStory = (ms: number) => moments.some((it) => it <= ms) && moments.some((it) => it >= ms);
  // An event without a message has nothing to say where effects are not drawn, nor before or after all messages and crashes.
  const steps = run.steps.filter(
    ({ node, kind, count, ms }) =>
      lanes.includes(node) &&
      ((effectPx > 0 && isInStory(ms)) || kind === "crash" || busy.has(`${node} ${count}`)),
  );
  const rooms = new Map<number, Map<string, number>>();
  const offsets = steps.map(({ ms, node, effects }) => {
    const room = rooms.get(ms) ?? new Map<string, number>();
    const before = room.get(node) ?? 0;
    const count = effectPx === 0 ? 0 : 1 + effects.filter((it) => seen.has(it)).length;
    rooms.set(ms, room.set(node, before + effectPx * count));
    return before;
  });
  for (const flight of flights) if (!rooms.has(endOf(flight, run))) rooms.set(endOf(flight, run), new Map());
  const scale = spread(rooms, length);
  const lastMs = Math.max(0, ...rooms.keys());
  const end = Math.max(length, scale.px(lastMs) + Math.max(0, ...(rooms.get(lastMs)?.values() ?? [])));
  const byHandler = new Map<string, HandlerMark>();
  const marks = steps.map((step, i): HandlerMark => {
    const lane = lanes.indexOf(step.node);
    const along = scale.px(step.ms) + (offsets[i] as number);
    const visible = step.effects.flatMap((it, index) => (effectPx > 0 && seen.has(it) ? [index] : []));
    const effects = visible.map((index, n) => ({ index, lane, along: along + (n + 1) * effectPx }));
    const mark = { step, lane, along, effects };
    if (step.kind !== "crash") byHandler.set(`${step.node} ${step.count}`, mark);
    return mark;
  });
  return {
    marks,
    scale,
    length: end,
    arrows: flights.map((flight) => {
      const [handler, effect] = flight.sentBy;
      const sender = byHandler.get(`${flight.from} ${handler}`);
      const receiver = byHandler.get(`${flight.to} ${flight.receivedBy}`);
      const from = sender?.effects.find(({ index }) => index === effect) ?? sender;
      return {
        flight,
        sender,
        receiver,
        from: from ?? { along: scale.px(flight.sentMs), lane: lanes.indexOf(flight.from) },
        to: receiver ?? { along: scale.px(endOf(flight, run)), lane: lanes.indexOf(flight.to) },
      };
    }),
  };
}

/** What is still on its way at the end is drawn as if it arrived soon. */
function endOf({ sentMs, endMs }: MessageFlight, run: RecordedRun): number {
  return endMs > run.endMs ? sentMs + 10 : endMs;
}

/** An event, and all that can have led to it: what its node did before, and what came by messages. */
export function findCausalPast(
  { marks, arrows }: LaneLayout,
  event: HandlerMark,
): ReadonlySet<HandlerMark | LaneArrow> {
  const past = new Set<HandlerMark | LaneArrow>();
  const add = (mark: HandlerMark | undefined) => {
    if (!mark || past.has(mark)) return;
    past.add(mark);
    add(marks.findLast((it, i) => it.lane === mark.lane && i < marks.indexOf(mark)));
    for (const arrow of arrows) {
      if (arrow.receiver !== mark) continue;
      past.add(arrow);
      add(arrow.sender);
    }
  };
  add(event);
  return past;
}

/** `rooms` says of each moment how many px each node needs for what happens to it then. */
function spread(rooms: ReadonlyMap<number, ReadonlyMap<string, number>>, length: number): TimeScale {
  const moments = [...rooms]
    .map(([ms, room]) => ({ ms, room: Math.max(0, ...room.values()) }))
    .sort((a, b) => a.ms - b.ms);
  const waits = moments
    .slice(1)
    .map(({ ms }, i) => Math.min(2.5, Math.sqrt((ms - (moments[i]?.ms ?? 0)) / 10)));
  const taken = moments.reduce((sum, { room }) => sum + room, 0);
  const unit = Math.max(30, (length - taken) / waits.reduce((sum, it) => sum + it, 0.01));
  let px = 0;
  return new TimeScale(
    moments.map(({ ms }, i) => {
      if (i > 0) px += (moments[i - 1]?.room ?? 0) + unit * (waits[i - 1] ?? 0);
      return [ms, px];
    }),
  );
}
