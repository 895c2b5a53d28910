import type { TraceLine } from "#lib/trace";
import { crossPath, diamondPath, lostAt, trianglePath } from "../replay/viewer/client/shapes.ts";

/** A lane is the vertical line that represents one node or client in a trace diagram. */
export interface TraceLane {
  readonly name: string;
  /** The lane's horizontal position is a percentage of the diagram's width. */
  readonly at: number;
}

/** A layout row holds one event of a trace diagram, and the nodes that are down before and after it. */
export interface TraceLayoutRow {
  /** The trace line is undefined for a row that stands for omitted lines. */
  readonly line: TraceLine | undefined;
  readonly downBefore: ReadonlySet<string>;
  readonly downAfter: ReadonlySet<string>;
}

/** An arrow is drawn this many pixels below the top of its row. */
export const arrowY = 13;
/** The gap between an application and its node is this fraction of the usual gap between lanes. */
const appGap = 0.7;

/** Returns true if a lane belongs to the application that runs on a node, as in "n1's app". */
export const isApp = (name: string) => name.endsWith("'s app");

/** Assigns a lane to each participant, ordered so that requests tend to flow from left to right. */
export function layOutLanes(lines: readonly (TraceLine | undefined)[]): TraceLane[] {
  const ends = lines.map((line) => parseEndpoints(line?.who ?? ""));
  // Participants in a message come before nodes that only have local events.
  const names = new Set([...ends.filter(({ length }) => length === 2), ...ends].flat());
  const getKind = (name: string) => name.replace(/\d.*|'s app/g, "");
  const kinds = [...new Set([...names].map(getKind))];
  // Sort each application just before its node: "n1's app", "n1", "n2's app", "n2".
  const getSortKey = (name: string) => [name.replace("'s app", ""), isApp(name) ? 0 : 1] as const;
  const sorted = [...names].sort((a, b) => {
    const [[node, place], [otherNode, otherPlace]] = [getSortKey(a), getSortKey(b)];
    return (
      kinds.indexOf(getKind(a)) - kinds.indexOf(getKind(b)) ||
      node.localeCompare(otherNode, "en", { numeric: true }) ||
      place - otherPlace
    );
  });
  let x = 0.5;
  const places = sorted.map((name, i) => {
    const isBeside = i > 0 && isApp(sorted[i - 1] ?? "") && `${name}'s app` === sorted[i - 1];
    x += i === 0 ? 0 : isBeside ? appGap : 1;
    return x;
  });
  const width = x + 0.5;
  return sorted.map((name, i) => ({ name, at: Math.round((1000 * (places[i] ?? 0)) / width) / 10 }));
}

/** Returns the total width of the lanes, in units of the usual gap between lanes. */
export function measureLanes(lanes: readonly TraceLane[]): number {
  const closeCount = lanes.filter(({ name }, i) => `${name}'s app` === lanes[i - 1]?.name).length;
  return Math.round(10 * (lanes.length - closeCount * (1 - appGap))) / 10;
}

/** Splits "c1 → n1" into its sender and receiver. A local event yields a single name. */
export function parseEndpoints(who: string): string[] {
  return who.split(/ [→⇢] /).filter((name) => name !== "");
}

/** Pairs each trace line with the set of nodes that are down at that point. */
export function layOutRows(lines: readonly (TraceLine | undefined)[]): TraceLayoutRow[] {
  // If a node's first transition is a restart, it was already down when the excerpt began.
  const firstTransitions = new Map<string, boolean>();
  for (const line of lines)
    if (line && parseDownState(line) !== undefined && !firstTransitions.has(line.who))
      firstTransitions.set(line.who, parseDownState(line) === false);
  let down: ReadonlySet<string> = new Set(
    [...firstTransitions].filter(([, isDown]) => isDown).map(([name]) => name),
  );
  return lines.map((line) => {
    const downBefore = down;
    const isDown = line && parseDownState(line);
    if (line && isDown !== undefined) {
      const next = new Set(down);
      if (isDown) next.add(line.who);
      else next.delete(line.who);
      down = next;
    }
    return { line, downBefore, downAfter: down };
  });
}

/** Returns true for a crash, false for a restart, and undefined for any other event. */
function parseDownState({ what }: TraceLine): boolean | undefined {
  return what.startsWith("✗ crashes") ? true : what === "restarts" ? false : undefined;
}

/** Renders one row's lanes and event as SVG. X coordinates are percentages, so that the row fits any width. */
export function renderRowMarks(
  { line, downBefore, downAfter }: TraceLayoutRow,
  lanes: readonly TraceLane[],
): string {
  const rails = lanes.map(({ name, at }) => {
    const rail = (isDown: boolean, y1: number | string, y2: number | string) =>
      `<line class="lane${isDown ? " down" : isApp(name) ? " app" : ""}" x1="${at}%" x2="${at}%" y1="${y1}" y2="${y2}"/>`;
    const [before, after] = [downBefore.has(name), downAfter.has(name)];
    return before === after ? rail(after, 0, "100%") : rail(before, 0, arrowY) + rail(after, arrowY, "100%");
  });
  return rails.join("") + (line ? renderEvent(line, lanes) : "");
}

function renderEvent({ who, what, note }: TraceLine, lanes: readonly TraceLane[]): string {
  const findX = (name: string | undefined) => lanes.find((lane) => lane.name === name)?.at;
  const [from, to] = parseEndpoints(who).map(findX);
  if (from === undefined) return "";
  // A disk write is drawn as a box, filled once it is durable, on the side away from the incoming arrow.
  const offset = to !== undefined && to < from ? -13 : 7;
  const durableClass = /\bsyncs\b/.test(note) ? " safe" : "";
  const disk = /\b(writes|appends|deletes|truncates|drops)\b/.test(note)
    ? placeShape(
        to ?? from,
        `<rect class="disk${durableClass}" x="${offset}" y="-3" width="6" height="6" rx="1"/>`,
      )
    : "";
  if (to === undefined) return placeShape(from, renderNodeEvent(what)) + disk;
  if (to === from)
    return placeShape(from, `<path class="arrow" fill="none" d="M0-6c16-6 16 12 5 8"/>${dot}`) + disk;
  const isLost = who.includes("⇢");
  const end = isLost ? from + (to - from) * lostAt : to;
  const direction = to > from ? 1 : -1;
  const tip = (at: number) => `<path class="tip" d="M${at * direction} 0l${-8 * direction}-4v8z"/>`;
  const isInFlight = note.includes("still in flight");
  const head = isInFlight ? tip(0) : isLost ? cross : tip(-5) + dot;
  return `<line class="arrow${isLost ? " lost" : ""}" x1="${from}%" x2="${end}%" y1="${arrowY}" y2="${arrowY}"/>${placeShape(end, head)}${disk}`;
}

const dot = '<circle r="3.5"/>';
const cross = `<path class="cross" d="${crossPath(4)}"/>`;

/** Returns the symbol for a local event: a diamond for a timer, a cross for a crash, and a triangle for a restart. */
function renderNodeEvent(what: string): string {
  if (what.startsWith("timer")) return `<path class="open" d="${diamondPath}"/>`;
  if (what === "restarts") return `<path class="open" d="${trianglePath}"/>`;
  return what.startsWith("✗") ? cross : dot;
}

/** Places a fixed-size shape at a horizontal position that is given as a percentage. */
function placeShape(at: number, shape: string): string {
  return `<svg x="${Math.round(10 * at) / 10}%" y="${arrowY}" overflow="visible">${shape}</svg>`;
}

/** A text span is a fragment of an event's description, tagged with its role so that it can be styled. */
export interface TextSpan {
  readonly text: string;
  readonly kind: "name" | "label" | "value";
}

/** Splits a description such as `Put key = x, value = 7` into its message name, field labels and values. */
export function splitIntoSpans(what: string): TextSpan[] {
  if (what.startsWith("✗")) return [{ text: what, kind: "name" }];
  const [name = "", ...fields] = what.split(/ (?=[\w/.-]+ = )/);
  return [
    { text: name, kind: "name" },
    ...fields.flatMap((field): TextSpan[] => {
      const [label = "", value = ""] = field.split(/ = (.*)/s);
      return [
        { text: `${label} =`, kind: "label" },
        { text: value, kind: "value" },
      ];
    }),
  ];
}
