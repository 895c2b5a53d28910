/** A value that a node can send or store: exactly what JSON can express. */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

/** A use of the library that can't work. The message says what happened, and what to do instead. */
export class MisuseError extends Error {
  override readonly name = "MisuseError";
}

/** What a message or a timer is called in a sentence: its type. */
export function typeOf(value: unknown, other = "a message"): string {
  const type = (value as { type?: unknown } | null | undefined)?.type;
  return typeof type === "string" ? type : other;
}

/** Why a value isn't JSON: what it contains, and what to use instead. */
export class NotJson extends Error {
  readonly #found: string;
  readonly #instead: string;

  constructor(found: string, instead: string) {
    super(found);
    this.#found = found;
    this.#instead = instead;
  }

  /** `what` begins the sentence, as in `n1 sent`; `where` ends it, as in `to n2 in "Store"`. */
  sentence(what: string, where: string): string {
    return `${what} ${this.#found} ${where}: only JSON values can be kept or sent, so ${this.#instead}`;
  }
}

const deepest = 64;
const notFinite = "look where it comes from: a sum with undefined, or a division by 0";

/** The same as `jsonCopy`, with a whole sentence for the error. */
export function copyAndFreeze<T>(value: T, what: string, where: () => string): T {
  try {
    return jsonCopy(value);
  } catch (error) {
    throw error instanceof NotJson ? new MisuseError(error.sentence(what, where())) : error;
  }
}

/** A frozen deep copy of a JSON value, and in `fingerprint` a hash of it. Throws `NotJson`. */
export function jsonCopy<T>(value: T): T {
  fingerprint = 0x2545f491;
  return copy(value, 0) as T;
}

/** The hash of what `jsonCopy` copied last. */
export let fingerprint = 0;

/** One shared empty list, because many messages have one. */
const emptyList = Object.freeze([]);

function copy(value: unknown, depth: number): unknown {
  switch (typeof value) {
    case "string":
      addText(value);
      return value;
    case "number":
      if (!Number.isFinite(value)) throw new NotJson(String(value), notFinite);
      add(value | 0);
      if ((value | 0) !== value) add(Math.floor(value / 4294967296) ^ Math.floor((value % 1) * 2147483648));
      return value;
    case "boolean":
      add(value ? 3 : 5);
      return value;
    case "object":
      if (value !== null) return copyOfObject(value, depth);
      add(7);
      return null;
    default:
      throw new NotJson(article(typeof value), remedy(value));
  }
}

function copyOfObject(value: object, depth: number): unknown {
  if (depth > deepest)
    throw new NotJson("a value that is nested too deeply, or contains itself", "send flat data");
  if (Array.isArray(value)) {
    add(value.length ^ 0x1b87);
    if (value.length === 0) return emptyList;
    const result = new Array(value.length);
    for (let i = 0; i < value.length; i++) result[i] = copy(value[i], depth + 1);
    return Object.freeze(result);
  }
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    throw new NotJson(article(nameOf(prototype)), remedy(value));
  }
  // Field by field: a spread is quick to make and slow to freeze (measured: 337 ns against 149 for a message of four).
  const result: Record<string, unknown> = prototype === null ? Object.create(null) : {};
  for (const key in value) {
    if (key === "__proto__" && prototype !== null)
      throw new NotJson('a field called "__proto__"', "give it another name");
    add(key.length ^ (key.charCodeAt(0) << 8) ^ (key.charCodeAt(key.length - 1) << 16));
    result[key] = copy((value as Record<string, unknown>)[key], depth + 1);
  }
  return Object.freeze(result);
}

function addText(text: string): void {
  let hash = fingerprint ^ text.length;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  fingerprint = hash ^ (hash >>> 15);
}

function add(word: number): void {
  fingerprint = Math.imul(fingerprint ^ word ^ (fingerprint >>> 15), 0x01000193);
}

function nameOf(prototype: { constructor?: unknown }): string {
  return typeof prototype.constructor === "function" ? prototype.constructor.name : "object with a prototype";
}

function article(noun: string): string {
  if (noun === "undefined") return noun;
  return `${/^[aeiou]/i.test(noun) ? "an" : "a"} ${noun}`;
}

function remedy(value: unknown): string {
  if (value === undefined) return "use null, or leave the field out";
  if (typeof value === "bigint") return "use a number or a string";
  if (value instanceof Map || value instanceof Set) return "use [...it] instead";
  if (value instanceof Date) return "use a number of ms";
  if (typeof value === "function" || typeof value === "symbol") return "use data";
  return "use a plain object with its fields";
}

/** A text that is the same for equal JSON values, because the fields of objects are sorted. */
export function canonical(value: unknown): string {
  // A quote inside must not look like the end of the text.
  if (typeof value === "string") return value.includes('"') ? JSON.stringify(value) : `"${value}"`;
  if (value === null || typeof value !== "object") return String(value);
  let text = "";
  if (Array.isArray(value)) {
    for (const item of value) text += `${canonical(item)},`;
    return `[${text}]`;
  }
  for (const key of sortedKeys(value))
    text += `${key}:${canonical((value as Record<string, unknown>)[key])},`;
  return `{${text}}`;
}

/** Most objects have a few fields, and for these an insertion sort is done before `sort` has made its buffers. */
function sortedKeys(value: object): string[] {
  const keys = Object.keys(value);
  if (keys.length > 8) return keys.sort();
  for (let i = 1; i < keys.length; i++) {
    const key = keys[i] as string;
    let place = i;
    for (; place > 0 && (keys[place - 1] as string) > key; place--) keys[place] = keys[place - 1] as string;
    keys[place] = key;
  }
  return keys;
}

/** The key of a timer: equal timers have equal keys. A timer that is a string is its own key. */
export function timerKey(timer: unknown): string {
  return typeof timer === "string" ? timer : `\0${canonical(timer)}`;
}
