import { formatValue } from "#lib/trace";

const maxValueLength = 600;

/** The log that is recording, if any. */
let log: CallLog | undefined;
/** The number of objects that have been given each name. */
const nameCounts = new Map<string, number>();

/** A line for each call that is made through {@link observeCalls} between `start` and `stop`. */
export class CallLog {
  readonly lines: string[] = [];
  /** The indexes of the lines whose calls haven't returned yet, outermost first. */
  readonly running: number[] = [];

  start(): void {
    log = this;
    nameCounts.clear();
  }

  stop(): void {
    log = undefined;
  }

  /** Appends a line and returns its index. */
  add(line: string): number {
    return this.lines.push(line) - 1;
  }
}

/** Runs `action`, and returns its result and a line for each call that it made through {@link observeCalls}. */
export function recordCalls<T>(action: () => T): { result: T; calls: string[] } {
  const recording = new CallLog();
  recording.start();
  try {
    return { result: action(), calls: recording.lines };
  } finally {
    recording.stop();
  }
}

/**
 * Returns whether the last of the recorded calls explains a failure by itself. It does if no object carries state from
 * one call to the next, and the call either threw or is the only one that the failure's message is about.
 */
export function isAboutLastCall(calls: readonly string[], message: string): boolean {
  const heads = calls.map((call) => /^\w+\(/.exec(call)?.[0]);
  const head = heads.at(-1);
  if (head === undefined || heads.includes(undefined)) return false;
  return message.lastIndexOf(head) === 0 || calls.at(-1)?.endsWith(") threw") === true;
}

/** Adds a line to the recording, if there is one. */
export function recordLine(line: string): void {
  log?.add(line);
}

/** Wraps a submission's exports, so that {@link recordCalls} sees calls of its functions and its objects' methods. */
export function observeCalls(submission: object): object {
  const observe = ([name, value]: [string, unknown]) => [
    name,
    typeof value === "function" ? observeFunction(name, value as Callable, undefined) : value,
  ];
  return Object.fromEntries(Object.entries(submission).map(observe));
}

type Callable = (...args: unknown[]) => unknown;

function observeFunction(name: string, callee: Callable, receiver: unknown): Callable {
  return new Proxy(callee, {
    apply: (_, __, args) => recordCall(name, args, () => Reflect.apply(callee, receiver, args)),
    construct(_, args, newTarget) {
      const construct = () => Reflect.construct(callee, args, newTarget);
      return (
        typeof callee.prototype?.onMessage === "function"
          ? construct()
          : recordCall(`new ${name}`, args, construct)
      ) as object;
    },
  });
}

function recordCall(name: string, args: readonly unknown[], call: () => unknown): unknown {
  const { lines, running } = log ?? new CallLog();
  // Format the arguments first, because the call may modify them or throw.
  const format = (value: unknown) => (log ? formatValue(value, maxValueLength) : "");
  const text = `${name}(${args.map(format).join(", ")})`;
  const index = lines.push(`${text} threw`) - 1;
  let result: unknown;
  running.push(index);
  try {
    result = call();
  } finally {
    running.pop();
  }
  if (!hasMethods(result)) {
    lines[index] = result === undefined ? text : `${text} = ${format(result)}`;
    return result;
  }
  const objectName = nameObject(name);
  lines[index] = `${objectName} = ${text}`;
  return new Proxy(
    {},
    {
      get(_, key) {
        const value: unknown = Reflect.get(result as object, key);
        return typeof value === "function"
          ? observeFunction(`${objectName}.${String(key)}`, value as Callable, result)
          : value;
      },
    },
  );
}

/** Names an object after its factory, so that the results of `createRing` are `ring`, `ring2` and so on. */
function nameObject(factory: string): string {
  const name = factory
    .replace(/^.*\.|^(create|new ?)(?=[A-Z])/, "")
    .replace(/^./, (letter) => letter.toLowerCase());
  const count = (nameCounts.get(name) ?? 0) + 1;
  nameCounts.set(name, count);
  return count === 1 ? name : `${name}${count}`;
}

/** Distinguishes a stateful object from plain data. */
export function hasMethods(value: unknown): value is object {
  if (typeof value !== "object" || value === null || Symbol.iterator in value) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && prototype !== Object.prototype) return true;
  return Object.values(value).some((field) => typeof field === "function");
}
