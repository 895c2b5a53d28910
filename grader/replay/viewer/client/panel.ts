import type { DiskWrite } from "#lib/sim";
import type { TraceRow } from "#lib/trace";
import { el, short } from "./dom.ts";
import { sentenceOf, wordsOf, writeWords } from "./event-text.ts";
import { fieldsView } from "./fields.ts";
import { jsonView } from "./json.ts";
import type { EventRow, ViewerModel } from "./model.ts";
import { NodeStateHistory } from "./node-state.ts";
import type { ViewState } from "./view-state.ts";

/** The event panel shows the details of the selected event. */
export class EventPanel {
  readonly element = el("aside", { class: "panel", "aria-label": "Selected event" });
  /** This live region announces the selected event to screen readers. */
  readonly voice = el("p", { class: "unseen", "aria-live": "polite" });
  readonly #view: ViewState;
  readonly #memories: NodeStateHistory;

  constructor(view: ViewState) {
    this.#view = view;
    this.#memories = new NodeStateHistory(view.model);
    view.onChange((change) => change === "selection" && this.#show());
    this.#show();
  }

  #show(): void {
    const { model, selected } = this.#view;
    const event = model.events[selected];
    this.voice.textContent = event ? sentenceOf(model, event) : "No event is selected.";
    const parts = event ? this.#parts(event) : [noneChosen()];
    // For a violation, also show the event that triggered it, since that is what the reader needs to inspect.
    const cause =
      event?.row.kind === "violation" ? model.events[model.eventOf[event.row.cause] ?? -1] : undefined;
    if (cause) parts.push(el("hr"), ...this.#parts(cause));
    // A new element starts scrolled to the top, whereas resetting the old element's scroll would force a reflow.
    this.element.replaceChildren(el("div", { class: "sides" }, ...parts));
  }

  #parts(event: EventRow): HTMLElement[] {
    const { model } = this.#view;
    const { row } = event;
    const { who, name } = wordsOf(model, event);
    const parts: HTMLElement[] = [
      el(
        "p",
        { class: "place" },
        `event ${model.numberOf(event.index)}, at ${row.ms} ms: ${kindWords[row.kind]}`,
      ),
      el("h2", {}, `${name || "a message"}${who === "" ? "" : " "}`, el("span", { class: "who" }, who)),
    ];
    const note = noteOf(model, event);
    if (note !== "") parts.push(el("p", { class: "about" }, note));
    const links = this.#links(event);
    if (links.length > 0) parts.push(el("p", { class: "links" }, ...links));
    if (row.payload !== undefined)
      parts.push(section(row.kind === "timer" ? "The timer" : "The message", jsonView(row.payload)));
    if (event.effects.length > 0) parts.push(section("What the handler did", this.#effects(event)));
    return [...parts, ...this.#remembered(event)];
  }

  /** Renders links to an event's cause and to the previous event in its lane. */
  #links({ index, row }: EventRow): HTMLElement[] {
    const { model } = this.#view;
    const cause = row.cause < 0 ? -1 : (model.eventOf[row.cause] as number);
    const before = model.before[index] as number;
    const words =
      row.kind === "message" || row.kind === "lost" ? "sent in" : row.kind === "timer" ? "set in" : "after";
    return [
      ...(cause >= 0 && cause !== index ? [this.#jump(cause, words)] : []),
      ...(before >= 0 && before !== cause ? [this.#jump(before, `before it on ${row.actor}:`)] : []),
    ];
  }

  #jump(event: number, words: string): HTMLElement {
    const text = `${words} ${this.#view.model.numberOf(event)}`;
    const go = () => {
      this.#view.reveal(event);
      // Redrawing the panel removed the focused link, so move focus to the diagram.
      document.getElementById("diagram")?.focus({ preventScroll: true });
    };
    return el("button", { type: "button", class: "link", click: go }, text);
  }

  #effects(event: EventRow): HTMLElement {
    return el(
      "ol",
      { class: "effects" },
      ...event.effects.map((row) => el("li", { class: row.kind }, ...this.#effect(row))),
    );
  }

  #effect(row: TraceRow): (HTMLElement | string)[] {
    if (row.kind === "sync") return [word("syncs"), "earlier writes are now durable"];
    if (row.kind === "log") return [word("says"), `"${row.note ?? ""}"`];
    if (row.kind === "write") {
      const [verb, what] = writeWords(row.payload as DiskWrite);
      return [word(verb), what];
    }
    const { model } = this.#view;
    const ends = model.sendings.get(row.number) ?? [];
    const type = (row.payload as { type?: unknown } | null)?.type;
    const jumps = ends.map(({ end, how }) =>
      end < 0
        ? el("span", { class: "note" }, "still in flight")
        : this.#jump(end, how === "lost" ? "✗ lost in" : "arrives in"),
    );
    return [
      word("sends"),
      `${typeof type === "string" ? short(type, 60) : "a message"} to ${row.peer} `,
      ...jumps,
    ];
  }

  #remembered(event: EventRow): HTMLElement[] {
    const { row, index } = event;
    const found = row.actor === "" ? undefined : this.#memories.around(row.actor, index);
    if (!found) return [];
    const { memory, disk, unsynced } = found;
    const parts: HTMLElement[] = [];
    if (memory.length > 0) parts.push(section(`${row.actor} in memory`, fieldsView(memory)));
    if (disk.length > 0) parts.push(section(`${row.actor} on disk`, fieldsView(disk)));
    if (unsynced.length > 0) {
      const lines = unsynced.map((write) => el("li", {}, writeWords(write).join(" ")));
      const words = el("p", { class: "about" }, "A crash here would lose it.");
      parts.push(section("Written but not yet synced", el("ol", { class: "unsynced" }, ...lines), words));
    }
    return parts;
  }
}

const kindWords: Readonly<Record<TraceRow["kind"], string>> = {
  start: "a node starts",
  restart: "a node restarts",
  crash: "a crash",
  send: "a message is sent",
  message: "a message arrives",
  lost: "a message is lost",
  timer: "a timer fires",
  write: "a write",
  sync: "a sync",
  log: "a log message",
  fault: "a fault",
  violation: "a violation",
};

function noneChosen(): HTMLElement {
  return el(
    "p",
    { class: "about" },
    "Click an event, or step with ← and →: its causal past is highlighted, and its effects are listed here.",
  );
}

function noteOf(model: ViewerModel, { index, row }: EventRow): string {
  if (row.kind !== "message") return row.note ?? "";
  const arrow = model.arrivals.get(index);
  const late = arrow?.lateMs ? `${arrow.lateMs} ms later than most messages` : "";
  return [arrow?.isCopy ? "a duplicate of an earlier delivery" : "", late].filter(Boolean).join("; ");
}

function section(title: string, ...children: readonly HTMLElement[]): HTMLElement {
  return el("section", {}, el("h3", {}, title), ...children);
}

function word(text: string): HTMLElement {
  return el("span", { class: "word" }, text);
}
