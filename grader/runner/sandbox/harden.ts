import { listIntrinsics } from "../worker/intrinsics-check.ts";

/**
 * Freezes the built-ins. The sandbox's own code, including the step counter, shares them with the submission, which
 * could otherwise patch them to hide its steps.
 *
 * `Object.prototype` and the error prototypes are only made non-extensible. Freezing them would make assignments such
 * as `this.name = "MyError"` throw.
 */
export function harden(): void {
  const objects = new Set<unknown>([...listIntrinsics(), Buffer]);
  for (const object of [...objects]) objects.add((object as { prototype?: unknown }).prototype);
  for (const object of [...objects])
    if (typeof object === "object" && object) objects.add(Object.getPrototypeOf(object));
  for (const object of objects) {
    if ((typeof object !== "object" && typeof object !== "function") || object === null) continue;
    const mustStayWritable =
      object === Object.prototype || object instanceof Error || object === Error.prototype;
    if (mustStayWritable) Object.preventExtensions(object);
    else Object.freeze(object);
  }
}

/** The extra globals that a submission may use. None of them gives access to I/O or to the sandbox's own code. */
const allowedGlobals = new Set(
  `globalThis Date Intl Buffer URL URLSearchParams TextEncoder TextDecoder structuredClone atob btoa
  encodeURI encodeURIComponent decodeURI decodeURIComponent`.split(/\s+/),
);

/**
 * Deletes all other globals. With `process`, for example, a submission could write its own responses and claim to have
 * used no steps.
 */
export function removeNodeGlobals(): void {
  const intrinsics = new Set(listIntrinsics());
  // Go through the descriptors, because reading some globals makes Node load the module behind them.
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(globalThis)))
    if (!allowedGlobals.has(name) && !intrinsics.has(value)) Reflect.deleteProperty(globalThis, name);
}
