/** The language's own objects. What Node adds to them changes by itself. */
export function listIntrinsics(): unknown[] {
  const names =
    /^(Array|ArrayBuffer|BigInt|Boolean|DataView|Error|Function|JSON|Map|Math|Number|Object|Promise|Proxy|Reflect|RegExp|Set|String|Symbol|WeakMap|WeakSet|\w+Array|\w+Error|parseInt|parseFloat|isNaN|isFinite)$/;
  return Object.getOwnPropertyNames(globalThis)
    .filter((name) => names.test(name))
    .map((name) => (globalThis as { [name: string]: unknown })[name]);
}

/**
 * Notes what some objects are made of, two steps deep, to see later whether the work has changed them: the next suite would find what this
 * one has left.
 */
export class IntrinsicsSnapshot {
  readonly #seen: [object, PropertyKey[], unknown[]][] = [];

  constructor(roots: readonly unknown[]) {
    const met = new Set<unknown>();
    const visit = (value: unknown, depth: number) => {
      if (!isObject(value) || met.has(value)) return;
      met.add(value);
      const keys = Reflect.ownKeys(value);
      const values = keys.map((key) => read(value, key));
      this.#seen.push([value, keys, values]);
      if (depth === 0) return;
      for (const one of values) visit(one, depth - 1);
      visit(Object.getPrototypeOf(value), depth - 1);
    };
    for (const root of roots) visit(root, 2);
  }

  isUnchanged(): boolean {
    return this.#seen.every(
      ([object, keys, values]) =>
        Reflect.ownKeys(object).length === keys.length &&
        keys.every((key, i) => Object.is(read(object, key), values[i])),
    );
  }
}

function isObject(value: unknown): value is object {
  return (typeof value === "object" || typeof value === "function") && value !== null;
}

/** A field's value, or what computes it. */
function read(object: object, key: PropertyKey): unknown {
  const field = Object.getOwnPropertyDescriptor(object, key);
  return field && ("value" in field ? field.value : field.get);
}
