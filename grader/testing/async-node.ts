import { dirname } from "node:path";
import { type AnyNode, type Context, type NodeId, reportMisuse } from "#lib/sim";
import { asyncNodeMark } from "#lib/testing";
import { createRequire } from "./built-in-modules.ts";
import type { NodeBundle } from "./bundle-nodes.ts";
import { installGlobals } from "./globals.ts";
import { Realm } from "./realm.ts";
import { NodeTimers } from "./timers.ts";

type AnyContext = Context<unknown, unknown>;

/**
 * Creates one incarnation of the class that a bundle exports as `name`. The simulator sees ordinary synchronous handlers. Any other
 * property is read from the instance of that class, so that invariants and traces see its fields.
 */
export function createAsyncNode(bundle: NodeBundle, name: string, args: readonly unknown[]): AnyNode {
  let realm: Realm;
  let timers: NodeTimers;
  // A module or a constructor may set timers, so neither can run until there is a context.
  let instance = {} as AnyNode;
  const handlers = {
    [asyncNodeMark]: true,
    onStart(ctx: AnyContext) {
      // Most nodes keep their context in a field, and a trace would report each change of its clocks.
      for (const key of Object.keys(ctx)) Object.defineProperty(ctx, key, { enumerable: false });
      realm = new Realm(ctx, bundle.mapStack);
      timers = new NodeTimers(realm);
      const NodeClass = evaluateBundle(bundle, realm, timers)[name];
      realm.runTask(() => {
        if (typeof NodeClass === "function") instance = Reflect.construct(NodeClass, realm.copyIn(args));
        if (typeof instance.onMessage !== "function")
          throw reportMisuse(
            `${name}, of ${bundle.path}, isn't a node: export a class with an onMessage method`,
          );
        instance.onStart?.(ctx);
      });
    },
    onMessage(ctx: AnyContext, from: NodeId, message: unknown) {
      timers.onMessage();
      realm.runTask(() => instance.onMessage(ctx, from, realm.copyIn(message)));
    },
    onTimer(ctx: AnyContext, timer: unknown) {
      realm.runTask(() => timers.fire(timer) || instance.onTimer?.(ctx, realm.copyIn(timer)));
    },
  };
  return new Proxy({} as AnyNode, {
    get(_, key) {
      if (Object.hasOwn(handlers, key)) return Reflect.get(handlers, key);
      const value = Reflect.get(instance, key);
      // A method can't reach its #private fields through a proxy.
      return typeof value === "function" && key !== "constructor" ? value.bind(instance) : value;
    },
    has: (_, key) => Object.hasOwn(handlers, key) || key in instance,
    ownKeys: () => Reflect.ownKeys(instance),
    getOwnPropertyDescriptor(_, key) {
      const descriptor = Object.getOwnPropertyDescriptor(instance, key);
      return descriptor && { ...descriptor, configurable: true };
    },
  });
}

/** Runs the bundle in a new realm, and returns its exports. */
function evaluateBundle(
  { script, path }: NodeBundle,
  realm: Realm,
  timers: NodeTimers,
): Record<string, unknown> {
  const require = createRequire(realm, timers);
  installGlobals(realm, timers, require);
  const main = realm.evaluate(script) as (...args: unknown[]) => unknown;
  let exported: Record<string, unknown> | undefined;
  const setExports = (value: typeof exported) => {
    exported = value;
  };
  realm.runTask(() => main(require, setExports, path, dirname(path)));
  if (exported) return exported;
  throw reportMisuse(
    `${path} has a top-level await that waits for a timer or a message: move it into onStart`,
  );
}
