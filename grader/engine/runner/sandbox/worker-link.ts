import { LineChannel } from "../worker/sandbox-client/line-channel.ts";
import type { SandboxQuery } from "../worker/sandbox-client/sandbox-protocol.ts";

/** Ends the sandbox. It is saved here because hardening removes `process`. */
export const { exit } = process;

/** The sandbox's end of the pipes to the worker. */
export const channel = new LineChannel(0, 1, Number.POSITIVE_INFINITY);

/** Sends a query to the worker in the middle of a request, and blocks until it responds. */
export function queryWorker(query: SandboxQuery): unknown {
  if (!channel.send(JSON.stringify(query))) exit(0);
  const line = channel.receive();
  return line === undefined ? exit(0) : JSON.parse(line);
}
