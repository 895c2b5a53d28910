import type { TraceRow } from "#lib/trace";
import type { ViewerLane } from "../data.ts";
import { isEvent, type PackedViewerData } from "../serialize.ts";

/** An event row is one row of the diagram: an event and the effects of its handler. */
export interface EventRow {
  /** The index is the event's position in `ViewerModel.events`. */
  readonly index: number;
  readonly row: TraceRow;
  /** The event occurred in the lane with this index. The index is −1 for an event that applies to the whole run. */
  readonly lane: number;
  /** These trace rows record the effects of the event's handler. */
  readonly effects: readonly TraceRow[];
}

/** A message arrow connects the sending of a message to its delivery or loss. */
export interface MessageArrow {
  /** The send is recorded in the trace row with this index. The index is −1 if that row was truncated. */
  readonly send: number;
  readonly from: number;
  readonly to: number;
  /**
   * The arrow runs from the event at index `start` to the one at `end`. An index is −1 if the trace lacks that event.
   */
  readonly start: number;
  readonly end: number;
  readonly how: "arrived" | "lost" | "open";
  readonly isCopy: boolean;
  /** The message took this many ms longer than the run's most common latency. */
  readonly lateMs: number;
}

/** The viewer's model indexes a recorded run's trace rows, lanes, events and messages. */
export class ViewerModel {
  readonly data: PackedViewerData;
  readonly rows: readonly TraceRow[];
  readonly lanes: readonly ViewerLane[];
  readonly events: readonly EventRow[];
  readonly arrows: readonly MessageArrow[];
  /** This array maps each trace row to the index of its event, or to −1 if that event was truncated. */
  readonly eventOf: Int32Array;
  /** This map holds the arrows for each send, keyed by trace row. A duplicated message has several arrows. */
  readonly sendings: ReadonlyMap<number, readonly MessageArrow[]>;
  /** This map holds the arrow that ends at each event, keyed by event index. */
  readonly arrivals: ReadonlyMap<number, MessageArrow>;
  /** The viewer opens at this event, which is the violation or, if there is none, the last event. */
  readonly violation: number;
  /** This array maps each event to the previous event in its lane, or to −1 if there is none. */
  readonly before: Int32Array;
  readonly #lanes = new Map<string, number>();

  constructor(data: PackedViewerData) {
    this.data = data;
    this.rows = rowsOf(data);
    const lanes = [...data.lanes];
    for (const [i, { name }] of lanes.entries()) this.#lanes.set(name, i);
    for (const name of data.names) {
      if (name !== "" && !this.#lanes.has(name))
        this.#lanes.set(name, lanes.push({ name, kind: "node" }) - 1);
    }
    this.lanes = lanes;
    this.eventOf = new Int32Array(this.rows.length).fill(-1);
    this.events = this.#findEvents();
    this.before = this.#findBefore();
    this.arrows = this.#findArrows();
    const sendings = new Map<number, MessageArrow[]>();
    for (const arrow of this.arrows) sendings.set(arrow.send, [...(sendings.get(arrow.send) ?? []), arrow]);
    this.sendings = sendings;
    this.arrivals = new Map(this.arrows.filter(({ end }) => end >= 0).map((arrow) => [arrow.end, arrow]));
    const fallen = this.events.findIndex(({ row }) => row.kind === "violation");
    this.violation = fallen < 0 ? this.events.length - 1 : fallen;
  }

  laneOf(name: string | undefined): number {
    return this.#lanes.get(name ?? "") ?? -1;
  }

  /** Returns an event's 1-based number in the full run, counting truncated events. */
  numberOf(event: number): number {
    return this.data.omittedEvents + event + 1;
  }

  /**
   * Returns a mask, indexed by event, that is 1 for the given event and its causal past. The mask also includes earlier
   * faults, and earlier losses of messages that were sent from that causal past.
   */
  pastOf(event: number): Uint8Array {
    const past = new Uint8Array(this.events.length);
    const open = [event];
    for (let next = open.pop(); next !== undefined; next = open.pop()) {
      if (next < 0 || past[next] === 1) continue;
      past[next] = 1;
      const { row } = this.events[next] as EventRow;
      open.push(this.#causeOf(row));
      // Losses and faults run no handler, so they don't depend on the previous event in their lane.
      if (row.kind !== "lost" && row.kind !== "fault") open.push(this.before[next] as number);
    }
    for (const { index, row } of this.events.slice(0, event)) {
      if (row.kind === "fault" || (row.kind === "lost" && past[this.#causeOf(row)] === 1)) past[index] = 1;
    }
    return past;
  }

  /** Returns the index of the event that caused a trace row, or −1. The cause of a delivery is the sending event. */
  #causeOf(row: TraceRow): number {
    return row.cause < 0 ? -1 : (this.eventOf[row.cause] as number);
  }

  #findEvents(): EventRow[] {
    const events: (EventRow & { effects: TraceRow[] })[] = [];
    for (const row of this.rows) {
      if (isEvent(row.kind)) {
        this.eventOf[row.number] = events.length;
        events.push({ index: events.length, row, lane: this.laneOf(row.actor), effects: [] });
      } else {
        const event = row.cause < 0 ? -1 : (this.eventOf[row.cause] as number);
        this.eventOf[row.number] = event;
        events[event]?.effects.push(row);
      }
    }
    return events;
  }

  #findBefore(): Int32Array {
    const before = new Int32Array(this.events.length).fill(-1);
    const latest = new Map<number, number>();
    for (const { index, row, lane } of this.events) {
      if (lane < 0) continue;
      before[index] = latest.get(lane) ?? -1;
      if (row.kind !== "lost" && row.kind !== "fault") latest.set(lane, index);
    }
    return before;
  }

  #findArrows(): MessageArrow[] {
    const arrows: MessageArrow[] = [];
    const usualMs = this.#usualMs();
    const arrived = new Set<number>();
    const ended = new Set<number>();
    for (const { index, row, lane } of this.events) {
      if (row.kind !== "message" && row.kind !== "lost") continue;
      const from = this.laneOf(row.peer);
      const sent = this.rows[row.cause];
      const isArrival = row.kind === "message";
      ended.add(row.cause);
      arrows.push({
        send: row.cause,
        from,
        to: lane,
        start: sent ? (this.eventOf[sent.number] as number) : -1,
        end: index,
        how: isArrival ? "arrived" : "lost",
        isCopy: isArrival && row.cause >= 0 && arrived.has(row.cause),
        lateMs: sent && isArrival ? Math.max(0, row.ms - sent.ms - usualMs) : 0,
      });
      if (isArrival) arrived.add(row.cause);
    }
    for (const row of this.rows) {
      if (row.kind !== "send" || ended.has(row.number)) continue;
      const start = this.eventOf[row.number] as number;
      const ends = { start, end: -1, from: this.laneOf(row.actor), to: this.laneOf(row.peer) };
      arrows.push({ send: row.number, ...ends, how: "open", isCopy: false, lateMs: 0 });
    }
    return arrows;
  }

  /** Estimates the fault-free network latency as the most common nonzero message latency, in ms. */
  #usualMs(): number {
    const counts = new Map<number, number>();
    let usual = 0;
    for (const row of this.rows) {
      const sent = row.kind === "message" ? this.rows[row.cause] : undefined;
      const took = sent ? row.ms - sent.ms : 0;
      if (took <= 0) continue;
      counts.set(took, (counts.get(took) ?? 0) + 1);
      if ((counts.get(took) as number) > (counts.get(usual) ?? 0)) usual = took;
    }
    return usual;
  }
}

function rowsOf({ rows, names }: PackedViewerData): TraceRow[] {
  const result: TraceRow[] = [];
  for (const [kind, ms, actor, cause, peer, note, payload] of rows) {
    const isArrival = kind === "message" || kind === "lost";
    result.push({
      number: result.length,
      kind,
      ms,
      actor: names[actor] ?? "",
      cause,
      peer: names[peer] || undefined,
      payload: isArrival && payload === undefined ? result[cause]?.payload : payload,
      note: note || undefined,
    });
  }
  return result;
}
