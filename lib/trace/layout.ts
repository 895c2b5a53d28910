import type { DiskWrite } from "#lib/sim";
import type { FaultDescription } from "./fault-text.ts";
import type { FoldedRepeats } from "./fold-repeats.ts";
import { formatValue, pluralize } from "./format-value.ts";
import { duplicateMark, type EventLine, formatEffect, formatSource } from "./lines.ts";
import type { Trace, TraceRow } from "./trace.ts";
import {
  containsWord,
  type TraceSubjects,
  truncateMessage,
  truncateWrite,
  writeMentions,
} from "./truncate.ts";

/**
 * The target widths of an event and of its effects. Each has its own, so that a long write never costs a message its
 * fields. Whoever displays a line wraps it.
 */
const maxEventWidth = 88;
const maxNoteWidth = 84;
/** The width of a witness that would otherwise lose a subject. */
const maxWitnessWidth = 400;
/** The room that an 80-column terminal typically leaves after the participants. */
const typicalRoom = 48;
/** The end of the line whose event violated an invariant. */
export const violationMark = "← invariant violated";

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
}

/**
 * Lays out a failure trace in columns: line number, time, participants, event and effects. Lines that are too long lose
 * their least important fields first.
 */
export class TraceLayout {
  readonly #input: LayoutInput;
  readonly #constants: ReadonlyMap<string, TraceSubjects>;
  readonly #lostWrites: ReadonlySet<number>;
  readonly #violatingRow: number;

  constructor(input: LayoutInput) {
    const { trace, lines } = input;
    this.#input = input;
    this.#constants = findConstantFields(lines);
    this.#lostWrites = new Set(lines.flatMap(({ row }) => row.lostWrites ?? []));
    const last = trace.length > 0 ? trace.row(trace.length - 1) : undefined;
    this.#violatingRow = last?.kind === "violation" ? last.cause : -1;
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
    const [numberWidth, msWidth] = [
      Math.max(
        3,
        getWidth(({ number }) => number),
      ),
      getWidth(({ row }) => row.ms),
    ];
    const whoWidth = getWidth(({ who }) => who);
    return lines.map((line) => {
      const start = `${String(line.number).padStart(numberWidth)}  ${String(line.row.ms).padStart(msWidth)} ms`;
      return [start, ...(line.who ? [line.who.padEnd(whoWidth)] : []), ...this.#formatColumns(line)].join(
        "  ",
      );
    });
  }

  /** Returns the event, followed by those of its note and its mark that it has. */
  #formatColumns(line: EventLine): string[] {
    const { names, subjects, witnesses } = this.#input;
    const formatWithin = (eventWidth: number, noteWidth: number) => [
      this.#formatCrash(line.row) ?? fitWhat(line, eventWidth, names, this.#constants),
      this.#formatNote(line, noteWidth),
    ];
    const isViolating = line.row.number === this.#violatingRow;
    // Any field of the offending message may be the wrong one.
    const short = formatWithin(isViolating ? 2 * maxEventWidth : maxEventWidth, maxNoteWidth);
    const long = witnesses.has(line) ? formatWithin(maxWitnessWidth, maxWitnessWidth) : short;
    const countSubjects = (texts: string[]) =>
      subjects.filter((subject) => containsWord([line.who, ...texts].join(" "), subject)).length;
    const [what, note = ""] = countSubjects(long) > countSubjects(short) ? long : short;
    const source = isViolating ? formatSource(line.source) : "";
    return [what + source + this.#formatRepeats(line), note, isViolating ? violationMark : ""].filter(
      Boolean,
    );
  }

  #formatCrash({ kind, interrupted, lostWrites = [] }: TraceRow): string | undefined {
    if (kind !== "crash") return undefined;
    const keys = new Set(lostWrites.map((row) => nameWrite(this.#input.trace.row(row).payload as DiskWrite)));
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
    const delayMs = this.#input.faults.find(({ rows }) => rows[0] === row.number)?.delayMs;
    const isLost = effects.some(({ number }) => this.#lostWrites.has(number));
    const isUnsynced = isLost && effects.at(-1)?.kind === "write";
    const note = effects.length > 0 ? fitEffects(line, width, this.#input.names) : deliveryNote;
    return [delayMs ? `✗ delayed by ${delayMs} ms` : "", isUnsynced ? `${note}, unsynced` : note]
      .filter(Boolean)
      .join("; ");
  }

  #formatRepeats(line: EventLine): string {
    const { count, untilMs, others = [], direction } = this.#input.repeats.get(line) ?? {};
    if (count === undefined) return "";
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

function fitWhat(
  { row, what }: EventLine,
  room: number,
  mentioned: TraceSubjects,
  constants: ReadonlyMap<string, TraceSubjects>,
): string {
  const { payload, actor, peer = "" } = row;
  if (!isMessage(row)) return what.length <= room ? what : `${what.slice(0, room - 1)}…`;
  // A line that fits may have had a long value truncated, and with it the part that the failure is about.
  if (what.length <= room && !what.includes("…")) return what;
  const mark = what.endsWith(duplicateMark) ? ` ${duplicateMark}` : "";
  const redundant = new Set([actor, peer, ...(constants.get(getMessageType(payload)) ?? [])]);
  return truncateMessage(payload, room - mark.length, mentioned, redundant) + mark;
}

/**
 * Fits a handler's effects into `room` columns. Writes share the space equally, and unrelated ones are dropped first.
 */
function fitEffects({ row, effects }: EventLine, room: number, about: TraceSubjects): string {
  const full = `${row.actor} ${effects.map(formatEffect).join(", ")}`;
  if (full.length <= room && !full.includes("…")) return full;
  const isSubject = ({ kind, payload }: TraceRow) =>
    kind !== "write" || about.size === 0 || writeMentions(payload as DiskWrite, about);
  // A handler may write thousands of records, and only a few can fit.
  const related = effects.filter(isSubject);
  const candidates =
    effects.length <= 12 ? effects : [...new Set([...related.slice(0, 4), ...effects.slice(-2)])];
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
    if (join(texts).length <= room || shown.length <= 1) return join(texts);
  }
}

/** Drops the last effect that is unrelated to the failure, or the last effect if all are related. */
function dropOneEffect(rows: readonly TraceRow[], isSubject: (row: TraceRow) => boolean): TraceRow[] {
  const last = rows.findLastIndex((row) => !isSubject(row));
  return rows.filter((_, i) => i !== (last < 0 ? rows.length - 1 : last));
}

/**
 * Returns, for each message type that occurs at least three times, the fields whose value never varies, as
 * "name=value". These tell the reader little, so they are dropped first.
 */
function findConstantFields(lines: readonly EventLine[]): Map<string, TraceSubjects> {
  const seen = new Map<string, Map<string, Set<string>>>();
  const counts = new Map<string, number>();
  for (const { row } of lines) {
    const { payload } = row;
    if (!isMessage(row) || typeof payload !== "object" || payload === null) continue;
    const type = getMessageType(payload);
    const fields = seen.get(type) ?? new Map<string, Set<string>>();
    seen.set(type, fields);
    counts.set(type, (counts.get(type) ?? 0) + 1);
    for (const [name, value] of Object.entries(payload)) {
      fields.set(name, (fields.get(name) ?? new Set<string>()).add(formatValue(value)));
    }
  }
  const isFrequent = ([type]: [string, unknown]) => (counts.get(type) ?? 0) >= 3;
  return new Map(
    [...seen].filter(isFrequent).map(([type, fields]) => {
      const constant = [...fields].filter(([, texts]) => texts.size === 1);
      return [type, new Set(constant.map(([name, texts]) => `${name}=${[...texts].join()}`))] as const;
    }),
  );
}

function isMessage({ kind }: TraceRow): boolean {
  return kind === "message" || kind === "lost" || kind === "send";
}

function getMessageType(payload: unknown): string {
  return String((payload as { type?: unknown } | null | undefined)?.type);
}
