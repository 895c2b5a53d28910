import { type ClientOperation, checkUnderLoad } from "#engine/testkit/index.ts";
import type { Exercise, Operation, ServerMessage } from "#protocol/01-first-node";
import { checkCounterClaims } from "../scenarios/claims.ts";

export function checkServerLoad(Server: Exercise["Server"], { isIdempotent = false } = {}): void {
  checkUnderLoad<ServerMessage>(() => {
    const incomplete = new Set<number>();
    let lastId = 0;
    const call = (listOperations: (serial: number) => Operation[]): ClientOperation<ServerMessage> =>
      function* (serial) {
        for (const operation of listOperations(serial)) {
          const requestId = ++lastId;
          const [firstIncomplete = requestId] = incomplete.add(requestId);
          yield { request: { ...operation, requestId, firstIncomplete }, reply: { requestId }, retryMs: 400 };
          incomplete.delete(requestId);
        }
      };
    const add = (counter: string, amount: number): Operation => ({ type: "Add", counter, amount });
    return {
      server: "s1",
      nodes: { s1: () => new Server() },
      peers: ["c1"],
      client: "c1",
      operations: {
        Add: call((serial) => [add(serial % 3 === 0 ? "seats" : `row${serial}`, 1)]),
        Read: call(() => [{ type: "Read", counter: "seats" }]),
        sale: call((serial) => [add(`row${serial}`, 5), add(`row${serial}`, -2)]),
        overdraft: call(() => [add("empty", -1)]),
      },
      invariants: [checkCounterClaims({ isIdempotent })],
      timeoutMs: 50,
    };
  });
}
