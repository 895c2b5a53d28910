import type { InjectedFault } from "#lib/nemesis";
import type { RowKind } from "#lib/sim";
import { findCausalPast, isAbout } from "./causal-past.ts";
import { findMentions, parseTimes } from "./cited-lines.ts";
import { describeFaults, type FaultDescription } from "./fault-text.ts";
import { layOut } from "./layout.ts";
import { buildLines, type EventLine } from "./lines.ts";
import { summarizeFinalStates } from "./state-summary.ts";
import type { Trace, TraceRow } from "./trace.ts";

/** Options for {@link buildFailureTrace}. */
export interface FailureTraceOptions {
  /**
   * The keys, values or names involved in the violation, such as `["x"]`. If set, the trace shows the lines that
   * mention them. Otherwise it shows the causal past of the violating event.
   */
  readonly about?: readonly string[];
  /** The indexes of earlier events that are part of the violation and must be shown. The run's first event is 0. */
  readonly earlier?: readonly number[];
  /**
   * The maximum number of event lines.
   *
   * @default 24
   */
  readonly maxLines?: number;
  /**
   * The faults that were injected into the run.
   *
   * @default []
   */
  readonly faults?: readonly InjectedFault[];
  /**
   * Whether the run failed a liveness check. No single event causes such a failure, so the trace shows each node's last
   * event, and an identical line at most twice.
   *
   * @default false
   */
  readonly isLiveness?: boolean;
}

/** A short account of a failing run that shows why it violated an invariant. */
export interface FailureTrace {
  /** The injected faults in the order they took effect, one sentence each, without a final period. */
  readonly faults: readonly string[];
  /**
   * The selected events in the order they happened, with the numbers that they have in the whole run. Times are
   * simulation time, which may differ from a node's own clock.
   */
  readonly lines: readonly string[];
  /** The numbers of the events in `lines`. */
  readonly events: readonly number[];
  /**
   * The relevant state of each node at the end of the run, one line per node. Empty unless the trace recorded states.
   */
  readonly finalStates: readonly string[];
}

const defaultMaxLines = 24;

/**
 * Summarizes a run that was recorded up to its failure.
 *
 * The result keeps the events that led to the violation or mention its subjects, and the events where faults took
 * effect. If these exceed `maxLines`, later events win over earlier ones.
 *
 * @example
 * const trace = new Trace({ states: true });
 * const { injectedFaults = [] } = run(scenario, impl, { seed: 41, recorder: trace });
 * const { faults, lines } = buildFailureTrace(trace, { faults: injectedFaults, about: ["x"] });
 */
export function buildFailureTrace(trace: Trace, options: FailureTraceOptions = {}): FailureTrace {
  const { about, faults = [], isLiveness = false } = options;
  const violatingRow = isLiveness ? -1 : findViolatingRow(trace);
  const { kind, note = "" } = getLastRow(trace) ?? {};
  const message = kind === "violation" ? note : "";
  const lastMs = violatingRow < 0 && !isLiveness ? Math.max(...parseTimes(message)) : -1;
  // When an invariant is checked at the end of the run, events after the last time that its message mentions are
  // irrelevant.
  const isInTime = (ms: number) => lastMs < 0 || ms <= lastMs;
  const subjects = new Set(about);
  const descriptions = describeFaults(trace, faults, subjects).filter(
    ({ row }) => row >= trace.length || isInTime(trace.row(row).ms),
  );
  const lines = dropNoise(buildLines(trace), descriptions, violatingRow);
  const earlier = findEventRows(trace, options.earlier);
  const faultRows = new Set(descriptions.flatMap(({ rows }) => rows));
  const requiredRows = new Set([violatingRow, ...earlier]);
  const past = about || violatingRow < 0 ? undefined : findCausalPast(trace, earlier);
  const relevant = lines.filter(({ row }) => {
    const isNeeded = requiredRows.has(row.number) || faultRows.has(row.number);
    return isNeeded || (past ? past.has(row.number) : isAbout(row, about));
  });
  const candidates = relevant.filter(({ row }) => isInTime(row.ms) || row.kind === "violation");
  // The node that is stuck may have been silent for a long time, so keep every node's last event.
  if (violatingRow < 0) for (const row of findLastRowPerActor(candidates)) requiredRows.add(row);
  const mentioned = findMentions(message, candidates);
  const { maxLines = defaultMaxLines } = options;
  const chosen = selectLines(candidates, maxLines, [
    { share: 1, matches: ({ row }) => requiredRows.has(row.number) },
    // A run that didn't shrink well has many faults, most of them irrelevant, so limit their share.
    { share: 1 / 3, matches: ({ row }) => faultRows.has(row.number) },
    { share: 2 / 3, matches: (line) => mentioned.lines.has(line) },
    { share: 3 / 4, matches: (line) => mentioned.subjectLines.has(line) },
  ]);
  const actors = new Set(chosen.flatMap(({ row }) => [row.actor, row.peer ?? row.actor]));
  const omittedCount = relevant.length - chosen.length;
  return {
    faults: descriptions.map(({ text }) => text),
    lines: [
      ...(omittedCount > 0 ? [`     … ${omittedCount} of ${relevant.length} lines omitted`] : []),
      ...layOut(chosen, violatingRow, subjects, new Set([...subjects, ...mentioned.texts])),
    ],
    events: chosen.map(({ number }) => number),
    finalStates: summarizeFinalStates(trace, [...actors], subjects),
  };
}

function getLastRow(trace: Trace): TraceRow | undefined {
  return trace.length > 0 ? trace.row(trace.length - 1) : undefined;
}

/** Returns the row of the event that violated the invariant, or -1 if the violation was found at the end of the run. */
function findViolatingRow(trace: Trace): number {
  const last = getLastRow(trace);
  return last?.kind === "violation" ? last.cause : -1;
}

const eventKinds: ReadonlySet<RowKind> = new Set(["start", "restart", "crash", "message", "timer"]);

/** Converts event indexes to row numbers. Each event has exactly one row, and rows are in event order. */
function findEventRows(trace: Trace, events: readonly number[] = []): number[] {
  if (events.length === 0) return [];
  const rows = [...trace.rows()].filter(({ kind }) => eventKinds.has(kind));
  return events.flatMap((event) => rows[event]?.number ?? []);
}

function findLastRowPerActor(lines: readonly EventLine[]): Iterable<number> {
  return new Map(lines.map(({ row }) => [row.actor, row.number])).values();
}

/**
 * Drops lines that tell the reader little: timers whose handler only sent messages, fault rows that don't start an
 * injected fault, and the third and later repeats of a lost message (of any line, if `failedAtEnd`).
 */
function dropNoise(
  lines: readonly EventLine[],
  descriptions: readonly FaultDescription[],
  violatingRow: number,
): EventLine[] {
  const faultRows = new Map(
    descriptions.flatMap((description) => description.rows.map((row) => [row, description] as const)),
  );
  const failedAtEnd = violatingRow < 0;
  const counts = new Map<string, number>();
  return lines.flatMap((line) => {
    const { number, kind } = line.row;
    if (kind === "violation") return failedAtEnd ? [line] : [];
    const description = faultRows.get(number);
    if (kind === "fault") return description ? [{ ...line, what: `✗ ${description.text}` }] : [];
    if (description || number === violatingRow) return [line];
    if (kind === "timer" && line.effects.length === 0) return [];
    const text = line.who + line.what;
    counts.set(text, (counts.get(text) ?? 0) + 1);
    return (failedAtEnd || kind === "lost") && (counts.get(text) ?? 0) > 2 ? [] : [line];
  });
}

interface SelectionRule {
  /** The fraction of the remaining line budget that matching lines may use. */
  readonly share: number;
  matches(line: EventLine): boolean;
}

/**
 * Selects at most `maxLines` lines. Each rule in turn keeps its latest matches, up to its share. Any room that is left
 * goes to the last two lines of each kind, since protocols mostly repeat themselves.
 */
function selectLines(
  lines: readonly EventLine[],
  maxLines: number,
  rules: readonly SelectionRule[],
): EventLine[] {
  if (lines.length <= maxLines) return [...lines];
  const kept = new Set<EventLine>();
  const remaining = () => lines.filter((line) => !kept.has(line));
  const keep = (subset: readonly EventLine[], share: number) => {
    const count = Math.ceil((maxLines - kept.size) * share);
    for (const line of subset.slice(Math.max(0, subset.length - count))) kept.add(line);
  };
  for (const { share, matches } of rules) keep(remaining().filter(matches), share);
  keep(takeLastTwoOfEachKind(remaining()), 1);
  return lines.filter((line) => kept.has(line));
}

function takeLastTwoOfEachKind(lines: readonly EventLine[]): EventLine[] {
  const counts = new Map<string, number>();
  const isAmongLastTwo = ({ who, what }: EventLine) => {
    const kind = `${who} ${what.split(" ")[0]}`;
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
    return (counts.get(kind) ?? 0) <= 2;
  };
  return lines.toReversed().filter(isAmongLastTwo).reverse();
}
