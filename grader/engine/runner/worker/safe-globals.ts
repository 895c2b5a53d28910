/* Gives a submission the built-ins that engine/compiler/built-ins.ts lists, in a sandbox and everywhere else. */

import { intlMembers, removedMembers, replacedGlobals } from "#engine/compiler/built-ins.ts";
import "./polyfills.ts";

// Cost tests replace this global with one that charges for copying, and the copies below are ours.
const Bytes = Uint8Array;

const viewBytes = (source: ArrayBuffer | ArrayBufferView) =>
  ArrayBuffer.isView(source) ? new Bytes(source.buffer, source.byteOffset, source.byteLength) : source;

/**
 * Returns replacements for the globals that are useful to a submission, but that can't be shared as they are. Node
 * implements most of them in JavaScript, and its objects and errors lead to mutable internals, so none of those may reach
 * the submission. Arguments are checked first, because Node describes a wrong one by calling back into it.
 */
export function createSafeGlobals(): { readonly [name: string]: unknown } {
  const { atob, btoa, structuredClone, TextDecoder: NodeTextDecoder } = globalThis;
  const encoder = new TextEncoder();
  const readClock = () => {
    throw new TypeError("Date is not available: use ctx.now");
  };
  return {
    // With a clock, a node could time the others' handlers. That also rules out Intl.DateTimeFormat.
    Date: class {
      static now = readClock;
      constructor() {
        readClock();
      }
    },
    Intl: Object.fromEntries(intlMembers.map((name) => [name, Intl[name]])),
    atob: (text: unknown) => withPlainErrors(() => atob(String(text))),
    btoa: (text: unknown) => withPlainErrors(() => btoa(String(text))),
    structuredClone: (value: unknown, options?: { transfer?: ArrayBuffer[] }) =>
      withPlainErrors(() => structuredClone(value, { transfer: [...(options?.transfer ?? [])] })),
    TextEncoder: class TextEncoder {
      get encoding(): string {
        return "utf-8";
      }
      encode(text: unknown = ""): Uint8Array {
        // The copy has a buffer of its own, whereas Node's may be part of a pool.
        return withPlainErrors(() => new Bytes(encoder.encode(String(text))));
      }
      encodeInto(text: unknown, target: Uint8Array): { read: number; written: number } {
        const bytes = new Bytes(target.length);
        const { read, written } = withPlainErrors(() => encoder.encodeInto(String(text), bytes));
        target.set(bytes.subarray(0, written));
        return { read, written };
      }
    },
    TextDecoder: class TextDecoder {
      readonly #decoder;
      constructor(encoding: unknown = "utf-8", options?: TextDecoderOptions) {
        const flags = { fatal: Boolean(options?.fatal), ignoreBOM: Boolean(options?.ignoreBOM) };
        this.#decoder = withPlainErrors(() => new NodeTextDecoder(String(encoding), flags));
      }
      get encoding(): string {
        return this.#decoder.encoding;
      }
      get fatal(): boolean {
        return this.#decoder.fatal;
      }
      get ignoreBOM(): boolean {
        return this.#decoder.ignoreBOM;
      }
      decode(source: ArrayBuffer | ArrayBufferView = new Bytes(), options?: TextDecodeOptions): string {
        if (!ArrayBuffer.isView(source) && !(source instanceof ArrayBuffer))
          throw new TypeError("decode takes an ArrayBuffer or a view of one, such as a Uint8Array");
        const bytes = new Bytes(viewBytes(source) as ArrayBuffer);
        return withPlainErrors(() => this.#decoder.decode(bytes, { stream: Boolean(options?.stream) }));
      }
    },
  };
}

/** Deletes the removed members of some built-ins, in the whole process. Only a sandbox can do without `Math.random`. */
export function deleteRemovedMembers(
  owners: readonly (keyof typeof removedMembers)[] = ["Array", "RegExp"],
): void {
  for (const owner of owners)
    for (const name of removedMembers[owner].names) Reflect.deleteProperty(globalThis[owner], name);
}

/** Makes the default locale that of a sandbox, in the whole process. Windows and browsers have no setting for that. */
export function pinLocale(): void {
  const locale = "en-US";
  if (new Intl.Collator().resolvedOptions().locale === locale) return;
  const pin = (owner: object, name: string, index = 0) => {
    const addLocale = (args: unknown[]) => Object.assign(args, { [index]: args[index] ?? locale });
    const traps: ProxyHandler<() => unknown> = {
      apply: (target, self, args) => Reflect.apply(target, self, addLocale(args)),
      construct: (target, args, newTarget) => Reflect.construct(target, addLocale(args), newTarget),
    };
    Reflect.set(owner, name, new Proxy(Reflect.get(owner, name), traps));
  };
  pin(String.prototype, "localeCompare", 1);
  for (const name of ["toLocaleLowerCase", "toLocaleUpperCase"]) pin(String.prototype, name);
  for (const { prototype } of [Number, BigInt]) pin(prototype, "toLocaleString");
  for (const name of intlMembers) pin(Intl, name);
}

/**
 * Returns the variables that must shadow globals for compiled code to see what it would in a sandbox. The compiler has dealt
 * with the globals that a submission doesn't have, but not with an alias of one that it has.
 */
export function createShadowingGlobals(
  code: string,
  safeGlobals: { readonly [name: string]: unknown },
): { [name: string]: unknown } {
  const words = new Set(code.match(/[\w$]+/g));
  const shadows: { [name: string]: unknown } = {};
  for (const name of replacedGlobals) if (words.has(name)) shadows[name] = Object.freeze(safeGlobals[name]);
  // The compiler has checked every `Owner.member`, and leaving those alone keeps `Math.floor` as fast as it can be.
  const isAliased = (owner: string) => new RegExp(`\\b${owner}\\b(?![.(])`).test(code);
  deleteRemovedMembers((["Array", "RegExp"] as const).filter(isAliased));
  if (isAliased("Math")) {
    const members = Object.getOwnPropertyDescriptors(Math);
    for (const name of removedMembers.Math.names) Reflect.deleteProperty(members, name);
    shadows.Math = Object.freeze(Object.create(Object.prototype, members));
  }
  return shadows;
}

/** Replaces an error that `call` throws with an ordinary one that has the same name, message and code. */
function withPlainErrors<T>(call: () => T): T {
  try {
    return call();
  } catch (error) {
    const { name, message, code } = Object(error);
    const ErrorClass = [TypeError, RangeError].find((type) => type.name === name) ?? Error;
    const fields = { name: String(name), ...(Object(code) !== code && code !== undefined && { code }) };
    throw Object.assign(new ErrorClass(String(message)), fields);
  }
}
