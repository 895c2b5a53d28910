import { causalPast, isAbout } from "./causal-past.ts";
import { ShownFields } from "./field-filter.ts";
import { type Line, linesOf, noteOf } from "./lines.ts";
import type { Trace } from "./trace.ts";

export interface FormatTraceOptions {
  /** Only so many lines, the last ones. All unless told. */
  readonly maxLines?: number;
  /**
   * Only what mentions one of these texts as a whole value or name, and what befell the machines. For a story about one key or one
   * request.
   */
  readonly about?: readonly string[];
  /** How often the same line may be told, at its first times: for a story that ends in endless retries. */
  readonly maxRepeats?: number;
  /** Only what can have led to the last row: its causal past. */
  readonly pastOnly?: boolean;
  /** Of messages, timers and writes only the fields with these names, however deep they lie; all unless told. */
  readonly show?: readonly string[];
}

/** The parts of one line. */
export interface TraceLine {
  /** Its number among all lines. A shortened story keeps these numbers. */
  readonly number: number;
  readonly ms: number;
  /** "c1 → n1", "n1", or nothing for what befell the whole run. */
  readonly who: string;
  readonly what: string;
  /** What the receiver wrote and logged, or why a message never arrived. */
  readonly note: string;
}

interface Told {
  readonly lines: readonly TraceLine[];
  /** The number of all lines. */
  readonly count: number;
  readonly idleCount: number;
}

/**
 * The run as numbered lines. Sends that arrived are told when they arrive, lost ones when they are lost. An application looks often
 * whether there is something to do: its timers of which nothing came are left out.
 */
export function formatTrace(trace: Trace, options: FormatTraceOptions = {}): string[] {
  return layOut(toldIn(trace, options));
}

/** The lines that `tell` prints, for those who lay them out themselves. */
export function formatTraceLines(trace: Trace, options: FormatTraceOptions = {}): readonly TraceLine[] {
  return toldIn(trace, options).lines;
}

function toldIn(trace: Trace, options: FormatTraceOptions): Told {
  const past = options.pastOnly ? causalPast(trace) : undefined;
  const causes = causesIn(trace);
  const shown = options.show && new ShownFields(options.show);
  const lines: TraceLine[] = [];
  const times = new Map<string, number>();
  let number = 0;
  let idleCount = 0;
  for (const line of linesOf(trace)) {
    const { row, who, what } = line;
    if (!isAbout(row, options.about)) continue;
    number++;
    if (past && !past.has(row.number) && row.kind !== "fault") continue;
    if (isIdle(line, causes)) {
      idleCount++;
      continue;
    }
    if (isRepeated(who + what, times, options.maxRepeats)) continue;
    const told = shown ? shown.in(line) : line;
    lines.push({ number, ms: row.ms, who, what: told.what, note: noteOf(told) });
  }
  const [unmet] = shown?.unmet ?? [];
  if (unmet !== undefined) throw new RangeError(`no line that is told has a field "${unmet}" to show`);
  return { lines: lines.slice(-(options.maxLines ?? lines.length)), count: number, idleCount };
}

/** The rows that led to others. That a timer leads to the next one is nothing yet. */
function causesIn(trace: Trace): Set<number> {
  const causes = new Set<number>();
  for (const { kind, cause } of trace.rows()) if (kind !== "timer") causes.add(cause);
  return causes;
}

/** Of a node's timers those are told as well: that nothing came of one may be what is wrong. */
function isIdle({ row }: Line, causes: ReadonlySet<number>): boolean {
  return row.kind === "timer" && row.actor.endsWith("'s app") && !causes.has(row.number);
}

function isRepeated(text: string, times: Map<string, number>, most: number | undefined): boolean {
  if (most === undefined) return false;
  const count = (times.get(text) ?? 0) + 1;
  times.set(text, count);
  return count > most;
}

function layOut({ lines: shown, count, idleCount }: Told): string[] {
  const hidden = count - shown.length;
  const who = width(shown.map((line) => line.who));
  // Notes stand below each other; a line without one may be longer.
  const what = width(shown.filter((line) => line.note).map((line) => line.what));
  const text = shown.map((line) => {
    const number = String(line.number).padStart(3);
    const row = `${number}  ${String(line.ms).padStart(5)} ms  ${line.who.padEnd(who)}  ${line.what.padEnd(what)}  ${line.note}`;
    return row.trimEnd();
  });
  const why = hidden === idleCount ? ": timers of applications, of which nothing came" : "";
  return hidden > 0 ? [`     … ${hidden} of ${count} lines omitted${why}`, ...text] : text;
}

/** Wide enough for most; a few long ones may stick out. */
function width(texts: readonly string[]): number {
  const lengths = texts.map((text) => text.length).sort((a, b) => a - b);
  return Math.min(60, lengths[Math.ceil(0.95 * (lengths.length - 1))] ?? 0);
}
