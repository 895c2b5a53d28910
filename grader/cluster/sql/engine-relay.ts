/* Carries engine requests from a node's process to the supervisor, which owns the cluster's one engine. */

import type { EngineProcess } from "./engine-process.ts";
import type { EngineRequest, EngineResponse, EngineTransport } from "./engine-protocol.ts";

/** An IPC message from a node. Without `request`, it cancels the call with this ID. */
export interface EngineCallMessage {
  readonly type: "engineCall";
  readonly id: number;
  readonly request?: EngineRequest;
}

/** An IPC message to a node, with the response to one of its calls. */
export interface EngineReplyMessage {
  readonly engineCallId: number;
  readonly response: EngineResponse;
}

/** Creates the node's end of the relay. Pass the supervisor's replies to `onReply`. */
export function createEngineClient(send: (message: EngineCallMessage) => void) {
  const pending = new Map<number, (response: EngineResponse) => void>();
  let nextId = 0;
  const transport: EngineTransport = (request, signal) =>
    new Promise((resolve) => {
      const id = nextId++;
      const cancel = () => send({ type: "engineCall", id });
      pending.set(id, (response) => {
        pending.delete(id);
        signal.removeEventListener("abort", cancel);
        resolve(response);
      });
      send({ type: "engineCall", id, request });
      if (signal.aborted) cancel();
      else signal.addEventListener("abort", cancel);
    });
  return {
    transport,
    onReply: ({ engineCallId, response }: EngineReplyMessage) => pending.get(engineCallId)?.(response),
  };
}

/** Creates the supervisor's end of the relay for one node process, and returns the handler of that node's calls. */
export function createEngineServer(engine: EngineProcess, reply: (message: EngineReplyMessage) => void) {
  const running = new Map<number, AbortController>();
  return async ({ id, request }: EngineCallMessage): Promise<void> => {
    if (!request) return running.get(id)?.abort();
    const cancellation = new AbortController();
    running.set(id, cancellation);
    const response = await engine.send(request, cancellation.signal);
    running.delete(id);
    reply({ engineCallId: id, response });
  };
}
