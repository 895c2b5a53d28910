import type { OperationBar } from "../data.ts";
import { counted, el } from "./dom.ts";
import type { ViewerModel } from "./model.ts";
import type { ViewState } from "./view-state.ts";

/** The history shows at most this many operations, keeping the most recent ones. */
const most = 1500;

/** Renders the client history, with one bar per operation from request to response. */
export function clientsView(view: ViewState): HTMLElement | undefined {
  const all = view.model.data.operations;
  if (all.length === 0) return undefined;
  const drawn = all.filter((bar, i) => bar.isWitness || i >= all.length - most);
  const scale = new Scale(drawn);
  const { model } = view;
  const laneOf = (name: string) => Math.max(model.laneOf(name), model.laneOf(`${name}'s app`));
  const names = [...new Set(drawn.map(({ process }) => process))].sort((a, b) => laneOf(a) - laneOf(b));
  const lines = names.map((name) =>
    lineView(
      view,
      name,
      drawn.filter(({ process }) => process === name),
      scale,
    ),
  );
  const board = el("div", { class: "board" }, ...lines);
  board.style.width = `max(100%, ${scale.width}px)`;
  const leftOut = all.length - drawn.length;
  return el(
    "section",
    { class: "clients", "aria-label": "Client history" },
    el("h2", {}, "Client history"),
    el(
      "p",
      { class: "about" },
      legend(drawn),
      leftOut > 0 && ` The first ${counted(leftOut, "operation")} are omitted.`,
    ),
    el("div", { class: "scroll" }, board),
  );
}

function legend(bars: readonly OperationBar[]): string {
  const has = (outcome: OperationBar["outcome"]) => bars.some((bar) => bar.outcome === outcome);
  const pieces = [
    "A bar runs from the request to the response",
    has("fail") && "hatched: it did not happen",
    has("info") && "dashed: it is unknown whether it happened",
    has("open") && "open to the right: no response by the end",
    bars.some(({ isWitness }) => isWitness) && "◆: part of the witness",
  ];
  return `${pieces.filter(Boolean).join("; ")}.`;
}

/** The horizontal scale spaces the distinct invocation and response times evenly. */
class Scale {
  readonly width: number;
  readonly #places = new Map<number, number>();

  constructor(bars: readonly OperationBar[]) {
    const times = new Set(bars.flatMap(({ invokedMs, returnedMs }) => [invokedMs, returnedMs ?? invokedMs]));
    for (const ms of [...times].sort((a, b) => a - b)) this.#places.set(ms, this.#places.size);
    this.width = 36 * (this.#places.size + 1);
  }

  at(ms: number | undefined): number {
    const place = ms === undefined ? undefined : this.#places.get(ms);
    return (100 * (place ?? this.#places.size)) / (this.#places.size + 1);
  }
}

function lineView(view: ViewState, name: string, bars: readonly OperationBar[], scale: Scale): HTMLElement {
  const ends: number[] = [];
  const buttons = bars.map((bar) => {
    const [start, end] = [scale.at(bar.invokedMs), scale.at(bar.returnedMs)];
    // Stack a client's overlapping operations vertically.
    let level = ends.findIndex((free) => free <= start);
    if (level < 0) level = ends.length;
    ends[level] = Math.max(end, start + 0.01);
    return barView(view, bar, { start, end, level });
  });
  buttons[0]?.setAttribute("tabindex", "0");
  const track = el(
    "div",
    { class: "track", role: "group", "aria-label": `operations of ${name}` },
    ...buttons,
  );
  track.style.height = `${24 * ends.length}px`;
  track.addEventListener("keydown", (event) => stepAmong(buttons, event));
  return el("div", { class: "line-of-client" }, el("span", { class: "name" }, name), track);
}

function barView(
  view: ViewState,
  bar: OperationBar,
  at: { start: number; end: number; level: number },
): HTMLButtonElement {
  const { input, output, outcome, invokedMs, returnedMs, isWitness, process } = bar;
  const words = `${isWitness ? "◆ " : ""}${input}${output === "" ? "" : ` → ${output}`}`;
  const until = returnedMs === undefined ? "no response" : `${outcome} at ${returnedMs} ms`;
  const button = el(
    "button",
    {
      type: "button",
      class: `bar ${outcome}${isWitness ? " witness" : ""}`,
      tabindex: -1,
      title: `${process}: ${words}, invoked at ${invokedMs} ms, ${until}`,
      "aria-label": `${process}: ${words}, invoked at ${invokedMs} ms, ${until}${isWitness ? ", part of the witness" : ""}`,
      click: () => choose(view, bar),
    },
    words,
  );
  button.style.left = `${at.start}%`;
  button.style.width = `${Math.max(0.1, at.end - at.start)}%`;
  button.style.top = `${24 * at.level}px`;
  return button;
}

function stepAmong(buttons: readonly HTMLButtonElement[], event: KeyboardEvent): void {
  const at = buttons.indexOf(event.target as HTMLButtonElement);
  const next = buttons[event.key === "ArrowRight" ? at + 1 : event.key === "ArrowLeft" ? at - 1 : -1];
  if (event.key === "ArrowRight" || event.key === "ArrowLeft") event.stopPropagation();
  if (!next) return;
  event.preventDefault();
  buttons[at]?.setAttribute("tabindex", "-1");
  next.setAttribute("tabindex", "0");
  next.focus();
}

/** Highlights the client's events between an operation's invocation and response, and selects the first of them. */
function choose(view: ViewState, bar: OperationBar): void {
  const { model } = view;
  const lit = eventsOf(model, bar);
  const first = lit.indexOf(1);
  if (first < 0) return;
  view.reveal(first, lit);
  document.getElementById("diagram")?.scrollIntoView({ block: "nearest" });
}

function eventsOf({ events }: ViewerModel, { process, invokedMs, returnedMs }: OperationBar): Uint8Array {
  const lit = new Uint8Array(events.length);
  const isOfClient = (name: string | undefined) => name === process || name === `${process}'s app`;
  for (const { index, row, effects } of events) {
    if (row.ms < invokedMs || row.ms > (returnedMs ?? Number.POSITIVE_INFINITY)) continue;
    if (isOfClient(row.actor) || isOfClient(row.peer) || effects.some(({ peer }) => isOfClient(peer)))
      lit[index] = 1;
  }
  return lit;
}
