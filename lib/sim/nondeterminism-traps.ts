import { MisuseError } from "./json.ts";

/*
 * With the real clock, or the engine's own random numbers and timers, no seed could repeat a run. So they throw while a
 * node's handler runs. For the rest of the program, they work as always.
 */

let running: string | undefined;
let noticed: MisuseError | undefined;

/** Notes the node whose handler runs now, or undefined if none does. */
export function nowRunning(node: string | undefined): void {
  running = node;
}

/** The misuse since the last call, even if the handler caught the error. */
export function trapped(): MisuseError | undefined {
  const found = noticed;
  noticed = undefined;
  return found;
}

/** Notes a misuse, so that a handler can't hide it by catching it. Returns the error to throw. */
export function reportMisuse(message: string): MisuseError {
  noticed ??= new MisuseError(message);
  return noticed;
}

const remedies: readonly (readonly [object: string, name: string, remedy: string])[] = [
  ["Math", "random", "ctx.random, so that the same seed gives the same run"],
  [
    "Date",
    "now",
    "ctx.setTimer to wait, and ctx.now to read this node's clock, because a run has virtual time",
  ],
  [
    "performance",
    "now",
    "ctx.setTimer to wait, and ctx.now to read this node's clock, because a run has virtual time",
  ],
  ["", "setTimeout", "ctx.setTimer, because a run has virtual time"],
  ["", "setInterval", "ctx.setTimer, because a run has virtual time"],
  ["", "setImmediate", "ctx.setTimer, because a run has virtual time"],
  ["", "queueMicrotask", "ctx.send or ctx.setTimer, because a handler must finish all that it starts"],
  ["", "fetch", "ctx.send, because a node has only the simulated network"],
];

let installed = false;

/** Installs the traps, once. */
export function installTraps(): void {
  if (installed) return;
  installed = true;
  for (const [object, name, remedy] of remedies) {
    const holder = (object === "" ? globalThis : Reflect.get(globalThis, object)) as object | undefined;
    const original: unknown = holder && Reflect.get(holder, name);
    if (holder === undefined || typeof original !== "function") continue;
    const label = object === "" ? name : `${object}.${name}`;
    const guarded = function (this: unknown, ...args: unknown[]): unknown {
      if (running !== undefined) throw reportMisuse(`${running} called ${label}: use ${remedy}`);
      return Reflect.apply(original, this, args);
    };
    // Properties of the original function, such as setTimeout's promisify, must still be there.
    Object.setPrototypeOf(guarded, original);
    Reflect.set(holder, name, guarded);
  }
  trapDate();
  for (const name of ["log", "info", "warn", "error", "debug", "dir", "table", "trace"]) untrap(name);
}

/** Printing may look at the real clock, because learners may print from a handler. */
function untrap(name: string): void {
  const original: unknown = Reflect.get(console, name);
  if (typeof original !== "function") return;
  Reflect.set(console, name, (...values: unknown[]) => {
    const node = running;
    running = undefined;
    try {
      Reflect.apply(original, console, values);
    } finally {
      running = node;
    }
  });
}

function trapDate(): void {
  const original = Date;
  const guarded = new Proxy(original, {
    construct(target, args, newTarget) {
      if (running !== undefined && args.length === 0) {
        throw reportMisuse(
          `${running} called new Date(): use ctx.now to read this node's clock, because a run has virtual time`,
        );
      }
      return Reflect.construct(target, args, newTarget);
    },
  });
  Reflect.set(globalThis, "Date", guarded);
}
