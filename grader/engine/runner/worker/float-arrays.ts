/*
 * Hides the bits of NaNs. V8 alters a signaling NaN or not depending on what the code that handles it has seen before,
 * and all instances of a submission share that feedback. With the bits in view, each array literal would be one bit of
 * memory that survives a crash. The only way to see them is to store a NaN in a buffer, so every store canonicalizes it.
 */

type Method = (this: unknown, ...args: unknown[]) => unknown;

const { apply, construct, getOwnPropertyDescriptor, getPrototypeOf, ownKeys } = Reflect;
// Cost tests replace these with versions that charge, and the conversions below are ours.
const NativeProxy = Proxy;
const arrayFrom = Array.from;
const typedArrayPrototype = getPrototypeOf(Uint8Array.prototype) as object;
const getByteLength = getOwnPropertyDescriptor(ArrayBuffer.prototype, "byteLength")?.get as Method;

/** An older browser lacks 16-bit floats. */
const floatTypes = ["Float16", "Float32", "Float64"].filter((type) => `${type}Array` in globalThis);

function canonicalize(value: unknown): number {
  const number = +(value as number);
  return Number.isNaN(number) ? Number.NaN : number;
}

const canonicalizeAll = (values: unknown) => arrayFrom(values as ArrayLike<unknown>, canonicalize);

/** Makes the setters of `DataView` canonicalize, in the whole process. */
export function canonicalizeDataViews(): void {
  for (const name of floatTypes.map((type) => `set${type}`)) {
    const original = Reflect.get(DataView.prototype, name) as Method;
    Reflect.set(
      DataView.prototype,
      name,
      function (this: unknown, offset: unknown, value: unknown, isLittle: unknown) {
        return apply(original, this, [offset, canonicalize(value), isLittle]);
      },
    );
  }
}

/** Returns replacements for `Float64Array` and its relatives, whose instances are proxies for the real ones. */
export function createFloatArrays(): { [name: string]: unknown } {
  return Object.fromEntries(floatTypes.map((type) => [`${type}Array`, createFloatArray(`${type}Array`)]));
}

function createFloatArray(name: string): unknown {
  const Native = Reflect.get(globalThis, name) as Float64ArrayConstructor;
  /** The real array behind each proxy. None of them may ever reach the submission. */
  const targets = new WeakMap<object, object>();
  const wrap = (target: object, prototype: object) => {
    const proxy = new NativeProxy(target, createTraps(prototype));
    targets.set(proxy, target);
    return proxy;
  };
  class FloatArray {
    static readonly BYTES_PER_ELEMENT = Native.BYTES_PER_ELEMENT;
    static from = (...args: [ArrayLike<unknown>]) => new FloatArray(arrayFrom(...args));
    static of = (...values: unknown[]) => new FloatArray(values);

    constructor(source?: unknown, ...range: unknown[]) {
      // The getter throws if the object only poses as a buffer.
      const isBuffer = source instanceof ArrayBuffer && (apply(getByteLength, source, []) as number) >= 0;
      const first = isBuffer || Object(source) !== source ? source : canonicalizeAll(source);
      // biome-ignore lint/correctness/noConstructorReturn: only a proxy can intercept stores to elements.
      return wrap(construct(Native, [first, ...range]), new.target.prototype);
    }
  }
  const forward = (key: PropertyKey, original: Method): Method =>
    function (...args) {
      const target = targets.get(this as object);
      const result = apply(original, target, prepareArguments(key, args, target, this));
      if (target && result === target) return this;
      return createsArray.has(key) ? wrap(result as object, FloatArray.prototype) : result;
    };
  Object.defineProperty(FloatArray, "name", { value: name });
  Object.defineProperty(FloatArray.prototype, "BYTES_PER_ELEMENT", { value: Native.BYTES_PER_ELEMENT });
  for (const key of ownKeys(typedArrayPrototype).filter((key) => key !== "constructor")) {
    const { value, get } = getOwnPropertyDescriptor(typedArrayPrototype, key) as PropertyDescriptor;
    Object.defineProperty(
      FloatArray.prototype,
      key,
      get ? { get: forward(key, get) } : { value: forward(key, value) },
    );
  }
  return FloatArray;
}

const createsArray = new Set<PropertyKey>("filter map slice subarray toReversed toSorted with".split(" "));

/** Canonicalizes whatever a method is about to store, and has its callback see the proxy in place of the real array. */
function prepareArguments(method: PropertyKey, args: unknown[], target: unknown, proxy: unknown): unknown[] {
  const [first, ...rest] = args;
  if (method === "fill") return [canonicalize(first), ...rest];
  if (method === "set") return [canonicalizeAll(first), ...rest];
  if (method === "with") return [first, canonicalize(rest[0])];
  if (typeof first !== "function") return args;
  const callback: Method = function (...values) {
    if (values[values.length - 1] === target) values[values.length - 1] = proxy;
    const result = apply(first, this, values);
    return method === "map" ? canonicalize(result) : result;
  };
  return [callback, ...rest];
}

/** The real array has only elements, since a getter on it or its prototype would be called with it as `this`. */
function createTraps(prototype: object): ProxyHandler<object> {
  return {
    get: (target, key, proxy) =>
      Object.hasOwn(target, key) ? Reflect.get(target, key) : Reflect.get(prototype, key, proxy),
    set: (target, key, value) =>
      typeof key === "string" && String(Number(key)) === key && Reflect.set(target, key, canonicalize(value)),
    getPrototypeOf: () => prototype,
    defineProperty: () => false,
    setPrototypeOf: () => false,
    preventExtensions: () => false,
  };
}
