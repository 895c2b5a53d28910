/** A value that JSON can represent. Messages, timers and disk contents must be of this type. */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

/** Thrown when a library API is used incorrectly. The message describes the mistake and how to fix it. */
export class MisuseError extends Error {
  override readonly name = "MisuseError";
}

/** Returns the `type` field of a message or timer, or `fallback` if it has none. */
export function getTypeName(value: unknown, fallback = "a message"): string {
  const type = (value as { type?: unknown } | null | undefined)?.type;
  return typeof type === "string" ? type : fallback;
}

/** Thrown by {@link copyJson} for a value that isn't JSON. Callers add context with `formatMessage`. */
export class NotJsonError extends Error {
  readonly #found: string;
  readonly #remedy: string;
  /** The names of the fields that lead to the offending value, outermost first. */
  readonly path: string[] = [];

  constructor(found: string, remedy: string) {
    super(found);
    this.#found = found;
    this.#remedy = remedy;
  }

  /**
   * Builds the full error message from an `action` such as `n1 sent` and a `where` such as
   * `to n2 in "Store"`.
   */
  formatMessage(action: string, where: string): string {
    const field =
      this.path.length > 0 && this.path.length <= maxPathLength ? ` (see "${this.path.join(".")}")` : "";
    return `${action} ${this.#found} ${where}: only JSON values can be stored or sent, so ${this.#remedy}${field}`;
  }
}

const maxDepth = 64;
/** A longer path, such as that of a circular value, would bury the message. */
const maxPathLength = 8;
const nonFiniteRemedy = "check for arithmetic on undefined or a division by zero";

/**
 * Returns a deeply frozen copy of a JSON value.
 *
 * @param action - The start of the error message, such as `"n1 sent"`.
 * @param where - Returns the destination for the error message, such as `"to n2"`.
 * @throws {@link MisuseError} if `value` is not a JSON value.
 */
export function copyAndFreeze<T>(value: T, action: string, where: () => string): T {
  try {
    return copyJson(value);
  } catch (error) {
    throw error instanceof NotJsonError ? new MisuseError(error.formatMessage(action, where())) : error;
  }
}

/**
 * Returns a deeply frozen copy of a JSON value, and stores the value's hash in {@link fingerprint}.
 *
 * @throws {@link NotJsonError} if `value` is not a JSON value.
 */
export function copyJson<T>(value: T): T {
  /**
   * The hash of the value most recently copied by {@link copyJson}. A module variable avoids allocating a
   * result pair.
   */
  fingerprint = 0x2545f491;
  return copy(value, 0) as T;
}

export let fingerprint = 0;

/** Many messages contain an empty array, so all copies share this one. */
const emptyArray = Object.freeze([]);

function copy(value: unknown, depth: number): unknown {
  switch (typeof value) {
    case "string":
      hashText(value);
      return value;
    case "number":
      if (!Number.isFinite(value)) throw new NotJsonError(String(value), nonFiniteRemedy);
      hashWord(value | 0);
      if ((value | 0) !== value)
        hashWord(Math.floor(value / 4294967296) ^ Math.floor((value % 1) * 2147483648));
      return value;
    case "boolean":
      hashWord(value ? 3 : 5);
      return value;
    case "object":
      if (value !== null) return copyObject(value, depth);
      hashWord(7);
      return null;
    default:
      throw new NotJsonError(withArticle(typeof value), suggestRemedy(value));
  }
}

function copyObject(value: object, depth: number): unknown {
  if (depth > maxDepth) throw new NotJsonError("a value that is circular or nested too deeply", "flatten it");
  if (Array.isArray(value)) {
    hashWord(value.length ^ 0x1b87);
    if (value.length === 0) return emptyArray;
    const result = new Array(value.length);
    for (let i = 0; i < value.length; i++) result[i] = copy(value[i], depth + 1);
    return Object.freeze(result);
  }
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    throw new NotJsonError(withArticle(getClassName(prototype)), suggestRemedy(value));
  }
  // Objects built by spreading are slow to freeze: 337 ns versus 149 ns for a message with four fields.
  const result: Record<string, unknown> = prototype === null ? Object.create(null) : {};
  for (const key in value) {
    if (key === "__proto__" && prototype !== null)
      throw new NotJsonError('a field called "__proto__"', "rename it");
    hashWord(key.length ^ (key.charCodeAt(0) << 8) ^ (key.charCodeAt(key.length - 1) << 16));
    try {
      result[key] = copy((value as Record<string, unknown>)[key], depth + 1);
    } catch (error) {
      if (error instanceof NotJsonError) error.path.unshift(key);
      throw error;
    }
  }
  return Object.freeze(result);
}

function hashText(text: string): void {
  let hash = fingerprint ^ text.length;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  fingerprint = hash ^ (hash >>> 15);
}

function hashWord(word: number): void {
  fingerprint = Math.imul(fingerprint ^ word ^ (fingerprint >>> 15), 0x01000193);
}

function getClassName(prototype: { constructor?: unknown }): string {
  return typeof prototype.constructor === "function" ? prototype.constructor.name : "object with a prototype";
}

function withArticle(noun: string): string {
  if (noun === "undefined") return noun;
  return `${/^[aeiou]/i.test(noun) ? "an" : "a"} ${noun}`;
}

function suggestRemedy(value: unknown): string {
  if (value === undefined) return "find out why the value is missing. If that is intended, use null";
  if (typeof value === "bigint") return "use a number or a string";
  if (value instanceof Map || value instanceof Set) return "convert it to an array";
  if (value instanceof Date) return "use a number of milliseconds";
  if (typeof value === "function" || typeof value === "symbol") return "use plain data";
  return "copy its fields into a plain object";
}

/**
 * Returns a string that is identical for equal JSON values, regardless of the order of their fields. Use it
 * to compare values or as a `Map` key. The result is not valid JSON.
 *
 * @example
 * ```ts
 * canonical({ a: 1, b: 2 }) === canonical({ b: 2, a: 1 }); // true
 * ```
 */
export function canonical(value: unknown): string {
  // Escaping is slow, so do it only if an embedded quote could be mistaken for the end of the string.
  if (typeof value === "string") return value.includes('"') ? JSON.stringify(value) : `"${value}"`;
  if (value === null || typeof value !== "object") return String(value);
  let text = "";
  if (Array.isArray(value)) {
    for (const item of value) text += `${canonical(item)},`;
    return `[${text}]`;
  }
  for (const key of getSortedKeys(value))
    text += `${key}:${canonical((value as Record<string, unknown>)[key])},`;
  return `{${text}}`;
}

/**
 * Returns an object's keys in sorted order. For small objects, insertion sort is faster than `Array.sort`.
 */
function getSortedKeys(value: object): string[] {
  const keys = Object.keys(value);
  if (keys.length > 8) return keys.sort();
  for (let i = 1; i < keys.length; i++) {
    const key = keys[i] as string;
    let j = i;
    for (; j > 0 && (keys[j - 1] as string) > key; j--) keys[j] = keys[j - 1] as string;
    keys[j] = key;
  }
  return keys;
}

/** Returns the string that identifies a timer. Equal timers have equal keys, and a string is its own key. */
export function timerKey(timer: unknown): string {
  return typeof timer === "string" ? timer : `\0${canonical(timer)}`;
}
