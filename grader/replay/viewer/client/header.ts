import { counted, el } from "./dom.ts";
import type { ViewerModel } from "./model.ts";
import type { ViewState } from "./view-state.ts";

/** Renders the page header: the violated invariant or else the failed test, the injected faults and the replay command. */
export function headView(model: ViewerModel): HTMLElement {
  const { part, test, invariant, message, replay } = model.data;
  const label = invariant === undefined ? "Test failed: " : "Invariant violated: ";
  return el(
    "header",
    { class: "top" },
    el("p", { class: "place" }, el("b", {}, part), invariant !== undefined && ` ${test}`),
    el("h1", {}, el("span", { class: "violated" }, label), invariant ?? test),
    el("p", { class: "happened" }, message),
    el("div", { class: "why" }, renderFaults(model), replay === "" ? undefined : replayView(replay)),
  );
}

function renderFaults({ data: { faults }, rows }: ViewerModel): HTMLElement {
  if (faults.length === 0) {
    const isFaultFree = rows.every(({ kind }) => kind !== "crash" && kind !== "lost" && kind !== "fault");
    const why = isFaultFree ? "No injected faults" : "All faults are scripted by the scenario";
    return el("section", { class: "faults" }, el("h2", {}, why));
  }
  const [first, rest] = [faults.slice(0, 6), faults.slice(6)];
  const lines = (sentences: readonly string[]) => sentences.map((sentence) => el("li", {}, sentence));
  const more = el(
    "details",
    {},
    el("summary", {}, `${rest.length} more`),
    el("ol", { start: 7 }, ...lines(rest)),
  );
  // Expand collapsed sections for printing, since the reader can't open them on paper.
  matchMedia("print").addEventListener("change", ({ matches }) => {
    more.open = matches;
  });
  return el(
    "section",
    { class: "faults" },
    el("h2", {}, counted(faults.length, "injected fault")),
    el("ol", {}, ...lines(first)),
    rest.length > 0 && more,
  );
}

function replayView(replay: string): HTMLElement {
  const command = `npm run replay ${replay}`;
  const code = el("code", {}, command);
  const button = el("button", { type: "button", click: () => copy(command, code, button) }, "copy");
  return el("section", { class: "replay" }, el("h2", {}, "Replay"), el("p", {}, code, " ", button));
}

/** Copies the text to the clipboard. If that isn't permitted, selects it so the user can copy it. */
async function copy(text: string, code: HTMLElement, button: HTMLElement): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    button.textContent = "copied";
  } catch {
    getSelection()?.selectAllChildren(code);
    button.textContent = "selected";
  }
  setTimeout(() => {
    button.textContent = "copy";
  }, 2000);
}

/** Renders the failure trace as a list. Clicking a line selects its event in the diagram. */
export function renderFailureTrace(view: ViewState): HTMLElement | undefined {
  const { trace, finalStates } = view.model.data;
  if (trace.length === 0) return undefined;
  const lines = trace.map((line) => {
    const event = eventOf(view.model, line);
    const text = el("span", {}, line);
    if (event < 0) return el("li", {}, text);
    return el("li", {}, el("button", { type: "button", class: "line", click: () => go(view, event) }, text));
  });
  return el(
    "section",
    { class: "failure-trace" },
    el("h2", {}, "Failure trace"),
    el("ol", {}, ...lines),
    finalStates.length > 0 && el("h2", {}, "Final node state"),
    finalStates.length > 0 && el("ul", {}, ...finalStates.map((line) => el("li", {}, line))),
  );
}

function go(view: ViewState, event: number): void {
  view.reveal(event);
  document.getElementById("diagram")?.scrollIntoView({ block: "nearest" });
}

/**
 * Finds the event that matches a failure trace line by time and participants. Returns −1 if there is no unique match.
 */
function eventOf({ events }: ViewerModel, line: string): number {
  const [, time, rest = ""] = /^\s*\d+\s+(\d+) ms\s\s(.*)$/s.exec(line) ?? [];
  if (time === undefined) return -1;
  const ms = Number(time);
  const found = events.filter(({ row }) => {
    if (row.ms !== ms) return false;
    const { kind, actor, peer, payload } = row;
    const type = (payload as { type?: unknown } | null | undefined)?.type;
    const isNamed = typeof type !== "string" || rest.includes(type);
    if (kind === "message") return rest.startsWith(`${peer} → ${actor} `) && isNamed;
    if (kind === "lost") return rest.startsWith(`${peer} ⇢ ${actor} `) && isNamed;
    if (kind === "timer") return rest.startsWith(`${actor} `) && rest.includes(" timer ");
    if (kind === "crash" || kind === "restart") return rest.startsWith(`${actor} `) && rest.includes(kind);
    // The failure trace words faults differently from the trace rows.
    if (kind === "fault") return rest.trimStart().startsWith("✗") && !rest.includes(" ⇢ ");
    return kind === "violation" && rest.includes(row.note ?? "");
  });
  return found[0]?.index ?? -1;
}
