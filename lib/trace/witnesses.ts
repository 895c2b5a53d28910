/* Finds the lines of a trace that prove a failure, from which the search for its causes starts. */

import type { Operation } from "#lib/history";
import type { MessageCitation, RowKind } from "#lib/sim";
import type { LineTopics } from "./line-topics.ts";
import type { EventLine } from "./lines.ts";
import { buildLines } from "./lines.ts";
import type { Trace, TraceRow } from "./trace.ts";
import { isContainer } from "./truncate.ts";

/** An operation of any history. */
export type AnyOperation = Operation<unknown, unknown>;

/** The parts of a run that prove a failure. */
export interface FailureEvidence {
  readonly subjects: readonly string[];
  /** The indexes of events. */
  readonly earlier: readonly number[];
  readonly operations: readonly AnyOperation[];
  readonly citations: readonly MessageCitation[];
  readonly causeRows: readonly number[];
  /** The nodes that seem to be stuck, if the failure is a stall. */
  readonly stuckNodes: readonly string[];
}

const eventKinds: ReadonlySet<RowKind> = new Set(["start", "restart", "crash", "message", "timer"]);

/** Converts event indexes to row numbers. Each event has exactly one row, and rows are in event order. */
function findEventRows(trace: Trace, events: readonly number[]): number[] {
  if (events.length === 0) return [];
  const rows = [...trace.rows()].filter(({ kind }) => eventKinds.has(kind));
  return events.flatMap((event) => rows[event]?.number ?? []);
}

/** Returns the event that violated an invariant, if a single one did. */
export function getViolatingRow(trace: Trace): TraceRow | undefined {
  const last = trace.length > 0 ? trace.row(trace.length - 1) : undefined;
  return last?.kind === "violation" && last.cause >= 0 ? trace.row(last.cause) : undefined;
}

/** Reports whether a line is a message from one node under test to another, which hadn't arrived when the run ended. */
export function isInFlightBetweenNodes(
  { row: { kind, actor, peer = actor } }: EventLine,
  { nodes }: Trace,
): boolean {
  return kind === "send" && peer !== actor && nodes.has(actor) && nodes.has(peer);
}

/** Returns the strings in the operations, which are their keys and values. */
export function listOperationTopics(operations: readonly AnyOperation[]): string[] {
  const listStrings = (value: unknown): string[] => {
    if (typeof value === "string") return [value];
    return typeof value === "object" && value !== null ? Object.values(value).flatMap(listStrings) : [];
  };
  return operations.flatMap(({ input, output }) => listStrings([input, output]));
}

/** Returns the lines of an operation's request and reply. A client may send several at once, so topics break ties. */
export function findOperationLines(
  { id, input, process, invokedMs, returnedMs }: AnyOperation,
  trace: Trace,
  lines: readonly EventLine[],
  topics: LineTopics,
): EventLine[] {
  const isProcess = (actor: string) => actor === process || actor === `${process}'s app`;
  // Several clients may share one application, and then the trace doesn't know their names.
  const isNamed = lines.some(({ row }) => isProcess(row.actor) || isProcess(row.peer ?? ""));
  const isClient = (actor: string) =>
    !trace.nodes.has(actor) && (isNamed ? isProcess(actor) : actor.endsWith("'s app"));
  const requests = lines.filter(({ row }) => {
    const send =
      (row.kind === "message" || row.kind === "lost") && row.cause >= 0 ? trace.row(row.cause) : row;
    return send.kind === "send" && send.ms === invokedMs && isClient(send.actor);
  });
  const replies = lines.filter(
    ({ row }) => row.kind === "message" && row.ms === returnedMs && isClient(row.actor),
  );
  // The messages of `#lib/testing` carry the operation's ID, which leaves no tie.
  const exact = requests.find(({ row }) => matchesPattern(row.payload, { type: "Request", id, input }));
  if (exact) return [exact, ...replies.filter(({ row }) => matchesPattern(row.payload, { id })).slice(0, 1)];
  const request = findMostRelevant(requests.toReversed(), topics);
  const measureOverlap = (reply: EventLine) => (request ? topics.measureOverlap(request, reply) : 0);
  const [reply] = replies.sort((a, b) => measureOverlap(b) - measureOverlap(a));
  return [request, reply].filter((line) => line !== undefined);
}

function matchesPattern(value: unknown, pattern: unknown): boolean {
  if (!isContainer(pattern)) return pattern !== undefined && value === pattern;
  return (
    isContainer(value) &&
    Object.entries(pattern).every(([field, item]) => matchesPattern(Reflect.get(value, field), item))
  );
}

/** Returns the line of a cited message, preferring one that arrived. */
export function findCitedLine(
  { sender, receiver, isLast, traceRow, mark: _, ...fields }: MessageCitation,
  lines: readonly EventLine[],
): EventLine | undefined {
  // A message that has arrived has no line for its send.
  if (traceRow !== undefined)
    return (
      lines.find(({ row }) => row.number === traceRow) ?? lines.find(({ row }) => row.cause === traceRow)
    );
  const hasFields = (value: unknown): boolean =>
    isContainer(value) && (matchesPattern(value, fields) || Object.values(value).some(hasFields));
  const matches = lines.filter(({ row: { kind, actor, peer, payload } }) => {
    const [from, to] = kind === "send" ? [actor, peer] : [peer, actor];
    return kind !== "timer" && (sender ?? from) === from && (receiver ?? to) === to && hasFields(payload);
  });
  if (isLast) matches.reverse();
  return matches.find(({ row }) => row.kind === "message") ?? matches[0];
}

/** Returns the row in which a cited message was sent. */
export function findCitedSend(citation: MessageCitation, trace: Trace): TraceRow | undefined {
  const row = findCitedLine(citation, buildLines(trace))?.row;
  return row && row.kind !== "send" && row.cause >= 0 ? trace.row(row.cause) : row;
}

/** Returns the marks of the cited messages that have one. */
export function findMarks(
  citations: readonly MessageCitation[],
  witnesses: readonly EventLine[],
): Map<EventLine, string> {
  const marks = new Map<EventLine, string>();
  for (const citation of citations) {
    const line = citation.mark && findCitedLine(citation, witnesses);
    if (line && citation.mark) marks.set(line, citation.mark);
  }
  return marks;
}

/**
 * Returns the lines that must be shown: those of the violation, of the events, operations and messages that it cites and
 * of its cause, and one for each subject.
 */
export function findWitnesses(
  trace: Trace,
  lines: readonly EventLine[],
  topics: LineTopics,
  { subjects, earlier, operations, citations, causeRows, stuckNodes }: FailureEvidence,
): Set<EventLine> {
  const last = trace.length > 0 ? trace.row(trace.length - 1) : undefined;
  const rows = new Set([...findEventRows(trace, earlier), getViolatingRow(trace)?.number]);
  const witnesses = new Set([
    ...lines.filter(({ row }) => rows.has(row.number)),
    ...operations.flatMap((operation) => findOperationLines(operation, trace, lines, topics)),
  ]);
  // The story of a request that went unanswered doesn't end with the request.
  const isUnanswered = operations.length === 1 && witnesses.size === 1 && !getViolatingRow(trace);
  if (witnesses.size === 0 || isUnanswered) {
    // A test stops at the event after which its check fails. A simulation is stuck or has ended badly, and the node that
    // is at fault may have been silent for a long time.
    const named = subjects.filter((subject) => trace.nodes.has(subject));
    const watched = [named, stuckNodes].find(({ length }) => length > 0) ?? [...trace.nodes];
    const arrived = lines.filter((line) => !isInFlightBetweenNodes(line, trace));
    const ends =
      last?.kind === "violation"
        ? watched
            .map((node) => arrived.findLast(({ row }) => row.actor === node && row.kind !== "lost"))
            .concat(findMostRelevant(arrived, topics))
        : [lines.findLast(({ row }) => row.kind !== "send" || row.peer === row.actor)];
    for (const line of ends) if (line) witnesses.add(line);
  }
  for (const line of lines)
    if ([line.row, ...line.effects].some(({ number }) => causeRows.includes(number))) witnesses.add(line);
  const lastNumber = Math.max(0, ...[...witnesses].map(({ number }) => number));
  const citable = lines.filter(({ number, row }) => number <= lastNumber || row.kind === "message");
  for (const line of citations.flatMap((citation) => findCitedLine(citation, citable) ?? []))
    witnesses.add(line);
  for (const subject of subjects) {
    const mentions = topics.listMentions(subject);
    if (mentions.some((line) => witnesses.has(line))) continue;
    const line =
      findMostRelevant(
        mentions.filter(({ number }) => number < lastNumber),
        topics,
      ) ?? mentions[0];
    if (line) witnesses.add(line);
  }
  return witnesses;
}

/** Returns the line that mentions the most topics, and the last one if several do. */
export function findMostRelevant(lines: readonly EventLine[], topics: LineTopics): EventLine | undefined {
  let best = lines[0];
  let maxRelevance = 0;
  for (const line of lines) {
    const relevance = topics.measureRelevance(line);
    if (relevance >= maxRelevance) {
      best = line;
      maxRelevance = relevance;
    }
  }
  return best;
}
