/*
 * Collects what crosses the boundaries inside a node while one of its handlers runs. These events aren't effects, so they
 * add no crash points and leave a run's hash alone. The list isn't part of the context, which a host may wrap.
 */
import { callStack, getEffectSource, type SourceLine } from "./call-stack.ts";

/** One exchange between a node and a `Component` inside it, or one call of a function that a replay observes. */
export interface ComponentEvent {
  /** The name of the component, or of the function. */
  readonly component: string;
  /** An `"emit"` is recorded when the host is handed the message, so the host's reaction follows it. */
  readonly action: "start" | "receive" | "timer" | "emit" | "call";
  /** The sender of a message that was received, or the address of one that was emitted. */
  readonly peer?: string;
  /** The message, the timer, or the array of a call's arguments. */
  readonly payload?: unknown;
  /** The value that a call returned. */
  readonly result?: unknown;
  /** The host's statement, if the code was compiled for a replay. An `"emit"` has none. */
  readonly source?: SourceLine;
}

/** A handler that is stuck in a loop mustn't fill the memory. */
const maxEvents = 10_000;
let events: ComponentEvent[] | undefined;

/** Runs a handler, and appends the events of its components to `list`. */
export function collectComponentEvents<T>(list: ComponentEvent[], handler: () => T): T {
  events = list;
  try {
    return handler();
  } finally {
    events = undefined;
  }
}

/** Returns whether the running handler is being traced. */
export function isTracingComponents(): boolean {
  return events !== undefined;
}

/** Records a copy of a {@link ComponentEvent} if the running handler is being traced, and otherwise does nothing. */
export function traceComponent(
  component: string,
  action: ComponentEvent["action"],
  peer?: string,
  payload?: unknown,
  result?: unknown,
): void {
  if (events === undefined || events.length >= maxEvents) return;
  const source = callStack.depth > 0 && action !== "emit" && getEffectSource();
  events.push({
    component,
    action,
    ...(typeof peer === "string" && { peer }),
    ...(payload !== undefined && { payload: copy(payload) }),
    ...(result !== undefined && { result: copy(result) }),
    ...(source && { source: { file: source.file, line: source.line } }),
  });
}

/** Unlike `copyJson`, this accepts any value, because tracing must not make a run fail. Frozen parts are shared. */
function copy(value: unknown, ancestors: readonly object[] = []): unknown {
  if (["function", "symbol", "bigint"].includes(typeof value)) return `(a ${typeof value})`;
  if (typeof value !== "object" || value === null || Object.isFrozen(value)) return value;
  if (ancestors.includes(value)) return "(circular)";
  const path = [...ancestors, value];
  if (Array.isArray(value)) return value.map((item) => copy(item, path));
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, copy(item, path)]));
}
