import type { EventRow } from "./model.ts";
import type { ViewState } from "./view-state.ts";

/** Each row is this many pixels high. `above` is the margin above the first row. */
export const rowHeight = 24;
const above = 20;
/** The diagram's height is capped at this many pixels, because browsers limit the size of an element. */
const highest = 15_000_000;

/** The layout computes the pixel positions of the diagram's lanes and events. */
export class DiagramLayout {
  readonly height: number;
  /** The diagram's width may exceed the viewport's if there are many lanes. */
  readonly width: number;
  /** The lanes start at x = `left` and are `laneWidth` apart. The event descriptions start at x = `words`. */
  readonly left: number;
  readonly laneWidth: number;
  readonly words: number;
  /** The effective zoom is the requested zoom after the time scale has been clamped to its limits. */
  readonly zoom: number;
  /** This flag is true if there is room to show the names of the sender and the receiver. */
  readonly isWide: boolean;
  /** This array holds each event's vertical center. A hidden event is placed between its visible neighbors. */
  readonly #y: Float64Array;
  readonly #isShown: Uint8Array;
  readonly #view: ViewState;
  /** This array holds each lane's position among the visible lanes, or −1 for a hidden lane. */
  readonly #places: Int32Array;
  readonly #pixelsPerMs: number;

  constructor(view: ViewState, width: number) {
    const { lanes, events } = view.model;
    this.#view = view;
    this.#isShown = new Uint8Array(events.length);
    for (const event of view.shown) this.#isShown[event] = 1;
    this.#places = new Int32Array(lanes.length);
    let count = 0;
    for (let lane = 0; lane < lanes.length; lane++) {
      this.#places[lane] = view.filter.lanes.has(lane) ? -1 : count++;
    }
    this.left = width < 560 ? 40 : 114;
    const forWords = Math.max(110, Math.min(460, width * 0.46));
    const room = (width - this.left - forWords) / Math.max(1, count);
    this.laneWidth = Math.max(19, Math.min(96, Math.floor(room)));
    this.words = this.left + count * this.laneWidth + 14;
    this.width = Math.max(width, this.words + 110);
    this.isWide = width - this.words > 380;
    const spanMs = (events.at(-1)?.row.ms ?? 0) - this.#startMs();
    const [usual, least] = scales(view);
    this.#pixelsPerMs = Math.min(Math.max(least, view.zoom * usual), highest / Math.max(1, spanMs));
    this.zoom = this.#pixelsPerMs / usual;
    this.#y = this.#place();
    const last = view.shown.at(-1);
    this.height = (last === undefined ? 0 : this.y(last)) + 2 * rowHeight;
  }

  isShown(event: number): boolean {
    return this.#isShown[event] === 1;
  }

  y(event: number): number {
    return this.#y[event] as number;
  }

  /** Returns the y coordinate of a time, which falls between the rows of the events before and after that time. */
  yAt(ms: number): number {
    const { shown, model, mode } = this.#view;
    const timeOf = (place: number) => (model.events[shown[place] as number] as EventRow).row.ms;
    if (shown.length === 0) return above;
    if (mode === "time")
      return (
        above + Math.max(0, Math.min(ms, timeOf(shown.length - 1)) - this.#startMs()) * this.#pixelsPerMs
      );
    let [low, high] = [0, shown.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (timeOf(middle) >= ms) high = middle;
      else low = middle + 1;
    }
    return above + (low - 0.5) * rowHeight;
  }

  /** Returns the x coordinate of a lane's center, or undefined if the lane is hidden. */
  x(lane: number): number | undefined {
    const place = lane < 0 ? -1 : (this.#places[lane] as number);
    return place < 0 ? undefined : this.left + (place + 0.5) * this.laneWidth;
  }

  #startMs(): number {
    return this.#view.model.events[0]?.row.ms ?? 0;
  }

  #place(): Float64Array {
    const { model, shown, mode } = this.#view;
    const y = new Float64Array(model.events.length);
    if (mode === "time") {
      for (const { index, row } of model.events)
        y[index] = above + (row.ms - this.#startMs()) * this.#pixelsPerMs;
      return y;
    }
    let place = 0;
    for (let event = 0; event < y.length; event++) {
      const isShown = shown[place] === event;
      y[event] = above + (isShown ? place++ : place - 0.5) * rowHeight;
    }
    return y;
  }
}

/** The time scale is chosen to fit at most this many events in the viewport. */
const maxVisibleEvents = 600;
const tallScreen = 2000;

/**
 * Returns the default and minimum time scales, in pixels per ms. The default makes the median gap between events one
 * row high. The minimum limits the number of events on screen, which keeps rendering fast.
 */
function scales({ model, shown }: ViewState): [usual: number, least: number] {
  const times = shown.map((event) => (model.events[event] as EventRow).row.ms);
  const gaps = times.flatMap((ms, i) =>
    i > 0 && ms > (times[i - 1] as number) ? ms - (times[i - 1] as number) : [],
  );
  gaps.sort((a, b) => a - b);
  let least = 0;
  for (let i = maxVisibleEvents; i < times.length; i++) {
    const spanMs = (times[i] as number) - (times[i - maxVisibleEvents] as number);
    if (spanMs > 0) least = Math.max(least, tallScreen / spanMs);
  }
  return [rowHeight / (gaps[gaps.length >> 1] ?? 1), least];
}
