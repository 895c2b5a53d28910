import { listIntrinsics } from "../worker/intrinsics-check.ts";

/**
 * The language as the work finds it can't be changed: the program around it uses the same one, and counts rounds with it. A field that
 * errors and objects inherit stays open to assignment, because classes of errors set their own name.
 */
export function harden(): void {
  const objects = new Set<unknown>([...listIntrinsics(), Buffer]);
  for (const object of [...objects]) objects.add((object as { prototype?: unknown }).prototype);
  for (const object of [...objects])
    if (typeof object === "object" && object) objects.add(Object.getPrototypeOf(object));
  for (const object of objects) {
    if ((typeof object !== "object" && typeof object !== "function") || object === null) continue;
    const isInherited = object === Object.prototype || object instanceof Error || object === Error.prototype;
    if (isInherited) Object.preventExtensions(object);
    else Object.freeze(object);
  }
}

/** What Node adds to the language and work may need all the same. Nothing here leads to a file, or to this program. */
const harmless = new Set(
  `globalThis Date Intl Buffer URL URLSearchParams TextEncoder TextDecoder structuredClone atob btoa
  encodeURI encodeURIComponent decodeURI decodeURIComponent`.split(/\s+/),
);

/** Takes away what else Node adds: with `process`, for example, the work could write answers of its own, and say that it took no rounds. */
export function removeNodeGlobals(): void {
  const language = new Set(listIntrinsics());
  // Not by reading them, because Node loads some when they are read.
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(globalThis)))
    if (!harmless.has(name) && !language.has(value)) Reflect.deleteProperty(globalThis, name);
}
