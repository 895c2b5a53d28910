import { MisuseError } from "./json.ts";

// The real clock, timers and random numbers would make runs irreproducible, so this file replaces them with
// wrappers that throw while a node's handler is running. At all other times they behave normally.
let runningNode: string | undefined;
let pendingMisuse: MisuseError | undefined;

/** Sets the name of the node whose handler is running. Passing `undefined` disarms the traps. */
export function setRunningNode(node: string | undefined): void {
  runningNode = node;
}

/** Returns the name of the node whose handler is running, if any. During a call of `console`, there is none. */
export function getRunningNode(): string | undefined {
  return runningNode;
}

/** The misuse of a handler that used the real clock, real randomness or the real event loop. */
export class UnsimulatedError extends MisuseError {}

/** Returns and clears the first misuse reported since the last call. */
export function takeMisuse(): MisuseError | undefined {
  const misuse = pendingMisuse;
  pendingMisuse = undefined;
  return misuse;
}

/**
 * Records an API misuse, so that the run fails even if the handler catches the error. Returns the error for
 * the caller to throw. If a misuse is already pending, returns that one instead.
 */
export function reportMisuse(message: string, ErrorClass = MisuseError): MisuseError {
  pendingMisuse ??= new ErrorClass(message);
  return pendingMisuse;
}

const trappedGlobals: readonly (readonly [object: string, name: string, remedy: string])[] = [
  ["Math", "random", "ctx.random, so that runs are reproducible"],
  [
    "Date",
    "now",
    "ctx.setTimer to wait, and ctx.now to read this node's clock, because the simulation runs in virtual time",
  ],
  [
    "performance",
    "now",
    "ctx.monotonicNow to measure a duration, because the simulation runs in virtual time",
  ],
  ["", "setTimeout", "ctx.setTimer, because the simulation runs in virtual time"],
  ["", "setInterval", "ctx.setTimer, because the simulation runs in virtual time"],
  ["", "setImmediate", "ctx.setTimer, because the simulation runs in virtual time"],
  [
    "",
    "queueMicrotask",
    "ctx.send or ctx.setTimer, because a handler must finish its work before it returns",
  ],
  ["", "fetch", "ctx.send, because nodes can only use the simulated network"],
];

let isInstalled = false;

/**
 * Patches `Math.random`, `Date`, `setTimeout` and other nondeterministic globals to throw a {@link
 * MisuseError} when called from a node's handler. Repeated calls have no effect.
 */
export function installTraps(): void {
  if (isInstalled) return;
  isInstalled = true;
  for (const [object, name, remedy] of trappedGlobals) {
    const owner = (object === "" ? globalThis : Reflect.get(globalThis, object)) as object | undefined;
    const original: unknown = owner && Reflect.get(owner, name);
    if (owner === undefined || typeof original !== "function") continue;
    const label = object === "" ? name : `${object}.${name}`;
    const wrapper = function (this: unknown, ...args: unknown[]): unknown {
      if (runningNode !== undefined)
        throw reportMisuse(`${runningNode} called ${label}: use ${remedy}`, UnsimulatedError);
      return Reflect.apply(original, this, args);
    };
    // Keep the original's properties accessible, such as the promisify hook of setTimeout.
    Object.setPrototypeOf(wrapper, original);
    Reflect.set(owner, name, wrapper);
  }
  trapDate();
  for (const name of ["log", "info", "warn", "error", "debug", "dir", "table", "trace"])
    exemptConsoleMethod(name);
}

/** Disarms the traps during a console method, which may read the real clock, so that handlers can print. */
function exemptConsoleMethod(name: string): void {
  const original: unknown = Reflect.get(console, name);
  if (typeof original !== "function") return;
  Reflect.set(console, name, (...values: unknown[]) => {
    const node = runningNode;
    runningNode = undefined;
    try {
      Reflect.apply(original, console, values);
    } finally {
      runningNode = node;
    }
  });
}

function trapDate(): void {
  const original = Date;
  const wrapper = new Proxy(original, {
    construct(target, args, newTarget) {
      if (runningNode !== undefined && args.length === 0) {
        throw reportMisuse(
          `${runningNode} called new Date(): use ctx.now to read this node's clock, because the simulation runs in virtual time`,
          UnsimulatedError,
        );
      }
      return Reflect.construct(target, args, newTarget);
    },
  });
  Reflect.set(globalThis, "Date", wrapper);
}
