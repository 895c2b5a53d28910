/* Looks for a client's strings in data whose layout is unknown. */

import { attempt } from "#support/attempt.ts";

const cache = new WeakMap<object, ReadonlySet<string>>();

/**
 * Returns the strings in some data, at any depth: its values, what serialized JSON holds, and the segments of texts such
 * as "row/x" and "0,A". A key that is a plain word is left out, because it may be the name of a field.
 */
export function listStrings(data: object): ReadonlySet<string> {
  const known = cache.get(data);
  if (known) return known;
  const strings = new Set<string>();
  addStrings(data, strings);
  cache.set(data, strings);
  return strings;
}

function addStrings(data: unknown, strings: Set<string>): void {
  if (typeof data === "string") {
    for (const text of [data, ...data.split(/[/:=|]/), ...data.split(/[/:=|,;\s]/)]) strings.add(text);
    addStrings(parseJson(data), strings);
  } else if (Array.isArray(data)) {
    for (const item of data) addStrings(item, strings);
  } else if (typeof data === "object" && data !== null) {
    for (const [key, item] of Object.entries(data)) {
      if (!/^[a-z]+$/i.test(key)) addStrings(key, strings);
      addStrings(item, strings);
    }
  }
}

/** Parses a string as a JSON object, array or string, or returns undefined if it is none of those. */
export function parseJson(text: string): unknown {
  return /^["[{]/.test(text) ? attempt(() => JSON.parse(text)) : undefined;
}
