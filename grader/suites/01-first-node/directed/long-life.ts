import { type ClientOperation, checkLongLife, type LongLife } from "#engine/testkit/index.ts";
import type { ClientMessage, Exercise, Operation, Outcome, ServerMessage } from "#protocol/01-first-node";

const deposit: Operation = { type: "Add", counter: "seats", amount: 1 };
const overdraft: Operation = { type: "Add", counter: "empty", amount: -1 };
const read: Operation = { type: "Read", counter: "seats" };

export function checkServerLife(Server: Exercise["Server"]): void {
  checkLongLife<ServerMessage>(() => {
    const incomplete = new Set<number>();
    const call = (operation: Operation, type: "Ok" | "Rejected"): ClientOperation<ServerMessage> =>
      function* (requestId) {
        const [firstIncomplete = requestId] = incomplete.add(requestId);
        const request = { ...operation, requestId, firstIncomplete };
        yield { request, reply: { type, requestId }, retryMs: 400 };
        incomplete.delete(requestId);
      };
    return {
      server: "s1",
      nodes: { s1: () => new Server() },
      peers: ["c1"],
      client: "c1",
      operations: {
        Add: call(deposit, "Ok"),
        overdraft: call(overdraft, "Rejected"),
        Read: call(read, "Ok"),
      },
      outages: [{ description: "every reply was lost", drops: (_message, from) => from === "s1" }],
      timeoutMs: 50,
    };
  });
}

export function checkClientLife(work: Exercise): void {
  checkLongLife(() => defineClientLife(work));
}

export function defineClientLife({ Client }: Exercise): LongLife<ClientMessage> {
  const call =
    (operation: Operation, outcome: Outcome): ClientOperation<ClientMessage> =>
    (id) => [
      {
        request: { type: "Call", callId: `call${id}`, operation, timeoutMs: 300 },
        reply: { type: "Done", callId: `call${id}` },
        ok: { outcome },
      },
    ];
  return {
    server: "c1",
    nodes: { c1: () => new Client({ server: "s1", baseMs: 50, capMs: 200 }) },
    peers: ["s1"],
    respond(message) {
      if (message.type !== "Add" && message.type !== "Read") return undefined;
      const { requestId } = message;
      return message.counter === overdraft.counter
        ? { type: "Rejected", requestId }
        : { type: "Ok", requestId, value: 1 };
    },
    operations: { Add: call(deposit, "ok"), overdraft: call(overdraft, "fail"), Read: call(read, "ok") },
    outages: [{ description: "s1 was unreachable", drops: () => true }],
    losses: [{ operation: "Read", message: { type: "Read" } }],
    timeoutMs: 400,
  };
}
