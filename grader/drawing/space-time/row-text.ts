/* Chooses the words of a row. There is room for a few values, so they have to be the ones that matter. */

import type { DiskWrite } from "#lib/sim";
import { joinWords, pluralize } from "#lib/text";
import {
  areEqual,
  formatValue,
  getNodeHistory,
  type RecordedEvent,
  type Recording,
  readOwn,
} from "#lib/trace";
import { formatFaultNote } from "../fault-note.ts";
import { isAbout, listDataSubjects } from "../subjects.ts";
import { rankName, shorten, summarize } from "../summarize.ts";
import type { DiagramEvent } from "./diagram-events.ts";

/** A field of a message, with its value as text. */
export interface ShownField {
  readonly name: string;
  readonly value: string;
}

/** What a row says. */
export interface RowText {
  /** The type of a message or a timer, or else a clause such as "n1 crashes". */
  readonly title: string;
  /** The fields that fit, in the message's order. */
  readonly fields: readonly ShownField[];
  /** Whether the message has other fields too. */
  readonly isAbridged: boolean;
  /** What the network did to the message, such as "lost". */
  readonly fault: string;
  /** What the handler did to the node's disk or memory, or what a crash did. */
  readonly note: string;
  /** Whether the note is about a write that the handler left unsynced, and that a crash followed before any sync. */
  readonly isAtRisk: boolean;
}

/** The number of characters that a row has room for. */
export interface RowRoom {
  readonly lineLength: number;
  readonly lineCount: 1 | 2;
}

type Fields = { readonly [name: string]: unknown };

/** A value that is longer than this is summarized. */
const maxValueLength = 26;
/** With less room than this, a value is shown whole or not at all. */
const minAbridgedLength = 11;
/** The number of messages of a type that are compared, to find the fields that tell them apart. */
const maxCompared = 60;

const isObject = (value: unknown): value is Fields => typeof value === "object" && value !== null;

/** Returns the type of a message or timer, and its other fields. */
function splitPayload(payload: unknown): { type: string; fields: Fields } {
  if (!isObject(payload) || Array.isArray(payload)) return { type: formatValue(payload, 40), fields: {} };
  const { type, ...fields } = payload;
  return typeof type === "string" ? { type: shorten(type, 40), fields } : { type: "", fields: payload };
}

/** Returns the type of an event's message. */
export function nameMessage({ arrow }: DiagramEvent): string {
  return splitPayload(arrow?.message).type || "A message";
}

const getPayload = ({ arrow, source }: DiagramEvent) => (arrow ? arrow.message : source.payload);

/** Words the rows of one run. */
export class RowWriter {
  readonly #recording: Recording;
  readonly #subjects: ReadonlySet<string>;
  /** The fields of some messages of each type, with the key events first. */
  readonly #samples = new Map<string, Fields[]>();
  /** The indexes of the handlers whose last write was still unsynced when their node crashed. */
  readonly #atRisk = new Set<number>();

  constructor(recording: Recording, events: readonly DiagramEvent[], keyEvents: ReadonlySet<number>) {
    this.#recording = recording;
    this.#subjects = new Set(listDataSubjects(recording));
    for (const isKey of [true, false])
      for (const event of events) {
        if (keyEvents.has(event.number) !== isKey || getPayload(event) === undefined) continue;
        const { type, fields } = splitPayload(getPayload(event));
        const sample = this.#samples.get(type) ?? [];
        if (sample.length < maxCompared) this.#samples.set(type, [...sample, fields]);
      }
    const unsynced = new Map<string, number[]>();
    for (const { kind, actor, cause = -1 } of recording.events) {
      if (kind === "write" && !unsynced.get(actor)?.push(cause)) unsynced.set(actor, [cause]);
      if (kind === "crash") for (const index of unsynced.get(actor) ?? []) this.#atRisk.add(index);
      if (kind === "sync" || kind === "crash") unsynced.delete(actor);
    }
  }

  describe(event: DiagramEvent, { lineLength, lineCount }: RowRoom): RowText {
    const { mark, source } = event;
    const isAtRisk = this.#atRisk.has(event.index);
    const hasPayload = event.arrow !== undefined || mark === "timer";
    if (!hasPayload) {
      const note =
        mark === "crash" ? this.#describeCrash(event) : this.#describeHandler(event, lineLength).text;
      return { title: this.#nameEvent(event), fields: [], isAbridged: false, fault: "", note, isAtRisk };
    }
    const { type, fields } = splitPayload(source.kind === "timer" ? source.payload : event.arrow?.message);
    const title = mark === "timer" ? `timer ${type}`.trim() : type;
    const fault = describeNetworkFault(event);
    const room = lineLength - title.length - (fault ? fault.length + 3 : 0) - 1;
    if (lineCount === 2) {
      const note = this.#describeHandler(event, lineLength).text;
      // Without a note, the fields can have the second line too, less what is lost to wrapping.
      const chosen = this.#chooseFields(type, fields, note ? room : room + lineLength - maxValueLength / 2);
      return { title, ...chosen, fault, note, isAtRisk };
    }
    const { text, isAboutSubject, isDeletion } = this.#describeHandler(event, Math.max(18, room / 2));
    // If the message itself names the subject, its fields say more than that it was stored.
    const isCentral = isAboutSubject && (isDeletion || !this.#mentionsSubject(fields));
    const chosen = this.#chooseFields(type, fields, isCentral || isAtRisk ? room - text.length - 2 : room);
    const usedLength = chosen.fields.reduce((sum, field) => sum + measureField(field), 0);
    const hasRoom = isCentral || isAtRisk || usedLength + text.length + 2 <= room;
    return { title, ...chosen, fault, note: hasRoom ? text : "", isAtRisk };
  }

  /** Returns whether one line is too short for a crash or a fault, which can't be abridged as a message can. */
  needsTwoLines(event: DiagramEvent, lineLength: number): boolean {
    if (event.arrow || event.mark === "timer" || event.mark === "restart") return false;
    const { title, note } = this.describe(event, { lineLength, lineCount: 1 });
    return title.length + note.length + 2 > lineLength;
  }

  #nameEvent({ mark, source, faultText }: DiagramEvent): string {
    const { actor } = source;
    if (mark === "crash") return `${actor} crashes`;
    if (mark === "restart") return `${actor} restarts`;
    if (mark === "violation") return this.#recording.failure?.anomalyName ?? "The test fails";
    return faultText ?? formatFaultNote(source);
  }

  /** Takes whole fields, the most telling first, for as long as they fit. */
  #chooseFields(type: string, fields: Fields, room: number): Pick<RowText, "fields" | "isAbridged"> {
    const all = Object.entries(fields).map(([name, value]) => ({ name, value: this.#formatValue(value) }));
    const scores = new Map(all.map(({ name }) => [name, this.#score(type, fields, name)]));
    const ranked = all.toSorted((a, b) => (scores.get(b.name) ?? 0) - (scores.get(a.name) ?? 0));
    const chosen = new Map<string, ShownField>();
    let left = room;
    for (const [i, field] of ranked.entries()) {
      if ((scores.get(field.name) ?? 0) < -1) break;
      // A long value leaves room for the next short one that tells messages apart, such as a sequence number.
      const next = ranked
        .slice(i + 1)
        .find(({ name }) => !isObject(fields[name]) && (scores.get(name) ?? 0) > 1);
      const value = fields[field.name];
      const fitted =
        (next && fitField(field, value, left - measureField(next))) ?? fitField(field, value, left);
      if (!fitted && next && isObject(value)) continue;
      // Otherwise, a less telling field must not take the place of one that didn't fit.
      if (!fitted) break;
      chosen.set(field.name, fitted);
      left -= measureField(fitted);
    }
    return {
      fields: all.flatMap(({ name }) => chosen.get(name) ?? []),
      isAbridged: chosen.size < all.length,
    };
  }

  #formatValue(value: unknown): string {
    // The name of a flag says enough.
    if (value === true) return "";
    const text = formatValue(value, maxValueLength + 1);
    return text.length <= maxValueLength ? text : abridge(value, maxValueLength);
  }

  /** Rates a field by whether the failure names it, whether it tells messages of its type apart, and its name. */
  #score(type: string, fields: Fields, name: string): number {
    const sample = this.#samples.get(type) ?? [];
    const readAll = (field: string) => sample.map((other) => formatValue(other[field], 200));
    const values = readAll(name);
    const varies = new Set(values).size > 1;
    const earlier = Object.keys(fields).slice(0, Object.keys(fields).indexOf(name));
    // A field that always repeats an ID, as a low-water mark often does, adds nothing to it.
    const isEcho = rankName(name) <= 1 && earlier.some((other) => String(readAll(other)) === String(values));
    const isNamed = this.#subjects.has(name) || this.#mentionsSubject(fields[name]);
    const value = fields[name];
    const isEmpty = value === null || (isObject(value) && Object.keys(value).length === 0);
    return 3 * Number(isNamed) + (isEcho ? -2 : 2.5 * Number(varies)) + rankName(name) / 2 - Number(isEmpty);
  }

  #mentionsSubject(value: unknown, depth = 0): boolean {
    if (!isObject(value)) return typeof value === "string" && this.#subjects.has(value);
    const items = depth < 4 ? Object.values(value).slice(0, 20) : [];
    return items.some((item) => this.#mentionsSubject(item, depth + 1));
  }

  /** Says what a handler wrote, or else what it changed in memory. A write to a record that the failure names comes first. */
  #describeHandler({ effects, source }: DiagramEvent, room: number) {
    const writes = effects.filter(({ kind }) => kind === "write").map(({ payload }) => payload as DiskWrite);
    if (writes.length === 0) {
      const isSync = effects.some(({ kind }) => kind === "sync");
      return {
        text: isSync ? "syncs" : this.#describeMemory(source, room),
        isAboutSubject: false,
        isDeletion: false,
      };
    }
    const isSynced = effects.findLast(({ kind }) => kind === "write" || kind === "sync")?.kind === "sync";
    const ending = isSynced ? "" : ", unsynced";
    const clauses = listWriteClauses(writes);
    const central = clauses.find(({ key }) => key !== undefined && isAbout(key, this.#subjects));
    const ordered = central ? [central, ...clauses.filter((clause) => clause !== central)] : clauses;
    const versions = [
      joinClauses(ordered.map(({ whole }) => whole)),
      joinClauses(ordered.map(({ brief }) => brief)),
      `${ordered[0]?.brief ?? "writes nothing"}${ordered.length > 1 ? ", …" : ""}`,
    ];
    const text = versions.find(({ length }) => length + ending.length <= room) ?? (versions[2] as string);
    return {
      text: shorten(text, 48) + ending,
      isAboutSubject: central !== undefined,
      isDeletion: central?.isDeletion === true,
    };
  }

  #describeMemory({ kind, memory = [] }: RecordedEvent, room: number): string {
    if (kind === "restart") return "";
    const changes = memory
      .filter(
        ([path, value]) =>
          value !== undefined && !isObject(value) && path.every((step) => typeof step === "string"),
      )
      .map(([path, value]) => ({
        text: `${path.slice(-2).join(".")} = ${formatValue(value, maxValueLength)}`,
        score: Math.max(...path.map((step) => rankName(String(step)))),
      }))
      .filter(({ score }) => score > 0)
      .sort((a, b) => b.score - a.score);
    const count = changes.findLastIndex((_, i) => joinTexts(changes.slice(0, i + 1)).length + 5 <= room) + 1;
    return count === 0 ? "" : `sets ${joinTexts(changes.slice(0, count))}`;
  }

  /** Says which unsynced changes a crash lost, and which it kept. */
  #describeCrash({ source, index }: DiagramEvent): string {
    const transition = getNodeHistory(this.#recording, source.actor).findTransition(index);
    if (transition?.index !== index) return "";
    const { before, after } = transition;
    const { durable, written } = before;
    const lost: string[] = [];
    const kept: string[] = [];
    for (const key of new Set([...Object.keys(written.records), ...Object.keys(durable.records)])) {
      const value = readOwn(written.records, key);
      if (areEqual(readOwn(durable.records, key), value)) continue;
      const name = value === undefined ? `the deletion of ${key}` : key;
      (areEqual(readOwn(after.written.records, key), value) ? kept : lost).push(name);
    }
    const hasSameLog = ({ logStart, log }: typeof written) =>
      logStart === written.logStart && areEqual(log, written.log);
    if (!hasSameLog(durable)) (hasSameLog(after.written) ? kept : lost).push("changes to its log");
    const list = (names: string[]) =>
      names.length > 2 ? `${names[0]} and ${names.length - 1} more` : joinWords(names);
    const skippedCount = source.interrupted?.skipped.length ?? 0;
    return [
      lost.length > 0 && `loses ${list(lost)}`,
      kept.length > 0 && `keeps ${list(kept)}`,
      skippedCount > 0 && `${pluralize(skippedCount, "effect")} left undone`,
    ]
      .filter(Boolean)
      .join("; ");
  }
}

/** Joins clauses without repeating a verb, as in "writes x, y". */
function joinClauses(clauses: readonly string[]): string {
  const getVerb = (clause = "") => clause.slice(0, clause.indexOf(" ") + 1);
  return clauses
    .map((clause, i) =>
      getVerb(clause) === getVerb(clauses[i - 1]) ? clause.slice(getVerb(clause).length) : clause,
    )
    .join(", ");
}

const joinTexts = (items: readonly { readonly text: string }[]) => items.map(({ text }) => text).join(", ");

const measureField = ({ name, value }: ShownField) => name.length + (value ? value.length + 3 : 2);

/** Returns a field as it fits into `room` characters, unless too little of its value would be left. */
function fitField(field: ShownField, value: unknown, room: number): ShownField | undefined {
  // The last field needs no comma.
  if (measureField(field) <= room + 1) return field;
  const valueRoom = room - field.name.length - 2;
  if (valueRoom < 4 || (!isObject(value) && field.value.length <= maxValueLength / 2)) return undefined;
  const text = abridge(value, valueRoom);
  return valueRoom >= minAbridgedLength || !text.includes("…")
    ? { name: field.name, value: text }
    : undefined;
}

/** Summarizes a value. An object or an array keeps its brackets, or else "100…" would look like the start of a number. */
function abridge(value: unknown, maxLength: number): string {
  if (!isObject(value)) return summarize(value, maxLength);
  const text = summarize(value, maxLength - 2);
  if (/^[[{]/.test(text)) return text;
  return Array.isArray(value) ? `[${text}]` : `{${text}}`;
}

function describeNetworkFault({ mark, source, delayMs }: DiagramEvent): string {
  if (mark === "in flight") return delayMs ? "delayed, in flight" : "in flight";
  const losses = { blockedLink: "blocked", receiverDown: `${source.actor} is down` };
  const loss =
    source.reason === "blockedLink" || source.reason === "receiverDown" ? losses[source.reason] : "lost";
  const faults = [
    mark === "duplicate" && "duplicate",
    delayMs && `${delayMs} ms late`,
    mark === "loss" && loss,
  ];
  return faults.filter(Boolean).join(", ");
}

interface WriteClause {
  readonly key?: string;
  readonly isDeletion?: boolean;
  readonly whole: string;
  /** The same, without the value. */
  readonly brief: string;
}

function listWriteClauses(writes: readonly DiskWrite[]): WriteClause[] {
  const state = (text: string): WriteClause => ({ whole: text, brief: text });
  const set = ([key, value]: [string, unknown]): WriteClause => ({
    key,
    whole: `writes ${key} = ${formatValue(value, 60)}`,
    brief: `writes ${key}`,
  });
  const appends = writes.filter(({ write }) => write === "append");
  return writes.flatMap((change): WriteClause | WriteClause[] => {
    switch (change.write) {
      case "set":
        return Object.entries(change.records).map(set);
      case "delete":
        return [
          ...change.records.map((key) => ({ ...state(`deletes ${key}`), key, isDeletion: true })),
          ...Object.entries(change.set).map(set),
        ];
      case "append":
        return change === appends[0] ? state(`appends ${pluralize(appends.length, "entry", "entries")}`) : [];
      case "truncate":
        return state(`truncates its log from ${change.index}`);
      default:
        return state(`drops its log before ${change.index}`);
    }
  });
}
