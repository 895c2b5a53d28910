import type { TraceRow } from "#lib/trace";
import { formatValue } from "#lib/trace";
import { wordsOf } from "./event-text.ts";
import type { EventRow, ViewerModel } from "./model.ts";

export type LayoutMode = "events" | "time";

/** An event filter determines which events are hidden. Filtering doesn't renumber the remaining events. */
export interface EventFilter {
  /** An event must contain all of these search terms to be shown. */
  readonly words: readonly string[];
  readonly lanes: ReadonlySet<number>;
  readonly kinds: ReadonlySet<TraceRow["kind"]>;
}

/** A view change tells listeners what changed, so that they can skip unnecessary redraws. */
export type ViewChange = "selection" | "layout";

/** The view state holds the selected event, the filter and the layout mode. */
export class ViewState {
  readonly model: ViewerModel;
  /** The selection is an event index, or −1 if no event is selected. */
  selected = -1;
  /** This mask is 1 at the index of each highlighted event. It is undefined when nothing is selected. */
  lit: Uint8Array | undefined;
  mode: LayoutMode = "events";
  /** The zoom factor multiplies the default number of pixels per ms in time mode. */
  zoom = 1;
  filter: EventFilter = { words: [], lanes: new Set(), kinds: new Set() };
  /** This list holds the indices of the events that pass the filter, in ascending order. */
  shown: readonly number[];
  readonly #listeners: ((change: ViewChange) => void)[] = [];
  readonly #texts: string[] = [];

  constructor(model: ViewerModel) {
    this.model = model;
    this.shown = model.events.map(({ index }) => index);
  }

  onChange(listener: (change: ViewChange) => void): void {
    this.#listeners.push(listener);
  }

  /** Selects an event and highlights its causal past, or the events in `lit` if that mask is given. */
  select(event: number, lit?: Uint8Array): void {
    this.selected = event;
    this.lit = event < 0 ? undefined : (lit ?? this.model.pastOf(event));
    this.#tell("selection");
  }

  /** Selects the next or previous visible event. If nothing is selected, it selects the first or last one. */
  step(by: 1 | -1): void {
    this.#stepAmong(this.shown, by);
  }

  stepInLane(by: 1 | -1): void {
    const { events } = this.model;
    const lane = events[this.selected]?.lane ?? -1;
    if (lane >= 0)
      this.#stepAmong(
        this.shown.filter((event) => events[event]?.lane === lane),
        by,
      );
  }

  end(of: "first" | "last"): void {
    const event = this.shown.at(of === "first" ? 0 : -1);
    if (event !== undefined) this.select(event);
  }

  /** Selects an event, first clearing the filter if it hides that event. */
  reveal(event: number, lit?: Uint8Array): void {
    if (event >= 0 && !this.#isShown(this.model.events[event] as EventRow)) this.setFilter(nothing);
    this.select(event, lit);
  }

  setFilter(filter: EventFilter): void {
    this.filter = filter;
    this.shown = this.model.events.filter((event) => this.#isShown(event)).map(({ index }) => index);
    this.#tell("layout");
  }

  setMode(mode: LayoutMode, zoom = this.zoom): void {
    this.mode = mode;
    this.zoom = Math.min(64, Math.max(1 / 64, zoom));
    this.#tell("layout");
  }

  #stepAmong(among: readonly number[], by: 1 | -1): void {
    const next =
      by === 1
        ? (among.find((event) => event > this.selected) ?? among.at(-1))
        : (among.findLast((event) => event < this.selected || this.selected < 0) ?? among[0]);
    if (next !== undefined && next !== this.selected) this.select(next);
  }

  #isShown({ index, row, lane }: EventRow): boolean {
    const { words, lanes, kinds } = this.filter;
    if (lanes.has(lane) || kinds.has(row.kind)) return false;
    return words.length === 0 || words.every((word) => this.#textOf(index).includes(word));
  }

  /** Returns the text of an event that search terms are matched against. */
  #textOf(index: number): string {
    let text = this.#texts[index];
    if (text === undefined) {
      const event = this.model.events[index] as EventRow;
      const { who, name, what, note } = wordsOf(this.model, event);
      const payloads = [event.row, ...event.effects].map(({ payload }) =>
        payload === undefined ? "" : formatValue(payload, 5000),
      );
      text = [event.row.kind, who, name, what, note, ...payloads].join(" ").toLowerCase();
      this.#texts[index] = text;
    }
    return text;
  }

  #tell(change: ViewChange): void {
    for (const listener of this.#listeners) listener(change);
  }
}

export const nothing: EventFilter = { words: [], lanes: new Set(), kinds: new Set() };
