/*
 * The values that generated tests draw from. They are shared so that every suite covers the same edge cases, and so
 * that adding one here strengthens all the chapters at once.
 */

import { Stream } from "#lib/random";
import type { Json, NodeId } from "#lib/sim";
import type { Choices } from "./choices.ts";
import { getSettings } from "./context/settings.ts";

/**
 * Returns a string unchanged under base seed 0, and with a prefix such as "qd" under any other. All strings get the
 * same prefix, so their order and their prefix relations are preserved. Scripted tests use this for keys and values,
 * so that answers memorized at home are useless in class.
 *
 * @example
 * const x = vary("x"); // "x" at home; "qdx" with another seed
 * const y = vary("y"); // "y" at home; "qdy" with that seed
 */
export function vary(text: string): string {
  const { seed } = getSettings();
  if (seed === 0) return text;
  const random = new Stream(seed, "vary");
  return String.fromCharCode(97 + random.int(26), 97 + random.int(26)) + text;
}

/**
 * Returns `usual` under base seed 0, and a different integer from `min` to `max` under any other. The same arguments
 * always give the same result.
 *
 * @example
 * const firstTerm = varyNumber(1, 1, 500);
 */
export function varyNumber(usual: number, min: number, max: number): number {
  const { seed } = getSettings();
  if (seed === 0) return usual;
  const value = new Stream(seed, "vary", usual, min, max).between(min, max - 1);
  return value < usual ? value : value + 1;
}

/**
 * Draws any JSON value except null. Values repeat often, and include those that JavaScript treats as false. They shrink
 * to v1, v2 and v3, which a reader can't mistake for keys or for words.
 */
export function drawValue(random: Choices): Exclude<Json, null> {
  const x = vary("v1");
  const y = vary("v2");
  if (!random.chance(0.5)) return random.pick([x, y, vary("v3")]);
  return random.pick<Exclude<Json, null>>([
    0,
    "",
    false,
    1,
    "1",
    -10.5,
    true,
    "null",
    [],
    {},
    [x, y],
    [y, x],
    [null],
    // These two are equal as JSON values, but not as JSON text.
    { a: x, b: [2] },
    { b: [2], a: x },
    { a: y, b: [2] },
  ]);
}

/** Draws any JSON value, including null. */
export function drawJson(random: Choices): Json {
  return random.chance(0.12) ? null : drawValue(random);
}

/** Keys that are prefixes of each other, sort differently as numbers or by locale, or contain a likely separator. */
const awkwardKeys = "k1|k2|k1k2|K2|k9|k10|k1/k2|k1:k2|k1,k2|k1 k2|é|k1-|_k1".split("|");

/** Options for {@link drawKeys}. */
export interface KeyOptions {
  /** Whether to include the empty string and strings of digits, which objects enumerate out of insertion order. */
  readonly allowUnusual?: boolean;
}

/** Draws `count` distinct keys. Draw a few at the start of a run and pick among them, so that operations collide. */
export function drawKeys(random: Choices, count: number, options: KeyOptions = {}): string[] {
  const remaining = [...awkwardKeys.map(vary), ...(options.allowUnusual ? ["", "9", "10"] : [])];
  return Array.from(
    { length: count },
    (_, i) => remaining.splice(random.int(remaining.length || 1), 1)[0] ?? vary(`key${i}`),
  );
}

/** Draws `count` distinct node IDs, such as n1, n2 and n11. They are ordinary names, but not always in sorted order. */
export function drawNodeIds(random: Choices, count: number, prefix = "n"): NodeId[] {
  const numbers = Array.from({ length: Math.max(12, count) }, (_, i) => i + 1);
  const isConsecutive = !random.chance(0.5);
  const drawId = () => `${prefix}${numbers.splice(isConsecutive ? 0 : random.int(numbers.length), 1)[0]}`;
  // In a list of their own, these decisions can go without changing the meaning of the later ones.
  return random.list(count, count, drawId, "max");
}

/** Draws a clock reading in ms: often 0, and otherwise anything up to a present-day Unix time. */
export function drawTime(random: Choices): number {
  return random.chance(0.75) ? random.size(0, 2 ** 41) : 0;
}
