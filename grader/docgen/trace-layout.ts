import type { TraceLine } from "#lib/trace";
import { crossPath, diamondPath, lostAt, trianglePath } from "../replay/viewer/client/shapes.ts";

/** A machine's lane in the drawing of a run. */
export interface TraceLane {
  readonly name: string;
  /** Where it stands, in % of the drawing's width. */
  readonly at: number;
}

/** A line of a run, and which machines are down before and after it. */
export interface TraceLayoutRow {
  /** Missing where lines are left out. */
  readonly line: TraceLine | undefined;
  readonly downBefore: ReadonlySet<string>;
  readonly downAfter: ReadonlySet<string>;
}

/** Where an arrow runs, from the top of its row, in px. */
export const arrowY = 13;
/** An application stands close to its node. */
const appGap = 0.7;

export const isApp = (name: string) => name.endsWith("'s app");

/** Those who take part, in an order in which messages run to the right first: clients, what they ask, and what that asks. */
export function layOutLanes(lines: readonly (TraceLine | undefined)[]): TraceLane[] {
  const ends = lines.map((line) => parseEndpoints(line?.who ?? ""));
  // Nodes that send messages come before those that only get some.
  const names = new Set([...ends.filter(({ length }) => length === 2), ...ends].flat());
  const kindOf = (name: string) => name.replace(/\d.*|'s app/g, "");
  const kinds = [...new Set([...names].map(kindOf))];
  // "n1's app", then "n1", then "n2's app".
  const placeOf = (name: string) => [name.replace("'s app", ""), isApp(name) ? 0 : 1] as const;
  const sorted = [...names].sort((a, b) => {
    const [[node, place], [otherNode, otherPlace]] = [placeOf(a), placeOf(b)];
    return (
      kinds.indexOf(kindOf(a)) - kinds.indexOf(kindOf(b)) ||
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

/** The width of all lanes together, counted in lanes. */
export function measureLanes(lanes: readonly TraceLane[]): number {
  const closeCount = lanes.filter(({ name }, i) => `${name}'s app` === lanes[i - 1]?.name).length;
  return Math.round(10 * (lanes.length - closeCount * (1 - appGap))) / 10;
}

export function parseEndpoints(who: string): string[] {
  return who.split(/ [→⇢] /).filter((name) => name !== "");
}

export function layOutRows(lines: readonly (TraceLine | undefined)[]): TraceLayoutRow[] {
  // One that restarts before it crashes has been down from the start.
  const turns = new Map<string, boolean>();
  for (const line of lines)
    if (line && parseDownState(line) !== undefined && !turns.has(line.who))
      turns.set(line.who, parseDownState(line) === false);
  let down: ReadonlySet<string> = new Set([...turns].filter(([, isDown]) => isDown).map(([name]) => name));
  return lines.map((line) => {
    const downBefore = down;
    const turn = line && parseDownState(line);
    if (line && turn !== undefined) {
      const next = new Set(down);
      if (turn) next.add(line.who);
      else next.delete(line.who);
      down = next;
    }
    return { line, downBefore, downAfter: down };
  });
}

/** Whether this is the end of a machine's life, or the beginning of the next; undefined for all else. */
function parseDownState({ what }: TraceLine): boolean | undefined {
  return what.startsWith("✗ crashes") ? true : what === "restarts" ? false : undefined;
}

/** The lanes of one row, and what happened there: SVG in which `x` is in % and `y` in px, so that it fits any width. */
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
  const xOf = (name: string | undefined) => lanes.find((lane) => lane.name === name)?.at;
  const [from, to] = parseEndpoints(who).map(xOf);
  if (from === undefined) return "";
  // A write is an open box, and once it is safe, a full one. It stands where no arrow comes from.
  const aside = to !== undefined && to < from ? -13 : 7;
  const isSafe = /\bsyncs\b/.test(note) ? " safe" : "";
  const disk = /\b(writes|appends|deletes|truncates|drops)\b/.test(note)
    ? placeShape(to ?? from, `<rect class="disk${isSafe}" x="${aside}" y="-3" width="6" height="6" rx="1"/>`)
    : "";
  if (to === undefined) return placeShape(from, renderNodeEvent(what)) + disk;
  if (to === from)
    return placeShape(from, `<path class="arrow" fill="none" d="M0-6c16-6 16 12 5 8"/>${dot}`) + disk;
  const isLost = who.includes("⇢");
  const end = isLost ? from + (to - from) * lostAt : to;
  const way = to > from ? 1 : -1;
  const tip = (at: number) => `<path class="tip" d="M${at * way} 0l${-8 * way}-4v8z"/>`;
  const isUnderway = note.includes("still in flight");
  const head = isUnderway ? tip(0) : isLost ? cross : tip(-5) + dot;
  return `<line class="arrow${isLost ? " lost" : ""}" x1="${from}%" x2="${end}%" y1="${arrowY}" y2="${arrowY}"/>${placeShape(end, head)}${disk}`;
}

const dot = '<circle r="3.5"/>';
const cross = `<path class="cross" d="${crossPath(4)}"/>`;

/** What befell one machine: a diamond is a timer, a cross a crash, a triangle a new life. */
function renderNodeEvent(what: string): string {
  if (what.startsWith("timer")) return `<path class="open" d="${diamondPath}"/>`;
  if (what === "restarts") return `<path class="open" d="${trianglePath}"/>`;
  return what.startsWith("✗") ? cross : dot;
}

/** A sign of a fixed size at a place that moves with the width. */
function placeShape(at: number, shape: string): string {
  return `<svg x="${Math.round(10 * at) / 10}%" y="${arrowY}" overflow="visible">${shape}</svg>`;
}

/** A word or more of what a line says, and what it is there: values are what the eye looks for. */
export interface TextSpan {
  readonly text: string;
  readonly kind: "name" | "label" | "value";
}

/** `Put key = x, value = 7`: the name stands out, and values more than the names of their fields. */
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
