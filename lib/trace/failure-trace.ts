import type { InjectedFault } from "#lib/nemesis";
import type { RowKind } from "#lib/sim";
import { causalPast, isAbout } from "./causal-past.ts";
import { type FaultDescription, strikesOf } from "./fault-text.ts";
import { layOut } from "./layout.ts";
import { type Line, linesOf } from "./lines.ts";
import { momentsIn, namedIn } from "./mentions.ts";
import { knowledgeOf } from "./state-summary.ts";
import type { Trace, TraceRow } from "./trace.ts";

export interface FailureTraceOptions {
  /** The keys, numbers and names that the broken promise is about. */
  readonly about?: readonly string[];
  /** Earlier events that also belong to the failure. 0 is the first event of the run. */
  readonly earlier?: readonly number[];
  /** At most so many lines; 24 unless told. */
  readonly maxLines?: number;
  /** The faults of the run. */
  readonly faults?: readonly InjectedFault[];
  /** True if something never came: then nothing led to the end, and of what happened again and again the first two times are told. */
  readonly isLiveness?: boolean;
}

/** A run, retold so that a reader sees why it broke a promise. */
export interface FailureTrace {
  /** The faults in their order, one sentence each, without a full stop. */
  readonly faults: readonly string[];
  /**
   * The events in the order in which they happened, numbered, as `tell` tells them. So time never goes backwards, and no line stands before
   * one that led to it. The time is that of the run, and not what a node's clock showed.
   */
  readonly lines: readonly string[];
  /** The memory of each node at the end, if the trace has recorded it and it matters. */
  readonly finalStates: readonly string[];
}

const mostLines = 24;

/**
 * Tells a run that was recorded up to its failure. Of everything that happened it tells what led to the end, what the claim is about, and
 * where the faults struck; if that is too much, the last of it.
 */
export function buildFailureTrace(trace: Trace, options: FailureTraceOptions = {}): FailureTrace {
  const { about, faults: deviations = [], isLiveness: isMissing = false } = options;
  const fall = isMissing ? -1 : fallOf(trace);
  const { kind, note = "" } = lastOf(trace) ?? {};
  const message = kind === "violation" ? note : "";
  const lastMs = fall < 0 && !isMissing ? Math.max(...momentsIn(message)) : -1;
  // If a claim was judged when the run was over, what came after the last moment that its message names has nothing to do with it.
  const isInTime = (ms: number) => lastMs < 0 || ms <= lastMs;
  const subjects = new Set(about);
  const strikes = strikesOf(trace, deviations, subjects).filter(
    ({ row }) => row >= trace.length || isInTime(trace.row(row).ms),
  );
  const lines = tellable(linesOf(trace), strikes, fall);
  const earlier = rowsOfEvents(trace, options.earlier);
  const struck = new Set(strikes.flatMap(({ rows }) => rows));
  const must = new Set([fall, ...earlier]);
  const past = about || fall < 0 ? undefined : causalPast(trace, earlier);
  const all = lines.filter(({ row }) => {
    const isNeeded = must.has(row.number) || struck.has(row.number);
    return isNeeded || (past ? past.has(row.number) : isAbout(row, about));
  });
  const fitting = all.filter(({ row }) => isInTime(row.ms) || row.kind === "violation");
  // Where something never came, the node that is stuck may have been silent for long.
  if (fall < 0) for (const row of lastRows(fitting)) must.add(row);
  const named = namedIn(message, fitting);
  const { maxLines: most = mostLines } = options;
  const chosen = choose(fitting, most, [
    { share: 1, isKept: ({ row }) => must.has(row.number) },
    // A run that could not be made small has many faults, and most of them don't matter.
    { share: 1 / 3, isKept: ({ row }) => struck.has(row.number) },
    { share: 2 / 3, isKept: (line) => named.lines.has(line) },
  ]);
  const actors = new Set(chosen.flatMap(({ row }) => [row.actor, row.peer ?? row.actor]));
  const hidden = all.length - chosen.length;
  return {
    faults: strikes.map(({ text }) => text),
    lines: [
      ...(hidden > 0 ? [`     … ${hidden} of ${all.length} lines omitted`] : []),
      ...layOut(chosen, fall, subjects, new Set([...subjects, ...named.texts])),
    ],
    finalStates: knowledgeOf(trace, [...actors], subjects),
  };
}

function lastOf(trace: Trace): TraceRow | undefined {
  return trace.length > 0 ? trace.row(trace.length - 1) : undefined;
}

/** The row of the event with which the claim fell; −1 if it fell when the run was over. */
function fallOf(trace: Trace): number {
  const last = lastOf(trace);
  return last?.kind === "violation" ? last.cause : -1;
}

const eventKinds: ReadonlySet<RowKind> = new Set(["start", "restart", "crash", "message", "timer"]);

/** The rows of some events. Each event has one, and they have the same order. */
function rowsOfEvents(trace: Trace, events: readonly number[] = []): number[] {
  if (events.length === 0) return [];
  const rows = [...trace.rows()].filter(({ kind }) => eventKinds.has(kind));
  return events.flatMap((event) => rows[event]?.number ?? []);
}

/** The last row of each node. */
function lastRows(lines: readonly Line[]): Iterable<number> {
  return new Map(lines.map(({ row }) => [row.actor, row.number])).values();
}

/** The lines that say something: no timer whose handler did no more than send, no fault that is no deviation, no loss a third time. */
function tellable(lines: readonly Line[], strikes: readonly FaultDescription[], fall: number): Line[] {
  const struck = new Map(strikes.flatMap((strike) => strike.rows.map((row) => [row, strike] as const)));
  const isOver = fall < 0;
  const times = new Map<string, number>();
  return lines.flatMap((line) => {
    const { number, kind } = line.row;
    if (kind === "violation") return isOver ? [line] : [];
    const strike = struck.get(number);
    if (kind === "fault") return strike ? [{ ...line, what: `✗ ${strike.text}` }] : [];
    if (strike || number === fall) return [line];
    if (kind === "timer" && line.done.length === 0) return [];
    const text = line.who + line.what;
    times.set(text, (times.get(text) ?? 0) + 1);
    return (isOver || kind === "lost") && (times.get(text) ?? 0) > 2 ? [] : [line];
  });
}

interface Reason {
  /** How much of the room that is left its lines may take. */
  readonly share: number;
  isKept(line: Line): boolean;
}

/**
 * At most so many lines: for each reason the last ones, as many as there is room for. Of all others the last two of each kind are enough,
 * because nodes say most things again and again.
 */
function choose(lines: readonly Line[], most: number, reasons: readonly Reason[]): Line[] {
  if (lines.length <= most) return [...lines];
  const kept = new Set<Line>();
  const left = () => lines.filter((line) => !kept.has(line));
  const keep = (some: readonly Line[], share: number) => {
    const count = Math.ceil((most - kept.size) * share);
    for (const line of some.slice(Math.max(0, some.length - count))) kept.add(line);
  };
  for (const { share, isKept } of reasons) keep(left().filter(isKept), share);
  keep(lastOfEachKind(left()), 1);
  return lines.filter((line) => kept.has(line));
}

function lastOfEachKind(lines: readonly Line[]): Line[] {
  const times = new Map<string, number>();
  const isTold = ({ who, what }: Line) => {
    const kind = `${who} ${what.split(" ")[0]}`;
    times.set(kind, (times.get(kind) ?? 0) + 1);
    return (times.get(kind) ?? 0) <= 2;
  };
  return lines.toReversed().filter(isTold).reverse();
}
