import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  checkIdsAfterEarlyCrash,
  checkNode,
  createMany,
  fuzz,
  LargeRun,
  largeCount,
  maxBatchMs,
  RestartableHarness,
  vary,
} from "#engine/testkit/index.ts";
import { app, NodeHarness } from "#lib/sim";
import type { Add, ClientMessage, Done, Exercise, Operation, ServerRequest } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { ClientHarness } from "./directed/client-harness.ts";
import { checkDeadlines, checkLongOutage, checkRetriedOperations } from "./directed/client-runs.ts";
import { checkClientLoad } from "./directed/load.ts";
import { checkClientLife } from "./directed/long-life.ts";
import { ClientModel, type ClientModelOptions } from "./model/client.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { classifyOutcome, toOutcome } from "./scenarios/outcomes.ts";

const exercise: Exercise = work;

const longTimeoutMs = 10_000_000;

function checkClient(options: ClientModelOptions, runs: number, gradesMinorRules = false): void {
  checkNode<ClientMessage>((random, node) => new ClientModel(exercise, options, random, node), {
    runs,
    gradesMinorRules,
  });
}

/** Returns a client whose delays leave no room for backoff, so that a test doesn't depend on how it backs off. */
function createSteadyClient(delayMs: number): ClientHarness {
  return new ClientHarness(exercise.Client, 1, { server: "s1", baseMs: delayMs, capMs: delayMs });
}

/** Checks that a call's first attempt takes its operation to the configured server. */
function checkFirstAttempt(operation: Operation): void {
  const client = new exercise.Client({ server: "s2", baseMs: 50, capMs: 800 });
  const c1 = new NodeHarness<ClientMessage, never>(client, { self: "c1", peers: ["s1", "s2"] });
  c1.receive(app, { type: "Call", callId: "call-1", operation, timeoutMs: 2000 });
  c1.advance(maxBatchMs);
  const [sent] = c1.sent;
  assertThat(
    sent !== undefined,
    anomalies.unsentRequest.of("call-1"),
    `the application made a call to ${operation.type}. Expected a request, got none`,
  );
  assertEqual(sent.to, "s2", anomalies.misdirectedMessage, "config.server is s2. The request's recipient");
  const { requestId, firstIncomplete: _, ...fields } = sent.message as ServerRequest;
  assertEqual(
    fields,
    operation,
    anomalies.malformedMessage.of(requestId),
    "the request, apart from requestId and firstIncomplete",
  );
}

function assertNoDone(c1: ClientHarness, situation: string): void {
  assertEqual(c1.done, [], anomalies.extraOutcome, `${situation}. The further messages to \`app\``);
}

/** Checks the messages to `app` after a reply to one of two calls. */
function assertDone(actual: readonly Done[], expected: Done, situation: string): void {
  const [done] = actual;
  const truth = done?.callId === expected.callId ? expected : undefined;
  const isKnown = done?.callId === "call-1" || done?.callId === "call-2";
  const wrong = isKnown ? classifyOutcome(done, truth) : anomalies.malformedMessage;
  const anomaly = actual.length === 1 ? wrong : done ? anomalies.extraOutcome : anomalies.missingOutcome;
  assertEqual(actual, [expected], anomaly.of(expected.callId), `${situation}. The messages to \`app\``);
}

/** Checks that no retry has had an ID of its own. A reply to the first attempt would then seem to be ignored. */
function assertOneIdPerCall({ attempts }: ClientHarness, requestIds: readonly number[]): void {
  assertThat(
    attempts.size === requestIds.length,
    anomalies.changedId.of(...requestIds),
    `c1 retried a call. Expected every attempt to be request ${requestIds.join(" or ")}, got ${[...attempts.keys()].join(", ")}`,
  );
}

/** Checks the first ID after a crash against those from before it. */
function assertFreshId(nextId: number, usedIds: readonly number[]): void {
  const maxId = Math.max(...usedIds);
  assertThat(
    nextId > maxId,
    (usedIds.includes(nextId) ? anomalies.reusedId : anomalies.unorderedId).of(nextId),
    `c1 made ${usedIds.length} calls, with IDs up to ${maxId}, and crashed. Expected a higher ID next, got ${nextId}`,
  );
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

describe("Step 1: Send a request", () => {
  test("each call is sent to the server at once, under a new ID", () => {
    const c1 = new ClientHarness(exercise.Client);
    const first = c1.call(2000);
    const second = c1.call(2000);
    assertThat(
      Number.isInteger(first) && Number.isInteger(second) && first >= 1 && second > first,
      anomalies.unorderedId.of(first, second),
      `the application made two calls. Expected their IDs to be increasing integers of at least 1, got ${first} and ${second}`,
    );
    // Each of these fails unless its request leaves at once.
    for (let i = 0; i < 40; i++) c1.call(2000);
    checkFirstAttempt({ type: "Add", counter: vary("seats"), amount: -2 });
    checkFirstAttempt({ type: "Read", counter: vary("seats") });
  });
});

describe("Step 2: Match the reply", () => {
  test("Ok completes its call as ok, and Rejected as fail", () => {
    const c1 = createSteadyClient(1000);
    const first = c1.call(2000);
    const second = c1.call(2000);
    assertOneIdPerCall(c1, [first, second]);
    c1.reply({ type: "Ok", requestId: second, value: 4 });
    assertDone(
      c1.done.splice(0),
      { type: "Done", callId: "call-2", outcome: "ok", value: 4 },
      "s1 replied Ok 4 to the second of two calls",
    );
    assertOneIdPerCall(c1, [first, second]);
    c1.reply({ type: "Rejected", requestId: first });
    assertDone(
      c1.done,
      { type: "Done", callId: "call-1", outcome: "fail", value: null },
      "s1 replied Rejected to the first call",
    );
  });

  test("a call completes only once, however many replies it gets", () => {
    for (const result of [{ type: "Ok", value: 0 }, { type: "Rejected" }] as const) {
      const c1 = createSteadyClient(1000);
      const reply = { ...result, requestId: c1.call(2000) };
      assertOneIdPerCall(c1, [reply.requestId]);
      c1.reply(reply);
      c1.reply(reply);
      assertDone(
        c1.done.splice(0),
        { type: "Done", callId: "call-1", ...toOutcome(reply) },
        `s1 replied ${reply.type} to a call, and the network delivered that reply twice`,
      );
      c1.call(2000);
      c1.reply(reply);
      const [done] = c1.done;
      const anomaly = done?.callId === "call-2" ? classifyOutcome(done) : anomalies.extraOutcome;
      assertEqual(
        c1.done,
        [],
        anomaly.of("call-2"),
        "the reply to call-1 arrived again while call-2 was in flight. The further messages to `app`",
      );
    }
  });
});

describe("Step 3: Retry", () => {
  test("each call is retried under its own ID, until it gets a reply", () => {
    const c1 = createSteadyClient(50);
    const startCall = () => c1.call(longTimeoutMs);
    const requestIds = [startCall(), startCall()];
    const answered = startCall();
    c1.reply({ type: "Ok", requestId: answered, value: 4 });
    c1.advance(maxBatchMs);
    const retryCount = c1.listDelays(answered).length;
    c1.advance(1000);
    assertOneIdPerCall(c1, [...requestIds, answered]);
    for (const requestId of requestIds) {
      const count = c1.listDelays(requestId).length;
      assertThat(
        count >= 2,
        anomalies.missingRetry.of(requestId),
        `a call got no reply for 1,000 ms. Expected retries, got ${count === 0 ? "none" : "only one"}`,
      );
    }
    assertEqual(
      c1.listDelays(answered).length - retryCount,
      0,
      anomalies.needlessRetry.of(answered),
      `request ${answered} got its reply. The number of retries after that`,
    );
    checkRetriedOperations(exercise);
    checkLongOutage(exercise);
  });
});

describe("Step 4: Slow or dead?", () => {
  test("a call that times out completes as unknown", () => {
    const c1 = new ClientHarness(exercise.Client);
    const requestId = c1.call(700);
    const later = c1.call(2000);
    c1.advance(699 - c1.node.nowMs);
    assertEqual(
      c1.done,
      [],
      anomalies.prematureTimeout.of("call-1"),
      "the messages to `app` 699 ms into a call with a timeout of 700 ms",
    );
    c1.advance(1 + maxBatchMs);
    const [done] = c1.done;
    assertThat(
      done !== undefined,
      anomalies.missedDeadline.of("call-1"),
      "a timeout of 700 ms passed without a reply. Expected a Done, got none",
    );
    assertThat(
      done.outcome === "unknown",
      classifyOutcome(done).of("call-1"),
      `the call timed out, and c1 can't tell a lost request from a lost reply. Expected "unknown", got "${done.outcome}"`,
    );
    assertDone(
      c1.done.splice(0),
      { type: "Done", callId: "call-1", outcome: "unknown", value: null },
      "the first of two calls timed out",
    );
    c1.reply({ type: "Ok", requestId, value: 4 });
    assertNoDone(c1, "call-1 timed out, and then its reply arrived");
    c1.reply({ type: "Ok", requestId: later, value: 2 });
    assertDone(
      c1.done.splice(0),
      { type: "Done", callId: "call-2", outcome: "ok", value: 2 },
      "s1 replied Ok 2 to call-2 in time",
    );
    c1.advance(2000);
    assertNoDone(c1, "call-2 got its reply, and then its deadline passed");
    checkDeadlines(exercise);
  });
});

describe("Step 5: Many calls at once", () => {
  test("every attempt names the lowest ID in flight, over an unreliable network", () =>
    checkClient({ hasCrashes: false, ignoresDelays: true }, 40, true));
});

/** Returns the first `delayCount` delays of clients that get no reply, as one list per attempt. */
function sampleDelays(baseMs: number, clientCount: number, delayCount: number): number[][] {
  const config = { server: "s1", baseMs, capMs: 100_000 };
  const byClient = Array.from({ length: clientCount }, (_, i) => {
    const c1 = new ClientHarness(exercise.Client, 1000 + i, config);
    const requestId = c1.call(longTimeoutMs);
    c1.advance(delayCount * config.capMs + 1000, () => c1.listDelays(requestId).length >= delayCount);
    const delays = c1.listDelays(requestId);
    assertThat(
      delays.length >= delayCount,
      anomalies.missingRetry.of(requestId),
      `request ${requestId} got no reply. Expected at least ${delayCount} retries with that ID, got ${delays.length}`,
    );
    return delays;
  });
  return Array.from({ length: delayCount }, (_, k) => byClient.map((delays) => delays[k] as number));
}

function computeMean(values: readonly number[]): number {
  return Math.round(values.reduce((sum, value) => sum + value, 0) / values.length);
}

/** With a backoff this short, a retry is due before a batch would be synced. */
function checkEarlyCrashes(): void {
  const config = { server: "s1", baseMs: 10, capMs: 800 };
  checkIdsAfterEarlyCrash<ClientMessage>({
    start: () =>
      new RestartableHarness<ClientMessage>(() => new exercise.Client(config), { self: "c1", peers: ["s1"] }),
    listRequests: (round) =>
      [1, 2].map((i) => {
        const operation = { type: "Add", counter: vary("seats"), amount: 10 * round + i } as const;
        return [app, { type: "Call", callId: `call-${round}-${i}`, operation, timeoutMs: 1000 }];
      }),
    readId: (message) => (message.type === "Add" ? message.requestId : undefined),
    createAnomaly: (id) => anomalies.reusedId.of(id),
  });
}

describe("Step 6: Never reuse an ID", () => {
  test("calls stay correct when the client crashes", () => {
    checkClient({ hasCrashes: true, ignoresDelays: true }, 60);
    for (const count of findBlockEnds()) {
      const c1 = new ClientHarness(exercise.Client);
      const usedIds = createMany(() => c1.completeCall(), count);
      c1.node.crash();
      c1.node.restart(new exercise.Client(c1.config));
      assertFreshId(c1.completeCall(), usedIds);
    }
    checkEarlyCrashes();
  });
});

/**
 * Returns the delays of a call that gets no reply. If `isBusy`, other calls start and succeed in the meantime.
 *
 * @param slackMs The time by which a delay may exceed `capMs`.
 */
function sampleLongWait(seed: number, isBusy: boolean, slackMs: number): number[] {
  const c1 = new ClientHarness(exercise.Client, seed);
  const requestId = c1.call(longTimeoutMs);
  while (c1.listDelays(requestId).length < (isBusy ? 20 : 120)) {
    if (isBusy) c1.reply({ type: "Ok", requestId: c1.call(1000), value: 1 });
    c1.advance(isBusy ? 150 : 800);
    const times = c1.attempts.get(requestId) ?? [];
    const silentMs = c1.node.nowMs - (times.at(-1) ?? 0);
    assertThat(
      silentMs <= 800 + slackMs,
      anomalies.lateRetry.of(requestId),
      `attempt ${times.length} at request ${requestId} got no reply. ` +
        `With capMs 800, expected another within 800 ms, got none in ${silentMs} ms`,
    );
  }
  return c1.listDelays(requestId);
}

// The tests of delays are statistical. Their clients' seeds are fixed, so that the verdict doesn't depend on the base seed.
describe("Step 7: Exponential backoff", () => {
  test("the mean delay grows exponentially", () => {
    const means = sampleDelays(10, 200, 7).map(computeMean);
    // Three attempts at a factor of 1.5 give 3.4. The rest is room for sampling error.
    assertThat(
      means.slice(3).every((mean, k) => mean >= 2.2 * (means[k] as number)),
      anomalies.missingBackoff,
      "over 200 clients with baseMs 10 and capMs 100,000, " +
        `expected each mean delay to be at least 1.5 times the previous one, got ${means.join(", ")} ms`,
    );
    assertThat(
      (means[0] as number) <= 30 + maxBatchMs,
      anomalies.lateRetry,
      `with baseMs 10, expected the first retry after about that long, got a mean delay of ${means[0]} ms`,
    );
  });

  test("a call keeps retrying at its own slow pace, however long it waits and whatever other calls do", () => {
    for (const isBusy of [false, true]) {
      // Jitter that is added on top of the cap is for the next step to report.
      const byClient = Array.from({ length: 8 }, (_, i) => sampleLongWait(2000 + i, isBusy, 800));
      const count = Math.min(...byClient.map((delays) => delays.length));
      // An overflow may shorten only a few delays. Eight full jitters are this short less than once in 10^9 times.
      for (let k = 10; k < count; k++) {
        const mean = computeMean(byClient.map((delays) => delays[k] as number));
        assertThat(
          mean >= 25,
          isBusy ? anomalies.sharedBackoff : anomalies.collapsedBackoff,
          `${isBusy ? "while other calls came and went, one" : "a call"} got no reply. With baseMs 50 and capMs 800, ` +
            `expected a mean delay of at least 200 ms after attempt ${k + 1}, got ${mean} ms`,
        );
      }
      for (let k = 10; k + 10 <= count; k += 5) {
        const mean = computeMean(byClient.flatMap((delays) => delays.slice(k, k + 10)));
        assertThat(
          mean >= 160,
          isBusy ? anomalies.sharedBackoff : anomalies.collapsedBackoff,
          `${isBusy ? "while other calls came and went, one" : "a call"} got no reply. ` +
            "With baseMs 50 and capMs 800, " +
            `expected a mean delay of at least 200 ms after attempts ${k + 1} to ${k + 10}, got ${mean} ms`,
        );
      }
    }
  });
});

describe("Step 8: Jitter", () => {
  test("jitter spreads out the retries of clients that start together, between 1 ms and the limit", () => {
    const isSpread = (delays: number[]) =>
      new Set(delays).size >= 6 && Math.max(...delays) >= 1.1 * Math.min(...delays);
    // A coarse tick or a narrow jitter leaves few values, and a small sample may miss one of them.
    const few = sampleDelays(100, 40, 3);
    const isClear = few.every(isSpread) || few.some((delays) => new Set(delays).size === 1);
    for (const [k, delays] of (isClear ? few : sampleDelays(100, 1000, 3)).entries()) {
      const min = Math.min(...delays);
      const max = Math.max(...delays);
      const distinctCount = new Set(delays).size;
      assertThat(
        isSpread(delays),
        anomalies.thunderingHerd,
        `${delays.length} clients with baseMs 100 all waited ${min === max ? `exactly ${min}` : `${min} to ${max}`} ms ` +
          `before retry ${k + 1}. Expected at least 6 distinct delays, ` +
          `the longest 10% above the shortest, got ${distinctCount}. Draw each delay from ctx.random`,
      );
    }
    for (const isBusy of [false, true])
      for (let i = 0; i < 8; i++) sampleLongWait(2000 + i, isBusy, maxBatchMs);
    checkClient({ hasCrashes: false }, 60);
  });
});

describe("The whole part", () => {
  test("hundreds of concurrent calls don't interfere with each other", () => {
    checkClient({ hasCrashes: true, maxBurst: 300 }, 3);
  });

  test("any number of calls may be in flight, for any length of time", () => {
    const capMs = 50;
    const ids = new Set<number>();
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
      c1.deliver(app, {
        type: "Call",
        callId: `call-${amount}`,
        operation,
        timeoutMs: 2 * largeCount * capMs,
      });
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
        anomalies.missingOutcome.citing({ callId: `call-${failed}` }),
        `${situation}, and then s1 answered every request. ` +
          `Expected one Done with the outcome "ok" for each call, got ${results.length} in ` +
          `all${failed === undefined ? "" : `, and ${byId.get(`call-${failed}`)?.outcome ?? "none"} for call-${failed}`}`,
      );
    };
    const amounts = createMany(call);
    c1.runOutage(maxBatchMs);
    c1.network.inFlight.length = 0;
    assertCompletes(amounts, `${largeCount} calls were made at once. Their first attempts were lost`);
    c1.network.inFlight.length = 0;
    c1.crash();
    const usedIds = [...ids];
    ids.clear();
    call(largeCount);
    c1.runOutage(largeCount * capMs);
    c1.network.inFlight.length = 0;
    assertCompletes(
      [largeCount],
      `a call got no reply for half of its timeout, which is ${largeCount} times capMs`,
    );
    assertFreshId(Math.min(...ids), usedIds);
  });

  test("every call completes once, on time and correctly, under random faults", async () => {
    await fuzz(scenarios.retry, exercise);
  });

  test("under load, no crash can make the client reuse a request ID", () => checkClientLoad(work));

  test("it keeps serving, and serves again after a long outage", () => checkClientLife(exercise));
});

describe("Costs and conventions", () => {
  test("a finished call is neither retried nor counted in firstIncomplete", () =>
    checkClient({ hasCrashes: true }, 15, true));
});
