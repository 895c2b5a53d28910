/* Vitest doesn't check types, so a misspelled or malformed option would otherwise be ignored. */

import { describeShape, MisuseError } from "#lib/sim";
import { joinWords } from "#lib/text";

/** Throws the error for a value that isn't what `where` expects. */
export function rejectValue(value: unknown, where: string, expected: string): never {
  throw new MisuseError(`Expected ${where} to be ${expected}, got ${describeShape(value)}.`);
}

/** Returns whether a value is an object with named fields, as opposed to an array, a map or a promise. */
export function isRecord(value: unknown): value is object {
  return Object.prototype.toString.call(value) === "[object Object]";
}

/** Requires an object that has no keys but the `known` ones. */
export function checkKeys(value: unknown, where: string, known: readonly string[]): void {
  if (!isRecord(value)) rejectValue(value, where, `an object with ${joinWords(known, "or")}`);
  checkNames(Object.keys(value), where, known);
}

/** Requires an array of distinct names, each of which is `known`. */
export function checkNames(names: unknown, where: string, known: readonly string[]): void {
  if (!Array.isArray(names)) rejectValue(names, where, "an array");
  for (const [i, name] of names.entries()) {
    if (!known.includes(name))
      throw new MisuseError(
        `Unknown name ${describeShape(name)} in ${where}. Use ${joinWords(known, "or")}.`,
      );
    if (names.indexOf(name) < i) throw new MisuseError(`"${name}" is in ${where} twice. List it once.`);
  }
}

/** Requires an integer of at least `min`. */
export function checkInteger(value: unknown, where: string, min = 1): void {
  if (!Number.isSafeInteger(value) || (value as number) < min)
    rejectValue(value, where, `an integer of at least ${min}`);
}

/** Requires a synchronous function that can be called without `new`. */
export function checkFunction(value: unknown, where: string, example: string): void {
  if (typeof value !== "function") rejectValue(value, where, `a function, such as ${example}`);
  if (value === String || value === Number || value === Boolean) return;
  const tag = Object.prototype.toString.call(value);
  const isAsync = tag === "[object AsyncFunction]" || tag === "[object AsyncGeneratorFunction]";
  // A class's prototype can't be replaced, whereas a plain function's can, unless the function is frozen.
  const isClass =
    Object.getOwnPropertyDescriptor(value, "prototype")?.writable === false && !Object.isFrozen(value);
  if (!isAsync && !isClass) return;
  const found = isClass ? "a class" : "an async function";
  throw new MisuseError(`Expected ${where} to be a plain function, such as ${example}, got ${found}.`);
}
