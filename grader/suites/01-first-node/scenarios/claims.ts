import { type ClaimReader, checkClaims, type DurabilityClaim } from "#lib/harness";
import { type Invariant, earlySendMark as mark, type NodeId } from "#lib/sim";
import type { ServerMessage, ServerRequest } from "#protocol/01-first-node";
import { anomalies } from "../rules.ts";

/** The Adds that a counter has been sent since it was last idle. They may take effect in any order. */
interface CounterTraffic {
  pendingCount: number;
  hasCredit: boolean;
  hasDebit: boolean;
}

/** The client in whose name an experiment asks. It has no session that a question could disturb. */
const auditor = "c9";

/** Returns the invariant that s1 can lose no value that it has reported. If `isIdempotent`, it can't lose a reply either. */
export function checkCounterClaims({ isIdempotent = false } = {}): Invariant {
  return checkClaims(anomalies.lostWrite, { s1: new CounterClaims(isIdempotent) }, ["c1", auditor]);
}

class CounterClaims implements ClaimReader<ServerMessage> {
  readonly #isIdempotent: boolean;
  readonly #requests = new Map<number, ServerRequest>();
  readonly #traffic = new Map<string, CounterTraffic>();
  #lowWaterMark = 0;

  constructor(isIdempotent: boolean) {
    this.#isIdempotent = isIdempotent;
  }

  onReceive(_from: NodeId, request: ServerMessage): void {
    if (request.type !== "Add" && request.type !== "Read") return;
    this.#requests.set(request.requestId, request);
    this.#lowWaterMark = Math.max(this.#lowWaterMark, request.firstIncomplete);
    const { counter } = request;
    if (!this.#traffic.get(counter)?.pendingCount)
      this.#traffic.set(counter, { pendingCount: 0, hasCredit: false, hasDebit: false });
    const traffic = this.#traffic.get(counter) as CounterTraffic;
    traffic.pendingCount++;
    traffic.hasCredit ||= request.type === "Add" && request.amount > 0;
    traffic.hasDebit ||= request.type === "Add" && request.amount < 0;
  }

  onSend(to: NodeId, reply: ServerMessage): DurabilityClaim<ServerMessage> | undefined {
    const request = this.#requests.get(reply.requestId);
    const traffic = request && this.#traffic.get(request.counter);
    if (!traffic) return undefined;
    traffic.pendingCount = Math.max(0, traffic.pendingCount - 1);
    if (reply.type === "Rejected") return this.#claimRejection(to, request);
    if (reply.type !== "Ok") return undefined;
    const { counter, requestId } = request;
    const { value } = reply;
    return {
      subject: counter,
      clues: [counter, `:${value}`],
      anomaly: anomalies.lostWrite.citing({ ...reply, receiver: to, mark }).of(counter),
      action: `s1 told ${to} that ${counter} is ${value}`,
      describeLoss: (s1) => {
        if (this.#traffic.get(counter) !== traffic) return undefined;
        const read = { type: "Read", requestId: 1, firstIncomplete: 1, counter } as const;
        const actual = s1.ask(auditor, read, { type: "Ok", requestId: 1 })?.value ?? value;
        // An Add that is still in flight may have moved the counter on, but only in its own direction.
        if ((actual < value && !traffic.hasDebit) || (actual > value && !traffic.hasCredit))
          return `a Read of ${counter} returned ${actual}. Expected a write and a sync before the Ok`;
        if (!this.#mustRemember(request)) return undefined;
        const repeated = s1.ask(to, request, { type: "Ok", requestId })?.value ?? value;
        return repeated === value
          ? undefined
          : `it executed a duplicate of that Add, and returned ${repeated}`;
      },
    };
  }

  /** A server that has forgotten a rejection executes the duplicate, once the counter has enough. */
  #claimRejection(client: NodeId, request: ServerRequest): DurabilityClaim<ServerMessage> | undefined {
    if (request.type !== "Add" || !this.#mustRemember(request)) return undefined;
    const { counter, requestId, amount } = request;
    return {
      subject: `request ${requestId}`,
      clues: [String(requestId)],
      anomaly: anomalies.lostReply.citing({ type: "Rejected", requestId, mark }).of(counter),
      action: `s1 rejected ${client}'s request ${requestId}`,
      describeLoss: (s1) => {
        if (!this.#mustRemember(request)) return undefined;
        const refill = { type: "Add", requestId: 1, firstIncomplete: 1, counter, amount: -amount } as const;
        s1.ask(auditor, refill, { type: "Ok", requestId: 1 });
        const isExecuted = s1.ask(client, request, { type: "Ok", requestId }) !== undefined;
        return isExecuted
          ? `${auditor} added ${-amount} to ${counter}, and a duplicate of the request succeeded`
          : undefined;
      },
    };
  }

  #mustRemember({ type, requestId }: ServerRequest): boolean {
    return this.#isIdempotent && type === "Add" && requestId >= this.#lowWaterMark;
  }
}
