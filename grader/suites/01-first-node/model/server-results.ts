import { AssertionFailure } from "../../../testkit/index.ts";
import { type CounterResult, CounterStates } from "./counter-states.ts";
import type { ClientAttempt } from "./server-workload.ts";

/** A request that has reached the server at least once. */
export interface ReceivedRequest extends ClientAttempt {
  readonly operation: number;
  readonly counter: TrackedCounter;
  /** The length of the counter's `pastValues` when the request first arrived. */
  readonly pastValueCount: number;
  /** The lowest `firstIncomplete` among the deliveries, since the server may have executed any one of them. */
  firstIncomplete: number;
  deliveryCount: number;
  /** The number of deliveries that may still get a reply. */
  openCount: number;
  replyCount: number;
  deliveredMs: number;
  result?: CounterResult;
}

/** A counter that a request has mentioned. */
export interface TrackedCounter {
  readonly states: CounterStates;
  /** What has happened since a reply last confirmed the value, which helps to name an anomaly. */
  hasCrashed: boolean;
  hasDuplicate: boolean;
}

export function createCounter(): TrackedCounter {
  return { states: new CounterStates(), hasCrashed: false, hasDuplicate: false };
}

/** Checks the first reply to a request against the counter's possible states. */
export function checkResult(received: ReceivedRequest, result: CounterResult): void {
  const { request, counter, operation } = received;
  const { hasCrashed, hasDuplicate, states } = counter;
  const hasBeenWritten = states.pastValues.some((value) => value !== 0);
  const expected = states.complete(operation, result);
  if (expected) {
    const isLost = hasCrashed && !hasDuplicate && hasBeenWritten;
    const events = [hasCrashed && "crashed", hasDuplicate && "received a duplicate or stale Add"].filter(
      Boolean,
    );
    const since = events.length > 0 ? `, and then s1 ${events.join(" and ")}` : "";
    throw new AssertionFailure(
      `${isLost ? "Lost write" : "Wrong result"}: ${JSON.stringify(request.counter)} was ${states.values.join(" or ")}${since}. For ${describeRequest(received)}, expected ${formatResults(expected)}, got ${formatResults([result])} (invariant ${isLost ? 2 : 11})`,
    );
  }
  // A rejection doesn't reveal the value.
  if (result !== "Rejected") [counter.hasCrashed, counter.hasDuplicate] = [false, false];
}

/** Allows a duplicate Read to return any value that the counter may have had since the first delivery. */
export function checkRepeatedRead(received: ReceivedRequest, result: CounterResult): void {
  const { states } = received.counter;
  const allowed = states.listValuesSince(received.pastValueCount);
  states.forget(received.operation);
  if (result !== "Rejected" && allowed.includes(result)) return;
  throw new AssertionFailure(
    `Wrong result: s1 received ${describeRequest(received)} more than once. Expected ${formatResults(allowed)}, got ${formatResults([result])} (invariant 11)`,
  );
}

export function describeRequest({ from, request }: ClientAttempt): string {
  const name = JSON.stringify(request.counter);
  const action = request.type === "Add" ? `add ${request.amount} to ${name}` : `read ${name}`;
  return `${from}'s request ${request.requestId} (${action})`;
}

export function formatResults(results: readonly CounterResult[]): string {
  return results.map((result) => (result === "Rejected" ? result : `Ok ${result}`)).join(" or ");
}
