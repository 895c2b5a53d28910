import { el, grouped, svg } from "./dom.ts";
import { wordsOf } from "./event-text.ts";
import type { FaultBand } from "./faults.ts";
import { type DiagramLayout, rowHeight } from "./layout.ts";
import { type ArrowEnds, arrowMark, bandMark, dotMark, type MarkState } from "./marks.ts";
import type { EventRow, MessageArrow } from "./model.ts";
import { lostAt } from "./shapes.ts";
import type { ViewState } from "./view-state.ts";

/** Draws the visible part of the diagram incrementally, so that the cost of a step is independent of run length. */
export class DiagramLayer {
  readonly #view: ViewState;
  readonly #layout: DiagramLayout;
  readonly #bands: readonly FaultBand[];
  readonly #arrows: readonly { readonly arrow: MessageArrow; readonly ends: ArrowEnds }[];
  /** This map holds the currently rendered rows, keyed by event index. */
  #rows = new Map<number, HTMLElement>();

  constructor(view: ViewState, layout: DiagramLayout, bands: readonly FaultBand[]) {
    this.#view = view;
    this.#layout = layout;
    this.#bands = bands;
    this.#arrows = view.model.arrows.flatMap((arrow) => {
      const ends = this.#endsOf(arrow);
      return ends ? [{ arrow, ends }] : [];
    });
  }

  /** Renders the part of the diagram between two y coordinates. */
  draw(from: number, to: number): Element[] {
    const { width } = this.#layout;
    const height = Math.max(0, to - from);
    const sheet = svg("svg", { class: "sheet", width, height, viewBox: `0 ${from} ${width} ${height}` });
    sheet.style.top = `${from}px`;
    this.#drawLanes(sheet, from, to);
    this.#drawArrows(sheet, from, to);
    return [...this.#drawRows(sheet, from, to), sheet];
  }

  #drawLanes(sheet: SVGElement, from: number, to: number): void {
    const layout = this.#layout;
    for (const band of this.#bands) {
      const start = layout.y(band.start);
      const end = "event" in band.end ? layout.y(band.end.event) : Math.max(start, layout.yAt(band.end.ms));
      // Skip bands that are outside the rendered range or too short to see.
      if (start > to || end < from || end - start < 4) continue;
      for (const lane of band.lanes) {
        const x = layout.x(lane);
        if (x !== undefined) sheet.append(bandMark(band, x, start, end, layout.laneWidth));
      }
    }
    for (const [lane, { kind }] of this.#view.model.lanes.entries()) {
      const x = layout.x(lane);
      if (x !== undefined)
        sheet.append(svg("line", { class: `lane ${kind}`, x1: x, y1: from, x2: x, y2: to }));
    }
  }

  #drawArrows(sheet: SVGElement, from: number, to: number): void {
    const front: SVGElement[] = [];
    for (const { arrow, ends } of this.#arrows) {
      if (Math.max(ends.y1, ends.y2) < from || Math.min(ends.y1, ends.y2) > to) continue;
      const look = this.#lookOfArrow(arrow);
      const mark = arrowMark(arrow, ends, look, this.#layout.laneWidth);
      if (look.isNear) front.push(mark);
      else sheet.append(mark);
    }
    sheet.append(...front);
  }

  /** Returns an arrow's endpoints, or undefined if one of them is hidden. */
  #endsOf({ from, to, start, end }: MessageArrow): ArrowEnds | undefined {
    const layout = this.#layout;
    const [a, b] = [layout.x(from), layout.x(to)];
    if (a === undefined && b === undefined) return undefined;
    if (!layout.isShown(end >= 0 ? end : start)) return undefined;
    const x1 = a ?? (b as number) - 0.5 * layout.laneWidth;
    const x2 = b ?? (a as number) + 0.5 * layout.laneWidth;
    const y1 = start >= 0 ? layout.y(start) : Math.max(0, layout.y(end) - rowHeight);
    const y2 = end >= 0 ? layout.y(end) : layout.height - rowHeight / 2;
    return { x1, y1, x2, y2 };
  }

  #lookOfArrow({ start, end, how }: MessageArrow): MarkState {
    const { lit, selected } = this.#view;
    const isIn = (event: number) => event >= 0 && lit?.[event] === 1;
    const isLit = !lit || (isIn(start) && (how === "open" || isIn(end)));
    return { isDim: !isLit, isNear: selected >= 0 && (start === selected || end === selected) };
  }

  #drawRows(sheet: SVGElement, from: number, to: number): Iterable<HTMLElement> {
    const { model, shown, selected, lit } = this.#view;
    const layout = this.#layout;
    const rows = new Map<number, HTMLElement>();
    const taken: number[] = [];
    const inSight: EventRow[] = [];
    for (let i = this.#firstFrom(from - rowHeight); i < shown.length; i++) {
      const event = model.events[shown[i] as number] as EventRow;
      if (layout.y(event.index) > to + rowHeight) break;
      inSight.push(event);
    }
    // When rows overlap, show the description of the more important event.
    const rank = ({ index, row }: EventRow) =>
      index === selected ? 0 : row.kind === "violation" ? 1 : lit?.[index] === 1 ? 2 : 3;
    const byRank = [...inSight].sort((a, b) => rank(a) - rank(b) || a.index - b.index);
    for (const event of byRank) {
      const y = layout.y(event.index);
      const isFree = !taken.some((other) => Math.abs(other - y) < rowHeight - 6);
      if (isFree) taken.push(y);
      if (isFree) rows.set(event.index, this.#row(event));
    }
    for (const event of inSight) {
      const x = this.#xOf(event);
      const look = { isDim: lit !== undefined && lit[event.index] !== 1, isNear: event.index === selected };
      if (x !== undefined) sheet.append(dotMark(event, x, layout.y(event.index), look));
    }
    this.#rows = rows;
    return rows.values();
  }

  /**
   * Returns the x coordinate of an event's marker. A lost message's marker lies between the sender and the receiver.
   */
  #xOf(event: EventRow): number | undefined {
    const { row } = event;
    const arrow = row.kind === "lost" ? this.#view.model.arrivals.get(event.index) : undefined;
    const [from, to] = arrow ? [this.#layout.x(arrow.from), this.#layout.x(arrow.to)] : [];
    if (from !== undefined && to !== undefined) return from + (to - from) * lostAt;
    const cause =
      row.kind === "violation" && row.cause >= 0 ? this.#view.model.eventOf[row.cause] : undefined;
    const lane = cause !== undefined && cause >= 0 ? this.#view.model.events[cause]?.lane : event.lane;
    return this.#layout.x(lane ?? -1);
  }

  /**
   * Returns an event's row. Existing rows are reused, because building their text is the most expensive part of a
   * redraw.
   */
  #row(event: EventRow): HTMLElement {
    const { selected, lit } = this.#view;
    const { index, row } = event;
    const element = this.#rows.get(index) ?? this.#newRow(event);
    const classes = ["row", row.kind, index === selected && "selected", lit && lit[index] !== 1 && "dim"];
    element.className = classes.filter(Boolean).join(" ");
    return element;
  }

  #newRow(event: EventRow): HTMLElement {
    const { model } = this.#view;
    const { index, row } = event;
    const { who, name, what, note } = wordsOf(model, event);
    const noted = note !== "" && el("span", { class: "note" }, `  ${note} `);
    const words = el(
      "span",
      { class: "words" },
      this.#layout.isWide && who !== "" && el("span", { class: "who" }, who),
      name !== "" && el("b", {}, name),
      // Show the reason for a loss first, because it matters more than the message's contents.
      row.kind === "lost" && noted,
      what !== "" && ` ${what}`,
      row.kind !== "lost" && noted,
    );
    const element = el(
      "div",
      {},
      el("span", { class: "number" }, grouped(model.numberOf(index))),
      el("span", { class: "ms" }, grouped(row.ms)),
      words,
    );
    element.style.top = `${this.#layout.y(index) - rowHeight / 2}px`;
    words.style.left = `${this.#layout.words}px`;
    return element;
  }

  #firstFrom(y: number): number {
    const { shown } = this.#view;
    let [low, high] = [0, shown.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#layout.y(shown[middle] as number) >= y) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /**
   * Returns the first visible event at or below `y`, falling back to the last one. Returns −1 if no event is visible.
   */
  eventAt(y: number): number {
    const { shown } = this.#view;
    return shown[Math.min(this.#firstFrom(y), shown.length - 1)] ?? -1;
  }

  /** Returns the event whose marker or row is nearest to a point, or −1 if none is close enough. */
  nearest(x: number, y: number): number {
    const { shown, model, mode } = this.#view;
    let best = { index: -1, distance: rowHeight };
    for (let i = this.#firstFrom(y - rowHeight); i < shown.length; i++) {
      const index = shown[i] as number;
      const dy = this.#layout.y(index) - y;
      if (dy > rowHeight) break;
      const lane = this.#xOf(model.events[index] as EventRow);
      // If several events share a row, pick by lane.
      const dx = lane === undefined || x > this.#layout.words ? 0 : Math.min(rowHeight, Math.abs(lane - x));
      const distance = Math.abs(dy) + (mode === "time" ? dx : 0);
      if (distance < best.distance) best = { index, distance };
    }
    return best.index;
  }
}
