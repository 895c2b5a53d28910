import type { DiskWrite } from "#lib/sim";
import { joinWords, pluralize } from "#lib/text";
import type { FaultDescription } from "./fault-text.ts";
import type { FoldedRepeats } from "./fold-repeats.ts";
import { formatValue } from "./format-value.ts";
import { duplicateMark, type EventLine, formatEffect, formatSource } from "./lines.ts";
import type { MemoryChanges } from "./memory-changes.ts";
import type { StateSlice } from "./state-slice.ts";
import type { Trace, TraceRow } from "./trace.ts";
import {
  containsWord,
  shortenMessage,
  type TraceSubjects,
  truncateWrite,
  writeMentions,
} from "./truncate.ts";
import { getViolatingRow } from "./witnesses.ts";

/**
 * The target widths of an event and of its effects. Each has its own, so that a long write never costs a message its
 * fields. Whoever displays a line wraps it.
 */
const maxEventWidth = 100;
const maxNoteWidth = 92;
/** The width of a witness that would otherwise lose a subject. */
const maxWitnessWidth = 400;
/** The room that an 80-column terminal typically leaves after the participants. */
const typicalRoom = 48;
/** The end of the line whose event violated an invariant. */
export const violationMark = "← violation";

/** The run that a {@link TraceLayout} formats lines of. */
export interface LayoutInput {
  readonly trace: Trace;
  readonly lines: readonly EventLine[];
  readonly repeats: ReadonlyMap<EventLine, FoldedRepeats>;
  /** The values whose fields are dropped last. */
  readonly names: TraceSubjects;
  /** The values that a witness never loses. */
  readonly subjects: readonly string[];
  readonly witnesses: ReadonlySet<EventLine>;
  readonly faults: readonly FaultDescription[];
  readonly memory: MemoryChanges;
  /** Whether to show the timers that handlers set and cancel. */
  readonly showsTimers: boolean;
  readonly state: StateSlice | undefined;
  /** What is wrong with the events that are known to have led to the violation. */
  readonly marks: ReadonlyMap<EventLine, string>;
}

/**
 * Lays out a failure trace in columns: line number, time, participants, event, effects and changes in memory. Values
 * that are too long lose their least important parts first.
 */
export class TraceLayout {
  readonly #input: LayoutInput;
  readonly #timers: ReadonlyMap<number, ReadonlyMap<string, string>>;
  readonly #lostWrites: ReadonlySet<number>;
  /** The rows of the events whose handlers sent a message. */
  readonly #senders: ReadonlySet<number>;
  readonly #violatingRow: number;

  constructor(input: LayoutInput) {
    const { trace, lines } = input;
    this.#input = input;
    this.#timers = describeTimers(trace);
    this.#lostWrites = new Set(lines.flatMap(({ row }) => row.lostWrites ?? []));
    this.#senders = new Set([...trace.rows()].flatMap(({ kind, cause }) => (kind === "send" ? cause : [])));
    this.#violatingRow = getViolatingRow(trace)?.number ?? -1;
  }

  /** Estimates the number of terminal lines that a line takes. */
  measureHeight(line: EventLine): number {
    const columns = this.#formatColumns(line);
    if (columns.join("  ").length <= typicalRoom) return 1;
    return columns.reduce((height, { length }) => height + Math.ceil(length / typicalRoom), 0);
  }

  format(lines: readonly EventLine[]): string[] {
    const getWidth = (getText: (line: EventLine) => unknown) =>
      Math.max(0, ...lines.map((line) => String(getText(line)).length));
    const numberWidth = Math.max(
      3,
      getWidth(({ number }) => number),
    );
    const msWidth = getWidth(({ row }) => row.ms);
    const whoWidth = getWidth(({ who }) => who);
    const lostSubjects = this.#findLostSubjects(lines);
    return lines.map((line) => {
      const start = `${String(line.number).padStart(numberWidth)}  ${String(line.row.ms).padStart(msWidth)} ms`;
      const who = line.who ? [line.who.padEnd(whoWidth)] : [];
      return [start, ...who, ...this.#formatColumns(line, lostSubjects.get(line))].join("  ");
    });
  }

  /** Finds the subjects that no line has room for, by the first witness that wrote them. A handler may write dozens. */
  #findLostSubjects(lines: readonly EventLine[]): Map<EventLine, string[]> {
    const { subjects, witnesses } = this.#input;
    const shown = lines.flatMap((line) => [line.who, ...this.#formatColumns(line)]).join(" ");
    const byLine = new Map<EventLine, string[]>();
    for (const subject of subjects.filter((each) => !containsWord(shown, each))) {
      const writesSubject = ({ kind, payload }: TraceRow) =>
        kind === "write" && writeMentions(payload as DiskWrite, new Set([subject]));
      const writer = lines.find((line) => witnesses.has(line) && line.effects.some(writesSubject));
      if (writer) byLine.set(writer, [...(byLine.get(writer) ?? []), subject]);
    }
    return byLine;
  }

  /** Returns the event, followed by those of its note and its mark that it has. */
  #formatColumns(line: EventLine, lostSubjects: readonly string[] = []): string[] {
    const { subjects, witnesses, marks, state } = this.#input;
    // The event that changed a followed value has to show why.
    const names = state && state.listPaths(line).length > 0 ? state.names : this.#input.names;
    const formatWithin = (eventWidth: number, noteWidth: number) => [
      this.#formatCrash(line.row) ?? fitWhat(line, eventWidth, names),
      this.#formatNote(line, noteWidth),
    ];
    const isViolating = line.row.number === this.#violatingRow;
    // Any field of the offending message may be the wrong one.
    const short = formatWithin(isViolating ? 2 * maxEventWidth : maxEventWidth, maxNoteWidth);
    const long = witnesses.has(line) ? formatWithin(maxWitnessWidth, maxWitnessWidth) : short;
    const countSubjects = (texts: string[]) =>
      subjects.filter((subject) => containsWord([line.who, ...texts].join(" "), subject)).length;
    const [what, note = ""] = countSubjects(long) > countSubjects(short) ? long : short;
    const source = isViolating || marks.has(line) ? formatSource(line.source) : "";
    return [
      what + source + this.#formatRepeats(line),
      note,
      lostSubjects.length > 0
        ? `its writes also mention ${joinWords(lostSubjects.map((subject) => formatValue(subject)))}`
        : "",
      this.#formatMemory(line),
      isViolating ? this.#describeSecondAnswer(line.row) : "",
      marks.has(line) ? `← ${marks.get(line)}` : "",
      isViolating ? violationMark : "",
    ].filter(Boolean);
  }

  /** A handler that answers twice has usually failed to return after the first time. */
  #describeSecondAnswer(last: TraceRow): string {
    const { trace, lines } = this.#input;
    const getHandler = ({ kind, cause }: TraceRow) =>
      kind === "message" && cause >= 0 ? trace.row(cause).cause : -1;
    const handler = getHandler(last);
    const type = Object(last.payload).type;
    if (handler < 0 || typeof type !== "string" || trace.row(handler).peer !== last.actor) return "";
    const first = lines.find(
      ({ row }) =>
        row.cause < last.cause &&
        row.actor === last.actor &&
        getHandler(row) === handler &&
        Object(row.payload).type === type,
    );
    return first ? `the same handler had already sent the ${type} in event ${first.number}` : "";
  }

  #formatMemory(line: EventLine): string {
    const { trace, memory, names, state } = this.#input;
    const { kind, number, actor } = line.row;
    const changes = memory.format(
      line,
      (line === state?.handler ? 1.5 : 1) * maxNoteWidth,
      names,
      state?.listPaths(line),
    );
    if (changes)
      return kind === "restart" ? `${actor}'s memory, compared with before the crash: ${changes}` : changes;
    const isHandled =
      (kind === "message" || kind === "timer") && memory.isVisible(actor) && !line.row.components;
    const isActive = memory.hasChanged(line) || !trace.rowsWithoutEffects.has(number);
    return isHandled && !isActive ? "no effect" : "";
  }

  #formatCrash({ kind, interrupted, lostWrites = [] }: TraceRow): string | undefined {
    if (kind !== "crash") return undefined;
    // Two atomic writes may have a record in common, which is named only once.
    const keys = new Set(
      lostWrites.flatMap((row) => {
        const change = this.#input.trace.row(row).payload as DiskWrite;
        return change.write === "set" && lostWrites.length > 1
          ? Object.keys(change.records)
          : nameWrite(change);
      }),
    );
    const names = keys.size <= 2 ? [...keys].join(" and ") : "";
    const lost = names !== "" && names.length <= 60 ? names : pluralize(lostWrites.length, "unsynced write");
    const next = interrupted?.skipped.find(
      ({ effect }) => effect === "send" || effect === "write" || effect === "sync",
    );
    const when = next
      ? ` before its ${next.effect === "sync" ? "" : "next "}${next.effect}${formatSource(next.source)}`
      : "";
    return `✗ crashes${when}${lostWrites.length > 0 ? `, and loses ${lost}` : ""}`;
  }

  #formatNote(line: EventLine, width: number): string {
    const { row, effects, deliveryNote } = line;
    if (row.kind === "crash") return "";
    const delayMs = this.#input.faults.find(({ rows }) => rows[0] === row.number)?.delaysMs?.[0];
    const isLost = effects.some(({ number }) => this.#lostWrites.has(number));
    const isUnsynced = isLost && effects.at(-1)?.kind === "write";
    const { state, names } = this.#input;
    const removal = state?.loss?.line === line ? state.loss.effect : undefined;
    let note =
      effects.length > 0
        ? fitEffects({ ...line, effects: dropRepeatedWrites(effects) }, width, names)
        : deliveryNote;
    if (removal && effects.length > 2)
      note = `${row.actor} ${truncateWrite(removal.payload as DiskWrite, 2 * width, names)}, …`;
    // A host's timers are mostly those of its components.
    const isOnlyEffect =
      row.kind === "message" &&
      effects.length === 0 &&
      !this.#senders.has(row.number) &&
      !this.#input.memory.hasChanged(line);
    const showsTimers =
      (this.#input.showsTimers || isOnlyEffect) && this.#input.trace.nodes.has(row.actor) && !row.components;
    const timers = showsTimers ? [...new Set(this.#timers.get(row.number)?.values())] : [];
    return [
      delayMs ? `✗ delayed by ${delayMs} ms` : "",
      isUnsynced ? `${note}, unsynced` : note,
      [...timers.slice(0, 3), ...(timers.length > 3 ? ["…"] : [])].join(", "),
    ]
      .filter(Boolean)
      .join("; ");
  }

  #formatRepeats(line: EventLine): string {
    const { count, untilMs, others = [], direction } = this.#input.repeats.get(line) ?? {};
    if (count === undefined) return "";
    if (direction === "on") return ` (also ${others.join(", ")})`;
    if (direction) return ` (also ${direction} ${count <= 3 ? others.join(", ") : `${count} others`})`;
    return ` (×${count + 1}${untilMs === line.row.ms ? "" : `, until ${untilMs} ms`})`;
  }
}

/** Names what a write changes, such as "commit/t1" or "a log entry". */
export function nameWrite(change: DiskWrite): string {
  const list = (keys: readonly string[]) =>
    keys.length <= 2 ? keys.join(" and ") : `${keys[0]} and ${keys.length - 1} other records`;
  if (change.write === "set") return list(Object.keys(change.records));
  if (change.write === "delete") return `the deletion of ${list(change.records)}`;
  return change.write === "append" ? "a log entry" : "a truncation of its log";
}

function fitWhat({ row, what }: EventLine, room: number, about: TraceSubjects): string {
  // A line that fits may have had a long value truncated, and with it the part that the failure is about.
  if (what.length <= room && !what.includes("…")) return what;
  if (!isMessage(row)) return what.length <= maxWitnessWidth ? what : `${what.slice(0, maxWitnessWidth)}…`;
  const mark = what.endsWith(duplicateMark) ? ` ${duplicateMark}` : "";
  return shortenMessage(row.payload, room, about) + mark;
}

/** Describes the last thing that each handler did to each of its timers, by the row of its event. */
export function describeTimers({ annotations }: Trace): Map<number, Map<string, string>> {
  const byRow = new Map<number, Map<string, string>>();
  const pending = new Map<string, string>();
  for (const { actor, cause = -1, effect } of annotations) {
    if (!effect) continue;
    const texts = byRow.get(cause) ?? new Map<string, string>();
    const key = `${actor} ${effect.key}`;
    if (effect.effect === "setTimer") {
      const name = (effect.timer as { type?: unknown } | null)?.type ?? effect.timer;
      pending.set(key, `timer ${formatValue(name, 30)}`);
      texts.set(key, `sets ${pending.get(key)} for ${Math.ceil(effect.delayMs)} ms`);
    } else if (pending.has(key)) {
      texts.set(key, `cancels ${pending.get(key)}`);
      pending.delete(key);
    }
    byRow.set(cause, texts);
  }
  return byRow;
}

/**
 * Fits a handler's effects into `room` columns. Writes share the space equally, and unrelated ones are dropped first.
 */
function fitEffects({ row, effects }: EventLine, room: number, about: TraceSubjects): string {
  const full = `${row.actor} ${effects.map(formatEffect).join(", ")}`;
  if (full.length <= 1.5 * room && !full.includes("…")) return full;
  const isSubject = ({ kind, payload }: TraceRow) =>
    kind !== "write" ||
    about.size === 0 ||
    discardsEntries(payload as DiskWrite) ||
    writeMentions(payload as DiskWrite, about);
  // A handler may write thousands of records, and only a few can fit.
  const related = effects.filter(
    (effect) => isSubject(effect) && Object(effect.payload).write !== "dropHead",
  );
  const candidates =
    effects.length <= 12
      ? effects
      : dropIdleSyncs([...new Set([...related.slice(0, 4), ...effects.slice(-2)])]);
  for (let shown = candidates; ; shown = dropOneEffect(shown, isSubject)) {
    const writeCount = shown.filter(({ kind }) => kind === "write").length;
    const others = shown.filter(({ kind }) => kind !== "write").map(formatEffect);
    const used = row.actor.length + 1 + 2 * shown.length + others.join("").length + 3;
    const share = Math.floor((room - used) / Math.max(1, writeCount));
    const texts = shown.map((effect) =>
      effect.kind === "write"
        ? truncateWrite(effect.payload as DiskWrite, Math.max(24, share), about)
        : formatEffect(effect),
    );
    const join = (items: readonly string[]) =>
      `${row.actor} ${[...items, ...(shown.length < effects.length ? ["…"] : [])].join(", ")}`;
    if (join(texts).length <= room || shown.filter(isDroppable).length <= 1) return join(texts);
  }
}

function discardsEntries({ write }: DiskWrite): boolean {
  return write === "truncate" || write === "dropHead";
}

/** A reader would take a missing sync or truncation for a bug, so those are never dropped. */
function isDroppable({ kind, payload }: TraceRow): boolean {
  return kind !== "sync" && !(kind === "write" && discardsEntries(payload as DiskWrite));
}

/** Drops each write that merely repeats the handler's previous one, as saving the same state twice does. */
function dropRepeatedWrites(effects: readonly TraceRow[]): TraceRow[] {
  let last = "";
  const kept = effects.filter(({ kind, payload }) => {
    const write = kind === "write" ? (payload as DiskWrite).write : undefined;
    if (write !== "set" && write !== "delete") return true;
    const previous = last;
    last = JSON.stringify(payload);
    return last !== previous;
  });
  return kept.length < effects.length ? dropIdleSyncs(kept) : kept;
}

/** Drops the last effect that is unrelated to the failure, or else the last one that may be dropped. */
function dropOneEffect(rows: readonly TraceRow[], isSubject: (row: TraceRow) => boolean): TraceRow[] {
  const dropped = rows.findLast((row) => !isSubject(row)) ?? rows.findLast(isDroppable);
  return dropIdleSyncs(rows.filter((row) => row !== dropped));
}

function dropIdleSyncs(rows: readonly TraceRow[]): TraceRow[] {
  return rows.filter(({ kind }, i) => kind !== "sync" || (i > 0 && rows[i - 1]?.kind !== "sync"));
}

function isMessage({ kind }: TraceRow): boolean {
  return kind === "message" || kind === "lost" || kind === "send";
}
