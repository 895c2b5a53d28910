/**
 * Runs ordinary asynchronous code inside a simulated node. This is the package's second entry point, and "Run asynchronous code" in
 * `chapters/testing.md` is its guide.
 *
 * @module
 */
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { copyAndFreeze } from "#lib/sim";
import { createAsyncNode } from "./async-node.ts";
import { bundleNodes } from "./bundle-nodes.ts";

export { epochMs } from "./epoch.ts";

/**
 * Loads a TypeScript or JavaScript module whose exports are classes of nodes. Their handlers may be `async`, and they and their
 * imports may use timers, clocks and randomness, all of which come from the simulator. A node's `ctx` stays valid until it crashes.
 *
 * Each `new` gives a node that runs the module afresh, with globals of its own, when it starts. The constructor's arguments are
 * copied, and must be JSON.
 *
 * @param file The URL of the module, or its path from the current folder.
 * @throws `MisuseError` if the module or one of its imports is missing or doesn't compile.
 * @example
 * const { Worker } = await loadNodes<typeof import("./worker.ts")>(new URL("./worker.ts", import.meta.url));
 * fuzzCluster({ nodes: replicas(3, (ids) => new Worker(ids)), workload, model });
 */
export async function loadNodes<Module>(file: string | { readonly href: string }): Promise<Module> {
  const location = typeof file === "string" ? file : file.href;
  const bundle = await bundleNodes(
    location.startsWith("file:") ? fileURLToPath(location) : resolve(location),
  );
  const classes = bundle.exportNames.map((name) => {
    // A constructor that returns an object gives that object to `new`.
    function AsyncNode(...args: unknown[]) {
      const copies = args.map((arg) =>
        arg === undefined
          ? arg
          : copyAndFreeze(arg, "The test passed", () => `to new ${name}, but nodes share nothing`),
      );
      return createAsyncNode(bundle, name, copies);
    }
    return [name, AsyncNode];
  });
  return Object.fromEntries(classes);
}
