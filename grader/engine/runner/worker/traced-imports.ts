/* Shows a node's calls of its state machines in traces. Only code that was compiled for a replay is wrapped. */
import { isTracingComponents, traceComponent } from "#lib/sim";

type Callable = (...args: unknown[]) => unknown;

/** The imports of chapter 19 that are traced, each with the name of the state machine that it creates, if it does. */
const tracedImports = new Map([
  ["newShard", "shard"],
  ["OracleState", "oracle"],
  ["planNextStep", ""],
]);

/** Returns an imported value, wrapped if traces show its calls. */
export function traceImport(name: string, value: unknown): unknown {
  const machine = tracedImports.get(name);
  return machine === undefined ? value : traceCalls(name, value, machine);
}

function traceCalls(name: string, callee: unknown, machine = ""): unknown {
  if (typeof callee !== "function") return callee;
  const record = <Result>(label: string, args: unknown[], result: Result) => {
    traceComponent(label, "call", undefined, args, machine ? undefined : result);
    if (machine && isTracingComponents()) {
      const value = traceCalls(`${machine}.apply`, Object(result).apply);
      Reflect.defineProperty(Object(result), "apply", { value, writable: true, configurable: true });
    }
    return result;
  };
  return new Proxy(callee as Callable, {
    apply: (target, receiver, args) => record(name, args, Reflect.apply(target, receiver, args)),
    construct: (target, args, newTarget) =>
      record(`new ${name}`, args, Reflect.construct(target, args, newTarget)),
  });
}
