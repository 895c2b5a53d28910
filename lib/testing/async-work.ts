/*
 * A simulation is one synchronous call, so work that a handler leaves to the real event loop would run only after the test has
 * passed. Nothing in the language can intercept an `await`, but Node's hooks can. They are looked up at run time, so that this
 * module still loads in a browser, where the check is skipped.
 */
import { getRunningNode, reportMisuse, UnsimulatedError } from "#lib/sim";

/** The key of a property that the nodes from `loadNodes` have. Its value is the instance inside the node. */
export const asyncNodeMark: unique symbol = Symbol("an asynchronous node");

/** The parts of `node:v8` and `node:async_hooks` that are used here. */
interface NodeHooks {
  readonly promiseHooks: { onInit(hook: (promise: object, parent?: object) => void): () => void };
  createHook(hooks: { init(id: number, type: string, triggerId: number, resource: object): void }): {
    enable(): void;
    disable(): void;
  };
}

/** What a handler did, by the prefix of the type of Node's asynchronous resource. Synchronous calls create some others. */
const deedsByResource = Object.entries({
  TickObject: "called process.nextTick, perhaps through a stream",
  Microtask: "queued a microtask",
  Timeout: "set a real timer",
  Immediate: "set a real timer",
  FSREQ: "used a real file",
  FSEVENTWRAP: "watched a real file",
  STATWATCHER: "watched a real file",
  MESSAGEPORT: "opened a MessagePort",
  TCP: "opened a real socket",
  UDP: "opened a real socket",
  GETADDRINFO: "looked up a real host",
  PROCESS: "started a process",
  WORKER: "started a thread",
});

function report(deed: string): void {
  const node = getRunningNode();
  if (node === undefined) return;
  reportMisuse(
    `${node} ${deed}, and the simulator would never run the rest: finish the work in the handler, or continue it with ctx.setTimer`,
    UnsimulatedError,
  );
}

/** A synchronous call of `node:crypto` creates the same job as an asynchronous one. Only the latter then gives it an `ondone`. */
function watchCryptoJob(job: object): void {
  Object.defineProperty(job, "ondone", {
    configurable: true,
    set(value: unknown) {
      Object.defineProperty(job, "ondone", { value, writable: true });
      report("called an asynchronous function of node:crypto");
    },
  });
}

/** Calls `body`. Meanwhile, a handler that leaves work to the real event loop fails its run. */
export function rejectAsyncWork<T>(body: () => T): T {
  const host: { getBuiltinModule?(name: string): NodeHooks } | undefined = Reflect.get(globalThis, "process");
  if (!host?.getBuiltinModule) return body();
  // A promise without a parent has nothing waiting for it. Those of an asynchronous node belong to another realm.
  const stopPromiseHook = host.getBuiltinModule("node:v8").promiseHooks.onInit((promise, parent) => {
    if (parent && Object.prototype.isPrototypeOf.call(Promise.prototype, promise))
      report("used await or then");
  });
  const resourceHook = host.getBuiltinModule("node:async_hooks").createHook({
    init(_id, type, _triggerId, resource) {
      if (type === "PROMISE") return;
      if (type.endsWith("REQUEST") && getRunningNode() !== undefined) watchCryptoJob(resource);
      const [, deed] = deedsByResource.find(([prefix]) => type.startsWith(prefix)) ?? [];
      if (deed) report(deed);
    },
  });
  resourceHook.enable();
  try {
    return body();
  } finally {
    resourceHook.disable();
    stopPromiseHook();
  }
}
