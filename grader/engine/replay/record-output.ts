import { formatWithOptions } from "node:util";
import type { Trace } from "#lib/trace";
import { redirectConsole } from "../runner/worker/console.ts";

/** These keep a loop that prints from filling the recording. */
const [maxLinesPerEvent, maxLineLength] = [40, 160];

/** Files what the submission prints under the current event of a trace, while there is one. Returns a function that stops. */
export function startRecordingOutput(getTrace: () => Trace | undefined): () => void {
  return redirectConsole((method, values) => {
    const trace = getTrace();
    if (!trace?.length || /^(count|time|groupEnd)/.test(method) || (method === "assert" && values[0])) return;
    const room = maxLinesPerEvent - (trace.row(trace.length - 1).printed?.length ?? 0);
    if (room < 0) return;
    const shown = method === "assert" ? ["Assertion failed:", ...values.slice(1)] : values;
    const lines = formatWithOptions({ customInspect: false }, ...shown)
      .split("\n")
      .map((line) => (line.length > maxLineLength ? `${line.slice(0, maxLineLength)}…` : line));
    trace.print(lines.length > room ? [...lines.slice(0, room), "… and more"] : lines);
  });
}

/** Runs `action`, which records into `trace`, and adds what the submission prints. */
export function recordOutput<T>(trace: Trace, action: () => T): T {
  const stop = startRecordingOutput(() => trace);
  try {
    return action();
  } finally {
    stop();
  }
}
