/*
 * Makes a submission's writes to properties do the same in a sandbox, where the built-ins and lib/ are frozen, and elsewhere.
 * Cost tests replace many built-ins with metered ones, so this file calls only those that are free.
 */

const { iterator } = Symbol;
const { set, defineProperty } = Reflect;

/**
 * The keys that an array, an iterator or a Map inherits, and that a sandbox can't make assignable with an accessor.
 * V8 would then copy arrays 20 times more slowly, and `console` wouldn't recognize a Map.
 */
export const structuralKeys = ["constructor", "next", iterator] as const;

/** Returns whether a key is one of `structuralKeys`. */
export function isStructuralKey(key: unknown): boolean {
  return key === "constructor" || key === "next" || key === iterator;
}

/** Like `Reflect.set`, but it also overrides a structural key that is inherited from a frozen prototype. */
export function setOverriding(target: object, key: PropertyKey, value: unknown, receiver = target): boolean {
  if (set(target, key, value, receiver)) return true;
  if (!isStructuralKey(key) || Object(receiver) !== receiver || Object.hasOwn(receiver, key)) return false;
  let owner: object | null = target;
  while (owner && !Object.hasOwn(owner, key)) owner = Object.getPrototypeOf(owner);
  const isReadOnly = owner !== null && Object.getOwnPropertyDescriptor(owner, key)?.writable === false;
  return (
    isReadOnly &&
    defineProperty(receiver, key, { value, writable: true, enumerable: true, configurable: true })
  );
}

/** Stands in for an object while one of its structural keys is assigned. */
class OverridingTarget {
  readonly object: { [key: PropertyKey]: unknown };

  constructor(object: object) {
    this.object = object as this["object"];
  }
}

for (const key of structuralKeys)
  Object.defineProperty(OverridingTarget.prototype, key, {
    get(this: OverridingTarget) {
      return this.object[key];
    },
    set(this: OverridingTarget, value: unknown) {
      // The plain assignment fails too, and throws the engine's own error.
      if (!setOverriding(this.object, key, value)) this.object[key as PropertyKey] = value;
    },
  });

let watched: Pick<Set<unknown>, "has"> | undefined;
let onWrite: (key: unknown) => void = () => {};

/** Calls `listener` whenever a submission is about to write to one of `objects`, even if it then restores the property. */
export function watchWrites(objects: typeof watched, listener: typeof onWrite): void {
  watched = objects;
  onWrite = listener;
}

/**
 * Returns the object on which compiled code assigns or deletes a property; see engine/compiler/transforms/guard-writes.ts.
 * It runs none of the submission's code, which could change `__writeKey`.
 */
export const getWriteTarget = Object.freeze(
  (object: object, key?: PropertyKey, isDeleted?: boolean): object => {
    if (watched?.has(object) && (!isDeleted || Object.hasOwn(object, key as PropertyKey))) onWrite(key);
    return isStructuralKey(key) && !isDeleted && Object(object) === object
      ? new OverridingTarget(object)
      : object;
  },
);
