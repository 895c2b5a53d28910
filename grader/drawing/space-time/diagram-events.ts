/* Reads from a recording what a space-time diagram shows. It knows nothing about any protocol or design. */

import { isEffect, listRecordedLines, type RecordedEvent, type Recording } from "#lib/trace";
import { replayEvents } from "../player/actor-states.ts";
import { findNumberedEvents } from "../player/event-keyframes.ts";

/** What an event is, which decides its mark. A `"remark"` is something that a test says, or the end of the faults. */
export type EventMark =
  | "delivery"
  | "duplicate"
  | "loss"
  | "in flight"
  | "timer"
  | "crash"
  | "restart"
  | "partition"
  | "fault"
  | "remark"
  | "violation";

/** A message on its way from one lane to another. */
export interface DiagramArrow {
  readonly from: string;
  readonly to: string;
  /** The index in the recording of the handler that sent it, or of the send itself if a test played the sender. */
  readonly originIndex: number;
  readonly message: unknown;
}

/** One numbered event of a run. */
export interface DiagramEvent {
  /** The number that verdicts and traces use. */
  readonly number: number;
  /** Its index in the recording. */
  readonly index: number;
  readonly source: RecordedEvent;
  readonly mark: EventMark;
  readonly arrow?: DiagramArrow | undefined;
  /** The effects of its handler, in order. */
  readonly effects: readonly RecordedEvent[];
  /** Set if the test failed on its message, or right after its handler. */
  readonly violation?: "message" | "handler" | undefined;
  /** The time by which an injected fault delayed its message, in ms. */
  readonly delayMs?: number | undefined;
  /** The sentence about the injected fault that it shows, if any. */
  readonly faultText?: string | undefined;
  /** Its line in a printed trace, without the number and the time. */
  readonly text: string;
}

/** A stretch of a run, from one index in the recording to another. The end is infinite if it lasts to the end of the run. */
export interface DiagramSpan {
  readonly startIndex: number;
  readonly endIndex: number;
}

/** Everything in a run that a diagram draws. */
export interface DiagramRun {
  /** In the order of their numbers, which is also that of their indexes. */
  readonly events: readonly DiagramEvent[];
  /** The times at which a node was down or paused. */
  readonly outages: readonly (DiagramSpan & { readonly actor: string; readonly kind: "down" | "paused" })[];
  /** The times at which some links were blocked, each with those one-way links. */
  readonly partitions: readonly (DiagramSpan & { readonly links: readonly (readonly [string, string])[] })[];
}

const partitionReasons: readonly unknown[] = ["partition", "one-way", "partial", "cut"];

const runs = new WeakMap<Recording, DiagramRun>();

/** Returns the events, outages and partitions of a run. They are computed once. */
export function readDiagramRun(recording: Recording): DiagramRun {
  const run = runs.get(recording) ?? {
    events: listEvents(recording),
    outages: listOutages(recording),
    partitions: listPartitions(recording),
  };
  runs.set(recording, run);
  return run;
}

function listEvents(recording: Recording): DiagramEvent[] {
  const replayed = replayEvents(recording);
  const lines = new Map(listRecordedLines(recording).map((line) => [line.number, line]));
  const faults = new Map(
    recording.failure?.faults?.flatMap((fault) => fault.events.map((number) => [number, fault] as const)),
  );
  const effects = new Map<number | undefined, RecordedEvent[]>();
  for (const event of recording.events)
    if (isEffect(event) && !effects.get(event.cause)?.push(event)) effects.set(event.cause, [event]);
  const numbered = [...findNumberedEvents(replayed)].sort(([a], [b]) => a - b);
  return numbered.flatMap(([number, { index, isDuplicate }]): DiagramEvent | [] => {
    const line = lines.get(number);
    if (!line) return [];
    const source = recording.events[index] as RecordedEvent;
    const send = findSend(recording, source);
    const fault = faults.get(number);
    return {
      number,
      index,
      source,
      mark: isDuplicate ? "duplicate" : chooseMark(source),
      arrow: send && createArrow(recording, send === source ? index : (source.cause as number)),
      effects: effects.get(index) ?? [],
      violation: isViolating(send) ? "message" : isViolating(source) ? "handler" : undefined,
      delayMs: fault?.delaysMs?.[fault.events.indexOf(number)] || undefined,
      faultText: fault?.text,
      text: [line.who, line.what, line.note].filter(Boolean).join(" "),
    };
  });
}

/** A handler that is merely related to the failure is where a run opens, but it isn't known to be wrong. */
function isViolating(event: RecordedEvent | undefined): boolean {
  return event?.decisive !== undefined && event.decisive !== "related";
}

function findSend({ events }: Recording, event: RecordedEvent): RecordedEvent | undefined {
  if (event.kind === "send") return event;
  return event.kind === "message" || event.kind === "lost" ? events[event.cause ?? -1] : undefined;
}

function createArrow({ events }: Recording, sendIndex: number): DiagramArrow {
  const { actor, peer = "", cause, payload } = events[sendIndex] as RecordedEvent;
  return { from: actor, to: peer, originIndex: cause ?? sendIndex, message: payload };
}

function chooseMark({ kind, reason }: RecordedEvent): EventMark {
  if (kind === "message") return "delivery";
  if (kind === "lost") return "loss";
  if (kind === "send") return "in flight";
  if (kind === "timer" || kind === "crash" || kind === "restart" || kind === "violation") return kind;
  if (kind !== "fault" || reason === "faultsEnd" || reason === "noFaults") return "remark";
  return partitionReasons.includes(reason) ? "partition" : "fault";
}

function listOutages({ events }: Recording): DiagramRun["outages"] {
  const outages: { actor: string; kind: "down" | "paused"; startIndex: number; endIndex: number }[] = [];
  const open = new Map<string, (typeof outages)[number]>();
  for (const [index, { kind, actor }] of events.entries()) {
    if (!["crash", "restart", "pause", "resume"].includes(kind)) continue;
    const current = open.get(actor);
    // A pause that was planned for a node may begin or end while it is down.
    if (current?.kind === "down" && kind !== "restart") continue;
    if (current) current.endIndex = index;
    open.delete(actor);
    if (kind !== "crash" && kind !== "pause") continue;
    const outage: (typeof outages)[number] = {
      actor,
      kind: kind === "crash" ? "down" : "paused",
      startIndex: index,
      endIndex: Number.POSITIVE_INFINITY,
    };
    outages.push(outage);
    open.set(actor, outage);
  }
  return outages;
}

function listPartitions({ events }: Recording): DiagramRun["partitions"] {
  const blocked = new Map<string, readonly [string, string]>();
  const changes = events.flatMap(({ kind, links = [] }, index) => {
    if (kind !== "cut" && kind !== "heal") return [];
    for (const link of links)
      if (kind === "cut") blocked.set(String(link), link);
      else blocked.delete(String(link));
    return { startIndex: index, links: [...blocked.values()] };
  });
  return changes
    .map((change, i) => ({ ...change, endIndex: changes[i + 1]?.startIndex ?? Number.POSITIVE_INFINITY }))
    .filter(({ links }) => links.length > 0);
}

/** Returns whether an event is a fault in its own right. A message that is lost because its receiver is down is not. */
export function isFault({ mark, source, faultText }: DiagramEvent): boolean {
  if (mark === "loss") return source.reason === "drop" || faultText !== undefined;
  return ["duplicate", "crash", "partition", "fault"].includes(mark) || faultText !== undefined;
}
