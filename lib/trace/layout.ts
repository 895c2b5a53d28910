import type { DiskWrite } from "#lib/sim";
import { formatValue } from "./format-value.ts";
import { duplicateMark, type EventLine, formatEffect, formatNote, formatSource } from "./lines.ts";
import type { TraceRow } from "./trace.ts";
import { type TraceSubjects, truncateMessage, truncateWrite, writeMentions } from "./truncate.ts";

/**
 * The target widths of an event and of its effects. Each has its own, so that a long write never costs a message its
 * fields. Whoever displays a line wraps it.
 */
const maxEventWidth = 100;
const maxNoteWidth = 90;
/** The notes are aligned in one column as long as that keeps a line's event and note within this width. */
const alignedWidth = 86;
/** The end of the line whose event violated an invariant. */
export const violationMark = "← invariant violated";

/**
 * Lays out a failure trace in columns: line number, time, participants, event and effects. Lines that are too long lose
 * their least important fields first. Message fields in `mentioned` and written fields in `about` are kept longest.
 */
export function layOut(
  lines: readonly EventLine[],
  violatingRow: number,
  about: TraceSubjects,
  mentioned = about,
): string[] {
  const whoWidth = Math.max(0, ...lines.map(({ who }) => who.length));
  const constants = findConstantFields(lines);
  const texts = lines.map((line) => {
    const mark = line.row.number === violatingRow ? violationMark : "";
    const fullNote = formatNote(line);
    // Source lines don't count toward the widths, so they never cost a message or a write its fields.
    const sourcesWidth = line.effects.map(({ source }) => formatSource(source)).join("").length;
    const note =
      fullNote.length - sourcesWidth <= maxNoteWidth ? fullNote : fitNote(line, maxNoteWidth, about);
    const what = fitWhat(line, maxEventWidth, mentioned, constants) + formatSource(line.source);
    return { line, mark, what, note };
  });
  const column = Math.max(0, ...texts.flatMap(({ what, note }) => (note ? [what.length] : [])));
  const numberWidth = Math.max(3, String(lines.at(-1)?.number ?? 0).length);
  return texts.map(({ line, mark, what, note }) => {
    // Align the notes in one column when they fit.
    const end = [note, mark].filter(Boolean).join("  ");
    const gap = Math.max(2, Math.min(column + 2 - what.length, alignedWidth - what.length - end.length));
    const start = `${String(line.number).padStart(numberWidth)}  ${String(line.row.ms).padStart(5)} ms  ${line.who.padEnd(whoWidth)}`;
    return `${start}  ${what}${end ? " ".repeat(gap) + end : ""}`.trimEnd();
  });
}

function fitWhat(
  { row, what }: EventLine,
  room: number,
  mentioned: TraceSubjects,
  constants: ReadonlyMap<string, TraceSubjects>,
): string {
  const { payload, actor, peer = "" } = row;
  if (!isMessage(row)) return what.length <= room ? what : `${what.slice(0, room - 1)}…`;
  // A line that fits may have had a long value cut off, and with it the part that the failure is about.
  if (what.length <= room && !what.includes("…")) return what;
  const mark = what.endsWith(duplicateMark) ? ` ${duplicateMark}` : "";
  const redundant = new Set([actor, peer, ...(constants.get(getMessageType(payload)) ?? [])]);
  return truncateMessage(payload, room - mark.length, mentioned, redundant) + mark;
}

/**
 * Fits a handler's effects into `room` columns. Writes share the space equally, and unrelated ones are dropped first.
 */
function fitNote({ row, deliveryNote, effects }: EventLine, room: number, about: TraceSubjects): string {
  if (effects.length === 0) return deliveryNote;
  const isSubject = ({ kind, payload }: TraceRow) =>
    kind !== "write" || about.size === 0 || writeMentions(payload as DiskWrite, about);
  for (let shown = effects; ; shown = dropOneEffect(shown, isSubject)) {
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
    if (join(texts).length <= room || shown.length <= 1)
      return join(texts.map((text, i) => text + formatSource(shown[i]?.source)));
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
