import { type ClientOperation, checkUnderLoad } from "#engine/testkit/index.ts";
import { type ClaimReader, checkClaims, type DurabilityClaim } from "#lib/harness";
import { app, earlySendMark, type NodeId } from "#lib/sim";
import type { ClientMessage, Exercise, Operation, ServerMessage } from "#protocol/01-first-node";
import { anomalies } from "../rules.ts";
import { checkCounterClaims } from "../scenarios/claims.ts";
import { defineClientLife } from "./long-life.ts";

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

class RequestIdClaims implements ClaimReader<ClientMessage> {
  readonly #usedIds = new Set<number>();

  onSend(_to: NodeId, request: ClientMessage): DurabilityClaim<ClientMessage> | undefined {
    if ((request.type !== "Add" && request.type !== "Read") || this.#usedIds.has(request.requestId))
      return undefined;
    this.#usedIds.add(request.requestId);
    return {
      subject: "the IDs",
      clues: [],
      anomaly: anomalies.reusedId.citing({ ...request, mark: earlySendMark }).of("c1"),
      action: `c1 sent a request with the ID ${request.requestId}`,
      describeLoss: (c1) => {
        const call: ClientMessage = {
          type: "Call",
          callId: "audit",
          operation: { type: "Add", counter: "audit", amount: 1 },
          timeoutMs: 1000,
        };
        const id = c1.ask(app, call, { type: "Add", counter: "audit" })?.requestId;
        return id !== undefined && this.#usedIds.has(id)
          ? `it gave a new call the ID ${id}, which it had already used`
          : undefined;
      },
    };
  }
}

export function checkClientLoad(work: Exercise): void {
  checkUnderLoad<ClientMessage>(() => ({
    ...defineClientLife(work),
    invariants: [checkClaims(anomalies.reusedId, { c1: new RequestIdClaims() }, ["s1"])],
  }));
}
