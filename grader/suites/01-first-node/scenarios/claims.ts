import { type ClaimReader, type CrashSuspicion, checkClaims, type DurabilityClaim } from "#lib/harness";
import { type Invariant, earlySendMark as mark, type NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { Add, ServerMessage, ServerRequest } from "#protocol/01-first-node";
import { anomalies } from "../rules.ts";

/** The numbers of Adds that a counter has been sent. They may take effect in any order. */
interface CounterTraffic {
  creditCount: number;
  debitCount: number;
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
  /** The unanswered Adds that are the first for their counters. */
  readonly #openingAdds = new Map<number, Add>();
  #lowWaterMark = 0;

  constructor(isIdempotent: boolean) {
    this.#isIdempotent = isIdempotent;
  }

  onReceive(_from: NodeId, request: ServerMessage): void {
    if (request.type !== "Add" && request.type !== "Read") return;
    this.#requests.set(request.requestId, request);
    this.#lowWaterMark = Math.max(this.#lowWaterMark, request.firstIncomplete);
    if (request.type === "Add" && !this.#traffic.has(request.counter))
      this.#openingAdds.set(request.requestId, request);
    const traffic = this.#traffic.getOrInsert(request.counter, { creditCount: 0, debitCount: 0 });
    if (request.type === "Add" && request.amount > 0) traffic.creditCount++;
    if (request.type === "Add" && request.amount < 0) traffic.debitCount++;
  }

  suspectTornBatch(): CrashSuspicion<ServerMessage> | undefined {
    const isAlone = ({ counter }: Add) => this.#traffic.get(counter)?.creditCount === 1;
    const adds = [...this.#openingAdds.values()].filter(
      (add) => add.amount > 0 && isAlone(add) && this.#mustRemember(add),
    );
    if (adds.length === 0) return undefined;
    return {
      anomaly: anomalies.lostReply.of("s1"),
      action: `s1 made a write with ${pluralize(adds.length, "Add")} in progress`,
      describeLoss(s1) {
        for (const add of adds) {
          const { requestId, counter, amount } = add;
          const value = s1.ask("c1", add, { type: "Ok", requestId })?.value ?? amount;
          if (value !== amount)
            return (
              `c1 retried its only Add to ${counter}, of ${amount}, and got ${value}. ` +
              "Expected an update and its reply to be in one write"
            );
        }
        return undefined;
      },
    };
  }

  onSend(to: NodeId, reply: ServerMessage): DurabilityClaim<ServerMessage> | undefined {
    this.#openingAdds.delete(reply.requestId);
    const request = this.#requests.get(reply.requestId);
    const traffic = request && this.#traffic.get(request.counter);
    if (!traffic) return undefined;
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
        const read = { type: "Read", requestId: 1, firstIncomplete: 1, counter } as const;
        const actual = s1.ask(auditor, read, { type: "Ok", requestId: 1 })?.value ?? value;
        // Other Adds may have moved the counter on, so a value is binding only if they all lead the same way.
        const canOnlyFall = traffic.creditCount === 1 && value > 0;
        if ((actual < value && traffic.debitCount === 0) || (actual > value && canOnlyFall))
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
