/* The entry point of the engine's process. It relays requests to a thread, because only a thread's stack size is portable to set. */

import { setFlagsFromString } from "node:v8";
import { isMainThread, parentPort, Worker } from "node:worker_threads";
import { loadModule } from "libpg-query";
import { loadDataDirectory } from "./data-directory.ts";
import { SqlEngine } from "./engine.ts";
import type { EngineRequest, EngineResponse } from "./engine-protocol.ts";
import { EmbeddedPostgres } from "./pglite.ts";

if (isMainThread) {
  // The optimizing compiler for WebAssembly costs seconds and hundreds of megabytes, and our statements are short.
  setFlagsFromString("--liftoff-only");
  // Ctrl-C signals the whole process group. Leave it to the supervisor to end this process.
  for (const signal of ["SIGINT", "SIGHUP"] as const) process.on(signal, () => {});
  process.on("disconnect", () => process.exit());
  // With this much room, PostgreSQL's own check for runaway recursion fires before V8's.
  const thread = new Worker(process.argv[1]!, { resourceLimits: { stackSizeMb: 256 } });
  process.on("message", (request) => thread.postMessage(request));
  thread.on("message", (response) => process.send?.(response));
  thread.on("error", (error: Error) => {
    process.stderr.write(error.message);
    process.exit(1);
  });
} else {
  const [postgres] = await Promise.all([
    EmbeddedPostgres.open({ loadDataDir: await loadDataDirectory() }),
    loadModule(),
  ]);
  const engine = new SqlEngine(postgres);
  const respond = (response: EngineResponse | "ready") => parentPort!.postMessage(response);
  parentPort!.on("message", (request: EngineRequest) => respond(engine.handle(request)));
  respond("ready");
}
