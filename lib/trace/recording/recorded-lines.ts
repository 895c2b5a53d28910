import { type TraceLine, toTraceLine } from "../format-trace.ts";
import { buildLines } from "../lines.ts";
import type { TraceRow } from "../trace.ts";
import type { Recording } from "./recording.ts";

/** Returns a recording's events as the lines of a printed trace, with the same numbers and wording, but no source lines. */
export function listRecordedLines({ events }: Recording): TraceLine[] {
  // The kinds that a trace has no rows for, such as "cut", get no line.
  const rows = events.map(({ kind, ms, actor, peer, cause = -1, payload, note }, number) => {
    const message = kind === "message" || kind === "lost" ? events[cause]?.payload : payload;
    return { number, kind, ms, actor, peer, cause, payload: message, note } as TraceRow;
  });
  const trace = {
    row: (number: number) => rows[number] as TraceRow,
    *rows() {
      yield* rows;
    },
  };
  return buildLines(trace).flatMap((line) => {
    const number = events[line.row.number]?.number;
    return number === undefined ? [] : [toTraceLine({ ...line, number })];
  });
}
