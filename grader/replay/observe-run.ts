/* Executes a run once, and formats its events or calls with the submission's printed output in between. */
import {
  type Effect,
  type HandlerObserver,
  type ObservedEvent,
  type ObservedHarness,
  setHandlerObserver,
} from "#lib/sim";
import {
  formatEffect,
  formatMessage,
  formatSource,
  formatTraceLines,
  listLineRows,
  pluralize,
  Trace,
} from "#lib/trace";
import { CallLog } from "./call-log.ts";
import { PrintedOutput } from "./printed-output.ts";

/** A test may make millions of calls. Beyond this number, only the last ones and those that printed are listed. */
const maxListedCalls = 500;
const maxValueLength = 600;

/**
 * Runs `action`, which may record into the trace that it is given. If it does, the lines are those of `formatTrace`.
 * Otherwise they list the calls that it made through `observeCalls`, and the events that it delivered to nodes.
 *
 * @param formatTrace Returns an optional header, followed by one string for each of the `formatTraceLines`.
 */
export async function observeRun<T>(
  action: (trace: Trace) => T | Promise<T>,
  formatTrace: (trace: Trace) => readonly string[],
): Promise<{ result: T; lines: string[] }> {
  const [trace, log, output] = [new Trace(), new CallLog(), new PrintedOutput()];
  const handlers = new HandlerLog(log, trace);
  const getPosition = () => {
    const call = log.running.at(-1);
    // Anything else, such as a node's constructor, prints after the latest line.
    const line =
      (call ?? handlers.line) === undefined ? log.lines.length - 1 : Math.max(call ?? 0, handlers.line ?? 0);
    return [trace.length, line, Number(call !== undefined && !handlers.isInHandler)].join();
  };
  setHandlerObserver(handlers);
  log.start();
  try {
    const result = await output.capture(getPosition, () => action(trace));
    const groups = output.list().map(([position, lines]) => {
      const [rowCount = 0, line = 0, isInCall] = position.split(",").map(Number);
      return { rowCount, line, isInCall: isInCall === 1, lines };
    });
    const calls = log.lines.map(({ text }) => text);
    if (trace.length === 0) return { result, lines: formatCalls(calls, handlers, groups) };
    return { result, lines: insertOutput(formatTrace(trace), trace, calls, groups) };
  } finally {
    log.stop();
    setHandlerObserver(undefined);
  }
}

/** The lines that were printed at one position in a run. */
interface OutputGroup {
  /** The length of the trace at the time. */
  readonly rowCount: number;
  /** The index of the current line of the call log, or -1. */
  readonly line: number;
  /** Whether the test had called the submission directly, outside any handler. */
  readonly isInCall: boolean;
  readonly lines: readonly string[];
}

/** Inserts each group of printed lines after the trace's line for the event that was being handled. */
function insertOutput(
  text: readonly string[],
  trace: Trace,
  calls: readonly string[],
  groups: readonly OutputGroup[],
): string[] {
  const rows = listLineRows(trace);
  const lines: string[] = [];
  let next = 0;
  const flushUpTo = (row: number) => {
    for (let group = groups[next]; group && group.rowCount <= row; group = groups[++next]) {
      const event = group.rowCount > 0 ? trace.row(group.rowCount - 1) : undefined;
      // Neither a direct call nor a node's first start has a line in the trace.
      if (group.isInCall) lines.push(`     ${calls[group.line] ?? ""}`);
      else if (event?.kind === "start")
        lines.push(`     ${String(event.ms).padStart(5)} ms  ${event.actor} starts`);
      lines.push(...group.lines);
    }
  };
  const events = formatTraceLines(trace);
  const headerLength = text.length - events.length;
  for (const [i, line] of text.entries()) {
    const event = events[i - headerLength];
    if (event) flushUpTo(rows[event.number - 1] ?? 0);
    lines.push(line);
  }
  flushUpTo(trace.length);
  return lines;
}

function formatCalls(
  calls: readonly string[],
  { notes, runStarts }: HandlerLog,
  groups: readonly OutputGroup[],
): string[] {
  const printed = new Map<number, string[]>();
  for (const { line, lines } of groups) printed.set(line, [...(printed.get(line) ?? []), ...lines]);
  const lines = printed.get(-1) ?? [];
  let omittedCount = 0;
  for (const [i, call] of calls.entries()) {
    if (i < calls.length - maxListedCalls && !printed.has(i)) {
      omittedCount++;
      continue;
    }
    if (omittedCount > 0) lines.push(`     … ${pluralize(omittedCount, "line")} omitted`);
    omittedCount = 0;
    if (runStarts.has(i)) lines.push("", `     A separate run, with a new ${runStarts.get(i)}:`);
    const note = notes.get(i);
    lines.push(`${String(i + 1).padStart(3)}  ${call}`, ...(printed.get(i) ?? []));
    if (note) lines.push(`     └ ${note}`);
  }
  return lines;
}

/** Adds the events of nodes to a call log, unless the run records them in its trace. */
class HandlerLog implements HandlerObserver {
  /** The effects of each handler, by the index of its line. */
  readonly notes = new Map<number, string>();
  /** The lines at which a test starts over, as it does for each crash point, and the node that it replaces. */
  readonly runStarts = new Map<number, string>();
  isInHandler = false;
  readonly #startedNodes = new Set<string>();
  readonly #log: CallLog;
  readonly #trace: Trace;
  #current: { readonly node: string; readonly line: number } | undefined;

  constructor(log: CallLog, trace: Trace) {
    this.#log = log;
    this.#trace = trace;
  }

  /** The index of the line of the handler that is running. */
  get line(): number | undefined {
    return this.#current?.line;
  }

  onEnter(event: ObservedEvent, ms: number): void {
    this.isInHandler = true;
    if (this.#trace.length > 0) return;
    this.#current = { node: event.node, line: this.#log.add(`${ms} ms  ${describeEvent(event)}`) };
    if (event.kind !== "start") return;
    if (this.#startedNodes.has(event.node)) {
      this.runStarts.set(this.#current.line, event.node);
      this.#startedNodes.clear();
    }
    this.#startedNodes.add(event.node);
  }

  onExit(effects: readonly Effect[]): void {
    this.isInHandler = false;
    if (this.#current && effects.length > 0)
      this.notes.set(
        this.#current.line,
        `${this.#current.node} ${effects.map((effect) => describeEffect(effect) + formatSource(effect.source)).join(", ")}`,
      );
    this.#current = undefined;
  }

  onCrash({ self: node, effects, skippedEffects }: ObservedHarness, lostWrites: number): void {
    const when = skippedEffects.length === 0 ? "" : ` after ${effects.length} of those effects`;
    const loss = lostWrites > 0 ? `, losing ${pluralize(lostWrites, "unsynced write")}` : "";
    this.#log.add(`✗ ${node} crashes${when}${loss}`);
  }
}

function describeEvent({ kind, node, from, message, timer }: ObservedEvent): string {
  if (kind === "message") return `${from} → ${node}  ${formatMessage(message, maxValueLength)}`;
  if (kind === "timer") return `${node}  timer ${formatMessage(timer, maxValueLength)}`;
  return kind === "start" ? `${node} starts` : `${node} restarts`;
}

function describeEffect(effect: Effect): string {
  switch (effect.effect) {
    case "send":
      return `sends ${effect.to} ${formatMessage(effect.message, maxValueLength)}`;
    case "setTimer":
      return `sets timer ${formatMessage(effect.timer)} for ${effect.delayMs} ms`;
    case "cancelTimer":
      return `cancels timer ${formatMessage(effect.timer)}`;
    case "write":
      return formatEffect({ kind: "write", payload: effect.change, note: undefined });
    case "sync":
      return "syncs";
    case "log":
      return `logs "${effect.text}"`;
  }
}
