import { el } from "./dom.ts";
import { clear, type ViewerToolbar } from "./toolbar.ts";
import type { ViewState } from "./view-state.ts";

type Keys = readonly (readonly [keys: readonly string[], label: string, does: string, act: () => void])[];

/** Returns the viewer's keyboard shortcuts. */
export function keysOf(view: ViewState, { search }: ViewerToolbar, help: () => void): Keys {
  return [
    [["ArrowRight", "ArrowDown", "j"], "→ ↓ j", "next event", () => view.step(1)],
    [["ArrowLeft", "ArrowUp", "k"], "← ↑ k", "previous event", () => view.step(-1)],
    [["n"], "n", "next event in this lane", () => view.stepInLane(1)],
    [["p"], "p", "previous event in this lane", () => view.stepInLane(-1)],
    [["Home"], "Home", "first event", () => view.end("first")],
    [["End"], "End", "last event", () => view.end("last")],
    [["v"], "v", "go to the violation", () => view.reveal(view.model.violation)],
    [
      ["t"],
      "t",
      "switch between event and time layout",
      () => view.setMode(view.mode === "time" ? "events" : "time"),
    ],
    [["+", "="], "+", "zoom in on time", () => view.setMode("time", view.zoom * 2)],
    [["-"], "−", "zoom out on time", () => view.setMode("time", view.zoom / 2)],
    [["/"], "/", "filter", () => search.focus()],
    [["Escape"], "Esc", "clear the filter, then the selection", () => clear(view, search)],
    [["?"], "?", "this help", help],
  ];
}

/** Installs the keyboard shortcuts. They are ignored while the user is typing or a dialog is open. */
export function listen(keys: Keys, search: HTMLInputElement): void {
  document.addEventListener("keydown", (event) => {
    const target = event.target as HTMLElement;
    if (event.ctrlKey || event.metaKey || event.altKey || target.closest("dialog")) return;
    const isTyping = target === search;
    if (isTyping && event.key !== "Escape") return;
    // If another scrollable element has focus, let the arrow keys scroll it.
    const isVertical = event.key === "ArrowUp" || event.key === "ArrowDown";
    if (isVertical && target !== document.body && target.id !== "diagram") return;
    if (target instanceof HTMLInputElement && !isTyping && event.key !== "Escape") return;
    const key = keys.find(([names]) => names.includes(event.key));
    if (!key) return;
    event.preventDefault();
    if (isTyping) search.blur();
    key[3]();
  });
}

const signs: readonly (readonly [string, string])[] = [
  ["●", "a message arrives"],
  ["◆", "a timer fires"],
  ["▼", "a node starts or restarts"],
  ["✗", "a crash; on an arrow, a lost message; in red, an invariant violation"],
  ["■", "another fault: the row says which"],
  ["□ next to an event", "its handler wrote to disk; filled: and synced"],
  ["□ on an arrow", "the message took longer than most"],
  ["- - - an arrow", "a duplicate message"],
  ["a band on a lane", "partitioned; outlined: paused; dashed: slow; dotted: down"],
];

/** Renders the help dialog, which explains the keyboard shortcuts and the diagram's symbols. */
export function helpView(keys: Keys): HTMLDialogElement {
  const list = (rows: readonly (readonly [string, string])[]) =>
    el("dl", {}, ...rows.flatMap(([sign, means]) => [el("dt", {}, sign), el("dd", {}, means)]));
  const dialog = el(
    "dialog",
    { class: "help", "aria-label": "Keys and symbols" },
    el("h2", {}, "Keys"),
    list(keys.map(([, label, does]) => [label, does])),
    el("h2", {}, "Signs"),
    list(signs),
    el("button", { type: "button", click: () => dialog.close() }, "close"),
  );
  return dialog;
}
