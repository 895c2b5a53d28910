import type { TraceRow } from "#lib/trace";
import { counted, el, grouped } from "./dom.ts";
import { nothing, type ViewState } from "./view-state.ts";

export interface ViewerToolbar {
  readonly element: HTMLElement;
  readonly search: HTMLInputElement;
}

const kindNames: readonly (readonly [string, readonly TraceRow["kind"][]])[] = [
  ["messages", ["message"]],
  ["lost messages", ["lost"]],
  ["timers", ["timer"]],
  ["starts and crashes", ["start", "restart", "crash"]],
  ["other faults", ["fault"]],
];

/** Creates the toolbar, with controls to step, jump to the violation, switch the layout mode and filter events. */
export function toolbar(view: ViewState, help: () => void): ViewerToolbar {
  const search = el("input", {
    type: "search",
    id: "search",
    placeholder: "filter: type, key, value, node",
    "aria-label": "Show only events with these words",
    autocomplete: "off",
    spellcheck: "false",
    input: () => setWords(view, search.value),
  });
  const element = el(
    "div",
    { class: "toolbar", role: "group", "aria-label": "The run" },
    el(
      "div",
      { class: "group" },
      button("⇤", "first event (Home)", () => view.end("first")),
      button("←", "previous event (← or k)", () => view.step(-1)),
      button("→", "next event (→ or j)", () => view.step(1)),
      button("⇥", "last event (End)", () => view.end("last")),
    ),
    el(
      "div",
      { class: "group" },
      button("↑ lane", "previous event in this lane (p)", () => view.stepInLane(-1)),
      button("↓ lane", "next event in this lane (n)", () => view.stepInLane(1)),
    ),
    button("✗ violation", "go to the violation (v)", () => view.reveal(view.model.violation)),
    modeButtons(view),
    search,
    choices(view),
    countView(view),
    button("?", "keys and symbols (?)", help),
  );
  return { element, search };
}

function button(text: string, title: string, click: () => void): HTMLButtonElement {
  return el("button", { type: "button", title, "aria-label": title, click }, text);
}

function setWords(view: ViewState, text: string): void {
  view.setFilter({ ...view.filter, words: text.toLowerCase().split(/\s+/).filter(Boolean) });
}

function modeButtons(view: ViewState): HTMLElement {
  const events = button("by event", "a row for each event (t)", () => view.setMode("events"));
  const time = button("by time", "spaced in time (t)", () => view.setMode("time"));
  const nearer = button("+", "zoom in (+)", () => view.setMode("time", view.zoom * 2));
  const farther = button("−", "zoom out (-)", () => view.setMode("time", view.zoom / 2));
  const update = () => {
    events.setAttribute("aria-pressed", String(view.mode === "events"));
    time.setAttribute("aria-pressed", String(view.mode === "time"));
    for (const zoom of [nearer, farther]) zoom.hidden = view.mode === "events";
  };
  view.onChange(update);
  update();
  return el("div", { class: "group" }, events, time, nearer, farther);
}

/** Renders the checkboxes that filter by lane and by event kind. */
function choices(view: ViewState): HTMLElement {
  const boxes: HTMLInputElement[] = [];
  const choice = (label: string, isOn: () => boolean, set: (on: boolean) => void) => {
    const box = el("input", { type: "checkbox", change: () => set(box.checked) });
    box.checked = isOn();
    view.onChange(() => {
      box.checked = isOn();
    });
    boxes.push(box);
    return el("label", {}, box, ` ${label}`);
  };
  const lanes = view.model.lanes.map(({ name }, lane) =>
    choice(
      name,
      () => !view.filter.lanes.has(lane),
      (on) => view.setFilter({ ...view.filter, lanes: toggled(view.filter.lanes, [lane], on) }),
    ),
  );
  const kinds = kindNames.map(([label, some]) =>
    choice(
      label,
      () => !some.some((kind) => view.filter.kinds.has(kind)),
      (on) => view.setFilter({ ...view.filter, kinds: toggled(view.filter.kinds, some, on) }),
    ),
  );
  const fold = el(
    "details",
    { class: "choices" },
    el("summary", {}, "lanes and kinds"),
    el("div", { class: "sheetlet" }, group("lanes", lanes), group("kinds", kinds)),
  );
  fold.addEventListener("keydown", (event) => {
    if (event.key !== "Escape" || !fold.open) return;
    fold.open = false;
    fold.querySelector("summary")?.focus();
    event.stopPropagation();
  });
  fold.addEventListener("focusout", (event) => {
    if (!fold.contains(event.relatedTarget as Node | null) && event.relatedTarget !== null) fold.open = false;
  });
  return fold;
}

function group(name: string, labels: readonly HTMLElement[]): HTMLElement {
  return el("fieldset", {}, el("legend", {}, name), ...labels);
}

function toggled<T>(hidden: ReadonlySet<T>, some: readonly T[], on: boolean): Set<T> {
  const result = new Set(hidden);
  for (const one of some) {
    if (on) result.delete(one);
    else result.add(one);
  }
  return result;
}

function countView(view: ViewState): HTMLElement {
  const count = el("span", { class: "count", role: "status" });
  const update = () => {
    const { events, data } = view.model;
    const shown = view.shown.length;
    const all = counted(events.length, "event");
    const cut = data.omittedEvents > 0 ? `; the first ${grouped(data.omittedEvents)} are omitted` : "";
    count.textContent = `${shown === events.length ? all : `${grouped(shown)} of ${all}`}${cut}`;
  };
  view.onChange((change) => change === "layout" && update());
  update();
  return count;
}

/** Resets the filter and clears the selection. */
export function clear(view: ViewState, search: HTMLInputElement): void {
  const isFiltered = view.shown.length < view.model.events.length;
  search.value = "";
  view.setFilter(nothing);
  if (!isFiltered) view.select(-1);
}
