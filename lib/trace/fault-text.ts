import { type InjectedFault, isSkip } from "#lib/nemesis";
import type { DiskWrite } from "#lib/sim";
import { joinWords } from "#lib/text";
import type { Trace, TraceRow } from "./trace.ts";
import { TraceIndex } from "./trace-index.ts";
import { type TraceSubjects, truncateMessage, truncateWrite } from "./truncate.ts";

/** A description of one injected fault, or of a group of related ones. */
export interface FaultDescription {
  /** One sentence, without a final period. */
  readonly text: string;
  /** The trace row at which the fault took effect. */
  readonly row: number;
  /** The trace rows that show the fault's consequences. */
  readonly rows: readonly number[];
  /** The time by which a message was delayed, in ms. If it was duplicated, each arrival has its own, in the order of `rows`. */
  readonly delaysMs?: readonly number[];
}

const messageKinds: ReadonlySet<string> = new Set(["drop", "delay", "late", "dup"]);
const partitionKinds: ReadonlySet<string> = new Set(["partition", "one-way", "partial"]);

/**
 * Describes a run's injected faults in the order they took effect. Skipped operations aren't faults and are ignored.
 */
export function describeFaults(
  trace: Trace,
  faults: readonly InjectedFault[],
  about: TraceSubjects,
): FaultDescription[] {
  const index = new TraceIndex(trace);
  const buckets = assignBuckets(faults.filter((fault) => !isSkip(fault)));
  const descriptions: FaultDescription[] = [];
  for (const [first, bucket] of buckets) {
    if (!bucket.has(first)) continue;
    const remaining = [...bucket];
    const group = remaining.filter((fault) => fault === first || isSameGroup(fault, first, remaining, index));
    descriptions.push(describeGroup(index, first, group, about));
    for (const fault of group) bucket.delete(fault);
  }
  return descriptions.sort((a, b) => a.row - b.row);
}

/**
 * Maps each fault to a set that holds all the faults with which it could be grouped. A flood can have thousands of delayed
 * messages, which are too many to compare in pairs, so each message that isn't lost gets a set of its own.
 */
function assignBuckets(faults: readonly InjectedFault[]): Map<InjectedFault, Set<InjectedFault>> {
  const nameMessage = ({ entity, count }: InjectedFault) => `${entity} ${count}`;
  const lost = new Set(faults.filter(({ kind }) => kind === "drop").map(nameMessage));
  const byKey = new Map<string, Set<InjectedFault>>();
  const buckets = new Map<InjectedFault, Set<InjectedFault>>();
  for (const fault of faults) {
    const key = messageKinds.has(fault.kind) && !lost.has(nameMessage(fault)) ? nameMessage(fault) : "others";
    const bucket = byKey.get(key) ?? new Set();
    byKey.set(key, bucket.add(fault));
    buckets.set(fault, bucket);
  }
  return buckets;
}

/**
 * Reports whether `fault` is described in the same sentence as `first`. A group is all the faults on one message, all
 * the losses on one link, a crash with its downtime and surviving writes, or a partition that spans consecutive
 * windows.
 */
function isSameGroup(
  fault: InjectedFault,
  first: InjectedFault,
  all: readonly InjectedFault[],
  index: TraceIndex,
): boolean {
  if (fault.entity !== first.entity) return false;
  if (messageKinds.has(first.kind)) {
    const isSameMessage = messageKinds.has(fault.kind) && fault.count === first.count;
    return isSameMessage || (fault.kind === "drop" && first.kind === "drop");
  }
  if (first.kind === "crash") {
    return (fault.kind === "down" || fault.kind === "survive") && fault.count === index.findCrashIndex(first);
  }
  const isSame = (other: InjectedFault) => other.kind === first.kind && other.value === first.value;
  if (!partitionKinds.has(first.kind) || !isSame(fault)) return false;
  for (let count = first.count + 1; count <= fault.count; count++) {
    if (!all.some((other) => isSame(other) && other.count === count)) return false;
  }
  return fault.count > first.count;
}

function describeGroup(
  index: TraceIndex,
  first: InjectedFault,
  group: readonly InjectedFault[],
  about: TraceSubjects,
): FaultDescription {
  if (messageKinds.has(first.kind)) return describeMessageFault(index, first, group, about);
  if (first.kind === "crash") return describeCrash(index, first, about);
  return partitionKinds.has(first.kind)
    ? describePartition(index, first, group)
    : describeNodeFault(index, first);
}

/** Describes the faults on one message: "the 2nd message from n1 to n3, Store x = 7, is lost". */
function describeMessageFault(
  index: TraceIndex,
  { entity, count }: InjectedFault,
  group: readonly InjectedFault[],
  about: TraceSubjects,
): FaultDescription {
  const [from = "", to = ""] = entity.split(">");
  const drops = group.flatMap((fault) => (fault.kind === "drop" ? [fault.count] : [])).sort((a, b) => a - b);
  if (drops.length > 1) return describeLosses(index, entity, drops);
  const sent = index.sends(entity)[count];
  const ends = sent ? index.ends(sent.number) : [];
  const has = (kind: string) => group.some((fault) => fault.kind === kind);
  const getValue = (kind: string) => group.find((fault) => fault.kind === kind)?.value ?? 0;
  const lateMs = getValue("delay") + getValue("late");
  const clauses = has("drop") ? ["is lost"] : [];
  if (lateMs > 0) clauses.push(`is delayed by ${lateMs} ms`);
  if (has("dup")) clauses.push("is duplicated");
  const last = ends.at(-1);
  const isDroppedLater = last?.kind === "lost" && last.ms > (sent?.ms ?? 0);
  if (isDroppedLater) clauses.push(`is dropped at ${last.ms} ms: ${last.note}`);
  else if (last && !has("drop")) clauses.push(`arrives at ${ends.map(({ ms }) => ms).join(" and ")} ms`);
  const what = sent ? `, ${truncateMessage(sent.payload, 50, about)},` : "";
  return {
    text: `the ${formatOrdinal(count + 1)} message from ${from} to ${to}${what} ${clauses.join(" and ")}`,
    row: sent?.number ?? index.length,
    rows: ends.map(({ number }) => number),
    delaysMs: has("dup") ? [lateMs, getValue("dup")].sort((a, b) => a - b) : [lateMs],
  };
}

/** Describes several losses on one link: "the 1st, 3rd and 4th messages from n1 to n3 are lost". */
function describeLosses(index: TraceIndex, link: string, counts: readonly number[]): FaultDescription {
  const [from, to] = link.split(">");
  const sent = counts.flatMap((count) => index.sends(link)[count] ?? []);
  const numbers = counts.map((count) => formatOrdinal(count + 1));
  return {
    text: `the ${joinWords(numbers)} messages from ${from} to ${to} are lost`,
    row: sent[0]?.number ?? index.length,
    rows: sent.flatMap(({ number }) => index.ends(number).map((end) => end.number)),
  };
}

/**
 * Describes a crash: "n2 crashes at 40 ms, after 1 of the 3 effects of its Vote handler, having written votedFor = n1,
 * and restarts at 240 ms".
 */
function describeCrash(
  index: TraceIndex,
  { entity, count, value }: InjectedFault,
  about: TraceSubjects,
): FaultDescription {
  const handler = index.handlers(entity)[count];
  const crash = handler && index.findCrash(entity, handler.number);
  if (!handler || !crash) return { text: `${entity} crashes`, row: index.length, rows: [] };
  const { interrupted } = crash;
  const effectCount = interrupted && interrupted.applied.length + interrupted.skipped.length;
  const event = describeEvent(handler);
  const parts = [`${entity} crashes at ${crash.ms} ms`];
  if (effectCount === undefined) parts.push(`right after ${event}`);
  else if (value === 0) {
    parts.push(
      `before ${effectCount === 1 ? "the only effect" : `any of the ${effectCount} effects`} of ${event}`,
    );
  } else {
    parts.push(`after ${value} of the ${effectCount} effects of ${event}`);
    const last = index.effects(handler.number).at(-1);
    if (last) parts.push(`having ${describePastEffect(last, about)}`);
  }
  const survivors = index
    .unsynced(entity, crash.number)
    .filter(({ number }) => !crash.lostWrites?.includes(number));
  if (survivors.length > 0) {
    const writes = survivors.map(({ payload }) =>
      truncateWrite(payload as DiskWrite, 30, about).replace(/^writes /, ""),
    );
    const others = writes.length > 2 ? [`${writes.length - 2} more`] : [];
    parts.push(`keeping unsynced writes (${joinWords([...writes.slice(0, 2), ...others])})`);
  }
  const restart = index.findRestart(entity, crash.number);
  return {
    text: parts.join(", ") + (restart ? `, and restarts at ${restart.ms} ms` : ""),
    row: crash.number,
    rows: [handler.number, crash.number, ...(restart ? [restart.number] : [])],
  };
}

function describeEvent({ kind, payload }: TraceRow): string {
  if (kind !== "message" && kind !== "timer") return kind === "restart" ? "its restart" : "its start";
  const type = (payload as { type?: unknown } | null | undefined)?.type;
  if (kind === "timer") return typeof type === "string" ? `its ${type} timer handler` : "its timer handler";
  return `its ${typeof type === "string" ? type : "message"} handler`;
}

const participles: { readonly [verb: string]: string } = {
  writes: "written",
  deletes: "deleted",
  appends: "appended",
  truncates: "truncated",
  drops: "dropped",
};

function describePastEffect(row: TraceRow, about: TraceSubjects): string {
  if (row.kind === "sync") return "synced";
  if (row.kind === "send") return `sent ${truncateMessage(row.payload, 30, about)} to ${row.peer}`;
  if (row.kind === "log") return `logged "${row.note}"`;
  return truncateWrite(row.payload as DiskWrite, 40, about).replace(
    /^\w+/,
    (verb) => participles[verb] ?? verb,
  );
}

/** Describes a network partition: which nodes can't reach each other, and for how long. */
function describePartition(
  index: TraceIndex,
  { kind }: InjectedFault,
  group: readonly InjectedFault[],
): FaultDescription {
  const counts = group.map(({ count }) => count);
  const [first] = counts.flatMap((count) => index.findFault(kind, count * index.windowMs, "") ?? []);
  const who = first?.detail?.summary ?? "some nodes are partitioned";
  const fromMs = Math.min(...counts) * index.windowMs;
  const toMs = (Math.max(...counts) + 1) * index.windowMs;
  return {
    text: `${who} ${index.formatSpan(fromMs, toMs)}`,
    row: first?.number ?? index.length,
    rows: first ? [first.number] : [],
  };
}

/** The fault kinds whose `count` is a time in milliseconds rather than the index of a window. */
const timedKinds: ReadonlySet<string> = new Set(["stop", "cut"]);

/** Describes a fault that affects one node, such as a pause or clock skew, by quoting the nemesis's summary. */
function describeNodeFault(index: TraceIndex, { kind, entity, count }: InjectedFault): FaultDescription {
  const isFromStart = kind === "skew" || kind === "drift";
  const atMs = isFromStart ? 0 : timedKinds.has(kind) ? count : count * index.windowMs;
  const note = index.findFault(kind, atMs, kind === "cut" ? "" : entity);
  const when = isFromStart
    ? ""
    : kind === "slow"
      ? ` ${index.formatSpan(atMs, atMs + index.windowMs)}`
      : `, at ${atMs} ms`;
  return {
    text: (note?.detail?.summary ?? `${entity} has a fault`) + when,
    row: note?.number ?? index.length,
    rows: note ? [note.number] : [],
  };
}

/** Formats a number as an English ordinal: 1st, 2nd, 3rd, 11th. */
function formatOrdinal(n: number): string {
  const teens = Math.floor(n / 10) % 10 === 1;
  return `${n}${(teens ? undefined : ["th", "st", "nd", "rd"][n % 10]) ?? "th"}`;
}
