/*
 * Makes everything that instances of a submission have in common immutable, in the manner of Hardened JavaScript
 * (https://hardenedjs.org). Nodes that share a process then have nowhere to leave a message for each other, and can't
 * patch the sandbox's own code, such as the step counter.
 */

import { types } from "node:util";
import { engineGlobals, floatArrayNames } from "#engine/compiler/built-ins.ts";
import { installTraps } from "#lib/sim";
import { listHiddenIntrinsics } from "../worker/intrinsics-check.ts";
import { NativeProxy } from "../worker/metering/cost-rules.ts";
import { createSafeGlobals, deleteRemovedMembers } from "../worker/safe-globals.ts";
import { deleteNewerMethods } from "../worker/standard-methods.ts";
import { isStructuralKey, setOverriding, structuralKeys } from "../worker/write-target.ts";

const frozen = new WeakSet<object>();

/**
 * Freezes some values and all that can be reached from them, through properties, accessors and prototypes.
 *
 * @param prepare Is called with each object before it is frozen.
 * @throws Error on reaching an object that stays mutable when it is frozen, such as a `Map`.
 */
export function freezeTransitively(
  roots: unknown[],
  prepare: (object: object) => void = allowOverriding,
): void {
  const { isMap, isSet, isWeakMap, isWeakSet, isDate, isRegExp, isAnyArrayBuffer, isNativeError } = types;
  const tests = [isMap, isSet, isWeakMap, isWeakSet, isDate, isRegExp, isAnyArrayBuffer, isNativeError];
  while (roots.length > 0) {
    const object = roots.pop() as object;
    if (Object(object) !== object || frozen.has(object)) continue;
    if (ArrayBuffer.isView(object) || tests.some((test) => test(object)))
      throw new Error(`Nodes would share a mutable ${object.constructor.name}`);
    prepare(object);
    frozen.add(Object.freeze(object));
    roots.push(Object.getPrototypeOf(object));
    for (const key of Reflect.ownKeys(object)) {
      const { value, get, set } = Object.getOwnPropertyDescriptor(object, key) as PropertyDescriptor;
      roots.push(value, get, set);
    }
  }
}

/**
 * Removes whatever has hidden state or reads a clock, and freezes the rest, including the global object.
 *
 * @param keepsNodeGlobals Leaves `process` and the like in place, so that tests can attack the defenses behind this one.
 */
export function harden(keepsNodeGlobals: boolean, hasFloatArrays: boolean): void {
  deleteNewerMethods();
  allowAssigningStructuralKeys();
  deleteRemovedMembers(["Array", "RegExp", "Math"]);
  hideNaNBits(hasFloatArrays);
  const safeGlobals = createSafeGlobals();
  for (const [name, value] of Object.entries(safeGlobals)) Object.defineProperty(globalThis, name, { value });
  installTraps();
  const names = new Set<PropertyKey>([...engineGlobals, ...Object.keys(safeGlobals)]);
  const shared = [...names].flatMap((name) => (name === "globalThis" ? [] : [Reflect.get(globalThis, name)]));
  // A submission can't name `Promise`, which catches exceptions, but the loader and Node's own code use it.
  shared.push(Promise, ...listHiddenIntrinsics(), Object.getPrototypeOf(globalThis));
  for (const name of keepsNodeGlobals ? [] : Reflect.ownKeys(globalThis))
    if (!names.has(name)) Reflect.deleteProperty(globalThis, name);
  freezeTransitively(shared);
  if (keepsNodeGlobals) Object.freeze(globalThis);
  else freezeTransitively([globalThis]);
}

/**
 * V8 alters a signaling NaN or not depending on what the code that handles it has seen before, so with its bits in view, each
 * array literal would be one bit of memory that survives a crash. Only a float array or a `DataView` can show them.
 */
function hideNaNBits(hasFloatArrays: boolean): void {
  // A submission that may use one, even through lib, has a process for each node, and is compiled anew for each.
  if (!hasFloatArrays) for (const name of floatArrayNames) Reflect.deleteProperty(globalThis, name);
  for (const name of ["setFloat16", "setFloat32", "setFloat64"] as const) {
    const original = DataView.prototype[name];
    DataView.prototype[name] = function (offset, value, isLittleEndian) {
      const number = +value;
      original.call(this, offset, Number.isNaN(number) ? Number.NaN : number, isLittleEndian);
    };
  }
}

/**
 * Keeps the formatting of a stack trace from running a getter for the error's name or message. If that formatted another
 * trace, V8 would ignore the exceptions that it met, and a submission could use this in place of `try`.
 */
export function simplifyStackTraceHeaders(): void {
  Error.prepareStackTrace = (error, frames) => {
    const message = Object.getOwnPropertyDescriptor(error, "message")?.value;
    return [typeof message === "string" ? `Error: ${message}` : "Error", ...frames].join("\n    at ");
  };
}

/** Lets the built-ins that assign properties override a structural key, as compiled code does by itself. */
function allowAssigningStructuralKeys(): void {
  const { assign } = Object;
  const traps: ProxyHandler<object> = { set: (target, key, value) => setOverriding(target, key, value) };
  Reflect.set = setOverriding;
  Object.assign = (target: object, ...sources: unknown[]) => {
    let isOverriding = false;
    for (const source of sources) isOverriding ||= hasStructuralKey(Object(source));
    if (!isOverriding || Object(target) !== target) return assign(target, ...sources);
    assign(new NativeProxy(target, traps), ...sources);
    return target;
  };
}

/** Every prototype has one of these keys. */
function hasStructuralKey(object: object): boolean {
  for (const key of structuralKeys) if (Object.hasOwn(object, key)) return true;
  return false;
}

/**
 * If an object is a prototype, turns its properties into accessors. Otherwise, freezing it would make assignments to the
 * objects that inherit from it throw, such as `this.name = "MyError"`, `counts["constructor"] = 1` and `list.push = log`.
 */
function allowOverriding(prototype: object): void {
  if (!hasStructuralKey(prototype)) return;
  for (const name of Reflect.ownKeys(prototype)) {
    if (isStructuralKey(name) && prototype !== Object.prototype) continue;
    const property = Object.getOwnPropertyDescriptor(prototype, name);
    if (!property?.writable || !property.configurable) continue;
    const original: unknown = property.value;
    Object.defineProperty(prototype, name, {
      // Through `original`, freezing still reaches the value, and `listMethods` tells a method from a real getter.
      get: Object.assign(() => original, { original }),
      set(value: unknown) {
        Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true });
      },
    });
  }
}
