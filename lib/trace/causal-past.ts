import type { Trace, TraceRow } from "./trace.ts";

/** Returns, for each row, the previous row of the same actor, or -1 if there is none. */
function findPredecessors(trace: Trace): Int32Array {
  const predecessors = new Int32Array(trace.length).fill(-1);
  const latest = new Map<string, number>();
  for (const row of trace.rows()) {
    if (row.kind === "fault" || row.kind === "violation") continue;
    predecessors[row.number] = latest.get(row.actor) ?? -1;
    if (row.kind !== "lost") latest.set(row.actor, row.number);
  }
  return predecessors;
}

/** Returns some rows and all that happened before them, following messages, timers and the order of events on each node. */
export function findPastOf(trace: Trace, rows: readonly number[]): Set<number> {
  const predecessors = findPredecessors(trace);
  const past = new Set<number>();
  const stack = [...rows];
  for (let number = stack.pop(); number !== undefined; number = stack.pop()) {
    if (number < 0 || past.has(number)) continue;
    past.add(number);
    stack.push(trace.row(number).cause, predecessors[number] as number);
  }
  return past;
}

/**
 * Returns the rows that happened before the last row, and the deliveries of what they sent.
 * Returns undefined if the trace ends in a violation that no single event caused.
 */
export function findCausalPast(trace: Trace): Set<number> | undefined {
  const last = trace.length > 0 ? trace.row(trace.length - 1) : undefined;
  if (last?.kind === "violation" && last.cause < 0) return undefined;
  const past = findPastOf(trace, [trace.length - 1]);
  // Also include the deliveries of messages that those events sent. A delivery on another node may be what violated the
  // invariant.
  const sent = new Set<number>();
  for (const { kind, cause, number } of trace.rows()) {
    if (kind === "send" && past.has(cause)) sent.add(number);
    if ((kind === "message" || kind === "lost") && sent.has(cause)) sent.add(number);
  }
  for (const number of sent) past.add(number);
  return past;
}

/** Reports whether a row mentions one of the strings in `about`. Crashes, restarts and violations always match. */
export function isAbout(row: TraceRow, about: readonly string[] | undefined): boolean {
  if (!about || row.kind === "crash" || row.kind === "restart" || row.kind === "violation") return true;
  return row.kind !== "fault" && about.some((text) => mentions(row.payload, text));
}

/** Reports whether `text` occurs in `value`, at any depth, as a whole field name or a whole primitive value. */
function mentions(value: unknown, text: string): boolean {
  if (typeof value !== "object" || value === null) return String(value) === text;
  return Object.entries(value).some(([key, item]) => key === text || mentions(item, text));
}
