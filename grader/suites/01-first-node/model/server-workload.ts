import { type Choices, drawKeys, varyNumber } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Operation, ServerRequest } from "#protocol/01-first-node";

/** One transmission of a request. */
export interface ClientAttempt {
  readonly from: NodeId;
  readonly request: ServerRequest;
}

/** Correct clients, which number their requests and report `firstIncomplete` as in 01.2. */
export class ServerWorkload {
  /** The clients. The first one's name is a prefix of the second one's. */
  readonly clients = ["c1", "c11", "c2"];
  readonly counters: string[];
  /** Every attempt so far, any of which the network may deliver again. */
  readonly attempts: ClientAttempt[] = [];
  /** The first attempts of the requests that their clients are still waiting on, oldest first. */
  readonly inFlight: ClientAttempt[] = [];
  readonly #random: Choices;
  readonly #latestRequestIds = new Map<NodeId, number>();
  readonly #clientCount: number;

  constructor(random: Choices) {
    this.#random = random;
    this.#clientCount = random.between(1, 3);
    this.counters = drawKeys(random, random.between(1, 3), { allowUnusual: true });
    // Some runs cross from 9 to 10 or from 99 to 100, where numbers and strings sort differently.
    for (const client of this.clients) this.#latestRequestIds.set(client, random.pick([0, 0, 7, 97]));
  }

  /** Draws an operation. Amounts are mostly small, so that counters often reach 0 or would pass it. */
  drawOperation(): Operation {
    const random = this.#random;
    const counter = random.pick(this.counters);
    if (random.chance(0.25)) return { type: "Read", counter };
    const unit = random.chance(0.08) ? random.size(1, 2 ** 40) : varyNumber(1, 2, 50);
    return { type: "Add", counter, amount: unit * random.pick([1, 2, 3, -1, -2, -3, 0]) };
  }

  /** Starts a request, and returns its first attempt. */
  start(operation: Operation): ClientAttempt {
    const random = this.#random;
    const from = random.pick(this.clients.slice(0, this.#clientCount));
    const requestId =
      (this.#latestRequestIds.get(from) ?? 0) + (random.chance(0.1) ? random.size(1, 100) : 1);
    this.#latestRequestIds.set(from, requestId);
    const attempt = { from, request: { ...operation, requestId, firstIncomplete: requestId } };
    this.inFlight.push(attempt);
    return this.retry(attempt);
  }

  /** Returns a new attempt at a request in flight, with an up-to-date `firstIncomplete`. */
  retry({ from, request }: ClientAttempt): ClientAttempt {
    const oldest = this.inFlight.find((other) => other.from === from)?.request ?? request;
    const attempt = { from, request: { ...request, firstIncomplete: oldest.requestId } };
    this.attempts.push(attempt);
    return attempt;
  }

  /** Starts a few requests, stops waiting on older ones, and retries the rest. Returns all the new attempts. */
  startOverlapping(): ClientAttempt[] {
    const count = this.attempts.length;
    this.#random.list(2, 4, () => this.start(this.drawOperation()));
    this.inFlight.splice(0, this.inFlight.length - 2);
    this.retry(this.#random.pick(this.inFlight));
    return this.attempts.slice(count);
  }

  /** Makes a client stop waiting on a request, because it has either received the reply or timed out. */
  finishRequest(): void {
    this.inFlight.splice(this.#random.chance(0.4) ? this.#random.int(this.inFlight.length) : 0, 1);
  }
}
