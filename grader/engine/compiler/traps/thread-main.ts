/* The thread that looks for traps, so that the compiler never blocks watch mode. Each request brings a port for its reply. */
import { type MessagePort, parentPort } from "node:worker_threads";
import { inspectFiles, type TrapRequest } from "./inspect-files.ts";

parentPort?.on("message", ({ config, port }: { config: TrapRequest; port: MessagePort }) => {
  port.postMessage(inspectFiles(config));
});
