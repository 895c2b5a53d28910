import { test } from "vitest";
import { app } from "#lib/sim";
import type { Add, ClientMessage, Done, Exercise } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import {
  assertEqual,
  assertThat,
  checkNode,
  createMany,
  LargeRun,
  largeCount,
  maxBatchMs,
  vary,
} from "../../../testkit/index.ts";
import { ClientModel, type ClientModelOptions } from "../model/client.ts";
import { ClientHarness } from "../unit/client-harness.ts";

const exercise: Exercise = work;

function checkClient(options: ClientModelOptions, runs: number): void {
  checkNode<ClientMessage>((random, node) => new ClientModel(exercise, options, random, node), { runs });
}

/**
 * Returns the first two numbers of calls after which a client that reserves IDs in blocks is about to reserve more. Its
 * disk is furthest behind then, and random crashes would rarely hit that exact call.
 */
function findBlockEnds(): number[] {
  const c1 = new ClientHarness(exercise.Client);
  const disks = createMany(() => {
    c1.completeCall();
    const { records, first, entries } = c1.node.disk;
    return JSON.stringify([[...records], first, entries.length]);
  });
  const isBlockEnd = (i: number) => disks[i] === disks[i - 1] && disks[i] !== disks[i + 1];
  return disks.flatMap((_, i) => (isBlockEnd(i) ? [i + 1] : [])).slice(0, 2);
}

// # Calls

test("a retry has the same ID as the first attempt", () => {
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

test("a call that times out completes as unknown", () => {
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

// # Under faults

test("each call is retried and completes once, over an unreliable network", () =>
  checkClient({ hasCrashes: false }, 60));

test("calls stay correct when the client crashes", () => {
  checkClient({ hasCrashes: true }, 60);
  for (const count of findBlockEnds()) {
    const c1 = new ClientHarness(exercise.Client);
    const lastId = Math.max(...createMany(() => c1.completeCall(), count));
    c1.node.crash();
    c1.node.restart(new exercise.Client(c1.config));
    const nextId = c1.completeCall();
    assertThat(
      nextId > lastId,
      `Reused request ID: c1 made ${count} calls, with IDs up to ${lastId}, and crashed. Expected a higher ID next, got ${nextId} (invariant 3)`,
    );
  }
});

// # At scale

test("hundreds of concurrent calls don't interfere with each other", () => {
  checkClient({ hasCrashes: true, maxBurst: 300 }, 3);
});

test("any number of calls may be in flight, for any length of time", () => {
  const [capMs, ids] = [50, new Set<number>()];
  const c1 = new LargeRun<ClientMessage>({
    self: "c1",
    peers: ["s1"],
    createNode: () => new exercise.Client({ server: "s1", baseMs: capMs, capMs }),
    respond(_server, message) {
      const { requestId, amount } = message as Add;
      ids.add(requestId);
      return { type: "Ok", requestId, value: amount };
    },
  });
  const call = (amount: number) => {
    const operation = { type: "Add", counter: vary("seats"), amount } as const;
    c1.deliver(app, { type: "Call", callId: `call-${amount}`, operation, timeoutMs: 2 * largeCount * capMs });
    return amount;
  };
  const assertCompletes = (amounts: number[], situation: string) => {
    c1.runHealthy(2 * capMs, () => c1.results.length >= amounts.length);
    c1.settle();
    const results = c1.results.splice(0) as Done[];
    const byId = new Map(results.map((done) => [done.callId, done]));
    const failed = amounts.find((amount) => byId.get(`call-${amount}`)?.value !== amount);
    assertThat(
      failed === undefined && results.length === amounts.length,
      `${situation}, and then s1 answered every request. Expected one Done with ok for each call, got ${results.length} in all${failed === undefined ? "" : `, and ${byId.get(`call-${failed}`)?.outcome ?? "none"} for call-${failed}`} (invariant 5)`,
    );
  };
  const amounts = createMany(call);
  c1.runOutage(maxBatchMs);
  c1.network.inFlight.length = 0;
  assertCompletes(amounts, `${largeCount} calls were made at once. Their first attempts were lost`);
  c1.network.inFlight.length = 0;
  c1.crash();
  const maxId = Math.max(...ids);
  ids.clear();
  call(largeCount);
  c1.runOutage(largeCount * capMs);
  c1.network.inFlight.length = 0;
  assertCompletes(
    [largeCount],
    `A call got no reply for half of its timeout, which is ${largeCount} times capMs`,
  );
  assertThat(
    Math.min(...ids) > maxId,
    `Reused request ID: c1 used IDs up to ${maxId} and crashed. Expected a higher one next, got ${Math.min(...ids)} (invariant 3)`,
  );
});
