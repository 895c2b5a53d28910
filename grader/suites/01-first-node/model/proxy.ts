import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import {
  type Choices,
  drawKeys,
  fail,
  type ModelEvent,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
} from "#engine/testkit/index.ts";
import { canonical, type NodeId } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type { Exercise, ProxyConfig, ProxyMessage, Request, Response } from "#protocol/01-first-node";
import { anomalies } from "../rules.ts";
import { classifyOutcome } from "../scenarios/outcomes.ts";
import { PendingRequest } from "../scenarios/pending-request.ts";
import { describeRequest } from "../scenarios/proxy-invariants.ts";

/** The faults and the load of a run. */
export interface ProxyModelOptions {
  /** Whether clients retry, the network duplicates messages, the clock jumps and the proxy crashes. */
  readonly hasFaults: boolean;
  /** The most requests that arrive at once, at the start of the run. */
  readonly maxBurst?: number;
}

interface TrackedRequest {
  readonly request: Request;
  readonly pending: PendingRequest;
  /** The backend's response, which is the same for every attempt. */
  readonly response: Response;
  /** When that response last reached the proxy. */
  respondedMs?: number;
  /** The attempts that the proxy has yet to forward, as the backend should receive them. */
  unforwarded: Request[];
}

/** Names the anomaly of a forwarded request that isn't the expected one. */
export function classifyForward(actual: Request, expected: Request): DeclaredAnomaly {
  const isChanged = (field: keyof Request) =>
    actual[field] !== undefined && actual[field] !== expected[field];
  if (isChanged("client") || isChanged("requestId")) return anomalies.changedId;
  if (isChanged("counter") || isChanged("amount")) return anomalies.alteredRequest;
  return actual.timeoutMs > expected.timeoutMs ? anomalies.exceededBudget : anomalies.malformedMessage;
}

/** The contract of the proxy. The model plays the clients and the backend. */
export class ProxyModel implements NodeModel<ProxyMessage> {
  readonly self = "f1";
  readonly peers = ["c1", "c11", "b1", "b2"];
  readonly timeScaleMs = 40;
  readonly faultWeights;
  readonly events: { readonly [name: string]: ModelEvent };
  readonly #work: Exercise;
  readonly #random: Choices;
  readonly #node: NodeDriver<ProxyMessage>;
  readonly #settings: ProxyConfig;
  readonly #counters: readonly string[];
  readonly #requests = new Map<string, TrackedRequest>();

  constructor(
    work: Exercise,
    { hasFaults, maxBurst }: ProxyModelOptions,
    random: Choices,
    node: NodeDriver<ProxyMessage>,
  ) {
    this.#work = work;
    this.#random = random;
    this.#node = node;
    this.#settings = { backend: random.pick(["b1", "b2"]), marginMs: random.pick([50, 0, 7, 200]) };
    this.#counters = drawKeys(random, 2, { allowUnusual: true });
    this.faultWeights = {
      deliver: 200,
      ...(hasFaults ? {} : { duplicate: 0, clockJump: 0, crash: 0, crashInHandler: 0 }),
    };
    const burst = () => random.sequence(maxBurst ?? 1, () => this.#sendNew("c1", 100 + this.#requests.size));
    // c1's request 11 and c11's request 1 collide in a key that has no separator.
    const sendOne = () => this.#sendNew(random.pick(["c1", "c11"]), random.pick([1, 11, 2]));
    this.events = {
      request: { weight: 1, run: () => (maxBurst && this.#requests.size === 0 ? burst() : sendOne()) },
      retry: {
        weight: hasFaults ? 1.5 : 0,
        isEnabled: () => this.#requests.size > 0,
        run: () => this.#sendAttempt(random.pick([...this.#requests.values()].slice(-3).reverse()).request),
      },
    };
  }

  createNode() {
    return new this.#work.DeadlineProxy(this.#settings);
  }

  /** Sends a new request with the lowest unused ID from `minId` on. */
  #sendNew(client: NodeId, minId: number): void {
    const random = this.#random;
    const counter = random.pick(this.#counters);
    const amount = random.pick([1, -2, 0]);
    let request: Request = { type: "Request", client, requestId: minId, counter, amount, timeoutMs: 0 };
    while (this.#requests.has(describeRequest(request)))
      request = { ...request, requestId: request.requestId + 1 };
    const value = amount < 0 && random.chance(0.6) ? null : Math.max(0, amount) + random.size(0, 1000);
    const { requestId } = request;
    const response: Response = {
      type: "Response",
      client,
      requestId,
      outcome: value === null ? "fail" : "ok",
      value,
    };
    this.#requests.set(describeRequest(request), {
      request,
      response,
      pending: new PendingRequest(),
      unforwarded: [],
    });
    this.#sendAttempt(request);
  }

  #sendAttempt(request: Request): void {
    const random = this.#random;
    const usualMs = random.chance(0.1) ? random.size(1, 120_000) : random.between(20, 300);
    const budgetMs = random.chance(0.25) ? random.pick([0, 1, -1, -60]) : usualMs;
    const timeoutMs = Math.max(0, this.#settings.marginMs + budgetMs);
    this.#node.deliver(request.client, { ...request, timeoutMs });
  }

  onPeerReceive(peer: NodeId, message: ProxyMessage): void {
    if (peer === this.#settings.backend) this.#node.enqueue(peer, this.#getTracked(message).response);
  }

  #getTracked(message: ProxyMessage): TrackedRequest {
    const tracked = message && this.#requests.get(describeRequest(message));
    if (tracked) return tracked;
    const hasId = typeof message?.client === "string" && typeof message.requestId === "number";
    const wrongId = message?.type === "Request" ? anomalies.changedId : anomalies.mismatchedReply;
    fail(
      hasId ? wrongId.of(message.client, message.requestId) : anomalies.malformedMessage,
      `f1 sent ${formatMessage(message)}. Expected the client and requestId of a request that it had received`,
    );
  }

  onDeliver(_from: NodeId, message: ProxyMessage): void {
    const node = this.#node;
    const tracked = this.#getTracked(message);
    const { pending } = tracked;
    const name = describeRequest(message);
    const subjects = [message.client, message.requestId];
    if (message.type === "Response") {
      tracked.respondedMs = node.nowMs;
      const waiting = pending.attempts.find(
        ({ isOwed, arrivedMs }) => isOwed && arrivedMs + maxBatchMs <= node.nowMs,
      );
      node.expectWithin(
        0,
        () => !waiting?.isOwed,
        anomalies.missingOutcome.of(...subjects),
        () =>
          `the backend responded to ${name}, which was pending. Expected f1 to relay the response, got nothing`,
      );
      return;
    }
    const budgetMs = message.timeoutMs - this.#settings.marginMs;
    const attempt = pending.addAttempt(node.nowMs, budgetMs);
    const { lastDueMs } = pending;
    node.expectWithin(
      lastDueMs - node.nowMs,
      () => !attempt.isOwed || pending.attempts.at(-1) !== attempt,
      anomalies.missedDeadline.of(...subjects),
      () => `the budget for ${name} ran out at ${lastDueMs} ms. Expected a Response, got none`,
    );
    if (budgetMs <= 0) return;
    const forwarded = { ...message, timeoutMs: budgetMs };
    tracked.unforwarded.push(forwarded);
    // Repeating the backend's earlier response is harmless.
    const mayCache = tracked.respondedMs !== undefined && !node.gradesMinorRules;
    node.expectWithin(
      0,
      () => !tracked.unforwarded.includes(forwarded) || (mayCache && !attempt.isOwed),
      (tracked.respondedMs === undefined || mayCache ? anomalies.unsentRequest : anomalies.cachedResponse).of(
        ...subjects,
      ),
      () =>
        `f1 received ${name} with a budget of ${budgetMs} ms. Expected it to forward every attempt, got nothing`,
    );
  }

  onCrash(): void {
    for (const tracked of this.#requests.values()) {
      tracked.pending.release();
      tracked.unforwarded = [];
    }
  }

  onSend(to: NodeId, message: ProxyMessage): void {
    const tracked = this.#getTracked(message);
    const expected = message.type === "Request" ? this.#settings.backend : message.client;
    if (to !== expected) {
      const anomaly = message.type === "Response" ? anomalies.mismatchedReply : anomalies.misdirectedMessage;
      fail(
        anomaly.of(message.client, message.requestId),
        `f1 sent ${to} the ${message.type} for ${describeRequest(message)}. Expected it to go to ${expected}`,
      );
    }
    if (message.type === "Request") this.#onForward(tracked, message);
    else this.#onResponse(tracked, message);
  }

  #onForward({ unforwarded }: TrackedRequest, request: Request): void {
    const index = unforwarded.findIndex((expected) => canonical(expected) === canonical(request));
    if (index >= 0) {
      unforwarded.splice(index, 1);
      return;
    }
    const name = describeRequest(request);
    const expected = unforwarded[0];
    if (!expected) {
      fail(
        anomalies.needlessForward.of(request.client, request.requestId),
        `f1 sent the backend ${name} with a timeout of ${request.timeoutMs} ms. Expected nothing, ` +
          "since no new attempt with a positive budget had arrived, and only the client may retry",
      );
    }

    fail(
      classifyForward(request, expected).of(request.client, request.requestId),
      `f1 forwarded ${name} incorrectly. With a margin of ${this.#settings.marginMs} ms, ` +
        `expected ${formatMessage(expected)}, got ${formatMessage(request)}`,
    );
  }

  #onResponse({ pending, response, respondedMs }: TrackedRequest, actual: Response): void {
    const { nowMs } = this.#node;
    pending.discardExpired(nowMs);
    const [oldest] = pending.attempts;
    const summary = `f1 reported "${actual.outcome}" with value ${actual.value} for ${describeRequest(actual)}`;
    const subjects = [actual.client, actual.requestId];
    const anomaly = classifyOutcome(actual, respondedMs === undefined ? undefined : response).of(...subjects);
    if (
      actual.outcome !== "unknown" &&
      (respondedMs === undefined || canonical(actual) !== canonical(response))
    ) {
      const expected =
        respondedMs === undefined
          ? 'No response had arrived from the backend, so expected "unknown" or nothing'
          : `Expected the backend's "${response.outcome}" with value ${response.value}`;
      fail(anomaly, `${summary}. ${expected}`);
    }
    if (!oldest)
      fail(
        anomalies.extraOutcome.of(...subjects),
        `${summary}, which was no longer pending. Expected exactly one Response`,
      );
    if (actual.outcome === "unknown") {
      if (actual.value !== null) fail(anomaly, `${summary}. Expected value null`);
      if (nowMs < pending.firstDueMs)
        fail(
          anomaly,
          `${summary} at ${nowMs} ms. Expected it to wait until the budget ran out, at ${pending.firstDueMs} ms`,
        );
    } else if (this.#node.gradesMinorRules && respondedMs! + maxBatchMs < oldest.arrivedMs) {
      fail(
        anomalies.cachedResponse.of(...subjects),
        `${summary}, using a response from before the client's retry. ` +
          "Expected it to ask the backend again, since deduplication is the backend's job",
      );
    }
    pending.recordResponse(nowMs);
  }

  /** Lets the remaining budgets run out, apart from the very long ones in most runs. */
  finish(): void {
    this.#node.advance(this.#random.chance(0.05) ? 121_000 : 400);
  }
}
