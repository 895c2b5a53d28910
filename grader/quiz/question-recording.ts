/* Pairs the traces that a question prints with recordings, so that the book can play them in a player. */

import type { RecordedLines } from "#engine/course/question.ts";
import { parseTraceText } from "#engine/replay/trace-text.ts";
import {
  filterRecording,
  formatValue,
  isEffect,
  type RecordedEvent,
  type Recording,
  type TraceColumns,
  trimRecording,
} from "#lib/trace";

/** Splits a question's text into its trace and the sentences that follow it. */
export function splitQuestionText(text: readonly string[]) {
  const isTrace = /^ *\d+ +\d+ ms {2}/.test(text[0] ?? "");
  const length = isTrace ? text.findLastIndex((line) => /^[ \d]/.test(line)) + 1 : 0;
  return { lines: isTrace ? parseTraceText(text.slice(0, length).join("\n")) : [], rest: text.slice(length) };
}

/**
 * Returns the recording of the trace in `text`, trimmed to its lines, or undefined if the text isn't a trace of one of
 * the runs. With `isRedacted`, the recording has no state, and only the fields that the text prints, so it can't give away the answer.
 */
export function findRecording(
  text: readonly string[],
  runs: readonly RecordedLines[],
  isRedacted: boolean,
): Recording | undefined {
  const lines = splitQuestionText(text).lines.filter((line) => line !== undefined);
  const isSame = (a: TraceColumns, b: TraceColumns) =>
    a.number === b.number && a.ms === b.ms && a.who === b.who;
  const run = runs.findLast((candidate) =>
    lines.every((line) => candidate.lines.some((other) => isSame(line, other))),
  );
  if (lines.length === 0 || !run) return undefined;
  const recording = trimRecording(run.recording, new Set(lines.map(({ number }) => number)));
  return isRedacted ? redact(recording, lines) : recording;
}

function redact(recording: Recording, lines: readonly TraceColumns[]): Recording {
  const findLine = (event: RecordedEvent) => lines.find(({ number }) => number === event.number);
  const isPrinted = (event: RecordedEvent) =>
    event.links !== undefined ||
    ((event.kind === "send" || !isEffect(event)) && findLine(event) !== undefined);
  const { events, ...rest } = filterRecording(recording, isPrinted);
  return {
    ...rest,
    events: events.map(({ memory: _memory, disk: _disk, ...event }) =>
      event.kind === "send" || event.kind === "timer"
        ? { ...event, payload: redactFields(event.payload, findLine(event)?.what ?? "") }
        : event,
    ),
  };
}

function redactFields(payload: unknown, text: string): unknown {
  if (typeof payload !== "object" || payload === null) return payload;
  const isPrinted = ([name, value]: [string, unknown]) =>
    name === "type" || `${text}, `.includes(` ${name} = ${formatValue(value)}, `);
  return Object.fromEntries(Object.entries(payload).filter(isPrinted));
}
