import { test } from "vitest";
import type { ClientMessage, Exercise } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { assertEqual, assertThat, checkNode, maxBatchMs } from "../../../testkit/index.ts";
import { ClientModel, type ClientModelOptions } from "../model/client.ts";
import { ClientHarness } from "../unit/client-harness.ts";

const exercise: Exercise = work;

function checkClient(options: ClientModelOptions, runs: number): void {
  checkNode<ClientMessage>((random, node) => new ClientModel(exercise, options, random, node), { runs });
}

test("a retry has the same ID as the first attempt (invariant 3)", () => {
  const c1 = new ClientHarness(exercise.Client);
  const requestId = c1.call(2000);
  c1.advance(1000);
  const ids = [...c1.attempts.keys()].join(", ");
  assertThat(
    c1.attempts.size === 1,
    `A retry changed its ID. Expected every attempt to be request ${requestId}, got ${ids} (invariant 3)`,
  );
  assertThat(
    c1.listDelays(requestId).length > 0,
    "A call got no reply for 1,000 ms. Expected retries, got none",
  );
});

test("Ok completes its call as ok, and Rejected as fail", () => {
  const c1 = new ClientHarness(exercise.Client);
  const [first, second] = [c1.call(2000), c1.call(2000)];
  c1.reply({ type: "Ok", requestId: second, value: 4 });
  assertEqual(
    c1.done.splice(0),
    [{ type: "Done", callId: "call-2", outcome: "ok", value: 4 }],
    "The messages to `app` after s1 replied Ok 4 to the second of two calls",
  );
  c1.reply({ type: "Rejected", requestId: first });
  assertEqual(
    c1.done,
    [{ type: "Done", callId: "call-1", outcome: "fail", value: null }],
    "The messages to `app` after s1 replied Rejected to the first call",
  );
});

test("a call that times out completes as unknown (invariants 4 and 5)", () => {
  const c1 = new ClientHarness(exercise.Client);
  c1.call(700);
  c1.advance(699 - c1.node.nowMs);
  assertEqual(c1.done, [], "The messages to `app` 699 ms into a call with a timeout of 700 ms");
  c1.advance(1 + maxBatchMs);
  const [done] = c1.done;
  assertThat(
    done !== undefined,
    "Missed deadline: a timeout of 700 ms passed without a reply. Expected a Done, got none (invariant 5)",
  );
  assertThat(
    done.outcome === "unknown",
    `The call timed out, and c1 can't tell a lost request from a lost reply. Expected "unknown", got "${done.outcome}" (invariant 4)`,
  );
});

test("the client follows its contract over an unreliable network", () =>
  checkClient({ hasCrashes: false }, 60));

test("the client follows its contract despite crashes", () => checkClient({ hasCrashes: true }, 60));

test("the client follows its contract with hundreds of calls in flight", () => {
  checkClient({ hasCrashes: true, maxBurst: 300 }, 3);
});
