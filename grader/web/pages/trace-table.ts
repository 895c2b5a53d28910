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
 * A run as people read it: a lane for each machine with an arrow a line, the message's name, its fields, and below them what the receiver
 * did. It has the signs of a failing run's page (grader/picture), and needs no script. `id=` lets the text lead to a line.
 */
export function runTable(text: string, given: ReadonlyMap<string, string>, shows = ""): string {
  const lines = parseTraceText(text);
  const lanes = layOutLanes(lines);
  const id = given.get("id") ?? "run";
  const items = layOutRows(lines).map((row, i) => item(row, lines[i - 1], lanes, id));
  const heads = lanes.map(({ name, at }) => {
    const [node = "", isApp] = name.split("'s ");
    return `<span style="left:${at}%">${escapeHtml(node)}${isApp ? "<small>app</small>" : ""}</span>`;
  });
  const below = hasRoomBeside(lines, measureLanes(lanes)) ? "" : " below";
  const label = shows && ` aria-label="${escapeHtml(shows)}"`;
  return `<figure class="run${below}"${label} style="--lanes:${measureLanes(lanes)}"><div class="lane-names" aria-hidden="true"><div>${heads.join("")}</div></div>
<ol>${items.join("\n")}</ol>
<figcaption>${caption(given)}</figcaption></figure>\n`;
}

/** Whether what was done can stand beside the messages on a wide screen in one line. */
function hasRoomBeside(lines: readonly (TraceLine | undefined)[], laneCount: number): boolean {
  const noted = lines.filter((line) => line?.note);
  const longest = (key: "what" | "note") => Math.max(0, ...noted.map((line) => line?.[key].length ?? 0));
  // A figure has room for about 100 characters, and a lane takes the place of six.
  const room = 100 - 6 * laneCount - Math.min(54, longest("what"));
  return longest("note") <= room;
}

function item(
  row: TraceLayoutRow,
  before: TraceLine | undefined,
  lanes: readonly TraceLane[],
  id: string,
): string {
  const { line } = row;
  const drawn = `<svg class="lanes" aria-hidden="true">${renderRowMarks(row, lanes)}</svg>`;
  if (!line) return `<li class="gap"><span class="number">⋯</span><span></span>${drawn}<span></span></li>`;
  const { number, ms, who, what, note } = line;
  const isFall = (who === "" && what.startsWith("✗")) || note.includes("← invariant violated");
  const time = `${String(ms).replace(/\B(?=(\d{3})+$)/g, ",")} ms`;
  // A time that stands above already need not be seen again.
  const isSame = before?.ms === ms;
  const said = who === "" ? "" : `<span class="unseen">${escapeHtml(who.replace("⇢", "to"))}: </span>`;
  const noted =
    note && `<span class="note${note.startsWith("✗") ? " fault" : ""}">${escapeHtml(note)}</span>`;
  const kind = isFall ? ' class="falls"' : what.startsWith("✗") ? ' class="fault"' : "";
  return `<li id="${id}-${number}"${kind}><span class="number">${number}</span><span class="time"${isSame ? " data-same" : ""}>${time}</span>${drawn}<span class="what">${said}${words(what)}</span>${noted}</li>`;
}

const tags = { name: "b", label: "i", value: "span" } as const;

function words(what: string): string {
  return splitIntoSpans(what)
    .map(({ text, kind }) => `<${tags[kind]}>${escapeHtml(text)}</${tags[kind]}>`)
    .join(" ");
}

function caption(given: ReadonlyMap<string, string>): string {
  const trace = given.get("trace") ?? "";
  const replay = given.has("seed") ? `${trace}:${given.get("seed")}` : trace;
  const [, kind, answer] = /\/(wrong|right)\/([\w-]+)$/.exec(given.get("work") ?? "") ?? [];
  const whose = kind === "wrong" ? `, by code with a mistake: ${answer?.replaceAll("-", " ")}` : "";
  return `Run <code>${escapeHtml(replay)}</code>${escapeHtml(whose)}`;
}
