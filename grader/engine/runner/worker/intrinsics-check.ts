/** Returns the ECMAScript built-ins. Node's own globals are left out because they change as Node loads them lazily. */
export function listIntrinsics(): unknown[] {
  return listIntrinsicNames().map((name) => Reflect.get(globalThis, name));
}

function listIntrinsicNames(): string[] {
  const valueTypes = /BigInt|Boolean|Function|Number|Object|Promise|Proxy|RegExp|String|Symbol|\w*Error/;
  const collections = /\w*Array|ArrayBuffer|DataView|Map|Set|WeakMap|WeakSet/;
  const functionsAndNamespaces = /parseInt|parseFloat|isNaN|isFinite|JSON|Math|Reflect/;
  const names = new RegExp(`^(${valueTypes.source}|${collections.source}|${functionsAndNamespaces.source})$`);
  return Object.getOwnPropertyNames(globalThis).filter((name) => names.test(name));
}

/** Returns objects that lead to the built-ins that no global refers to, such as the prototypes of iterators. */
export function listHiddenIntrinsics(): unknown[] {
  const iterator = [].values() as { drop?(count: number): unknown };
  const { Iterator } = globalThis as { Iterator?: { from(iterator: object): unknown } };
  const samples = [
    ...[iterator, new Map().keys(), new Set().keys(), ""[Symbol.iterator](), "".matchAll(/./g)],
    ...[iterator.drop?.(0), Iterator?.from({ next() {} })],
    ...[function* () {}, async () => {}, async function* () {}],
  ];
  // In V8, all errors share the accessors of their `stack` property.
  const { get, set } = Object.getOwnPropertyDescriptor(new Error(), "stack") ?? {};
  return [...samples.map((sample) => sample && Object.getPrototypeOf(sample)), get, set];
}

/**
 * Records the properties of some objects, two levels deep. It detects that a submission has patched a built-in, which would
 * affect the later tests.
 */
export class IntrinsicsSnapshot {
  readonly #objects: ObjectRecord[] = [];
  /** The objects whose properties are recorded. */
  readonly recorded = new Set<unknown>();

  constructor(roots: readonly unknown[]) {
    let level = roots;
    for (let depth = 0; depth <= 2; depth++) {
      const next: unknown[] = [];
      for (const object of level) {
        if (!isObject(object) || this.recorded.has(object)) continue;
        this.recorded.add(object);
        const keys = Reflect.ownKeys(object);
        const properties = keys.map((key) => Object.getOwnPropertyDescriptor(object, key) ?? {});
        this.#objects.push({ object, keys, properties });
        next.push(Object.getPrototypeOf(object), ...properties.map(({ value }) => value));
      }
      level = next;
    }
  }

  /** Puts back each property that was added, changed or deleted, if it can, and returns the name of the first one. */
  restore(): string | undefined {
    const changed: PropertyKey[] = [];
    for (const { object, keys, properties } of this.#objects) {
      for (let i = 0; i < keys.length; i++) {
        const key = keys[i] as PropertyKey;
        const before = properties[i] as PropertyDescriptor;
        // This runs after every test, so it skips the likes of a function's name, which no assignment can change.
        if (before.writable === false) continue;
        const now = Object.getOwnPropertyDescriptor(object, key);
        if (Object.is(now?.value, before.value) && now?.get === before.get) continue;
        changed.push(key);
        Reflect.defineProperty(object, key, before);
      }
      const keysNow = Reflect.ownKeys(object);
      if (keysNow.length === keys.length) continue;
      for (const key of keysNow.filter((key) => !keys.includes(key))) {
        changed.push(key);
        Reflect.deleteProperty(object, key);
      }
    }
    return changed[0]?.toString();
  }
}

interface ObjectRecord {
  readonly object: object;
  readonly keys: readonly PropertyKey[];
  readonly properties: readonly PropertyDescriptor[];
}

function isObject(value: unknown): value is object {
  return (typeof value === "object" || typeof value === "function") && value !== null;
}
