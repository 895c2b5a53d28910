import { TimeScale } from "./scale.ts";
import type { MessageFlight, NodeStep, RecordedRun } from "./worker-protocol.ts";

/** A position in a lane diagram: the distance along the time axis in pixels, and the lane index. */
export interface LanePosition {
  readonly along: number;
  readonly lane: number;
}

/** One handler invocation: its position, followed by the position of each visible effect. */
export interface HandlerMark extends LanePosition {
  readonly step: NodeStep;
  readonly effects: readonly (LanePosition & { readonly index: number })[];
}

/** A message drawn from the handler that sent it to the handler that received it. */
export interface LaneArrow {
  readonly flight: MessageFlight;
  readonly from: LanePosition;
  readonly to: LanePosition;
  readonly sender: HandlerMark | undefined;
  readonly receiver: HandlerMark | undefined;
}

/** The positions of all events and messages in a lane diagram. */
export interface LaneLayout {
  readonly marks: readonly HandlerMark[];
  readonly arrows: readonly LaneArrow[];
  readonly scale: TimeScale;
  readonly length: number;
}

const visibleEffects = new Set(["send", "write", "sync"]);

/**
 * Lays out a run on lanes. A handler's effects are spaced `effectPx` apart, or hidden if that is 0. Time is compressed,
 * so long waits take little more space than short ones. The diagram fills `length`, and grows beyond it if needed.
 */
export function layOutRun(
  run: RecordedRun,
  lanes: readonly string[],
  length: number,
  effectPx: number,
): LaneLayout {
  const flights = run.flights.filter(({ from, to }) => lanes.includes(from) && lanes.includes(to));
  const activeHandlers = new Set(
    flights.flatMap(({ from, sentBy: [sender], to, receivedBy }) => [
      `${from} ${sender}`,
      `${to} ${receivedBy}`,
    ]),
  );
  const moments = [
    ...flights.flatMap((flight) => [flight.sentMs, getArrivalMs(flight, run)]),
    ...run.steps.filter(({ kind }) => kind === "crash" || kind === "restart").map(({ ms }) => ms),
  ];
  const isInRange = (ms: number) =>
    moments.some((moment) => moment <= ms) && moments.some((moment) => moment >= ms);
  // Omit events that neither send nor receive, if effects are hidden or if they fall outside the interesting range.
  const steps = run.steps.filter(
    ({ node, kind, count, ms }) =>
      lanes.includes(node) &&
      ((effectPx > 0 && isInRange(ms)) || kind === "crash" || activeHandlers.has(`${node} ${count}`)),
  );
  const widths = new Map<number, Map<string, number>>();
  const offsets = steps.map(({ ms, node, effects }) => {
    const width = widths.get(ms) ?? new Map<string, number>();
    const before = width.get(node) ?? 0;
    const count = effectPx === 0 ? 0 : 1 + effects.filter((effect) => visibleEffects.has(effect)).length;
    widths.set(ms, width.set(node, before + effectPx * count));
    return before;
  });
  for (const flight of flights)
    if (!widths.has(getArrivalMs(flight, run))) widths.set(getArrivalMs(flight, run), new Map());
  const scale = buildScale(widths, length);
  const lastMs = Math.max(0, ...widths.keys());
  const end = Math.max(length, scale.px(lastMs) + Math.max(0, ...(widths.get(lastMs)?.values() ?? [])));
  const byHandler = new Map<string, HandlerMark>();
  const marks = steps.map((step, i): HandlerMark => {
    const lane = lanes.indexOf(step.node);
    const along = scale.px(step.ms) + (offsets[i] as number);
    const visible = step.effects.flatMap((effect, index) =>
      effectPx > 0 && visibleEffects.has(effect) ? [index] : [],
    );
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
        to: receiver ?? { along: scale.px(getArrivalMs(flight, run)), lane: lanes.indexOf(flight.to) },
      };
    }),
  };
}

/** Returns when a message arrives. One that is still in flight when the run ends is drawn as arriving after 10 ms. */
function getArrivalMs({ sentMs, endMs }: MessageFlight, run: RecordedRun): number {
  return endMs > run.endMs ? sentMs + 10 : endMs;
}

/** Returns an event and everything that happened before it, in Lamport's sense. */
export function findCausalPast(
  { marks, arrows }: LaneLayout,
  event: HandlerMark,
): ReadonlySet<HandlerMark | LaneArrow> {
  const past = new Set<HandlerMark | LaneArrow>();
  const add = (mark: HandlerMark | undefined) => {
    if (!mark || past.has(mark)) return;
    past.add(mark);
    add(marks.findLast((other, i) => other.lane === mark.lane && i < marks.indexOf(mark)));
    for (const arrow of arrows) {
      if (arrow.receiver !== mark) continue;
      past.add(arrow);
      add(arrow.sender);
    }
  };
  add(event);
  return past;
}

/** Builds the time scale. `widths` holds, for each timestamp, the pixels that each node needs for its events. */
function buildScale(widths: ReadonlyMap<number, ReadonlyMap<string, number>>, length: number): TimeScale {
  const moments = [...widths]
    .map(([ms, width]) => ({ ms, width: Math.max(0, ...width.values()) }))
    .sort((a, b) => a.ms - b.ms);
  const waits = moments
    .slice(1)
    .map(({ ms }, i) => Math.min(2.5, Math.sqrt((ms - (moments[i]?.ms ?? 0)) / 10)));
  const usedPx = moments.reduce((sum, { width }) => sum + width, 0);
  const unit = Math.max(30, (length - usedPx) / waits.reduce((sum, wait) => sum + wait, 0.01));
  let px = 0;
  return new TimeScale(
    moments.map(({ ms }, i) => {
      if (i > 0) px += (moments[i - 1]?.width ?? 0) + unit * (waits[i - 1] ?? 0);
      return [ms, px];
    }),
  );
}
