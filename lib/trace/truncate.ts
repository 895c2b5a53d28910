import type { DiskWrite } from "#lib/sim";
import { formatValue } from "./format-value.ts";

/** The field names and values that a failure is about. Truncation keeps matching fields as long as it can. */
export type TraceSubjects = ReadonlySet<string>;

/** No value is shortened to less than this, because it would say nothing. */
const minValueWidth = 36;
/** The length up to which a value may exceed its width unless it is a string that mentions no subject. */
const maxExcerptWidth = 200;

/**
 * Formats a message in about `width` characters, by shortening its long values. Any field may be the one that decides
 * the outcome, so none is dropped unless there are dozens.
 */
export function shortenMessage(message: unknown, width: number, about: TraceSubjects): string {
  return formatTyped(message, width, about, (fields, room) =>
    Object.keys(fields).length > 24
      ? truncateFields(fields, 2 * room, about)
      : joinFields(shortenFields(fields, room, about)),
  );
}

/** Formats a message in at most `width` characters, if possible. Fields that match `about` are dropped last. */
export function truncateMessage(message: unknown, width: number, about: TraceSubjects): string {
  return formatTyped(message, width, about, (fields, room) => truncateFields(fields, room, about));
}

function formatTyped(
  message: unknown,
  width: number,
  about: TraceSubjects,
  formatFields: (fields: object, room: number) => string,
): string {
  if (!isContainer(message) || Array.isArray(message)) return shortenValue(message, width, about);
  const { type, ...fields } = message as { type?: unknown };
  const name = typeof type === "string" ? `${type} ` : "";
  return (name + formatFields(fields, width - name.length)).trim();
}

/** Formats a disk write in at most `width` characters, if possible. */
export function truncateWrite(change: DiskWrite, width: number, about: TraceSubjects): string {
  switch (change.write) {
    case "set":
      return `writes ${truncateFields(change.records, width - 7, about, true) || "nothing"}`;
    case "delete": {
      const keys = change.records.join(", ");
      const fits = change.records.length === 1 || keys.length <= Math.max(12, width / 2);
      const deletion = `deletes ${fits ? keys : `${change.records[0]}, …`}`;
      if (Object.keys(change.set).length === 0) return deletion;
      return `${deletion} and writes ${truncateFields(change.set, width - deletion.length - 12, about, true)}`;
    }
    case "append":
      return `appends ${truncateMessage(change.entry, width - 8, about)}`;
    case "truncate":
      return `truncates its log from index ${change.index}`;
    case "dropHead":
      return `drops its log before index ${change.index}`;
  }
}

interface FormattedField {
  readonly name: string;
  text: string;
  readonly isSubject: boolean;
}

function joinFields(fields: readonly FormattedField[]): string {
  return fields.map(({ name, text }) => (text ? `${name} = ${text}` : name)).join(", ");
}

/** Divides the room that the short values leave among the long ones. */
function shortenFields(object: object, width: number, about: TraceSubjects): FormattedField[] {
  const entries = Object.entries(object);
  const lengths = entries.map(([, value]) => formatValue(value).length);
  const short = lengths.filter((length) => length <= minValueWidth);
  const used = [...short, ...entries.map(([name]) => name.length + 5)].reduce(
    (sum, length) => sum + length,
    0,
  );
  const share = Math.max(minValueWidth, Math.floor((width - used) / (entries.length - short.length || 1)));
  return entries.map(([name, value]) => ({
    name,
    text: shortenValue(value, share, about),
    isSubject: containsSubject(value, about) || [...about].some((subject) => containsWord(name, subject)),
  }));
}

/**
 * Formats fields as `a = 1, b = 2, …`, dropping them from the end until the text fits or only one is left. Disk records
 * that the failure isn't about lose their long values first.
 */
function truncateFields(object: object, width: number, about: TraceSubjects, areRecords = false): string {
  const all = shortenFields(object, width, about);
  const fields = [...all];
  const format = () => joinFields(fields) + (fields.length < all.length ? ", …" : "");
  if (areRecords && all.length > 1)
    for (const field of all.slice(0, 20).reverse())
      if (!field.isSubject && field.text.length > 12 && format().length > width) field.text = "";
  while (fields.length > 1 && (fields.length > width || format().length > width))
    fields.splice(
      fields.findLastIndex(({ isSubject }) => !isSubject),
      1,
    );
  return format();
}

/**
 * Formats a value in about `width` characters. It omits whole parts instead of cutting the text off: first the elements
 * that mention no subject and the envelopes around messages, and then ever shallower objects that mention none.
 */
export function shortenValue(value: unknown, width: number, about: TraceSubjects): string {
  let text = formatValue(value, Number.POSITIVE_INFINITY);
  for (let depth = 4; depth > 0 && text.length > width; depth--) text = formatExcerpt(value, depth, about);
  const isNeeded = isContainer(value) || [...about].some((subject) => mentionsAllOf(String(value), subject));
  const maxLength = Math.max(width, isNeeded ? maxExcerptWidth : 0);
  return text.length <= maxLength ? text : `${text.slice(0, maxLength - 1)}…`;
}

/** Formats a value as in "[…, { key: x, value: 7 }]". Below `depth`, only messages and what mentions a subject remain. */
function formatExcerpt(value: unknown, depth: number, about: TraceSubjects): string {
  const whole = formatValue(value);
  if (!isContainer(value) || whole.length <= minValueWidth) return whole;
  const isArray = Array.isArray(value);
  const all = Object.entries(value).filter(([name]) => name !== "type" || !hasType(value));
  const nested = all.filter(([, item]) => isContainer(item));
  const message = nested.length === 1 && !isArray && !hasType(value) ? nested[0]?.[1] : undefined;
  if (depth < 4 && hasType(message)) return formatExcerpt(message, depth, about);
  const type = hasType(value) ? value.type : "";
  const relevant = all.filter(
    ([name, item]) => (!isArray && about.has(name)) || containsSubject(item, about),
  );
  if (depth <= 0 && relevant.length === 0)
    return hasType(nested[0]?.[1])
      ? formatExcerpt(nested[0][1], 0, about)
      : type || (isArray ? "[…]" : "{…}");
  // One subject, such as the name of a column, may be everywhere.
  const counts = relevant.map(
    ([, item]) => [...about].filter((subject) => containsSubject(item, new Set([subject]))).length,
  );
  const maxCount = counts.reduce((max, count) => Math.max(max, count), 0);
  const preferred = relevant.length > 0 ? relevant.filter((_, i) => counts[i] === maxCount) : all;
  const isCollection = isArray || all.length > 10;
  const kept = new Set(isCollection ? [preferred[0], preferred.at(depth > 1 ? -1 : 0)] : all);
  const texts = all.map((entry) => {
    if (!kept.has(entry)) return "…";
    return (isArray ? "" : `${entry[0]}: `) + formatExcerpt(entry[1], isArray ? depth : depth - 1, about);
  });
  const joined = texts.filter((text, i) => text !== "…" || texts[i - 1] !== "…").join(", ");
  return isArray ? `[${joined}]` : `${type} { ${joined} }`.trim();
}

/** Reports whether text has every segment of a key as a word, as the SQL that updates the row "accounts/k1" does. */
function mentionsAllOf(text: string, key: string): boolean {
  return text === key || key.split("/").every((segment) => containsWord(text, segment));
}

function hasType(value: unknown): value is { type: string } {
  return isContainer(value) && typeof (value as { type?: unknown }).type === "string";
}

/** Reports whether a value is an object or an array. */
export function isContainer(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/** Reports whether a write mentions one of the subjects, in a key or in a value. */
export function writeMentions(change: DiskWrite, about: TraceSubjects): boolean {
  return (
    containsSubject(change, about) ||
    [...listKeys(change)].some((name) => [...about].some((subject) => containsWord(name, subject)))
  );
}

/** Returns the keys of the records that a write sets or deletes. */
export function listKeys(change: DiskWrite): string[] {
  if (change.write === "set") return Object.keys(change.records);
  return change.write === "delete" ? [...change.records, ...Object.keys(change.set ?? {})] : [];
}

/** Reports whether a subject is one of a value's field names or primitive values, at any depth. */
export function containsSubject(value: unknown, about: TraceSubjects): boolean {
  if (typeof value !== "object" || value === null) return about.has(String(value));
  return Object.entries(value).some(
    ([name, item]) => (!Array.isArray(value) && about.has(name)) || containsSubject(item, about),
  );
}

/** Reports whether `part` occurs in `name` as a whole word. "row/s1/k1" contains "k1", but not "k". */
export function containsWord(name: string, part: string): boolean {
  for (let at = part === "" ? -1 : name.indexOf(part); at >= 0; at = name.indexOf(part, at + 1)) {
    const isWordCharacter = (character: string | undefined) =>
      character !== undefined && /[\w]/.test(character);
    if (!isWordCharacter(name[at - 1]) && !isWordCharacter(name[at + part.length])) return true;
  }
  return false;
}
