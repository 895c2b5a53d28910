import { formatValue } from "#lib/trace";

const maxValueLength = 600;

/** The calls recorded so far, or undefined while recording is off. */
let calls: string[] | undefined;
let objectCount = 0;

/** Runs `action`, and returns a line for each call that it made through {@link observeCalls}. */
export function recordCalls(action: () => void): string[] {
  const recorded: string[] = [];
  [calls, objectCount] = [recorded, 0];
  try {
    action();
  } finally {
    calls = undefined;
  }
  return recorded;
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
  if (!calls) return call();
  // Format the arguments first, because the call may modify them or throw.
  const text = `${name}(${args.map((arg) => formatValue(arg, maxValueLength)).join(", ")})`;
  const index = calls.push(`${text} threw`) - 1;
  const result = call();
  if (!hasMethods(result)) {
    calls[index] = result === undefined ? text : `${text} returned ${formatValue(result, maxValueLength)}`;
    return result;
  }
  const objectName = `object${++objectCount}`;
  calls[index] = `${objectName} = ${text}`;
  return new Proxy(
    {},
    {
      get(_, key) {
        const value: unknown = Reflect.get(result, key);
        return typeof value === "function"
          ? observeFunction(`${objectName}.${String(key)}`, value as Callable, result)
          : value;
      },
    },
  );
}

/** Distinguishes a stateful object from plain data. */
export function hasMethods(value: unknown): value is object {
  if (typeof value !== "object" || value === null || Symbol.iterator in value) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && prototype !== Object.prototype) return true;
  return Object.values(value).some((field) => typeof field === "function");
}
