import { findCausalPast, isAbout } from "./causal-past.ts";
import { formatComponentEvent, isRelayed } from "./component-text.ts";
import { FieldFilter } from "./field-filter.ts";
import { buildLines, type EventLine, formatNote, formatSource } from "./lines.ts";
import type { Trace, TraceRow } from "./trace.ts";

/** Filters for {@link formatTrace} and {@link formatTraceLines}. By default, the whole run is shown. */
export interface FormatTraceOptions {
  /** Keeps only this many lines, counting from the end. */
  readonly maxLines?: number;
  /**
   * Keeps only lines that mention one of these strings as a whole value or field name, plus crashes, restarts and the
   * violation. Use it to follow one key or one request.
   */
  readonly about?: readonly string[];
  /**
   * Keeps only the first `maxRepeats` occurrences of an identical line. Useful for runs that end in endless retries.
   */
  readonly maxRepeats?: number;
  /** Keeps only faults and the causal past of the last row, that is, the events that could have influenced it. */
  readonly pastOnly?: boolean;
  /** Shows only the fields with these names, at any depth, in messages, timers and disk writes. */
  readonly show?: readonly string[];
  /**
   * The length beyond which a value in a message or timer is truncated.
   *
   * @default 80
   */
  readonly maxValueLength?: number;
  /** Keeps the timers of applications that had no effect. */
  readonly showsIdleTimers?: boolean;
}

/** The columns that are printed for one line of a trace. */
export interface TraceColumns {
  /** The event number, starting at 1. Filters leave gaps instead of renumbering. */
  readonly number: number;
  /** The simulation time in milliseconds. */
  readonly ms: number;
  /**
   * The participants: "c1 → n1" for a delivery, "c1 ⇢ n1" for an undelivered message, "n1" for a local event, or "" for
   * an event that concerns the whole run.
   */
  readonly who: string;
  /** The event, such as "Put key = x, value = 7" or "restarts". */
  readonly what: string;
  /** The handler's disk writes and logs, or the reason that a message wasn't delivered. May be empty. */
  readonly note: string;
  /** Whether the line reports a violation. */
  readonly isViolation?: boolean;
}

/** One line of a formatted trace, with the fields of its row. The columns are for people, so code reads these. */
export interface TraceLine extends TraceColumns, Pick<TraceRow, "kind" | "actor" | "peer"> {}

interface SelectedLines {
  readonly lines: readonly TraceLine[];
  /** The number of lines, including omitted ones. */
  readonly count: number;
  /** The number of application timers that were omitted because they had no effect. */
  readonly idleCount: number;
}

/**
 * Formats a run as numbered lines with aligned columns.
 *
 * A message appears when it is delivered or lost, not when it is sent. Applications often poll for work, so their
 * timers are omitted when they have no effect.
 *
 * @throws RangeError if `options.show` names a field that no selected line has.
 * @example
 * formatTrace(trace, { about: ["x"], maxLines: 20 });
 * // ["  1     10 ms  c1 → n1  Put key = x, value = 7  n1 writes x = 7, syncs", …]
 */
export function formatTrace(trace: Trace, options: FormatTraceOptions = {}): string[] {
  return layOut(selectLines(trace, options));
}

/**
 * Returns the same lines as {@link formatTrace}, split into columns for callers that do their own layout.
 *
 * @throws RangeError if `options.show` names a field that no selected line has.
 */
export function formatTraceLines(trace: Trace, options: FormatTraceOptions = {}): readonly TraceLine[] {
  return selectLines(trace, options).lines;
}

function selectLines(trace: Trace, options: FormatTraceOptions): SelectedLines {
  const past = options.pastOnly ? findCausalPast(trace) : undefined;
  const causes = findCauses(trace);
  const filter = options.show && new FieldFilter(options.show);
  const lines: TraceLine[] = [];
  const counts = new Map<string, number>();
  let count = 0;
  let idleCount = 0;
  for (const line of buildLines(trace, options.maxValueLength)) {
    const { row, who, what } = line;
    if (!isAbout(row, options.about)) continue;
    count++;
    if (past && !past.has(row.number) && row.kind !== "fault") continue;
    if (!options.showsIdleTimers && isIdleAppTimer(line, causes)) {
      idleCount++;
      continue;
    }
    if (isRepeated(who + what, counts, options.maxRepeats)) continue;
    const filtered = filter ? filter.apply(line) : line;
    const text = toTraceLine({ ...filtered, what: filtered.what + formatSource(line.source) });
    const inside = filter ? [] : (row.components ?? []).filter((event) => !isRelayed(event, trace.nodes));
    const notes = inside.map((event) => formatComponentEvent(event) + formatSource(event.source));
    lines.push({ ...text, note: [...notes, text.note].filter(Boolean).join("  ") });
  }
  const [unmatched] = filter?.unmatchedNames ?? [];
  if (unmatched !== undefined)
    throw new RangeError(`cannot show "${unmatched}": no selected line has that field`);
  return { lines: lines.slice(-(options.maxLines ?? lines.length)), count, idleCount };
}

/** Reduces a line to its columns and the fields that identify its event. */
export function toTraceLine(line: EventLine): TraceLine {
  const { number, who, what, row } = line;
  const { kind, ms, actor, peer } = row;
  return {
    number,
    ms,
    who,
    what,
    note: formatNote(line),
    kind,
    actor,
    peer,
    isViolation: kind === "violation",
  };
}

/** Returns the rows that caused another row. Merely setting the next timer doesn't count. */
function findCauses(trace: Trace): Set<number> {
  const causes = new Set<number>();
  for (const { kind, cause } of trace.rows()) if (kind !== "timer") causes.add(cause);
  return causes;
}

/** Only application timers count as idle. A node's timer that does nothing may be the bug, so it is always shown. */
function isIdleAppTimer({ row }: EventLine, causes: ReadonlySet<number>): boolean {
  return row.kind === "timer" && row.actor.endsWith("'s app") && !causes.has(row.number);
}

function isRepeated(text: string, counts: Map<string, number>, maxRepeats: number | undefined): boolean {
  if (maxRepeats === undefined) return false;
  const count = (counts.get(text) ?? 0) + 1;
  counts.set(text, count);
  return count > maxRepeats;
}

function layOut({ lines: shown, count, idleCount }: SelectedLines): string[] {
  const omittedCount = count - shown.length;
  const who = getColumnWidth(shown.map((line) => line.who));
  // Align the notes in one column. Lines without a note may extend past it.
  const what = getColumnWidth(shown.filter((line) => line.note).map((line) => line.what));
  const numberWidth = Math.max(3, String(shown.at(-1)?.number ?? 0).length);
  const msWidth = shown.reduce((max, { ms }) => Math.max(max, String(ms).length), 5);
  const text = shown.map((line) => {
    const number = String(line.number).padStart(numberWidth);
    const row = `${number}  ${String(line.ms).padStart(msWidth)} ms  ${line.who.padEnd(who)}  ${line.what.padEnd(what)}  ${line.note}`;
    return row.trimEnd();
  });
  const reason = omittedCount === idleCount ? ": application timers that had no effect" : "";
  return omittedCount > 0 ? [`     … ${omittedCount} of ${count} lines omitted${reason}`, ...text] : text;
}

/** Returns the 95th percentile of the lengths, capped at 60, so that a few long entries don't widen a column. */
function getColumnWidth(texts: readonly string[]): number {
  const lengths = texts.map((text) => text.length).sort((a, b) => a - b);
  return Math.min(60, lengths[Math.ceil(0.95 * (lengths.length - 1))] ?? 0);
}
