import type { TraceLine } from "#lib/trace";
import { escapeHtml } from "../../course/escape-html.ts";
import {
  layOutLanes,
  layOutRows,
  measureLanes,
  renderRowMarks,
  splitIntoSpans,
  type TraceLane,
  type TraceLayoutRow,
} from "../../docgen/trace-layout.ts";
import { parseTraceText } from "../../replay/trace-text.ts";

/**
 * Renders a formatted trace as a space-time diagram with one lane per node and one row per event. The result needs no
 * script. `attributes` are those of the Markdown fence; its `id` prefixes the row IDs, so that prose can link to them.
 */
export function renderTraceTable(
  text: string,
  attributes: ReadonlyMap<string, string>,
  description = "",
): string {
  const lines = parseTraceText(text);
  const lanes = layOutLanes(lines);
  const id = attributes.get("id") ?? "run";
  const items = layOutRows(lines).map((row, i) => renderRow(row, lines[i - 1], lanes, id));
  const headers = lanes.map(({ name, at }) => {
    const [node = "", isApp] = name.split("'s ");
    return `<span style="left:${at}%">${escapeHtml(node)}${isApp ? "<small>app</small>" : ""}</span>`;
  });
  const below = fitsNotesInline(lines, measureLanes(lanes)) ? "" : " below";
  const label = description && ` aria-label="${escapeHtml(description)}"`;
  return `<figure class="run${below}"${label} style="--lanes:${measureLanes(lanes)}"><div class="lane-names" aria-hidden="true"><div>${headers.join("")}</div></div>
<ol>${items.join("\n")}</ol>
<figcaption>${renderCaption(attributes)}</figcaption></figure>\n`;
}

/** Returns whether every note fits on the same line as its message on a wide screen. */
function fitsNotesInline(lines: readonly (TraceLine | undefined)[], laneCount: number): boolean {
  const annotated = lines.filter((line) => line?.note);
  const maxLength = (key: "what" | "note") =>
    Math.max(0, ...annotated.map((line) => line?.[key].length ?? 0));
  // A figure is about 100 characters wide, and each lane takes up six of them.
  const room = 100 - 6 * laneCount - Math.min(54, maxLength("what"));
  return maxLength("note") <= room;
}

function renderRow(
  row: TraceLayoutRow,
  previous: TraceLine | undefined,
  lanes: readonly TraceLane[],
  id: string,
): string {
  const { line } = row;
  const svg = `<svg class="lanes" aria-hidden="true">${renderRowMarks(row, lanes)}</svg>`;
  if (!line) return `<li class="gap"><span class="number">⋯</span><span></span>${svg}<span></span></li>`;
  const { number, ms, who, what, note } = line;
  const isViolation = (who === "" && what.startsWith("✗")) || note.includes("← invariant violated");
  const time = `${String(ms).replace(/\B(?=(\d{3})+$)/g, ",")} ms`;
  // The stylesheet hides a timestamp that repeats the previous row's.
  const isSameTime = previous?.ms === ms;
  const actors =
    who === "" ? "" : `<span class="visually-hidden">${escapeHtml(who.replace("⇢", "to"))}: </span>`;
  const noteHtml =
    note && `<span class="note${note.startsWith("✗") ? " fault" : ""}">${escapeHtml(note)}</span>`;
  const kind = isViolation ? ' class="violation"' : what.startsWith("✗") ? ' class="fault"' : "";
  return `<li id="${id}-${number}"${kind}><span class="number">${number}</span><span class="time"${isSameTime ? " data-same" : ""}>${time}</span>${svg}<span class="what">${actors}${renderSpans(what)}</span>${noteHtml}</li>`;
}

const tags = { name: "b", label: "i", value: "span" } as const;

function renderSpans(what: string): string {
  return splitIntoSpans(what)
    .map(({ text, kind }) => `<${tags[kind]}>${escapeHtml(text)}</${tags[kind]}>`)
    .join(" ");
}

function renderCaption(attributes: ReadonlyMap<string, string>): string {
  const trace = attributes.get("trace") ?? "";
  const replay = attributes.has("seed") ? `${trace}:${attributes.get("seed")}` : trace;
  const [, kind, variant] = /\/(wrong|right)\/([\w-]+)$/.exec(attributes.get("work") ?? "") ?? [];
  const suffix = kind === "wrong" ? `, from a wrong answer: ${variant?.replaceAll("-", " ")}` : "";
  return `Run <code>${escapeHtml(replay)}</code>${escapeHtml(suffix)}`;
}
